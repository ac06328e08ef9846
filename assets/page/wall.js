// The wall screen: devices and orders, readable from two metres, without buttons. If some do not fit, it shows how many more there are.

import { describeRider, riders } from "./belt.js";
import { h } from "./dom.js";
import { isLate, isLost, needsHands } from "./headline.js";
import { describeSlot, findState, isInUse, readLane } from "./line.js";
import { idPizzas, left, nameDish, store } from "./store.js";
import { formatHour, t, translate } from "./text.js";
import { listSteps } from "./todo.js";
import { nameBriefly, tone } from "./words.js";

const KINDS = ["robot.before_oven", "oven", "robot.after_oven", "human", "camera"];
const TILES_MAX = 20, READY_MAX = 4;
/** Number of text lines that fit into the orders column on a screen with 1280 x 800 pixels. */
const LINES = 7;

export function wall() {
  if (!store.devices) return [];
  const pizzas = idPizzas();
  const here = store.devices.filter(d => d.standing !== "RETIRED").sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
  // Cameras are shown only if they are not working.
  const shown = here.filter(d => d.kind !== "camera" || ["bad", "warn"].includes(tone(d.state)));
  const tiles = needsHands() ? listSteps().map(stepTile) : shown.map(d => tile(d, pizzas));
  const columns = tiles.length > 12 ? 4 : tiles.length > (needsHands() ? 6 : 4) ? 3 : 2;
  return [
    h("section.wall-line", { "aria-label": t("line.title"), class: `columns-${columns}` }, tiles.slice(0, TILES_MAX),
      tiles.length > TILES_MAX && h("p.wall-word", { key: "more" }, t("page.more", { count: tiles.length - TILES_MAX }))),
    h("section.wall-orders", { "aria-label": t("orders.title") }, ready(), !isLost() && next()),
  ];
}

function tile(d, pizzas) {
  const state = findState(d), [first] = riders(d, pizzas), slots = d.lanes.filter(isInUse).slice(0, 2);
  // An oven keeps baking during a hold, so its countdown matters more than its state.
  const showsState = ["bad", "warn"].includes(tone(state)) && !(state === "HELD" && d.kind === "oven" && slots.length);
  return h("article.tile", { key: d.id, class: tone(state) }, h("span.tile-name", {}, d.id),
    showsState ? h("b.tile-word", { key: "state" }, translate("state", state)) : first ? arrival(first)
      : slots.length ? slots.map(l => doing(d, l, pizzas)) : h("b.tile-word.soft", { key: "state" }, translate("state", "IDLE")));
}

const stepTile = ({ key, name, shown: [level, time, text] }) => h("article.tile.bad.instruction", { key }, h("span.tile-name", {}, name), fact(key, level, "count", time, text));

const fact = (key, level, kind, big, small) => h("div", { key, class: level }, h(`b.tile-${kind}`, {}, big), h("span.tile-what", {}, small));

function arrival(rider) {
  const [level, time, text] = describeRider(rider);
  return fact("belt", level, "count", time, level === "busy" ? rider.name : text);
}

function doing(d, l, pizzas) {
  const { pizza, step } = readLane(l, pizzas), dish = pizza ? nameDish(pizza.recipe) : "";
  if (l.incident) return fact(l.lane, "bad", "word", t("wall.check"), dish);
  const bake = d.kind === "oven" && describeSlot(l, pizza);
  if (!bake) return fact(l.lane, "", "word", step, dish);
  const [level, time, text] = bake;
  return fact(l.lane, level, "count", time, level === "busy" ? dish : text);
}

function ready() {
  const all = store.handout ?? [];
  return h("div", { key: "ready" }, h("h2", {}, t("wall.ready"), all.length > READY_MAX && ` · ${t("wall.first", { count: READY_MAX, of: all.length })}`),
    all.length ? h("ul.wall-ready", {}, all.slice(0, READY_MAX).map(o => h("li", { key: o.id }, nameBriefly(o)))) : h("p.wall-word.soft", {}, "–"));
}

/** Returns the number of text lines left for open orders. Ready orders with short IDs take half a line each. */
function lines() {
  const ready = (store.handout ?? []).slice(0, READY_MAX), side = ready.some(o => nameBriefly(o).length > 8) ? 1 : 2;
  return LINES - Math.max(1, Math.ceil(ready.length / side));
}

function next() {
  const late = o => isLate(left(o.promised_in_ms, "open")), expected = o => o.ready_at_p50 ?? o.promised_at;
  const open = [...(store.open ?? [])].sort((a, b) => late(b) - late(a) || expected(a).localeCompare(expected(b)));
  const more = (store.kitchen?.open_orders ?? open.length) - Math.min(open.length, lines());
  const row = o => h("li", { key: o.id, class: late(o) && "bad" }, h("b", {}, nameBriefly(o)), late(o) && h("small", {}, t("wall.late")), h("span.due", {}, formatHour(expected(o))));
  return h("div", { key: "next" }, h("h2", {}, t("wall.next")), h("ul.wall-next", {}, open.slice(0, lines()).map(row)), more > 0 && h("p.soft", {}, t("page.more", { count: more })));
}
