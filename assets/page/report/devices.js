// The report's findings about devices, their times and steps, and the interruptions.

/** @import { DeviceFigures, Interruption, KitchenReport } from "kitchen-api" */

import { h } from "../dom.js";
import { t, translate } from "../text.js";
import { drawPanel, drawShares, drawTable, formatCount, formatDuration, formatMoment, say } from "./format.js";

/** @param {KitchenReport} report */
export const drawFindings = ({ findings }) =>
  findings.length > 0 &&
  h(
    "ul.report-findings",
    { key: "findings" },
    findings.map(finding => h("li.card", { "data-tone": "warn" }, say(finding.message))),
  );

/** @param {DeviceFigures} device */
function describeDevice({ id, kind, working_ms, waiting_ms, down_ms, failures, wasted_pizzas }) {
  const total = working_ms + (waiting_ms ?? NaN) + (down_ms ?? NaN),
    mark = (/** @type {number | null | undefined} */ count) =>
      h("span", { class: Boolean(count) && "bad" }, formatCount(count));
  return [
    [
      h("b", {}, id),
      total > 0 &&
        drawShares(
          ["busy", working_ms / total],
          ["idle", Number(waiting_ms) / total],
          ["bad", Number(down_ms) / total],
        ),
    ],
    formatDuration(working_ms),
    // A camera nearly always waits.
    kind === "camera" ? "" : formatDuration(waiting_ms),
    formatDuration(down_ms),
    mark(failures),
    mark(wasted_pizzas),
  ];
}

/** @param {string} step */
const nameStep = step =>
  step.startsWith("inspect-") ? t(`timeline.verdict.${step.slice("inspect-".length)}`) : translate("step", step);

/** @param {KitchenReport} report */
export function drawDevices({ devices }) {
  const times = devices.flatMap(({ id, step_times }) =>
    step_times.map(it => [
      id,
      nameStep(it.step),
      it.count,
      formatDuration(it.median_ms),
      ...it.earlier_medians_ms.map(ms => (typeof ms === "number" ? formatDuration(ms) : "–")),
    ]),
  );
  return drawPanel(
    "devices",
    drawTable(["device", "#working", "#waiting", "#down", "#failures", "#wasted"], devices.map(describeDevice)),
    h("p.soft", {}, t("report.devices_note")),
    h(
      "details",
      {},
      h("summary", {}, t("report.step_times")),
      drawTable(["device", "step", "#count", "#median", "#week1", "#week2", "#week3", "#week4"], times),
    ),
  );
}

/**
 * A failover that the devices did not notice, and that cost nothing, is only in the workbook.
 * @param {KitchenReport} report
 */
export function drawInterruptions(report) {
  const interruptions = report.interruptions?.filter(
    it => it.message.key !== "interruption.failover" || it.late_orders + it.wasted_pizzas > 0,
  );
  if (!interruptions) return drawPanel("interruptions", h("p.soft", {}, t("report.not_recorded")));
  if (interruptions.length === 0) return null;
  const describeLength = (/** @type {Interruption} */ { kind, duration_ms }) =>
    typeof duration_ms !== "number"
      ? ""
      : ` (${kind === "stop" ? formatDuration(duration_ms) : t("report.at_most", { time: formatDuration(duration_ms) })})`;
  return drawPanel(
    "interruptions",
    h(
      "ul.mishaps",
      {},
      interruptions.map(it =>
        h(
          "li",
          {},
          h("p", {}, h("span.soft", {}, formatMoment(report, it.at)), " ", say(it.message), describeLength(it)),
          h(
            "p",
            { class: it.late_orders + it.wasted_pizzas > 0 ? "bad" : "soft" },
            t("report.cost", { ...it, time: formatDuration(it.late_ms) }),
          ),
        ),
      ),
    ),
  );
}
