// Open orders with the time at which they will be ready, orders for later, and recently closed orders.

import { may } from "./access.js";
import { cancelOrder, changePizza, editOrder, remake, removeSide, showTimeline } from "./actions.js";
import { describeAllergy, hasConflict } from "./allergy.js";
import { drawAddendumButton } from "./allergy-actions.js";
import { h } from "./dom.js";
import { isLate, isStopped } from "./headline.js";
import { listItems, toDish } from "./items.js";
import { left, store } from "./store.js";
import { t, translate } from "./text.js";
import { drawAllergy, drawNote, drawWishes } from "./ticket.js";
import { formatTime, minutes, nameOrder, table, tone } from "./words.js";

/** Returns the open orders, oldest first. Their order does not change, so that buttons stay in place. */
export function orders() {
  if (!store.open) return [];
  const more = (store.kitchen?.open_orders ?? 0) - store.open.length;
  return [h("ul", {}, store.open.map(order)), more > 0 && h("p.soft", {}, t("page.more", { count: more })), !store.open.length && h("p.soft", {}, t("orders.none"))].filter(Boolean);
}

function order(o) {
  const [level, time] = describeTime(o);
  const remade = o.discarded.filter(d => d.reason !== "CANCELLED").map(d => (d.held_too_long ? t("spoiled.held") : translate("spoiled", d.reason)));
  return h("li.order", { key: o.id, "data-tone": hasConflict(o) ? "bad" : level },
    h("div.row", {}, h("button.order-name.one-line", { title: [t("timeline.show"), o.id, o.reference].filter(Boolean).join(" · "), onclick: () => showTimeline(o) }, nameOrder(o)), o.priority > 0 && h("small.warn", {}, t("orders.urgent")),
      h("span.promise.end", { title: t("orders.promised", { time: formatTime(o.promised_at) }) }, time),
      may(`/v1/orders/${o.id}/cancellation`) && h("button.quiet", { onclick: () => cancelOrder(o) }, t("orders.cancel"))),
    drawAllergy(describeAllergy(o)),
    h("ul.chips", { key: "items" }, listItems(o).map((item, n) => (o.pizzas[n] ? chip(o.pizzas[n], item, o) : sideChip(item, n, o))),
      may(`/v1/orders/${o.id}/items`, "PUT") && h("li.chip", { key: "add" }, h("button.edit", { onclick: () => editOrder(o) }, t("orders.edit"))),
      h("li", { key: "allergy" }, drawAddendumButton(o))),
    o.note && drawNote("ticket.order_note", o.note),
    remade.length > 0 && h("small.warn", {}, t("orders.remade", { reasons: [...new Set(remade)].join(", ") })));
}

/** Returns the colour and the text for an order's time. A stopped kitchen has no forecast. */
function describeTime(o) {
  const promise = left(o.promised_in_ms, o.scheduled ? "later" : "open");
  if (isLate(promise)) return ["bad", t("orders.late", { time: minutes(promise) })];
  if (o.scheduled || !o.ready_at_p50 || isStopped()) return ["", t("orders.promised", { time: formatTime(o.promised_at) })];
  const time = formatTime(o.ready_at_p50);
  return o.ready_at_p50 > o.promised_at ? ["warn", t("orders.will_be_late", { time })] : ["", t("orders.ready_at", { time })];
}

/** Returns what the guest has asked for. The dish's allergens are on its ticket once the order is ready, but "ask staff" appears at once. */
const drawOwnWishes = item => [item.size && ` · ${item.size}`, h("span.ticket-dish.wishes", {}, drawWishes({ ...toDish(item), allergens: [], allergen_details: {} }))].filter(Boolean);

/** Returns the element for a pizza. If the pizza has been started and the role permits it, its name is a button that reports it as bad. */
const chip = (p, item, o) => h("li.chip", { key: p.id, "data-tone": tone(p.state), "data-id": p.id },
  p.state !== "QUEUED" && may(`/v1/pizzas/${p.id}/remake`) ? h("button.name", { onclick: () => remake(p, o), title: t("action.remake") }, item.title) : h("b", {}, item.title),
  p.state !== "QUEUED" && ` ${translate("pizza", p.state)}`, drawOwnWishes(item),
  may(`/v1/pizzas/${p.id}/cancellation`) && h("button.edit", { onclick: () => changePizza(p, o), title: t("orders.change") }, "…"));

const sideChip = (item, at, o) => h("li.chip.side", { key: at }, item.title, drawOwnWishes(item),
  o.items.length > 1 && may(`/v1/orders/${o.id}/items`, "PUT") && h("button.edit", { onclick: () => removeSide(o, at), title: t("orders.remove_dish", { dish: item.title }) }, "…"));

export function later() {
  const next = [...(store.later ?? [])].sort((a, b) => a.promised_in_ms - b.promised_in_ms).slice(0, 40);
  return next.length ? [h("h3", {}, t("orders.later", { count: store.kitchen?.scheduled_orders ?? next.length })), h("ul", {}, next.map(order))] : [];
}

export function ended() {
  const isLate = o => o.classic_status === "completed" && o.late_ms > 0;
  const isRemade = o => o.classic_status === "completed" && o.discarded.some(d => d.reason !== "CANCELLED");
  const row = o => h("tr", { key: o.id }, h("td.wish", {}, h("button.order-name", { title: `${t("timeline.show")} · ${o.id}`, onclick: () => showTimeline(o) }, nameOrder(o))), h("td", { class: tone(o.status), title: o.reason }, translate("order", o.status), isRemade(o) && h("small.warn", {}, ` · ${t("timeline.remake")}`)),
    h("td", { class: isLate(o) && "bad" }, formatTime(o.ended_at), isLate(o) && ` · ${t("orders.late", { time: minutes(o.late_ms) })}`));
  return store.ended?.length ? [table(["column.order", "column.status", "column.time"], store.ended.map(row))] : [];
}
