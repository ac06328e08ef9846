// The grid of tickets: ready orders first, then open ones, then those for later. Within each group, tickets keep their order.

/** @import { Order } from "../data.js" */
/** @import { Ticket } from "../ticket.js" */

import { may } from "../access.js";
import { undoHandOut } from "../actions.js";
import { drawAddendumButton } from "../allergy-actions.js";
import { mustStay } from "../allergy.js";
import { data, readClock } from "../data.js";
import { h } from "../dom.js";
import { isStopped } from "../headline.js";
import { labelButton } from "../labels.js";
import { canUndo } from "../store.js";
import { t } from "../text.js";
import { countLines, drawTicket } from "../ticket.js";
import { clock, formatTime, formatTotal, nameOrder } from "../words.js";
import { judgeOpen, judgeReady } from "./age.js";
import { findOrders } from "./find.js";
import { handOut } from "./hand-out.js";
import { describeRemakes, openOrder } from "./order.js";
import { isBlocked } from "./questions.js";
import { toGridTicket } from "./ticket-data.js";

const LATER_MAX = 40;
/** A ticket with more lines than this takes a second column, and with twice as many the whole row. */
const LINES_MAX = 14;

const listReady = () => (data.handout ?? []).filter(order => !isBlocked(order));

export const drawReady = () => listReady().map(drawReadyTicket);

export function drawOpen() {
  if (!data.open) return [];
  const more = (data.kitchen?.open_orders ?? 0) - data.open.length;
  return [
    ...data.open.map(drawOpenTicket),
    more > 0 && h("button.across", { key: "more", onclick: findOrders }, t("page.more", { count: more })),
    data.open.length + listReady().length === 0 && h("p.soft.across.empty", { key: "none" }, t("orders.none")),
  ];
}

export function drawLater() {
  const next = [...(data.later ?? [])].sort((a, b) => a.promised_at.localeCompare(b.promised_at)).slice(0, LATER_MAX);
  return next.length > 0
    ? [
        h("h3.across", { key: "title" }, t("orders.later", { count: data.kitchen?.scheduled_orders ?? next.length })),
        ...next.map(drawOpenTicket),
      ]
    : [];
}

export const drawSummary = () =>
  data.kitchen ? [t("orders.counts", { ready: listReady().length, open: data.kitchen.open_orders })] : [];

/** Offers to undo the last hand-out. Once that is undone, the one before it follows. */
export function drawUndo() {
  const order = data.collected?.find(it => canUndo(it) && may(`/v1/orders/${it.id}/collection/undo`));
  return [
    order &&
      h(
        "button.quiet",
        { "data-tap": order.id, onclick: () => undoHandOut(order) },
        t("todo.undo", { order: nameOrder(order) }),
      ),
  ];
}

/**
 * @param {Ticket} ticket
 * @param {string} time
 */
const drawFace = ({ number, ...ticket }, time) => [
  h("span.ticket-head", {}, h("b.ticket-number", {}, number), h("b.age", {}, time)),
  drawTicket(ticket),
];

/** @param {Ticket} ticket */
function findWidth(ticket) {
  const lines = countLines(ticket, 22);
  return lines > 2 * LINES_MAX ? "widest" : lines > LINES_MAX && "wide";
}

/**
 * A ready ticket must stay only while its question is missing. The kitchen then refuses the hand-out, and asks again.
 * @param {Order} order
 */
function drawReadyTicket(order) {
  const ticket = toGridTicket(order),
    { ageMs, hasWaited } = judgeReady(order, readClock()),
    [pizza] = order.pizzas,
    mayHandOut = may(`/v1/orders/${order.id}/collection`);
  const action = t(mustStay(order) ? "allergy.ask_again" : "todo.hand_out"),
    details = t("orders.details");
  return h(
    "article.ticket",
    {
      key: order.id,
      class: findWidth(ticket),
      "data-tone": mustStay(order) ? "bad" : "good",
      "data-waited": hasWaited,
    },
    h(
      "button.face.handout",
      { "data-tap": JSON.stringify(ticket), onclick: () => (mayHandOut ? handOut : openOrder)(order) },
      drawFace(ticket, clock(ageMs)),
      order.reference && h("small.reference", {}, order.reference),
      h("b.foot", {}, [formatTotal(order.total), mayHandOut && action].filter(Boolean).join(" · ")),
    ),
    h(
      "div.row",
      {},
      drawAddendumButton(order, true),
      pizza && labelButton(order),
      h("button.quiet.details", { onclick: () => openOrder(order), title: details, "aria-label": details }, "…"),
    ),
  );
}

/** @param {Order} order */
function drawOpenTicket(order) {
  const ticket = toGridTicket(order),
    { tone, ageMs, state } = judgeOpen(order, readClock(), !isStopped());
  const packed = order.pizzas.filter(pizza => pizza.state === "PACKED").length;
  const notes = [
    state !== "due" && t(`orders.is_${state}`),
    order.priority > 0 && t("orders.urgent"),
    packed > 0 && t("orders.packed", { packed, of: order.pizzas.length }),
    describeRemakes(order),
  ].filter(Boolean);
  return h(
    "article.ticket.order",
    { key: order.id, class: findWidth(ticket), "data-tone": mustStay(order) ? "bad" : tone },
    h(
      "button.face",
      { "aria-haspopup": "dialog", onclick: () => openOrder(order) },
      drawFace(ticket, ageMs === null ? t("orders.promised", { time: formatTime(order.promised_at) }) : clock(ageMs)),
      notes.length > 0 && h("small.foot", {}, notes.join(" · ")),
    ),
  );
}
