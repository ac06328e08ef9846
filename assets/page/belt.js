// A conveyor oven: the pizzas on its belt, and the countdown for the one that is closest to the exit.

import { h } from "./dom.js";
import { needsHands } from "./headline.js";
import { left, nameDish } from "./store.js";
import { t } from "./text.js";
import { clock } from "./words.js";

/** Returns true if a lane holds a pizza whose position on the belt is known. */
export const isRiding = l => l.falls_in_ms !== undefined && !l.incident && l.content !== null;

/** Returns the pizzas on the belt, starting at the exit. `arrives` and `falls` are milliseconds from now. */
export function riders(d, pizzas) {
  return d.lanes.filter(isRiding).map(l => {
    const falls = left(l.falls_in_ms, "devices"), pizza = pizzas.get(l.content);
    return { key: l.lane, name: pizza ? nameDish(pizza.recipe) : "", falls, arrives: falls - d.conveyor.exit_ms };
  }).sort((a, b) => a.falls - b.falls);
}

/** Returns the colour, the countdown and its label for a pizza on the belt. If no robot will come, the label tells staff to take the pizza. */
export function describeRider(r) {
  if (r.arrives > 0) return needsHands() ? ["warn", clock(r.arrives), t("belt.take_later")] : ["busy", clock(r.arrives), t("belt.to_exit")];
  if (r.falls > 0 && needsHands()) return ["bad act", t("line.now"), t("belt.take")];
  return ["bad", clock(r.falls), t(r.falls > 0 ? "belt.until_fall" : "belt.fallen")];
}

export function belt(d, pizzas) {
  const all = riders(d, pizzas), length = d.conveyor.travel_ms + d.conveyor.exit_ms;
  const share = ms => Math.min(1, Math.max(0, ms / length)).toFixed(3), [level, time, text] = all.length ? describeRider(all[0]) : [];
  return h("div", { key: "belt" },
    h("div.belt", { "aria-hidden": "true", style: { "--share": share(d.conveyor.travel_ms) } }, all.map(r => h("span.rider", { key: r.key, title: r.name, style: { "--at": share(length - r.falls) } }))),
    h("div.lane", {}, h("p.one-line", {}, all.map(r => r.name).join(" · ")), h("div.row", { class: level }, h("span.count", {}, time), text)));
}
