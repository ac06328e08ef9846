// The devices, in the order in which a pizza passes them. Each card has a fixed height and one line for its most important problem.

import { aboutDevice, describeHold, findHoldLimit, hasWork } from "./actions.js";
import { belt, isRiding } from "./belt.js";
import { h } from "./dom.js";
import { isLost, isOld, needsHands } from "./headline.js";
import { ahead, findRecipe, idPizzas, left, nameDish, store } from "./store.js";
import { t, translate } from "./text.js";
import { clock, formatTime, nameOrder, tone } from "./words.js";

const STAGES = { "robot.before_oven": "prep", oven: "bake", "robot.after_oven": "finish", camera: "inspect", human: "people" };

/** An arm that works on both sides is listed before the ovens, unless it never loads them. */
export const findColumn = d => (d.kind !== "robot.both" ? d.kind : d.actions.includes("load") ? "robot.before_oven" : "robot.after_oven");

/** Returns the program of an oven, or the countdown of its changeover. */
export const describeProgram = d => (d.changeover_ends_in_ms ? t("line.changeover", { program: d.program, time: clock(left(d.changeover_ends_in_ms, "devices")) })
  : d.program ?? d.layout?.programs?.join(", "));

export function line() {
  if (!store.devices) return [];
  const pizzas = idPizzas(), here = store.devices.filter(d => d.standing !== "RETIRED");
  const stage = ([kind, name]) => here.some(d => findColumn(d) === kind) && h("div.stage", { key: kind, class: kind.replace(".", "-") },
    h("h3.one-line", {}, t(`stage.${here.some(d => findColumn(d) === kind && d.kind === "robot.both") ? "arms" : name}`), " ", noteFailed(here.filter(d => findColumn(d) === kind))),
    h("div.devices", {}, here.filter(d => findColumn(d) === kind).map(d => device(d, pizzas))));
  return [h("div.line", {}, Object.entries(STAGES).map(stage)), retired()].filter(Boolean);
}

function noteFailed(devices) {
  const count = devices.filter(d => tone(d.state) === "bad").length;
  return count > 0 && !isLost() && h("small.bad", {}, t("line.down", { count }));
}

/** Retired devices are listed so that they can be adopted again. */
function retired() {
  const devices = store.devices.filter(d => d.standing === "RETIRED");
  return devices.length > 0 && h("p.row", { key: "retired" }, h("span.soft", {}, t("line.retired")), devices.map(d => h("button.quiet", { key: d.id, onclick: () => aboutDevice(d) }, d.id)));
}

/** Returns a device's state, taking holds on its zone into account. During an outage, every device is shown as uncontrolled. */
export function findState(d) {
  if (isLost()) return "UNCONTROLLED";
  if (d.stopping && tone(d.state) !== "bad") return "STOPPING";
  if (d.state === "DRAINING" && !hasWork(d)) return "DRAINED";
  return d.held && ["IDLE", "BUSY"].includes(d.state) ? "HELD" : d.state;
}

function device(d, pizzas) {
  const state = findState(d), [level, problem] = findProblem(d) ?? [];
  return h("article.card.device", { key: d.id, "data-tone": d.lanes.some(l => l.incident) ? "bad" : tone(state), "data-id": d.id, class: d.conveyor && "wide" },
    h("button.device-name", { onclick: () => aboutDevice(d) }, h("b.one-line", {}, d.id), " ", d.zone && h("small.soft", {}, d.zone), h("span.state", {}, translate("state", state))),
    d.kind !== "camera" && [d.conveyor ? belt(d, pizzas) : listLanes(d).map((l, n) => h("div.lane", { key: n }, lane(d, l, pizzas))),
      h("p.one-line", { key: "problem", class: level, title: problem }, h("small", {}, problem))]);
}

/** Returns all slots of an oven, but only the busiest lane of a robot. */
const listLanes = d => (d.kind === "oven" ? d.lanes : [d.lanes.find(l => l.attempts.length) ?? d.lanes.find(l => l.content) ?? d.lanes[0]]);

