// The wall screen: the live picture, and the orders in letters that can be read from two metres, without buttons. If some do not fit, it shows how many more there are.

import { h } from "./dom.js";
import { isLate, isLost, needsHands } from "./headline.js";
import { left, store } from "./store.js";
import { formatHour, t } from "./text.js";
import { findHoldingQuestion, listSteps } from "./todo.js";
import { nameBriefly } from "./words.js";

const TILES_MAX = 20, READY_MAX = 4;
/** Number of text lines that fit into the orders column on a screen with 1280 x 800 pixels. */
const LINES = 7;

/** While staff must empty the ovens by hand, their steps replace the picture. */
export function wall(drawPicture) {
  if (!store.devices) return [];
  return [needsHands() ? steps() : h("div.picture", { key: "picture", id: "wall-picture" }, drawPicture("wall-picture")),
    h("section.wall-orders", { key: "orders", "aria-label": t("orders.title") }, ready(), !isLost() && next())];
}

function steps() {
  const tiles = listSteps().map(stepTile), columns = tiles.length > 12 ? 4 : tiles.length > 6 ? 3 : 2;
  return h("section.wall-line", { key: "steps", "aria-label": t("line.title"), class: `columns-${columns}` }, tiles.slice(0, TILES_MAX),
    tiles.length > TILES_MAX && h("p.wall-word", { key: "more" }, t("page.more", { count: tiles.length - TILES_MAX })));
}

const stepTile = ({ key, name, shown: [level, time, text] }) => h("article.tile.bad.instruction", { key }, h("span.tile-name", {}, name),
  h("div", { class: level }, h("b.tile-count", {}, time), h("span.tile-what", {}, text)));

function ready() {
  const all = store.handout ?? [];
  return h("div", { key: "ready" }, h("h2", {}, t("wall.ready"), all.length > READY_MAX && ` · ${t("wall.first", { count: READY_MAX, of: all.length })}`),
    all.length ? h("ul.wall-ready", {}, all.slice(0, READY_MAX).map(readyOrder)) : h("p.wall-word.soft", {}, "–"));
}

const readyOrder = o => h("li", { key: o.id, class: findHoldingQuestion(o) && "bad" }, nameBriefly(o), findHoldingQuestion(o) && h("small", {}, t("wall.too_old")));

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
