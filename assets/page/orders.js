// Open orders with their age and promised time, ready orders, and recently closed ones. Also the questions for staff.

import { may } from "./access.js";
import { addPizza, cancelOrder, changePizza, decide, handOut, remake, undoHandOut } from "./actions.js";
import { h } from "./dom.js";
import { labelButton } from "./labels.js";
import { link } from "./link.js";
import { aboutArticle } from "./menu.js";
import { canUndo, left, since, store } from "./store.js";
import { amount, capital, clock, describeWishes, listWishes, nameOrder, plain, tone } from "./words.js";

/** If less than this time is left until an order's promised time, the order is shown as a warning. */
const SOON_MS = 120_000;
const age = o => Date.now() + link.skew - Date.parse(o.placed_at);

const formatTime = time => new Date(time).toLocaleString([], { weekday: "short", day: "numeric", month: "short", hour: "numeric", minute: "2-digit" });

const stage = { QUEUED: "", PREPPING: "prep", PREPPED: "prep", LOADING: "oven", BAKING: "oven", BAKED: "oven", UNLOADING: "finish", UNLOADED: "finish",
  SHELVED: "finish", FINISHING: "finish", FINISHED: "finish", PACKED: "packed", UNCERTAIN: "lost", DISCARDED: "lost" };

/** Returns the element for a pizza. If the pizza has been started and the role permits it, its name is a button that reports it as bad. */
const chip = (p, o) => h("li.chip", { key: p.id, class: stage[p.state], title: `pizza ${p.id}` },
  p.state !== "QUEUED" && may(`/v1/pizzas/${p.id}/remake`) ? h("button.name", { onclick: () => remake(p, o), "aria-label": `${p.recipe}, ${plain(p.state)}: report as bad and make again` }, p.recipe) : h("b", {}, p.recipe), " ", !o.scheduled && plain(p.state),
  p.waits_for && ` · waiting for ${p.waits_for.replaceAll("-", " ")}`, p.incident && ` · question ${p.incident}`, describeWishes(p) && h("i.wish", {}, ` · ${describeWishes(p)}`),
  may(`/v1/pizzas/${p.id}/cancellation`) && h("button.edit", { onclick: () => changePizza(p, o), "aria-label": `change or cancel this ${p.recipe}` }, "…"));

/** Returns the open orders: late ones first, then those in progress, then the others. In each group, the oldest order comes first. */
export function orders() {
  if (!store.open) return [];
  const rank = o => (left(o.promised_in_ms, "open") < 0 ? 0 : o.status === "ACCEPTED" ? 2 : 1);
  const open = [...store.open].sort((a, b) => rank(a) - rank(b) || a.number - b.number);
  const more = (store.kitchen?.open_orders ?? 0) - open.length;
  return [h("ul.orders", {}, open.map(order)), more > 0 && h("p.soft", {}, `and ${more} more, placed later`), !open.length && h("p.soft", {}, "No open orders.")].filter(Boolean);
}

function order(o) {
  const promise = left(o.promised_in_ms, o.scheduled ? "later" : "open"), late = promise < 0;
  const remade = o.discarded.filter(d => d.reason !== "CANCELLED");
  return h("li.order", { key: o.id, class: late ? "bad" : promise < SOON_MS ? "warn" : "" },
    h("div.row", {}, h("b.id", { title: o.id }, nameOrder(o)), o.reference && h("small.soft.wish", {}, o.reference), o.source !== "local" && o.source !== "LOCAL" && h("small.soft", {}, plain(o.source)), o.priority !== 0 && h("small.warn", {}, `priority ${o.priority}`),
      h("span.soft", {}, o.ready_at ? `for ${formatTime(o.ready_at)}` : `ordered ${clock(Math.max(0, age(o)))} ago`),
      h("span.promise", {}, late ? `late by ${clock(-promise)}` : `${clock(promise)} left`),
      may(`/v1/orders/${o.id}/cancellation`) && h("button.quiet", { onclick: () => cancelOrder(o), "aria-label": `cancel order ${o.id}` }, "Cancel")),
    h("ul.chips", {}, o.pizzas.map(p => chip(p, o)),
      may(`/v1/orders/${o.id}/items`, "PUT") && h("li.chip", { key: "add" }, h("button.edit", { onclick: () => addPizza(o), "aria-label": `add a pizza to order ${o.id}` }, "+ add"))),
    o.note && h("p.wish", {}, `Note: “${o.note}”`),
    remade.length > 0 && h("small.warn", {}, `made again: ${remade.map(d => plain(d.reason)).join(", ")}`));
}