function findProblem(d) {
  const ends = d.quarantine?.ends_in_ms;
  if (d.lanes.some(l => l.incident)) return ["bad", t("line.blocked")];
  if (d.lanes.some(l => l.content === "unknown" || (d.conveyor && l.content && !isRiding(l)))) return ["warn", t("line.unknown")];
  if (d.errors.length) return ["bad", d.errors.join(", ")];
  if (d.quarantine && store.incidents?.some(i => i.device === d.id && i.message.key === "question.twin_devices")) return ["bad", t("line.twin")];
  if (d.holds.length) return ["warn", d.holds.map(describeHold).join(" · ")];
  if (d.quarantine) return ["bad", ends === null ? t("line.quarantine") : t("line.quarantine_until", { time: formatTime(Date.now() + left(ends, "devices")) })];
  if (d.cleaning_due_in_ms === 0) return ["warn", t("line.cleaning")];
  return d.recovery === "READY" ? describeProgram(d) && ["soft", describeProgram(d)] : ["warn", t("line.recovering")];
}

/** Returns the pizza on a lane, the action of the lane's current attempt, and the name of that step. */
export function readLane(l, pizzas) {
  const [, id, action = "hold"] = /^(?:(\S+?)-)?([a-z]+).*#/.exec(l.attempts[0] ?? "") ?? [];
  return { pizza: pizzas.get(l.content ?? id), action, step: translate("step", action) };
}

function lane(d, l, pizzas) {
  const { pizza, action, step } = readLane(l, pizzas), isWorking = pizza || action === "home", bake = d.kind === "oven" && describeSlot(l, pizza);
  return [content(l, pizza), bake ? countdown(bake) : (isWorking || d.held) && work(d, isWorking && step)];
}

function content(l, pizza) {
  if (!pizza) return l.content && h("p.warn", {}, t("line.occupied"));
  const order = store.open?.find(o => o.id === pizza.order);
  return h("p.one-line", { title: pizza.id }, h("b", {}, nameDish(pizza.recipe)), " ", h("small.soft", {}, order && nameOrder(order)));
}

/** Returns a robot's current step. During a hold, returns the time until its pizza is lost. */
function work(d, step) {
  const limit = d.held ? findHoldLimit(d) : null;
  return limit === null ? h("p.soft", {}, isLost() ? "" : tone(d.state) === "bad" ? t("line.interrupted") : step) : h("div.row.bad", {}, h("span.count", {}, clock(limit)), h("small", {}, t("line.until_lost")));
}

/** Returns the colour, the time and the label for a pizza in an oven, and the filled share of its bar. The label says who takes the pizza out. */
function describeBake(pizza) {
  const window = findRecipe(pizza.recipe)?.window_ms ?? 1;
  const done = ahead(pizza, pizza.baked_in_ms), burns = ahead(pizza, pizza.burns_in_ms ?? pizza.baked_in_ms + window);
  if (done > 0) return [needsHands() ? "warn" : "busy", clock(done), t(needsHands() ? "line.take_later" : "line.until_done"), 1 - done / Math.max(1, pizza.since_ms + pizza.baked_in_ms)];
  if (needsHands()) return ["bad act", t("line.now"), t(burns > 0 ? "line.take_out" : "line.take_burnt"), 1];
  if (burns <= 0) return ["bad", clock(0), t("line.burnt"), 0];
  const isAtRisk = (burns < window / 3 && !isBeingUnloaded(pizza)) || isOld() || store.headline?.level === "alarm";
  return isAtRisk ? ["bad", clock(burns), t("line.until_burnt"), burns / window] : ["good", t("line.done"), t("line.robot_comes"), 1];
}

/** Like `describeBake`, but for an oven's slot. Returns null if the slot is empty, or has no timer and needs no person. */
export function describeSlot(l, pizza) {
  if (pizza?.baked_in_ms !== undefined) return describeBake(pizza);
  if (!needsHands() || !isInUse(l)) return null;
  return l.content ? ["bad act", t("line.now"), t(l.incident ? "line.take_burnt" : "line.take_out"), 1] : ["bad act", t("line.look"), t("line.no_timer"), 0];
}

function isBeingUnloaded(pizza) {
  const lanes = store.devices.filter(d => findState(d) === "BUSY").flatMap(d => d.lanes), only = new Map([[pizza.id, pizza]]);
  return lanes.map(l => readLane(l, only)).some(lane => lane.pizza && lane.action === "unload");
}

export const isInUse = l => Boolean(l.content || l.attempts.length);

const countdown = ([level, time, text, share]) => h("div", { class: level }, h("div.row", {}, h("span.count", {}, time), h("small", {}, text)),
  h("div.bar", { style: { "--share": Math.min(1, Math.max(0, share)).toFixed(3) } }));
