// Shows a day that `brigade demo --replay` cooks in its own hours. The kitchen knows only the few minutes that the replay really takes.

/** @import { KitchenReport, ReportVolume } from "kitchen-api" */

/**
 * @typedef {object} ReplayedDay
 * @property {string | null} day
 * @property {number} speed
 * @property {[number, number][]} anchors Wall-clock times, each with the time in the file that it stands for.
 * @property {ReportVolume[]} hours
 */

/**
 * Multiplies every duration in a response.
 * @template Json
 * @param {Json} json
 * @param {number} speed
 * @returns {Json}
 */
export const scaleDurations = (json, speed) =>
  JSON.parse(JSON.stringify(json), (key, value) =>
    key.endsWith("_ms") && value !== null && !Array.isArray(value) ? Number(value) * speed : value,
  );

/**
 * @param {KitchenReport} report
 * @param {ReplayedDay} replayed
 * @returns {KitchenReport}
 */
export function moveToReplayedDay(report, { day, speed, anchors, hours }) {
  /**
   * @template {{ at: string }} Event
   * @param {Event} event
   */
  const move = event => {
    const wall = Date.parse(event.at),
      [anchorWall, at] = anchors.filter(([start]) => start <= wall).pop() ?? anchors[0];
    return { ...event, at: new Date(at + Math.max(0, wall - anchorWall) * speed).toISOString() };
  };
  const scaled = scaleDurations(report, speed),
    mishaps = scaled.mishaps.map(move),
    wasted = mishaps.filter(it => it.dish && it.reason !== "PAST_HOLDING_LIMIT");
  const countWaste = (/** @type {string} */ time) => wasted.filter(it => it.at.startsWith(time.slice(0, 13))).length;
  return {
    ...scaled,
    first_day: day ?? report.first_day,
    last_day: day ?? report.last_day,
    time_zone: "UTC",
    hours: hours.map(hour => ({ ...hour, wasted_pizzas: countWaste(hour.time) })),
    mishaps,
    interruptions: scaled.interruptions?.map(move),
    bottleneck: null,
  };
}
