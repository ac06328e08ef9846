// One kitchen as head office sees it: its staff's headline, questions, devices, problems, hours, area, escalations, orders and log.

/** @import { EscalationView, HoursView, KitchenHealthView, KitchenOverview, KitchenView, LogPage, OrderPage, Report } from "backend-api" */

import { h } from "../dom.js";
import { locale, t, translate } from "../text.js";
import { formatTime, minutes, nameBriefly, tone } from "../words.js";
import { read } from "./api.js";
import { drawArea } from "./area.js";
import { drawHealth } from "./health.js";
import { drawCells, drawEscalations, drawList, drawOrders, drawStatus, say } from "./lists.js";
import { sayLine } from "./log.js";
import { drawRemoteActions } from "./remote.js";

const WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const WEEKDAY = new Intl.DateTimeFormat(locale, { weekday: "long", timeZone: "UTC" });
const DATE = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeZone: "UTC" });
/** The page reads many more lines, because most are routine steps, which it omits. */
const LINES_MAX = 30;
const DAY_MS = 86_400_000;
const FIRST_MONDAY_MS = 4 * DAY_MS;

/**
 * A request as the backend has stored it. A request may have null for an omitted field, but the backend does not keep that.
 * @template T
 * @typedef {T extends object ? { [K in keyof T]: Stored<Exclude<T[K], null>> } : T} Stored
 */

/** @param {string} id As it is in the address. */
export async function load(id) {
  const name = encodeURIComponent(id);
  /** @type {KitchenView} */
  const kitchen = await read(`/v1/kitchens/${name}`);
  /** @type {[{ items: EscalationView[] }, OrderPage, LogPage, { items: KitchenHealthView[] }]} */
  const [escalations, orders, log, reports] = await Promise.all([
    read(`/v1/escalations?kitchen=${name}&limit=20`),
    read(`/v1/orders?kitchen=${name}&limit=10`),
    read(`/v1/logs?kitchen=${name}&latest=true&limit=400`),
    read(`/v1/kitchen-problems?kitchen=${name}`),
  ]);
  const report = /** @type {Partial<Stored<Report>> | null} */ (kitchen.report);
  return {
    kitchen,
    report,
    health: reports.items.at(0),
    escalations: escalations.items,
    orders: orders.items,
    log: log.items,
  };
}

/** @typedef {Awaited<ReturnType<typeof load>>} KitchenData */

/** @param {KitchenView} kitchen */
const describeContact = ({ last_contact_at }) =>
  last_contact_at ? t("backend.contact", { time: formatTime(last_contact_at) }) : t("backend.no_contact");

/**
 * Returns the headline that the kitchen's staff see. Without a current one, it names the kitchen's status.
 * @param {KitchenData} data
 */
export function headline({ kitchen, report }) {
  const { level, messages = [], next_order_at } = report?.overview ?? {};
  const isSwitchedOff =
    kitchen.status === "CLOSED" && !messages.some(message => message.key.startsWith("headline.closed"));
  if (messages.length > 0 && kitchen.status !== "UNREACHABLE" && !isSwitchedOff)
    return [level, ...messages.map(message => say(message, next_order_at))];
  const fallback =
    { bad: "alarm", warn: "warning" }[/** @type {"bad" | "warn"} */ (tone(kitchen.status))] ??
    (report ? "ok" : "warning");
  return [fallback, `${kitchen.name}: ${translate("kitchen", kitchen.status)}`, describeContact(kitchen)];
}

/** @param {KitchenData} data */
export function draw({ kitchen, report, health, escalations, orders, log }) {
  const version = report && (report.rules ? t("backend.version", report) : t("backend.old_version"));
  const facts = [
    report && t("orders.summary", report),
    version,
    t("office.configuration", kitchen),
    describeContact(kitchen),
  ];
  const titles = new Map(Object.entries(report?.menu ?? {}).map(([recipe, offer]) => [recipe, offer.title]));
  const names = new Map(orders.map(order => [order.id, nameBriefly(order)])),
    sentences = log.map(line => ({ ...line, text: sayLine(line, names) })).filter(line => line.text);
  const lines = sentences
    .slice(-LINES_MAX)
    .map(line => h("tr", { key: line.seq }, drawCells([formatTime(line.at), line.text])))
    .reverse();
  return [
    h(
      "div.row.title",
      {},
      h("h2", {}, kitchen.name),
      drawStatus(kitchen.status, report?.overview?.level),
      h("a.end", { href: `#counter/${kitchen.id}` }, t("office.order_here")),
    ),
    h("p.soft", {}, facts.filter(Boolean).join(" · ")),
    drawRemoteActions(kitchen, health),
    kitchen.configuration_refused && h("p.warn", {}, t("cluster.refused", { reason: kitchen.configuration_refused })),
    report?.overview && drawLine(report.overview, kitchen.status),
    drawHealth(health),
    drawEscalations(escalations),
    h("div.halves", { key: "halves" }, drawHours(kitchen.hours), drawArea(kitchen)),
    drawOrders(orders, titles),
    drawList("office.log", ["time", "event"], lines),
  ];
}

/**
 * @param {Stored<KitchenOverview>} overview
 * @param {string} status
 */
function drawLine({ questions = [], devices = [] }, status) {
  const isOld = status === "UNREACHABLE",
    isMuted = isOld || status === "CLOSED";
  const tiles = devices.map(({ id, state }) =>
    h("li.card", { key: id, "data-tone": isMuted ? "" : tone(state) }, h("b", {}, id), " ", translate("state", state)),
  );
  return h(
    "section",
    { key: "line" },
    isOld && h("p.warn", {}, t("office.old_report")),
    questions.length > 0 && [
      h("h2", {}, t("office.questions")),
      h(
        "ul.questions",
        {},
        questions.map(question => h("li.card", { "data-tone": "warn" }, say(question))),
      ),
    ],
    h("h2", {}, t("office.devices")),
    h("ul.devices", {}, tiles),
  );
}

/** @param {HoursView | null | undefined} view */
function drawHours(view) {
  const section = (/** @type {unknown[]} */ ...content) =>
    h("section", {}, h("h2", {}, t("office.hours")), h("div.panel.hours", {}, content));
  if (!view?.hours) return section(h("p", {}, t("office.always_open")));
  const { weekly, exceptions = {}, last_order_ms = 0 } = view.hours;
  const drawDay = (/** @type {string} */ name, /** @type {string[]} */ periods = []) =>
    h(
      "tr",
      {},
      h("th", { scope: "row" }, name),
      h("td", {}, periods.join(", ").replaceAll("-", "–") || translate("kitchen", "CLOSED")),
    );
  const week = WEEKDAYS.map((day, n) => drawDay(WEEKDAY.format(FIRST_MONDAY_MS + n * DAY_MS), weekly[day]));
  const coming = Object.entries(exceptions).filter(([date]) => Date.parse(date) > Date.now() - 2 * DAY_MS);
  return section(
    h(
      "table",
      {},
      h(
        "tbody",
        {},
        week,
        coming.map(([date, periods]) => drawDay(DATE.format(Date.parse(date)), periods)),
      ),
    ),
    h(
      "p.soft",
      {},
      t("office.time_zone", view),
      last_order_ms > 0 && ` ${t("office.last_order", { time: minutes(last_order_ms) })}`,
    ),
  );
}
