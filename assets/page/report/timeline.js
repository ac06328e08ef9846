// The dialog with an order's timeline. It shows the failures first, because they are why most people open it.

/** @import { OrderTimeline, TimelineEntry } from "kitchen-api" */
/** @import { Order } from "../allergy.js" */

import { describeAllergy } from "../allergy.js";
import { h, patch } from "../dom.js";
import { listItems } from "../items.js";
import { drawPhoto } from "../photos.js";
import { capital, formatInZone, t, translate } from "../text.js";
import { drawAllergy, drawDishBands, drawNotes } from "../ticket.js";
import { formatTime } from "../words.js";
import { formatDuration, say } from "./format.js";
import { Reading } from "./reading.js";

const DRAW_MS = 250;
/** The page keeps only a few photos at a time. */
const PHOTOS_MAX = 12;
const SECOND = { timeStyle: "medium", hourCycle: "h23" };

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("timeline"));
const findLifetime = (/** @type {string} */ status) =>
  ["ACCEPTED", "IN_PROGRESS", "READY"].includes(status) ? 2_000 : Infinity;
/** @type {Reading<OrderTimeline>} */
const reading = new Reading(timeline => findLifetime(timeline.status));
/** @type {Reading<Order>} */
const orderReading = new Reading(order => findLifetime(order.status));
let timer = 0;

/**
 * @param {string} id
 * @param {string} name The order as staff know it.
 */
export function openTimeline(id, name) {
  const path = `/v1/orders/${encodeURIComponent(id)}`;
  const draw = () => patch(dialog, drawContent(name, reading.get(`${path}/timeline`), orderReading.get(path)));
  reading.forget();
  orderReading.forget();
  clearInterval(timer);
  draw();
  dialog.showModal();
  timer = setInterval(() => (dialog.open ? draw() : clearInterval(timer)), DRAW_MS);
}

/**
 * @param {string} name
 * @param {OrderTimeline | null} timeline
 * @param {Order | null} order
 */
const drawContent = (name, timeline, order) => [
  h(
    "div.row",
    { key: "head" },
    h("h2", { id: "timeline-title" }, t("orders.one", { order: name })),
    timeline && h("span.soft", {}, `${formatTime(timeline.items[0].at)} · ${translate("order", timeline.status)}`),
    h("button.end", { key: "close", onclick: () => dialog.close() }, t("dialog.close")),
  ),
  h(
    "div.scroll",
    { key: "body", tabindex: 0 },
    (reading.fault || orderReading.fault) && h("p.bad", { role: "alert" }, reading.fault || orderReading.fault),
    order && drawGuestAllergy(order),
    timeline ? drawEntries(timeline) : !reading.fault && h("p.soft", {}, t("page.loading")),
  ),
];

/**
 * Returns the guest's allergy. The entries have each decision about it.
 * @param {Order} order
 */
function drawGuestAllergy(order) {
  if (!order.allergy) return false;
  const allergy = describeAllergy(order);
  return h(
    "section.timeline-allergy",
    { key: "allergy" },
    drawAllergy({ ...allergy, acceptances: [] }),
    drawDishBands(listItems(order)),
    drawNotes(allergy),
  );
}

/** @param {OrderTimeline} timeline */
function drawEntries({ items, is_complete }) {
  const failures = items.filter(entry => entry.is_failure),
    ids = [...new Set(items.flatMap(entry => entry.pizza ?? []))];
  const photos = [...new Set([...failures, ...items])].filter(entry => entry.photo).slice(0, PHOTOS_MAX);
  const list = (/** @type {TimelineEntry[]} */ entries) =>
    h(
      "ol.timeline",
      {},
      entries.map(entry => drawEntry(entry, photos.includes(entry))),
    );
  const drawPizza = (/** @type {string} */ id) => {
    const own = items.filter(entry => entry.pizza === id),
      [, item, generation] = id.split(".").map(Number);
    return h(
      "section",
      { key: id },
      h("h3", {}, `${item + 1}. ${own[0].dish ?? id}`, generation > 0 && ` · ${t("timeline.remake")}`),
      list(own),
    );
  };
  const summarize = (/** @type {TimelineEntry} */ entry) =>
    h("li", {}, entry.dish && `${entry.dish}: `, describe(entry));
  return [
    failures.length > 0 &&
      h("ul.card.timeline-failures", { key: "failures", "data-tone": "bad" }, failures.map(summarize)),
    !is_complete && h("p.soft", { key: "old" }, t("timeline.incomplete")),
    h("div", { key: "order" }, list(items.filter(entry => !entry.pizza))),
    ids.sort((a, b) => a.localeCompare(b, "en", { numeric: true })).map(drawPizza),
  ];
}

/** @param {TimelineEntry} entry */
const describe = ({ messages, device, words }) => [
  capital(messages.map(say).join(": ")),
  device && [" · ", h("b", {}, device)],
  words && h("q", {}, words),
];

/**
 * @param {TimelineEntry} entry
 * @param {boolean} showsPhoto
 */
const drawEntry = (entry, showsPhoto) =>
  h(
    "li",
    { class: entry.is_failure ? "bad" : entry.kind === "wait" ? "soft" : entry.kind === "interruption" && "warn" },
    h("span.soft", {}, formatInZone(entry.at, SECOND)),
    h("span", {}, describe(entry), showsPhoto && entry.photo && drawPhoto(entry.photo)),
    h("span.number", {}, typeof entry.duration_ms === "number" && formatDuration(entry.duration_ms)),
  );
