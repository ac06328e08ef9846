// Formats the figures of a report, and lays out its panels and tables.

/** @import { KitchenReport } from "kitchen-api" */

import { h, loadStyles } from "../dom.js";
import { locale, t } from "../text.js";
import { formatPrice } from "../words.js";

await loadStyles("report.css");

const DAY_MS = 86_400_000;
const TENTHS = new Intl.NumberFormat(locale, { minimumFractionDigits: 1, maximumFractionDigits: 1 });
const DATE = new Intl.DateTimeFormat(locale, {
  weekday: "short",
  day: "numeric",
  month: "short",
  year: "numeric",
  timeZone: "UTC",
});

/** @param {number | null | undefined} ms */
export function formatDuration(ms) {
  if (typeof ms !== "number") return t("report.unknown");
  const seconds = Math.round(ms / 1_000),
    minutes = Math.floor(seconds / 60);
  if (seconds < 60) return `${ms > 0 && ms < 20_000 ? TENTHS.format(ms / 1_000) : seconds}\u00a0s`;
  return minutes < 60
    ? `${minutes}\u00a0min ${seconds % 60}\u00a0s`
    : `${Math.floor(minutes / 60)}\u00a0h ${minutes % 60}\u00a0min`;
}

/** @param {number | null | undefined} count */
export const formatCount = count => (typeof count === "number" ? count.toLocaleString(locale) : t("report.unknown"));

/** @param {number} permille */
export const formatShare = permille => `${TENTHS.format(permille / 10)}\u00a0%`;

/**
 * @param {KitchenReport} report
 * @param {number | null | undefined} amount
 */
export const formatValue = ({ currency }, amount) =>
  currency && typeof amount === "number" ? formatPrice(amount, currency) : t("report.unknown");

/** @param {string} day Such as 2026-07-28. */
export const formatDay = day => DATE.format(Date.parse(day));

/**
 * @param {string} day
 * @param {number} days
 */
export const addDays = (day, days) => new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);

/**
 * Formats a time in the kitchen's zone, in which the report's hours are too.
 * @param {KitchenReport} report
 * @param {string} time
 */
export const formatMoment = ({ time_zone, first_day, last_day }, time) =>
  new Date(time).toLocaleString(locale, {
    timeZone: time_zone,
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
    ...(first_day !== last_day && { day: "numeric", month: "short" }),
  });

/**
 * @param {string} name The title is the text `report.NAME`.
 * @param {...unknown} content
 */
export const drawPanel = (name, ...content) =>
  h(
    "section.panel",
    { key: name, "data-part": name, "aria-label": t(`report.${name}`) },
    h("h3", {}, t(`report.${name}`)),
    content,
  );

/**
 * Returns a table that scrolls sideways if it must. A column whose name starts with # has numbers.
 * @param {string[]} columns The headings are the texts `report.column.NAME`.
 * @param {unknown[][]} rows
 */
export function drawTable(columns, rows) {
  const align = (/** @type {number} */ n) => columns[n].startsWith("#") && "number";
  return h(
    "div.scroll",
    { tabindex: 0 },
    h(
      "table",
      {},
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          columns.map((name, n) =>
            h("th", { scope: "col", class: align(n) }, t(`report.column.${name.replace("#", "")}`)),
          ),
        ),
      ),
      h(
        "tbody",
        {},
        rows.map(cells =>
          h(
            "tr",
            {},
            cells.map((cell, n) => h("td", { class: align(n) }, cell)),
          ),
        ),
      ),
    ),
  );
}

/**
 * Returns a bar with one part for each share. The numbers beside it say the same, so screen readers skip it.
 * @param {...[string, number]} parts A colour's class, and a share from 0 to 1.
 */
export const drawShares = (...parts) =>
  h(
    "span.shares",
    { "aria-hidden": "true" },
    parts.map(([tone, share]) => h("span", { class: tone, style: { width: `${100 * (share || 0)}%` } })),
  );

/** @param {{ key: string, values: object }} message */
export const say = ({ key, values }) => t(key, values);
