// A conveyor oven: the pizzas on its belt, and the countdown for the one that is closest to the exit.

import { h } from "./dom.js";
import { left } from "./store.js";
import { clock, countdown } from "./words.js";

/** Returns true if a lane holds a pizza whose position on the belt is known. */
export const isRiding = l => l.falls_in_ms !== undefined && !l.incident && l.content !== null;

/** Returns the pizzas on the belt, starting at the exit. `arrives` and `falls` are milliseconds from now. */
export function riders(d, pizzas) {
  return d.lanes.filter(isRiding).map(l => {
    const falls = left(l.falls_in_ms, "devices"), pizza = pizzas.get(l.content);
    return { key: l.lane, name: pizza?.recipe ?? `pizza ${l.content}`, order: pizza?.order ?? "", falls, arrives: falls - d.conveyor.exit_ms };
  }).sort((a, b) => a.falls - b.falls);
}

export function belt(d, pizzas) {
  const all = riders(d, pizzas), length = d.conveyor.travel_ms + d.conveyor.exit_ms;
  const share = ms => Math.min(1, Math.max(0, ms / length)).toFixed(3);
  return h("div", { key: "belt" },
    h("small.soft", {}, `conveyor, ${clock(d.conveyor.travel_ms)} from entry to exit`),
    h("div.belt", { "aria-hidden": "true", style: { "--share": share(d.conveyor.travel_ms) } },
      all.map(r => h("span.rider", { key: r.key, style: { "--at": share(length - r.falls) } }))),
    all.map((r, n) => h("div.row", { key: r.key, class: r.arrives > 0 ? "" : "bad" },
      h(n === 0 ? "span.count" : "span", {}, countdown(Math.max(0, r.arrives > 0 ? r.arrives : r.falls))),
      h("span", {}, r.arrives > 0 ? "to the exit" : r.falls > 0 ? "until it falls" : "probably fallen"),
      h("span.pizza", {}, h("b", {}, r.name), " ", h("small.soft", {}, r.order)))));
}
