// Everything that needs a person: the kitchen's questions, and the orders that are ready to be handed out.

import { may } from "./access.js";
import { decide, handOut, listWishes, undoHandOut } from "./actions.js";
import { h } from "./dom.js";
import { labelButton } from "./labels.js";
import { aboutArticle } from "./menu.js";
import { canUndo, left, nameDish, store } from "./store.js";
import { t, translate } from "./text.js";
import { clock, formatTime, nameOrder } from "./words.js";

export const questions = () => (store.incidents ?? []).map(i => h("article.card.question", { key: i.id, "data-tone": "bad", "data-id": i.id },
  h("p.text", { role: "alert" }, t(i.message.key, i.message.values)),
  h("div.row", {}, i.ingredient && !i.device && h("button.main", { key: "stock", onclick: () => aboutArticle("ingredient", i.ingredient) }, t("todo.stock")),
    i.decisions.map(d => h("button.main", { key: d, disabled: !may(`/v1/incidents/${i.id}/decision`), onclick: () => decide(i, d) }, translate("decision", d))),
    h("small.soft", {}, i.decides_itself_in_ms === undefined ? t("todo.since", { time: formatTime(i.raised_at) }) : t("todo.automatic", { time: clock(left(i.decides_itself_in_ms, "incidents")) })))));

/** Returns a ticket for each ready order, oldest first. */
export const tickets = () => (store.handout ?? []).map(o => h("article.card.ticket", { key: o.id, "data-tone": "good" },
  h("button.handout", { disabled: !may(`/v1/orders/${o.id}/collection`), onclick: () => handOut(o), title: listWishes(o).join("\n") },
    h("b.one-line", {}, nameOrder(o)), h("small.good", {}, t("todo.hand_out", { count: o.items.length })),
    summarize(o).map(line => h("small.one-line.brief", {}, line)), [o.reference, ...listWishes(o)].filter(Boolean).map(line => h("small.wish", {}, line))),
  h("div.row", {}, h("small.soft.one-line", {}, t("todo.since", { time: formatTime(o.ended_at) })), labelButton(o))));

/** Returns two lines for the full page, where a ticket has no room for each pizza: the allergens of the whole order, and its dishes. */
function summarize(o) {
  const allergens = [...new Set(o.pizzas.flatMap(p => p.allergens))].join(", ");
  return [allergens && t("menu.contains", { allergens }), o.pizzas.map(p => nameDish(p.recipe)).join(", ")].filter(Boolean);
}

/** Returns a button for each hand-out that can still be undone. */
export const undoable = () => (store.collected ?? []).filter(o => canUndo(o) && may(`/v1/orders/${o.id}/collection/undo`))
  .map(o => h("button.quiet", { key: o.id, onclick: () => undoHandOut(o) }, t("todo.undo", { order: nameOrder(o) })));
