// The wall screen: devices and orders, readable from two metres, without buttons. If some do not fit, it shows how many more there are.

import { ahead, idPizzas } from "./line.js";
import { riders } from "./belt.js";
import { h } from "./dom.js";
import { left, store } from "./store.js";
import { amount, clock, countdown, plain, tone } from "./words.js";

const KINDS = ["robot.before_oven", "oven", "robot.after_oven", "human", "camera"];
const TILES_MAX = 20, READY_MAX = 4;
/** Number of text lines that fit into the orders column on a screen with 1280 x 800 pixels. */
const LINES = 8;
const SHORT = { QUARANTINED: "faulty", MAINTENANCE: "service", SUSPECT: "silent", UNCONTROLLED: "no control" };

const shortName = o => o.display_number ?? o.guest_name ?? o.id;

export function wall() {
  if (!store.devices) return [h("p.wall-word", {}, "Loading…")];
  const pizzas = idPizzas();
  const here = store.devices.filter(d => d.standing !== "RETIRED").sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
  // Cameras are shown only if they have failed.
  const shown = here.filter(d => d.kind !== "camera" || tone(d.state) === "bad");
  const columns = shown.length > 12 ? 4 : shown.length > 4 ? 3 : 2;
  return [
    h("section.wall-line", { "aria-label": "The line", class: `columns-${columns}` }, shown.slice(0, TILES_MAX).map(d => tile(d, pizzas)),
      shown.length > TILES_MAX && h("p.wall-word", { key: "more" }, `and ${shown.length - TILES_MAX} more`)),
    h("section.wall-orders", { "aria-label": "Orders" }, questions(), ready(), next()),
  ];
}

/** Returns the tile for a device: its name, and the most important fact about it. */
function tile(d, pizzas) {
  const word = d.state === "SUSPENDED" ? (d.kind === "human" ? "away" : "manual") : SHORT[d.state] ?? plain(d.state);
  const bad = ["bad", "warn"].includes(tone(d.state)), slots = d.lanes.filter(l => l.content || l.attempts.length).slice(0, 2);
  const [first] = riders(d, pizzas);
  return h("article.tile", { key: d.id, class: tone(d.state) }, h("span.tile-name", {}, d.id),
    ...(bad ? [h("b.tile-word", { key: "state" }, word)]
      : first ? [arrival(first)]
      : slots.length ? slots.map(l => doing(d, l, pizzas)) : [h("b.tile-word.soft", { key: "state" }, "free")]));
}

/** Returns the countdown for the first pizza on a conveyor. */
const arrival = r => h(r.arrives > 0 ? "div" : "div.bad", { key: "belt" },
  h("b.tile-count", {}, countdown(Math.max(0, r.arrives > 0 ? r.arrives : r.falls))), h("span.tile-what", {}, r.arrives > 0 ? r.name : "until it falls"));

function doing(d, l, pizzas) {
  const attempt = /^(\S+?)-(.+)#/.exec(l.attempts[0] ?? ""), pizza = pizzas.get(l.content ?? attempt?.[1]);
  if (d.kind === "oven" && pizza?.baked_in_ms !== undefined) {
    const done = ahead(pizza, pizza.baked_in_ms);
    if (done > 0) return h("div", { key: l.lane }, h("b.tile-count", {}, clock(done)), h("span.tile-what", {}, pizza.recipe));
    const burns = ahead(pizza, pizza.burns_in_ms ?? pizza.baked_in_ms);
    return h("div.bad", { key: l.lane }, h("b.tile-count", {}, countdown(burns)), h("span.tile-what", {}, "take it out"));
  }
  const step = l.incident ? `question ${l.incident}` : attempt ? attempt[2].split("-")[0] : "holding";
  return h("div", { key: l.lane }, h("b.tile-word", {}, step), h("span.tile-what", {}, pizza?.recipe ?? ""));
}

/** Returns the number of open questions. People answer them on a tablet. */
function questions() {
  const n = (store.incidents ?? []).length;
  return n > 0 && h("p.wall-question", { key: "questions" }, amount(n, "question"));
}

function ready() {
  const all = store.handout ?? [];
  return h("div", { key: "ready" }, h("h2", {}, "Ready", h("small.soft", {}, all.length ? ` ${all.length}` : "")),
    all.length ? h("ul.wall-ready", {}, all.slice(0, READY_MAX).map(o => h("li", { key: o.id }, shortName(o)))) : h("p.wall-word.soft", {}, "none"));
}

/** Returns the number of text lines left for open orders. Ready orders with short IDs take half a line each. */
function lines() {
  const ready = (store.handout ?? []).slice(0, READY_MAX), side = ready.some(o => shortName(o).length > 8) ? 1 : 2;
  return LINES - Math.max(1, Math.ceil(ready.length / side)) - ((store.incidents ?? []).length > 0 ? 1 : 0);
}

/** Returns the open orders by promised time, late ones first. */
function next() {
  const open = [...(store.open ?? [])].sort((a, b) => a.promised_in_ms - b.promised_in_ms);
  const more = (store.kitchen?.open_orders ?? open.length) - Math.min(open.length, lines());
  const row = o => {
    const due = left(o.promised_in_ms, "open"), packed = o.pizzas.filter(p => p.state === "PACKED").length;
    return h("li", { key: o.id, class: due < 0 ? "bad" : "" }, h("b", {}, shortName(o)), h("span.soft", {}, `${packed}/${o.items.length}`), h("span.due", {}, due < 0 ? `−${clock(-due)}` : clock(due)));
  };
  return h("div", { key: "next" }, h("h2", {}, "Due next"), h("ul.wall-next", {}, open.slice(0, lines()).map(row)), more > 0 && h("p.soft", {}, `and ${more} more`));
}
