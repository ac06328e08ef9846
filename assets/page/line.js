// The devices, in the order in which a pizza passes them. Each card has a fixed height and one line for its most important problem.

import { aboutDevice, describeHold, findHoldLimit } from "./actions.js";
import { belt, isRiding } from "./belt.js";
import { h } from "./dom.js";
import { ahead, idPizzas, left, nameDish, store } from "./store.js";
import { t, translate } from "./text.js";
import { clock, formatTime, nameOrder, tone } from "./words.js";

const STAGES = { "robot.before_oven": "prep", oven: "bake", "robot.after_oven": "finish", camera: "inspect", human: "people" };

export function line() {
  if (!store.devices) return [];
  const pizzas = idPizzas(), here = store.devices.filter(d => d.standing !== "RETIRED");
  const stage = ([kind, name]) => here.some(d => d.kind === kind) && h("div.stage", { key: kind, class: kind.replace(".", "-") },
    h("h3.one-line", {}, t(`stage.${name}`), " ", capacity(store.kitchen?.capacity[name])),
    h("div.devices", {}, here.filter(d => d.kind === kind).map(d => device(d, pizzas))));
  return [h("div.line", {}, Object.entries(STAGES).map(stage)), retired()].filter(Boolean);
}

const capacity = c => c && c.up < c.of && h("small.bad", {}, t("line.capacity", c));

/** Lists the retired devices, so that an operator can adopt them again. */
function retired() {
  const devices = store.devices.filter(d => d.standing === "RETIRED");
  return devices.length > 0 && h("p.row", { key: "retired" }, h("span.soft", {}, t("line.retired")), devices.map(d => h("button.quiet", { key: d.id, onclick: () => aboutDevice(d) }, d.id)));
}

/** Returns a device's state. A hold on its zone counts too. */
export const findState = d => (d.held && ["IDLE", "BUSY"].includes(d.state) ? "HELD" : d.state);

function device(d, pizzas) {
  const state = findState(d), [level, problem] = findProblem(d) ?? [];
  return h("article.card.device", { key: d.id, "data-tone": d.lanes.some(l => l.incident) ? "bad" : tone(state), "data-id": d.id, class: d.conveyor && "wide" },
    h("button.device-name", { onclick: () => aboutDevice(d) }, h("b.one-line", {}, d.id), " ", d.zone && h("small.soft", {}, d.zone), h("span.state", {}, translate("state", state))),
    d.kind !== "camera" && [d.conveyor ? belt(d, pizzas) : listLanes(d).map((l, n) => h("div.lane", { key: n }, lane(d, l, pizzas))),
      h("p.one-line", { key: "problem", class: level, title: problem }, h("small", {}, problem))]);
}

/** Returns all slots of an oven, but only the busiest lane of a robot. */
const listLanes = d => (d.kind === "oven" ? d.lanes : [d.lanes.find(l => l.attempts.length) ?? d.lanes.find(l => l.content) ?? d.lanes[0]]);

/** Returns the colour and the text of a device's most important problem. */
function findProblem(d) {
  const limit = findHoldLimit(d), ends = d.quarantine?.ends_in_ms;
  if (d.held && limit !== null) return ["bad", t("line.hold_limit", { time: clock(limit) })];
  if (d.lanes.some(l => l.incident)) return ["bad", t("line.blocked")];
  if (d.lanes.some(l => l.content === "unknown" || (d.conveyor && l.content && !isRiding(l)))) return ["warn", t("line.unknown")];
  if (d.errors.length) return ["bad", d.errors.join(", ")];
  if (d.holds.length) return ["warn", d.holds.map(describeHold).join(" · ")];
  if (d.quarantine) return ["bad", ends === null ? t("line.quarantine") : t("line.quarantine_until", { time: formatTime(Date.now() + left(ends, "devices")) })];
  return d.recovery === "READY" ? null : ["warn", t("line.recovering")];
}

/** Returns the pizza on a lane, and the name of the current step. */
export function readLane(l, pizzas) {
  const attempt = /^(\S+?)-([a-z]+).*#/.exec(l.attempts[0] ?? "");
  return { pizza: pizzas.get(l.content ?? attempt?.[1]), step: translate("step", attempt?.[2] ?? "hold") };
}

function lane(d, l, pizzas) {
  const { pizza, step } = readLane(l, pizzas), order = store.open?.find(o => o.id === pizza?.order);
  return pizza ? [h("p.one-line", { title: pizza.id }, h("b", {}, nameDish(pizza.recipe)), " ", h("small.soft", {}, order ? nameOrder(order) : pizza.order)),
    d.kind === "oven" && pizza.baked_in_ms !== undefined ? bake(pizza) : h("p.soft", {}, step)] : [];
}

/** Returns the countdown for an oven slot: first until the pizza is done, then until it burns. */
function bake(pizza) {
  const window = store.recipes?.find(r => r.id === pizza.recipe)?.window_ms ?? 1;
  const done = ahead(pizza, pizza.baked_in_ms), burns = ahead(pizza, pizza.burns_in_ms ?? pizza.baked_in_ms + window);
  if (done > 0) return countdown("busy", done, t("line.until_done"), 1 - done / Math.max(1, pizza.since_ms + pizza.baked_in_ms));
  return countdown(burns < window / 3 ? "bad" : "warn", burns, t(burns > 0 ? "line.until_burnt" : "line.burnt"), burns / window);
}

const countdown = (level, ms, text, share) => h("div", { class: level }, h("div.row", {}, h("span.count", {}, clock(ms)), h("small.one-line", {}, text)),
  h("div.bar", { style: { "--share": Math.min(1, Math.max(0, share)).toFixed(3) } }));
