// "What would have helped?": the day's bottleneck, and its replay with one more or one fewer of each kind of device.

/** @import { DayReplay, KitchenReport, ReplayResult, ReplayVariant } from "kitchen-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { drawPanel, drawShares, drawTable, formatDuration, formatShare, say } from "./format.js";
import { Reading } from "./reading.js";

/** A smaller gain in the time to ready is within the replay's error. */
const GAIN_MIN = 0.1;

/**
 * A request waits for a running replay, so the next one can follow at once.
 * @type {Reading<DayReplay>}
 */
const reading = new Reading(replay => (replay.state === "running" ? 0 : Infinity));

export const forgetReplay = () => reading.forget();

/** @param {KitchenReport} report */
export function drawReplay({ first_day, last_day, bottleneck }) {
  const busiest =
    bottleneck &&
    h(
      "p",
      {},
      t("report.bottleneck", {
        ...bottleneck,
        devices: bottleneck.devices.join(", "),
        hour: bottleneck.hour.replace("T", " ").slice(first_day === last_day ? 11 : 0),
      }),
    );
  if (first_day !== last_day) return drawPanel("replay", busiest, h("p.soft", {}, t("replay.choose_day")));
  const replay = reading.get(`/v1/report/replay?day=${first_day}`);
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
    h("p", {}, h("b", {}, conclude(variants, unchanged))),
    drawTable(["line", "#minutes_late", "#late", "#ready_mean"], rows.map(describe)),
    h("p.soft", {}, t("replay.method", { count: orders }), deviation),
  ];
}

/**
 * Names the added device that saves the most lateness or, on a punctual day, the most time.
 * @param {ReplayVariant[]} variants
 * @param {ReplayResult} unchanged
 */
function conclude(variants, unchanged) {
  const findMean = (/** @type {ReplayResult} */ result) => result.ready_mean_ms ?? 0;
  const added = variants.filter(it => it.change > 0 && it.result.unfinished_orders <= unchanged.unfinished_orders);
  const [best] = added.sort((a, b) => a.result.late_ms - b.result.late_ms || findMean(a.result) - findMean(b.result));
  const savedMs = best ? unchanged.late_ms - best.result.late_ms : 0,
    gainMs = best ? findMean(unchanged) - findMean(best.result) : 0;
  if (savedMs >= 60_000) return t("replay.saves_lateness", { device: best.device, time: formatDuration(savedMs) });
  return gainMs > GAIN_MIN * findMean(unchanged)
    ? t("replay.saves_time", { device: best.device, time: formatDuration(gainMs) })
    : t("replay.no_gain");
}
