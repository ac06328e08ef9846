// "What would have helped?": the day's bottleneck, and its replay with one more or one fewer of each kind of device.

/** @import { DayReplay, KitchenReport, ReplayResult, ReplayVariant } from "kitchen-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { drawPanel, drawShares, drawTable, formatDuration, formatShare, say } from "./format.js";
import { Reading } from "./reading.js";

/** Devices that are less busy than this hold nothing up. */
const BOTTLENECK_PERCENT = 70;

/**
 * A request waits for a running replay, so the next one can follow at once.
 * @type {Reading<DayReplay>}
 */
const reading = new Reading(replay => (replay.state === "running" ? 0 : Infinity));

export const forgetReplay = () => reading.forget();

/** @param {KitchenReport} report */
export const readReplay = ({ first_day, last_day }) =>
  first_day === last_day ? reading.get(`/v1/report/replay?day=${first_day}`) : null;

/**
 * @param {KitchenReport} report
 * @param {DayReplay | null} replay
 */
export function drawReplay({ first_day, last_day, bottleneck }, replay) {
  const busiest =
    bottleneck &&
    h(
      "p",
      {},
      t(bottleneck.busy_percent < BOTTLENECK_PERCENT ? "report.busiest" : "report.bottleneck", {
        ...bottleneck,
        devices: bottleneck.devices.join(", "),
        hour: bottleneck.hour.replace("T", " ").slice(first_day === last_day ? 11 : 0),
      }),
    );
  if (first_day !== last_day) return drawPanel("replay", busiest, h("p.soft", {}, t("replay.choose_day")));
  if (replay?.actual && replay.unchanged)
    return drawPanel("replay", busiest, drawResults(replay, replay.actual, replay.unchanged));
  return drawPanel(
    "replay",
    busiest,
    h("p.soft", { role: "status" }, reading.fault || (replay?.message ? say(replay.message) : t("replay.running"))),
  );
}

/** @param {ReplayVariant} variant */
const nameVariant = ({ change, device }) => t(change > 0 ? "replay.more" : "replay.fewer", { device });

/**
 * @param {DayReplay} replay
 * @param {ReplayResult} actual
 * @param {ReplayResult} unchanged
 */
function drawResults({ variants, orders, deviation_permille }, actual, unchanged) {
  /** @type {[string, ReplayResult][]} */
  const rows = [
    [t("replay.actual"), actual],
    [t("replay.unchanged"), unchanged],
    ...variants.map(it => /** @type {[string, ReplayResult]} */ ([nameVariant(it), it.result])),
  ];
  const top = Math.max(1, ...rows.map(([, result]) => result.ready_mean_ms ?? 0));
  const describe = (/** @type {[string, ReplayResult]} */ [name, it], /** @type {number} */ n) => [
    [name, drawShares([n < 2 ? "idle" : "busy", Number(it.ready_mean_ms) / top])],
    [
      Math.ceil(it.late_ms / 60_000),
      it.unfinished_orders > 0 && h("small.bad", {}, ` ${t("replay.unfinished", { count: it.unfinished_orders })}`),
    ],
    it.late_orders,
    typeof it.ready_mean_ms === "number" ? formatDuration(it.ready_mean_ms) : "–",
  ];
  const deviation =
    typeof deviation_permille === "number" &&
    ` ${t(deviation_permille < 0 ? "replay.faster" : "replay.slower", { share: formatShare(Math.abs(deviation_permille)) })}`;
  return [
    drawTable(["line", "#minutes_late", "#late", "#ready_mean"], rows.map(describe)),
    h("p.soft", {}, t("replay.method", { count: orders }), deviation),
  ];
}
