// The devices, in the order in which a pizza passes them: before-oven robots, ovens with countdowns, after-oven robots. Cameras and people come
// last.

import { aboutDevice } from "./actions.js";
import { belt, isRiding } from "./belt.js";
import { h } from "./dom.js";
import { left, since, store } from "./store.js";
import { amount, clock, countdown, heldBy, plain, tone } from "./words.js";

const STAGES = [
  ["robot.before_oven", "Before the oven", "prep"],
  ["oven", "Ovens", "bake"],
  ["robot.after_oven", "After the oven", "finish"],
  ["camera", "Cameras", "inspect"],
  ["human", "People", null],
];

export function line() {
  if (!store.devices) return [h("p.soft", {}, "Loading…")];
  const pizzas = idPizzas();
  const stages = STAGES.map(([kind, title, stage]) => [kind, title, stage, store.devices.filter(d => d.kind === kind && d.standing !== "RETIRED")]);
  return [h("div.line", {}, stages.filter(([, , , devices]) => devices.length).map(([kind, title, stage, devices]) =>
    h("section.stage", { key: kind, "aria-label": title, class: kind.replace(".", "-") },
      h("h3", {}, title, " ", h("small", {}, up(stage), waiting(kind))),
      h("div.devices", {}, devices.map(d => device(d, pizzas)))))), retired()].filter(Boolean);
}

/** Lists the retired devices, so that an operator can adopt them again. */
function retired() {
  const devices = store.devices.filter(d => d.standing === "RETIRED");
  return devices.length > 0 && h("p.row", { key: "retired" }, h("span.soft", {}, "Retired:"),
    devices.map(d => h("button", { key: d.id, onclick: () => aboutDevice(d), "aria-label": `${d.id}, retired: show actions` }, d.id)));
}

/** Returns all known pizzas by ID: the pizzas in open orders, and those that were read separately. */
export const idPizzas = () => new Map([...store.pizzas, ...(store.open ?? []).flatMap(o => o.pizzas.map(p => [p.id, p]))]);

function up(stage) {
  const capacity = store.kitchen?.capacity[stage];
  return capacity && h("span", { class: capacity.up < capacity.of ? "bad" : "" }, `${capacity.up} of ${capacity.of} available`);
}

/** Returns the number of pizzas waiting for a stage. */
function waiting(kind) {
  const n = store.kitchen?.pizzas[{ "robot.before_oven": "QUEUED", "robot.after_oven": "SHELVED" }[kind]];
  return n ? ` · ${n} waiting` : null;
}

function device(d, pizzas) {
  const why = store.why.get(d.id);
  const idle = why && why.reason !== "working" && why.text;
  return h("article.device", { key: d.id, class: `${tone(d.state)} ${d.kind === "camera" ? "small" : d.conveyor ? "wide" : ""}` },
    h("button.device-name", { onclick: () => aboutDevice(d), "aria-label": `${d.id}, ${plain(d.state)}: show actions` },
      h("b", {}, d.id), h("span.state", {}, plain(d.state)), d.zone && h("small.soft", {}, d.zone)),
    d.conveyor && belt(d, pizzas),
    d.lanes.filter(l => d.conveyor ? !isRiding(l) && (l.content || l.incident) : l.content || l.attempts.length || l.incident).map(l => lane(d, l, pizzas)),
    d.errors.length > 0 && h("p.bad", {}, d.errors.join(", ")),
    (d.holds ?? []).map(hold => h("p.warn", {}, heldBy(hold))),
    quarantine(d),
    idle && h("p.why", {}, why.text));
}

function quarantine(d) {
  if (!d.quarantine) return d.recovery !== "READY" && h("p.warn", {}, `returning to work: ${plain(d.recovery)}`);
  const ends = d.quarantine.ends_in_ms;
  return h("p.bad", {}, ends === null ? "failed too often: gets no work until someone releases it" : `failed too often: gets no work for ${clock(Math.max(0, left(ends, "devices")))}`);
}

function lane(d, l, pizzas) {
  const several = d.lanes.length > 1 && h("small.soft", {}, `${d.kind === "oven" ? "slot" : "lane"} ${l.lane} `);
  if (l.incident) return h("p.bad", { key: l.lane }, several, `waiting for the answer to question ${l.incident}`);
  if (l.content === "unknown") return h("p.warn", { key: l.lane }, several, "unknown contents");
  const attempt = /^(\S+?)-(.+)#/.exec(l.attempts[0] ?? ""), id = l.content ?? attempt?.[1];
  const pizza = pizzas.get(id);
  const step = attempt ? attempt[2].replaceAll("-", " ") : "holding it";
  return h("div.lane", { key: l.lane }, several,
    h("span.pizza", { title: `pizza ${id}` }, h("b", {}, pizza?.recipe ?? `pizza ${id}`), " ", h("small.soft", {}, pizza?.order ?? "")),
    d.kind === "oven" && pizza?.baked_in_ms !== undefined ? bake(pizza) : h("span.step", {}, step, pizza && duration(pizza, d)));
}

const duration = (pizza, d) => d.kind !== "camera" && ` · ${clock(age(pizza))}`;

/** Returns the countdown for an oven slot: first until the pizza is done, then until it burns. */
function bake(pizza) {
  // Time after the end of the bake within which the pizza must be taken out.
  const window = store.recipes?.find(r => r.id === pizza.recipe)?.window_ms ?? 1;
  const done = ahead(pizza, pizza.baked_in_ms), burns = ahead(pizza, pizza.burns_in_ms ?? pizza.baked_in_ms + window);
  const whole = Math.max(1, pizza.since_ms + pizza.baked_in_ms);
  if (done > 0) {
    return h("div.bake", {}, h("div.row", {}, h("span.count", {}, countdown(done)), h("span.soft", {}, "until done"), h("span.soft.burns", {}, `burns in ${countdown(burns)}`)), bar(1 - done / whole, "busy"));
  }
  const late = burns < window / 3;
  return h("div.bake", { class: late ? "late" : "done" }, h("span.count", { class: late ? "bad" : "warn" }, countdown(burns)),
    h("span", { class: late ? "bad" : "warn" }, burns > 0 ? " until it burns: take it out" : " probably burnt"), bar(burns / window, late ? "bad" : "warn"));
}

const bar = (share, colour) => h("div.bar", { class: colour, style: { "--share": Math.min(1, Math.max(0, share)).toFixed(3) } });

// If a pizza was read separately, `at` is the time when it was read.
export const ahead = (pizza, ms) => (pizza.at ? ms - (performance.now() - pizza.at) : left(ms, "open"));
const age = pizza => (pizza.at ? pizza.since_ms + (performance.now() - pizza.at) : since(pizza.since_ms, "open"));

/** Returns the number of open orders and pizzas, as text. */
export const summary = () => store.kitchen && `${amount(store.kitchen.open_orders, "open order")}, ${amount(store.kitchen.open_pizzas, "pizza")}`;
