// The report's view. Its address names the period: `#report`, `#report/2026-07-28` or `#report/2026-07-28/week`.

/** @import { KitchenReport } from "kitchen-api" */

import { data } from "../data.js";
import { h } from "../dom.js";
import { locale, t } from "../text.js";
import { drawDevices, drawFindings, drawInterruptions } from "./devices.js";
import { addDays, formatDay } from "./format.js";
import { Reading } from "./reading.js";
import { drawReplay, forgetReplay, readReplay } from "./replay.js";
import { moveToReplayedDay, scaleDurations } from "./replayed.js";
import { drawDishes, drawTotals, drawVolume } from "./sales.js";
import { drawSummary } from "./summary.js";
import { drawInspector, drawSearch, saveFile } from "./tools.js";
import { drawMishaps, drawWaste } from "./waste.js";

const REFRESH_MS = 15_000;

/** @type {Reading<KitchenReport>} */
const reading = new Reading(report => (report.last_day < report.today ? Infinity : REFRESH_MS));
/** @type {Reading<import("./replayed.js").ReplayedDay>} */
const demoReading = new Reading(() => REFRESH_MS);

addEventListener("hashchange", () => {
  reading.forget();
  demoReading.forget();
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
    real = reading.get(`/v1/report?${query}`);
  const fault = reading.fault && h("p.bad", { key: "fault", role: "alert" }, reading.fault);
  if (!real) return [h("div.report", {}, drawShortcuts(), fault || h("p.soft", { key: "loading" }, t("page.loading")))];
  const isDemoToday = data.kitchen?.demo_url && !isWeek && real.first_day === real.today,
    replayed = isDemoToday ? demoReading.get("/demo/replayed") : null,
    report = replayed ? moveToReplayedDay(real, replayed) : real;
  const isEmpty = report.hours.length === 0,
    replay = isEmpty ? null : scaleDurations(readReplay(real), replayed?.speed ?? 1);
  return [
    h(
      "div.report",
      {},
      drawChooser(real, isWeek, query, report.first_day),
      fault || null,
      !report.is_complete && h("p.warn", { key: "incomplete" }, t("report.incomplete")),
      isEmpty ? h("p.panel.soft", { key: "empty" }, t("report.empty")) : drawSummary(report, replay),
      drawFindings(report),
      !isEmpty && drawTotals(report),
      h(
        "div.report-parts",
        { key: "parts" },
        !isEmpty && [
          drawVolume(report),
          drawMishaps(report),
          drawReplay(report, replay),
          drawDevices(report),
          drawWaste(report),
          drawDishes(report),
        ],
        drawInterruptions(report),
        drawSearch(real),
        drawInspector(real),
      ),
      h("p.soft", { key: "zone" }, replayed ? t("report.replayed") : t("report.zone", { zone: report.time_zone })),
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
 * @param {string} shownDay It differs from the first day in a demo that replays a file.
 */
function drawChooser({ first_day, last_day, today }, isWeek, query, shownDay) {
  const go = (/** @type {string} */ day) => {
    location.hash = locate(day, isWeek);
  };
  const step = (/** @type {string} */ sign, /** @type {string} */ name, /** @type {string} */ day) =>
    h("button", { "aria-label": t(`report.${name}`), disabled: day > today, onclick: () => go(day) }, sign);
  const save = (/** @type {string} */ format, /** @type {string} */ more) =>
    saveFile(`/v1/report?${query}&format=${format}${more}`, `report-${first_day}${isWeek ? "-week" : ""}.${format}`);
  // A date is complete only once its year has four digits.
  const onchange = (/** @type {{ target: HTMLInputElement }} */ { target }) =>
    target.value > "1971" && go(target.value);
  return h(
    "div.row.report-period",
    { key: "chooser" },
    h("h2", {}, isWeek ? `${formatDay(first_day)} – ${formatDay(last_day)}` : formatDay(shownDay)),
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
    h("button.end", { onclick: () => save("xlsx", `&language=${locale.slice(0, 2)}`) }, t("report.workbook")),
    h("button.quiet", { onclick: () => save("csv", "") }, t("report.csv")),
  );
}
