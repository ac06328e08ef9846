// The report's totals, its chart of pizzas by hour or day, and its dishes.

/** @import { KitchenReport, ReportVolume } from "kitchen-api" */

import { h } from "../dom.js";
import { locale, t } from "../text.js";
import {
  drawPanel,
  drawShares,
  drawTable,
  formatCount,
  formatDay,
  formatDuration,
  formatShare,
  formatValue,
} from "./format.js";

const HOUR_MS = 3_600_000;
/** A chart with fewer columns would have bars as wide as the page. */
const HOURS_MIN = 6;
/** With more columns, only every second one has room for a label. */
const LABELS_MAX = 13;
const DISHES_SHOWN = 10;

/**
 * @param {string} value
 * @param {string} name
 * @param {string} note
 */
const drawFigure = (value, name, note) =>
  h(
    "div.figure",
    { "data-figure": name },
    h("b", {}, value),
    t(`report.figure.${name}`, { count: value === "1" ? 1 : 0 }),
    h("small.soft", {}, note),
  );

/** @param {number | null | undefined} ms */
const describeLateness = ms =>
  typeof ms === "number"
    ? t(ms > 0 ? "report.late_by" : "report.early_by", { time: formatDuration(Math.abs(ms)) })
    : "–";

/** @param {KitchenReport} report */
export function drawTotals(report) {
  const { totals } = report,
    unpriced = (report.other_currencies ?? []).reduce((count, it) => count - it.items, totals.unpriced_items),
    lacksPrices = typeof totals.value === "number" && unpriced > 0;
  return h(
    "div.panel.figures",
    { key: "totals" },
    drawFigure(formatCount(totals.orders), "orders", t("report.not_ready", totals)),
    drawFigure(
      formatCount(totals.pizzas),
      "pizzas",
      typeof totals.ready_mean_ms === "number"
        ? t("report.ready_after", { time: formatDuration(totals.ready_mean_ms) })
        : "",
    ),
    drawFigure(
      formatValue(report, totals.value),
      "value",
      lacksPrices ? t("report.unpriced", { count: unpriced }) : "",
    ),
    drawFigure(
      formatCount(totals.late_orders),
      "late",
      t("report.lateness", { median: describeLateness(totals.lateness_p50_ms) }),
    ),
    drawFigure(
      formatCount(totals.wasted_pizzas),
      "wasted",
      typeof totals.waste_permille === "number" ? formatShare(totals.waste_permille) : "",
    ),
  );
}

/**
 * Adds the hours without orders. The hour that a change of the clocks repeats has two rows, which both stay.
 * @param {ReportVolume[]} hours
 * @returns {ReportVolume[]}
 */
function fillHours(hours) {
  const parse = (/** @type {ReportVolume} */ { time }) => Date.parse(`${time}Z`),
    first = parse(hours[0]);
  const count = Math.max(HOURS_MIN, (parse(hours[hours.length - 1]) - first) / HOUR_MS + 1);
  return Array.from({ length: count }, (_, n) => new Date(first + n * HOUR_MS).toISOString().slice(0, 16)).flatMap(
    time =>
      hours.some(hour => hour.time === time)
        ? hours.filter(hour => hour.time === time)
        : [{ time, orders: 0, pizzas: 0, wasted_pizzas: 0 }],
  );
}

/** @param {KitchenReport} report */
export function drawVolume(report) {
  const isOneDay = report.first_day === report.last_day,
    rows = isOneDay ? report.hours : report.days,
    columns = isOneDay ? fillHours(rows) : rows;
  const top = Math.max(1, ...columns.map(it => it.pizzas + it.wasted_pizzas));
  const label = (/** @type {string} */ time) =>
    isOneDay ? time.slice(11, 13) : new Date(time).toLocaleDateString(locale, { weekday: "short", timeZone: "UTC" });
  const drawColumn = (/** @type {ReportVolume} */ it, /** @type {number} */ n) =>
    h(
      "div",
      {},
      h("small", {}, it.pizzas || ""),
      [
        ["bad", it.wasted_pizzas],
        ["busy", it.pizzas],
      ].map(([tone, count]) => h("span", { class: tone, style: { height: `${(9 * Number(count)) / top}rem` } })),
      h("small.soft", {}, columns.length <= LABELS_MAX || n % 2 === 0 ? label(it.time) : "\u00a0"),
    );
  const name = (/** @type {string} */ time) =>
    isOneDay ? time.slice(11) : h("a", { href: `#report/${time}` }, formatDay(time));
  return drawPanel(
    isOneDay ? "hours" : "days",
    h("div.report-chart", { "aria-hidden": "true" }, columns.map(drawColumn)),
    h("p.soft", {}, t("report.chart_key")),
    h(
      "details",
      { open: !isOneDay },
      h("summary", {}, t("report.as_table")),
      drawTable(
        ["time", "#orders", "#pizzas", "#wasted", "#value"],
        rows.map(it => [name(it.time), it.orders, it.pizzas, it.wasted_pizzas, formatValue(report, it.value)]),
      ),
    ),
  );
}

/** @param {KitchenReport} report */
export function drawDishes(report) {
  const { dishes } = report,
    rest = dishes.slice(DISHES_SHOWN);
  const list = (/** @type {typeof dishes} */ some) =>
    drawTable(
      ["dish", "#count", "#value"],
      some.map(it => [
        [it.title, drawShares(["busy", it.count / dishes[0].count])],
        formatCount(it.count),
        formatValue(report, it.value),
      ]),
    );
  return (
    dishes.length > 0 &&
    drawPanel(
      "dishes",
      list(dishes.slice(0, DISHES_SHOWN)),
      rest.length > 0 && h("details", {}, h("summary", {}, t("page.more", { count: rest.length })), list(rest)),
    )
  );
}
