// The report's view. Its address names the period: `#report`, `#report/2026-07-28` or `#report/2026-07-28/week`.

/** @import { KitchenReport } from "kitchen-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { drawDevices, drawFindings, drawInterruptions } from "./devices.js";
import { addDays, formatDay } from "./format.js";
import { Reading } from "./reading.js";
import { drawReplay, forgetReplay } from "./replay.js";
import { drawDishes, drawTotals, drawVolume } from "./sales.js";
import { drawInspector, drawSearch, saveFile } from "./tools.js";
import { drawMishaps, drawWaste } from "./waste.js";

const REFRESH_MS = 15_000;

/** @type {Reading<KitchenReport>} */
const reading = new Reading(report => (report.last_day < report.today ? Infinity : REFRESH_MS));

addEventListener("hashchange", () => {
  reading.forget();
  forgetReplay();
});

/**
 * @param {string} day
 * @param {boolean} isWeek
 */
const locate = (day, isWeek) => `#report/${day}${isWeek ? "/week" : ""}`;

export function drawReport() {
  const [, day, span] = location.hash.split("/"),
    isWeek = span === "week";
  const query = `${isWeek ? "week" : "day"}=${encodeURIComponent(day || "today")}`,
    report = reading.get(`/v1/report?${query}`);
  const fault = reading.fault && h("p.bad", { key: "fault", role: "alert" }, reading.fault);
  if (!report)
    return [h("div.report", {}, drawShortcuts(), fault || h("p.soft", { key: "loading" }, t("page.loading")))];
  const isEmpty = report.hours.length === 0;
  return [
    h(
      "div.report",
      {},
      drawChooser(report, isWeek, query),
      fault || null,
      !report.is_complete && h("p.warn", { key: "incomplete" }, t("report.incomplete")),
      drawFindings(report),
      isEmpty ? h("p.panel.soft", { key: "empty" }, t("report.empty")) : drawTotals(report),
      h(
        "div.report-parts",
        { key: "parts" },
        !isEmpty && [
          drawVolume(report),
          drawMishaps(report),
          drawReplay(report),
          drawDevices(report),
          drawWaste(report),
          drawDishes(report),
        ],
        drawInterruptions(report),
        drawSearch(report),
        drawInspector(report),
      ),
    ),
  ];
}

const drawShortcuts = () =>
  h(
    "p.row",
    { key: "shortcuts" },
    [
      ["today", false],
      ["yesterday", false],
      ["this", true],
      ["last", true],
    ].map(([day, isWeek]) => h("a", { href: locate(String(day), Boolean(isWeek)) }, t(`report.period.${day}`))),
  );

/**
 * @param {KitchenReport} report
 * @param {boolean} isWeek
 * @param {string} query
 */
function drawChooser({ first_day, last_day, today }, isWeek, query) {
  const go = (/** @type {string} */ day) => {
    location.hash = locate(day, isWeek);
  };
  const step = (/** @type {string} */ sign, /** @type {string} */ name, /** @type {string} */ day) =>
    h("button", { "aria-label": t(`report.${name}`), disabled: day > today, onclick: () => go(day) }, sign);
  // A date is complete only once its year has four digits.
  const onchange = (/** @type {{ target: HTMLInputElement }} */ { target }) =>
    target.value > "1971" && go(target.value);
  return h(
    "div.row.report-period",
    { key: "chooser" },
    h("h2", {}, isWeek ? `${formatDay(first_day)} – ${formatDay(last_day)}` : formatDay(first_day)),
    h(
      "div.row",
      {},
      step("‹", "earlier", addDays(first_day, -1)),
      h("input", {
        key: first_day,
        type: "date",
        value: first_day,
        max: today,
        "aria-label": t("counter.date"),
        onchange,
      }),
      step("›", "later", addDays(last_day, 1)),
    ),
    drawShortcuts(),
    h(
      "button.quiet.end",
      { onclick: () => saveFile(`/v1/report?${query}&format=csv`, `report-${first_day}${isWeek ? "-week" : ""}.csv`) },
      t("report.csv"),
    ),
  );
}
