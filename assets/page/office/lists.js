// The parts that several views share: a kitchen's sentences, and the tables of orders and escalations.

/** @import { EscalationView, OrderView, Sentence } from "backend-api" */

import { describeAllergy } from "../allergy.js";
import { h } from "../dom.js";
import { listItems } from "../items.js";
import { formatHour, t, translate } from "../text.js";
import { drawAllergy, drawDishBands, drawNotes } from "../ticket.js";
import { formatTime, listAllergens, nameOrder, table, tone } from "../words.js";
import { send } from "./api.js";
import { addTitles, showOrder } from "./order.js";

/**
 * Translates a kitchen's sentence. A kitchen of another release may use a key that this page does not know.
 * @param {Sentence} sentence
 * @param {string | null} [nextOrderAt]
 */
export function say({ key, values, text }, nextOrderAt) {
  if (t(key) === key) return text;
  return t(key, nextOrderAt ? { ...values, time: formatHour(nextOrderAt) } : values);
}

/**
 * @param {string} id
 * @param {string} name
 */
export const linkKitchen = (id, name) => h("a", { href: `#kitchen/${id}`, title: id }, name);

/** @param {unknown[]} cells */
export const drawCells = cells => cells.map(cell => h("td", {}, cell));

/**
 * Returns a heading and its table, or nothing if there are no rows.
 * @param {string} title Key of the heading.
 * @param {string[]} columns Names of the columns.
 * @param {unknown[]} rows
 */
export const drawList = (title, columns, rows) =>
  rows.length > 0 &&
  h(
    "section",
    { key: title },
    h("h2", {}, t(title)),
    h(
      "div.panel.scroll",
      { tabindex: 0 },
      table(
        columns.map(name => `column.${name}`),
        rows,
      ),
    ),
  );

/** @param {EscalationView[]} escalations */
export const drawEscalations = escalations =>
  drawList("backend.escalations", ["time", "kitchen", "problem", "status"], escalations.map(drawEscalation));

/** @param {EscalationView} escalation */
function drawEscalation(escalation) {
  const { id, at, kitchen, kitchen_name, detail, device, failures, within_ms, acknowledged_by } = escalation;
  // If the request fails, the button remains.
  const button = h(
    "button.quiet",
    { "data-tap": id, onclick: () => send("POST", `/v1/escalations/${id}/acknowledgement`, {}) },
    t("backend.mark_seen"),
  );
  return h(
    "tr",
    { key: id },
    drawCells([
      formatTime(at),
      kitchen ? linkKitchen(kitchen, kitchen_name ?? kitchen) : device,
      detail ??
        t(failures ? "cluster.escalation" : "cluster.unanswered", {
          device,
          failures,
          minutes: Math.floor(within_ms / 60_000),
        }),
      acknowledged_by ? t("backend.seen_by", escalation) : button,
    ]),
  );
}

/**
 * @param {OrderView[]} orders
 * @param {Map<string, string | undefined>} titles Titles by recipe.
 */
export const drawOrders = (orders, titles) =>
  drawList(
    "orders.title",
    ["order", "status", "ready", "kitchen", "pizzas", "promised", "client"],
    orders.map(order => drawOrder(order, titles)),
  );

/**
 * @param {OrderView} order
 * @param {Map<string, string | undefined>} titles
 */
function drawOrder(order, titles) {
  const isOpen = ["new", "in_progress"].includes(order.classic_status);
  const state =
    isOpen && order.cancel_requested
      ? "cancelling"
      : order.requested_items
        ? "changing"
        : order.scheduled
          ? "scheduled"
          : order.status;
  const titled = addTitles(order, titles);
  return h(
    "tr",
    { key: order.id },
    h("td", { title: order.id }, h("button.quiet", { onclick: () => showOrder(order, titles) }, nameOrder(order))),
    h(
      "td",
      { class: tone(order.status) },
      translate("order", state),
      order.status === "FAILED" && order.reason && `: ${order.reason}`,
    ),
    drawCells([
      order.ready_at_p50 ? formatTime(order.ready_at_p50) : "–",
      order.kitchen ? linkKitchen(order.kitchen, order.kitchen_name ?? order.kitchen) : "–",
      [
        listItems(titled)
          .map(({ title }) => title)
          .join(", "),
        drawWarnings(order, titled),
      ],
      formatTime(order.promised_at),
      order.client.replace(/^operator:/, ""),
    ]),
  );
}

/**
 * Returns an order's allergy and its notes.
 * @param {OrderView} order
 * @param {any} titled The same order with the titles of its dishes.
 */
function drawWarnings(order, titled) {
  return h(
    "span.ticket-body",
    {},
    drawAllergy(describeAllergy(titled)),
    drawDishBands(listItems(titled)),
    drawNotes(describeAllergy(titled)),
    order.requested_allergens &&
      h("b.conflict", {}, t("office.allergy_undelivered", { allergens: listAllergens(order.requested_allergens) })),
  );
}

/**
 * Returns a kitchen's status in a word. A kitchen on hold reports NORMAL, and one without a spare robot DEGRADED, so its level decides.
 * @param {string} status
 * @param {string | undefined} level
 */
export function drawStatus(status, level) {
  const isRunning = ["NORMAL", "DEGRADED"].includes(status);
  if (isRunning && level === "alarm") return h("b.bad", {}, t("office.alarm"));
  const shown = isRunning && level === "ok" ? "NORMAL" : status;
  return h("b", { class: tone(shown) }, translate("kitchen", shown));
}
