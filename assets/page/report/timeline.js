// The dialog with an order's timeline. It shows the failures first, because they are why most people open it.

/** @import { OrderTimeline, TimelineEntry } from "kitchen-api" */

import { h, patch } from "../dom.js";
import { drawPhoto } from "../photos.js";
import { capital, formatInZone, t, translate } from "../text.js";
import { formatTime } from "../words.js";
import { formatDuration, say } from "./format.js";
import { Reading } from "./reading.js";

const DRAW_MS = 250;
/** The page keeps only a few photos at a time. */
const PHOTOS_MAX = 12;
const SECOND = { timeStyle: "medium", hourCycle: "h23" };

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("timeline"));
/** @type {Reading<OrderTimeline>} */
const reading = new Reading(({ status }) => (["ACCEPTED", "IN_PROGRESS", "READY"].includes(status) ? 2_000 : Infinity));
let timer = 0;

/**
 * @param {string} id
 * @param {string} name The order as staff know it.
 */
export function openTimeline(id, name) {
  const draw = () => patch(dialog, drawContent(name, reading.get(`/v1/orders/${encodeURIComponent(id)}/timeline`)));
  reading.forget();
  clearInterval(timer);
  draw();
  dialog.showModal();
  timer = setInterval(() => (dialog.open ? draw() : clearInterval(timer)), DRAW_MS);
}

/**
 * @param {string} name
 * @param {OrderTimeline | null} timeline
 */
const drawContent = (name, timeline) => [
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
    reading.fault && h("p.bad", { role: "alert" }, reading.fault),
    timeline ? drawEntries(timeline) : !reading.fault && h("p.soft", {}, t("page.loading")),
  ),
];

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