/** Returns the orders that are ready to be handed out, oldest first. */
export function ready() {
  if (!store.handout) return [];
  if (!store.handout.length) return [h("p.soft", {}, "No orders are ready.")];
  return [h("ul.handouts", {}, store.handout.map(o => h("li", { key: o.id },
    h("button.handout", { disabled: !may(`/v1/orders/${o.id}/collection`), onclick: () => handOut(o), "aria-label": `hand out order ${nameOrder(o)}` }, h("b", {}, nameOrder(o)), o.reference && h("small.soft.wish", {}, o.reference), h("span", {}, amount(o.items.length, "pizza")),
      listWishes(o).map(line => h("small.wish", {}, line)),
      h("small.soft", {}, `ready ${clock(Math.max(0, Date.now() + link.skew - Date.parse(o.ended_at)))} ago`)), labelButton(o))))];
}

/** Returns the next orders for later. */
export function later() {
  const next = [...(store.later ?? [])].sort((a, b) => a.promised_in_ms - b.promised_in_ms).slice(0, 40);
  return next.length ? [h("h3", {}, `For later: ${amount(store.kitchen?.scheduled_orders ?? next.length, "order")}`), h("ul.orders", {}, next.map(order))] : [];
}

/** Returns a button for each hand-out that can still be undone. */
export const undoable = () => (store.collected ?? []).filter(o => canUndo(o) && may(`/v1/orders/${o.id}/collection/undo`))
  .map(o => h("button.quiet", { key: o.id, onclick: () => undoHandOut(o) }, `Undo hand-out of ${nameOrder(o)}`));

/** Returns the recently closed orders. */
export function ended() {
  if (!store.ended) return [];
  const row = o => h("tr", { key: o.id }, h("td", { title: o.id }, nameOrder(o)), h("td", { class: tone(o.status) }, plain(o.status)), h("td", {}, amount(o.items.length, "pizza")),
    h("td", {}, clock(o.took_ms ?? 0)), h("td", { class: o.late_ms > 0 ? "bad" : "" }, o.late_ms > 0 ? `late by ${clock(o.late_ms)}` : `${clock(-(o.late_ms ?? 0))} early`), h("td", {}, o.reason ?? ""));
  return [h("table", {}, h("thead", {}, h("tr", {}, ["Order", "Status", "Pizzas", "Time taken", "Early or late", "Reason"].map(t => h("th", { scope: "col" }, t)))), h("tbody", {}, store.ended.map(row)))];
}

/** Returns the open questions, and the devices that have failed repeatedly in the last hour. */
export function incidents() {
  const open = store.incidents ?? [], failed = (store.escalations ?? []).filter(e => since(e.ago_ms, "escalations") < 3_600_000).slice(-5).reverse();
  return [...open.map(question), ...failed.map(escalation)];
}

function question(i) {
  const itself = i.decides_itself_in_ms;
  return h("article.question", { key: i.id },
    h("p", {}, h("b", {}, capital(plain(i.kind))), " ", h("span.soft", {}, `question ${i.id}, open for ${clock(since(i.raised_ago_ms, "incidents"))}`,
      itself !== undefined && ` · if nobody answers, the kitchen makes the safe choice in ${clock(Math.max(0, left(itself, "incidents")))}`)),
    h("p.text", { role: "alert" }, i.question),
    h("div.row", {}, i.ingredient && !i.device && h("button.main", { key: "stock", onclick: () => aboutArticle("ingredient", i.ingredient) }, "Enter stock"),
      i.decisions.map(d => h("button.main", { key: d, disabled: !may(`/v1/incidents/${i.id}/decision`), onclick: () => decide(i, d) }, capital(plain(d))))));
}

const escalation = e => h("p.escalation", { key: `e${e.id}` }, h("b.warn", {}, e.device), ` failed ${amount(e.failures, "time")} within ${Math.round(e.within_ms / 1000)} s, ${clock(since(e.ago_ms, "escalations"))} ago`);
