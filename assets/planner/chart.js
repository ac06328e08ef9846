// Draws the average wait by time of day, with one curve for each line. Coordinates are pixels, so that labels keep their size on a phone.
import { byId, minutes as formatMinutes, say, shape, whole } from "./dom.js";

const [LEFT, TOP, BOTTOM, RIGHT] = [62, 8, 22, 18];
const MINUTE_MS = 60_000;

let shown;
addEventListener("resize", () => shown && drawChart(shown));

export function drawChart(comparison) {
  const { lines, verdict, start_ms } = (shown = comparison);
  byId("waits").hidden = lines[0].waits.length < 2;
  const { width, height } = byId("chart").getBoundingClientRect();
  if (width === 0) return;
  const points = lines.flatMap(line => line.waits);
  const until = Math.max(...points.map(([at]) => at)) / MINUTE_MS + 5;
  const longest = Math.max(1, ...points.map(([, wait]) => wait));
  const step = chooseStep(longest, 4);
  const highest = Math.ceil(longest / step) * step;
  const x = minutes => LEFT + ((width - LEFT - RIGHT) * minutes) / until;
  const y = minutes => height - BOTTOM - ((height - TOP - BOTTOM) * minutes) / highest;
  const grid = listSteps(0, highest, step).flatMap(minutes => [
    shape("line", { x1: LEFT, x2: width - RIGHT, y1: y(minutes), y2: y(minutes) }),
    shape("text", { x: LEFT - 8, y: y(minutes) + 4, "text-anchor": "end" }, formatMinutes(minutes)),
  ]);
  const marks = listMarks(start_ms, until, width).map(([at, label]) => shape("text", { x: x(at), y: height - 4, "text-anchor": "middle" }, label));
  const curves = lines.map((line, n) =>
    shape("polyline", {
      class: `series${n}${n === verdict.choice ? " chosen" : ""}`,
      points: line.waits.map(([at, wait]) => `${x(at / MINUTE_MS)},${y(wait)}`).join(" "),
    }));
  byId("chart").replaceChildren(...grid, ...marks, ...curves.reverse());
  const peak = line => whole(Math.max(...line.waits.map(([, wait]) => wait)));
  byId("chart").setAttribute("aria-label", say("chart", { now: peak(lines[0]), then: peak(lines[verdict.choice]) }));
}

/** Returns pairs of minutes since the start and a label: round times of day if the start is known. */
function listMarks(startMs, until, width) {
  const start = (startMs ?? 0) / MINUTE_MS;
  const label = minutes => (startMs === null ? `+${formatMinutes(minutes)}` : new Date(minutes * MINUTE_MS).toISOString().slice(11, 16));
  return listSteps(start, start + until, chooseStep(until, (width - LEFT) / 70)).map(minutes => [minutes - start, label(minutes)]);
}

/** Returns a round number of minutes that divides `minutes` into at most `parts` parts. */
const chooseStep = (minutes, parts) =>
  [1, 2, 5, 10, 15, 30, 60, 120, 240].find(step => minutes / step <= parts) ?? Math.ceil(minutes / parts / 360) * 360;

function listSteps(from, to, step) {
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, n) => (first + n) * step);
}
