// The wall screen: the live picture, and the orders in letters that can be read from two metres, without buttons. If some do not fit, it shows how many more there are.

import { mustStay } from "./allergy.js";
import { h } from "./dom.js";
import { isLate, isLost, needsHands } from "./headline.js";
import { listSteps } from "./shift/rescue.js";
import { hideGuest, toPizzaTicket, toTicket } from "./shift/ticket-data.js";
import { findOrderOfPizza, left, store } from "./store.js";
import { formatHour, t } from "./text.js";
import { countLines, drawTicket } from "./ticket.js";
import { nameBriefly } from "./words.js";

const TILES_MAX = 20, READY_MAX = 4;
/** Number of text lines that fit into the orders column on a screen with 1280 x 800 pixels. */
const LINES = 7;
/** The room for tickets on such a screen: lines and characters per line, beside the picture and in its place. */
const BESIDE = { lines: 22, width: 30 }, INSTEAD = { lines: 26, width: 95 };

/** While staff must empty the ovens by hand, their steps replace the picture. */
export function wall(drawPicture) {
  if (!store.devices) return [];
  const ready = needsHands() ? [] : (store.handout ?? []).slice(0, READY_MAX).map(toWallTicket), isLong = ready.length > 0 && countLines(ready[0], BESIDE.width) > BESIDE.lines;
  return [needsHands() ? steps() : !isLong && h("div.picture", { key: "picture", id: "wall-picture" }, drawPicture("wall-picture")),
    ready.length > 0 && tickets(ready, isLong),
    h("section.wall-orders", { key: "orders", "aria-label": t("orders.title") }, numbers(), !isLost() && next())];
}

/** Says that an order must stay, but not why. */
const toWallTicket = order => ({ ...toTicket(hideGuest(order)), conflicts: mustStay(order) ? [t("allergy.stop")] : [] });

/** Shows the tickets that fit, oldest first. The first one is always shown whole: if it is long, it takes the picture's place. */
function tickets(all, isLong) {
  const room = isLong ? INSTEAD : BESIDE, heights = all.map(ticket => countLines(ticket, room.width) + 1);
  const shown = all.filter((_, n) => n === 0 || heights.slice(0, n + 1).reduce((sum, height) => sum + height) <= room.lines), more = store.handout.length - shown.length;
  // The area of a text grows with the square of its size.
  const scale = Math.min(1, Math.max(0.6, Math.sqrt(room.lines / heights[0]) * 0.9));
  return h("section.wall-tickets", { key: "tickets", "aria-label": t("wall.ready"), class: isLong && "long", style: { "--scale": scale } },
    shown.map(ticket => h("article.card", { "data-tone": ticket.conflicts.length > 0 ? "bad" : "good" }, drawTicket(ticket))), more > 0 && h("p.soft", {}, t("page.more", { count: more })));
}

function steps() {
  const tiles = listSteps().map(stepTile), columns = tiles.length > 12 ? 4 : tiles.length > 6 ? 3 : 2;
  return h("section.wall-line", { key: "steps", "aria-label": t("line.title"), class: `columns-${columns}` }, tiles.slice(0, TILES_MAX),
    tiles.length > TILES_MAX && h("p.wall-word", { key: "more" }, t("page.more", { count: tiles.length - TILES_MAX })));
}

const stepTile = ({ key, name, pizza, shown: [level, time, text] }) => h("article.tile.bad.instruction", { key }, h("span.tile-name", {}, name), pizza && findOrderOfPizza(pizza) && drawTilePizza(toPizzaTicket(pizza, hideGuest(findOrderOfPizza(pizza)))),
  h("div", { class: level }, h("b.tile-count", {}, time), h("span.tile-what", {}, text)));

/** A tile has no room for the whole ticket, so it only names the pizza. */
const drawTilePizza = ticket => ticket && h("span.tile-pizza", {}, [ticket.dishes[0]?.title, ticket.number].filter(Boolean).join(", "));

function numbers() {
  const all = store.handout ?? [];
  return h("div", { key: "ready" }, h("h2", {}, t("wall.ready"), all.length > READY_MAX && ` · ${t("wall.first", { count: READY_MAX, of: all.length })}`),
    all.length ? h("ul.wall-ready", {}, all.slice(0, READY_MAX).map(readyOrder)) : h("p.wall-word.soft", {}, "–"));
}

const readyOrder = o => h("li", { key: o.id, class: (mustStay(o)) && "bad" }, nameBriefly(hideGuest(o)),
  mustStay(o) && h("small", {}, t(o.doubts[0] === "holding_limit" ? "wall.too_old" : "allergy.stop")));

/** Returns the number of text lines left for open orders. Ready orders with short IDs take half a line each. */
function lines() {
  const ready = (store.handout ?? []).slice(0, READY_MAX), side = ready.some(o => nameBriefly(o).length > 8) ? 1 : 2;
  return LINES - Math.max(1, Math.ceil(ready.length / side));
}

function next() {
  const late = o => isLate(left(o.promised_in_ms, "open")), expected = o => o.ready_at_p50 ?? o.promised_at;
  const open = [...(store.open ?? [])].sort((a, b) => late(b) - late(a) || expected(a).localeCompare(expected(b)));
  const more = (store.kitchen?.open_orders ?? open.length) - Math.min(open.length, lines());
  const row = o => h("li", { key: o.id, class: late(o) && "bad" }, h("b", {}, nameBriefly(hideGuest(o))), late(o) && h("small", {}, t("wall.late")), h("span.due", {}, formatHour(expected(o))));
  return h("div", { key: "next" }, h("h2", {}, t("wall.next")), h("ul.wall-next", {}, open.slice(0, lines()).map(row)), more > 0 && h("p.soft", {}, t("page.more", { count: more })));
}
