// Everything that needs a person: the ovens to empty by hand, the kitchen's questions, and the orders that are ready to be handed out.

import { may } from "./access.js";
import { decide, handOut, listWishes, undoHandOut } from "./actions.js";
import { h } from "./dom.js";
import { isLost, needsHands } from "./headline.js";
import { labelButton } from "./labels.js";
import { describeSlot, isInUse, readLane } from "./line.js";
import { aboutArticle } from "./menu.js";
import { canUndo, idPizzas, left, nameDish, store } from "./store.js";
import { t, translate } from "./text.js";
import { clock, formatTime, listAllergens, nameOrder } from "./words.js";

const isTwin = i => i.kind === "twin_devices";

/** Returns the open questions. Those that block a device come first. A copied configuration duplicates many devices at once, so only one is listed. */
const listQuestions = () => (store.incidents ?? []).filter((i, _, all) => !isTwin(i) || i === all.find(isTwin)).sort((a, b) => b.blocks_device - a.blocks_device);

/** Returns the steps to take while no robot empties the ovens: stop the robots, then empty each slot. The pizza that is done first comes first. */
export function checklist() {
  if (!needsHands()) return [];
  const pizzas = idPizzas(), ovens = (store.devices ?? []).filter(d => d.kind === "oven"), doneIn = slot => slot.pizza?.baked_in_ms ?? -1e9;
  const slots = ovens.flatMap(d => d.lanes.filter(isInUse).map(l => ({ d, l, ...readLane(l, pizzas) }))).sort((a, b) => doneIn(a) - doneIn(b));
  const steps = slots.map(({ d, l, pizza }) => [`${d.id}/${l.lane}`, d.id, ...describeSlot(l, pizza)]);
  if (isLost()) steps.unshift(["robots", t("todo.robots"), "bad act", t("todo.stop"), t("todo.stop.note")]);
  return steps.map(([key, name, level, time, text], n) => h("article.card.step", { key, class: level, "data-tone": "bad" }, h("h3", {}, `${n + 1}. ${name}`), h("span.count", {}, time), text));
}

/** Returns the number of cards, because not all of them may fit on the screen. */
export function count() {
  const part = (key, items) => items?.length > 0 && t(key, { count: items.length });
  return [[part("todo.questions", listQuestions()), part("todo.ready", store.handout)].filter(Boolean).join(", ")];
}

function countOtherTwins() {
  const count = store.incidents.filter(isTwin).length - 1;
  return count > 0 && h("small", {}, t("todo.similar", { count }));
}

export const questions = () => listQuestions().map(i => h("article.card.question", { key: i.id, "data-tone": "bad", "data-id": i.id },
  h("p.text", { role: "alert" }, t(i.message.key, i.message.values)),
  h("div.row", {}, i.ingredient && !i.device && h("button.main", { key: "stock", onclick: () => aboutArticle("ingredient", i.ingredient) }, t("todo.stock")),
    i.decisions.map(d => h("button.main", { key: d, disabled: !may(`/v1/incidents/${i.id}/decision`), onclick: () => decide(i, d) }, translate("decision", d))),
    isTwin(i) && countOtherTwins(),
    h("small.soft", {}, i.decides_itself_in_ms === undefined ? t("todo.since", { time: formatTime(i.raised_at) }) : t("todo.automatic", { time: clock(left(i.decides_itself_in_ms, "incidents")) })))));

/** Returns a ticket for each ready order, oldest first. */
export const tickets = () => (store.handout ?? []).map(o => h("article.card.ticket", { key: o.id, "data-tone": "good" },
  h("button.handout", { disabled: !may(`/v1/orders/${o.id}/collection`), onclick: () => handOut(o), title: listWishes(o).join("\n") },
    h("b.one-line", {}, nameOrder(o)), h("small.good", {}, t("todo.hand_out", { count: o.items.length })),
    summarize(o).map(line => h("small.one-line.brief", {}, line)), [o.reference, ...listWishes(o)].filter(Boolean).map(line => h("small.wish", {}, line))),
  h("div.row", {}, h("small.soft.one-line", {}, t("todo.since", { time: formatTime(o.ended_at) })), labelButton(o))));

/** Returns two lines for the full page, where a ticket has no room for each pizza: the allergens of the whole order, and its dishes. */
function summarize(o) {
  const allergens = listAllergens(o.pizzas.flatMap(p => p.allergens));
  const dishes = o.pizzas.map(p => nameDish(p.recipe)), countDish = dish => `${dishes.filter(other => other === dish).length} ${dish}`;
  return [allergens && t("menu.contains", { allergens }), [...new Set(dishes)].map(countDish).join(", ")].filter(Boolean);
}

/** Returns a button for each hand-out that can still be undone. */
export const undoable = () => (store.collected ?? []).filter(o => canUndo(o) && may(`/v1/orders/${o.id}/collection/undo`))
  .map(o => h("button.quiet", { key: o.id, onclick: () => undoHandOut(o) }, t("todo.undo", { order: nameOrder(o) })));
