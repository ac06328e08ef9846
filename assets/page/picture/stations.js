// Draws the robots, ovens, shelves and the two ends of the line. Each drawing has its origin at the top left of its box.

/** @import { DeviceView, IncidentView, LaneView, PizzaView } from "kitchen-api" */

import { describeRider, riders } from "../belt.js";
import { h } from "../dom.js";
import { describeProgram, describeSlot, findState, readLane } from "../line.js";
import { t, translate } from "../text.js";
import { tone } from "../words.js";
import { STATION_HEIGHT } from "./layout.js";

/** The direction in which an arm points during a step, in degrees from upright. The ovens are to the right of a loader. */
const REACH = /** @type {Record<string, number>} */ ({
  prep: 38,
  pick: -48,
  load: 62,
  unload: -48,
  fetch: 62,
  shelve: 62,
  finish: 38,
  discard: -48,
});
const MIDDLE = 54,
  SLOT = 50;

/** @param {DeviceView} device */
export const measureDevice = device =>
  device.conveyor
    ? 250
    : device.kind === "oven" || device.layout?.interval_ms
      ? Math.min(300, Math.max(116, 16 + SLOT * device.lanes.length))
      : 124;

/**
 * Returns the centre and the size of one of several places in a row.
 * @param {number} width
 * @param {number} count
 * @param {number} n
 */
export function findSpot(width, count, n) {
  const step = Math.min(SLOT, (width - 16) / count);
  return { x: width / 2 + (n + 0.5 - count / 2) * step, y: MIDDLE, size: Math.min(1, step / SLOT) };
}

/**
 * Returns the place of a lane. A robot's pizzas lie on its table.
 * @param {DeviceView} device
 * @param {number} lane
 */
export function findLaneSpot(device, lane) {
  const n = Math.max(
    0,
    device.lanes.findIndex(known => known.lane === lane),
  );
  if (device.kind === "oven") return findSpot(measureDevice(device), device.lanes.length, n);
  if (device.layout?.interval_ms)
    return findSpot(
      measureDevice(device),
      device.lanes.length,
      device.lanes.length - 1 - (device.lanes[n].position ?? 0),
    );
  const size = device.lanes.length > 1 ? 0.7 : 1;
  return { x: 92 - 22 * (n % 2) + (size < 1 ? 10 : 0), y: MIDDLE + 8 - 14 * Math.min(n, 2), size };
}

/**
 * Returns the place of a pizza that has covered a share of a belt.
 * @param {number} share
 * @param {DeviceView} oven
 * @param {number} lane
 */
export function findBeltSpot(share, oven, lane) {
  const rows = oven.layout?.rows ?? 1;
  return {
    x: 26 + 198 * Math.min(1, Math.max(0, share)),
    y: MIDDLE + (((lane % rows) + 0.5 - rows / 2) * 46) / rows,
    size: Math.min(0.85, 1.25 / rows),
  };
}

/**
 * Shortens a text that would leave its box.
 * @param {string} text
 * @param {number} width
 */
export const clip = (text, width) =>
  text.length * 6.6 > width ? `${text.slice(0, Math.floor(width / 6.6) - 1)}…` : text;

/**
 * Returns a box with a name at the top, and a line of text at the bottom.
 * @param {number} width
 * @param {string} name
 * @param {unknown} note
 * @param {...unknown} content
 */
export const drawFrame = (width, name, note, ...content) => [
  h("rect.frame", { width, height: STATION_HEIGHT, rx: 9 }),
  h("text.name", { x: 9, y: 18 }, clip(name, width - 24)),
  h("g", {}, content),
  h("text.note", { x: width / 2, y: STATION_HEIGHT - 9 }, note),
];

/**
 * Returns a device's colour, and its state or step in words. `timer` is the most urgent countdown of an oven.
 * @param {DeviceView} device
 * @param {Map<string, PizzaView>} pizzas
 * @param {IncidentView[]} incidents
 * @returns {{ level: string, text: string, action: string, timer?: string[] }}
 */
export function judgeDevice(device, pizzas, incidents) {
  const state = findState(device),
    lane = device.lanes.find(lane => lane.attempts.length > 0),
    { action, step } = lane ? readLane(lane, pizzas) : { action: "", step: "" };
  const asks = device.lanes.some(lane => lane.incident) || incidents.some(incident => incident.device === device.id);
  if (tone(state) === "bad" || asks)
    return { level: "bad", text: tone(state) === "bad" ? translate("state", state) : t("wall.check"), action: "" };
  if (tone(state) === "warn")
    return { level: "warn", text: translate("state", state), action: state === "DRAINING" ? action : "" };
  if (device.changeover_ends_in_ms) return { level: "busy", text: describeProgram(device), action: "" };
  return {
    level: lane ? "busy" : "",
    text: step || translate("state", "IDLE"),
    action,
    timer: device.kind === "oven" ? findTimer(device, pizzas) : undefined,
  };
}

/**
 * @param {DeviceView} oven
 * @param {Map<string, PizzaView>} pizzas
 * @returns {string[] | undefined}
 */
function findTimer(oven, pizzas) {
  if (oven.conveyor) return riders(oven, pizzas).map(describeRider)[0];
  const dueIn = (/** @type {LaneView} */ lane) => readLane(lane, pizzas).pizza?.baked_in_ms ?? Infinity;
  const [first] = [...oven.lanes].sort((a, b) => dueIn(a) - dueIn(b));
  return (first && describeSlot(first, readLane(first, pizzas).pizza)?.map(String)) ?? undefined;
}

/**
 * @param {DeviceView} device
 * @param {ReturnType<typeof judgeDevice>} judged
 */
export function drawDevice(device, { level, text, action, timer }) {
  const width = measureDevice(device),
    note = timer
      ? h("tspan.timer", { class: timer[0].split(" ")[0] }, timer[1])
      : h("tspan", {}, clip(text, width - 8));
  const body = device.conveyor
    ? drawBelt()
    : device.kind === "oven"
      ? drawOven(device, width)
      : device.layout?.interval_ms
        ? drawToppingLine(device, width)
        : drawWorker(device, action);
  const heat =
    level && level !== "busy" && typeof device.temperature_c === "number" ? `${device.temperature_c}°C` : undefined;
  const program = heat ?? device.program ?? (device.layout?.programs?.length === 1 && device.layout.programs[0]);
  return h(
    "g.station",
    { "data-tone": level, "data-station": device.id, class: action && "working" },
    drawFrame(
      width,
      program ? clip(device.id, width - 58) : device.id,
      note,
      body,
      program && h("text.program", { x: width - (level === "bad" ? 24 : 8), y: 18 }, clip(program, 42)),
    ),
    level === "bad" &&
      h("g.fault", { transform: `translate(${width - 10} 10)` }, h("circle", { r: 12 }), h("text", { y: 6 }, "!")),
  );
}

/**
 * @param {DeviceView} oven
 * @param {number} width
 */
function drawOven(oven, width) {
  const slots = oven.lanes.map(({ lane, attempts }) => {
    const { x, y, size } = findLaneSpot(oven, lane);
    return [
      h("circle.slot", { cx: x, cy: y, r: 21 * size, class: attempts.length > 0 && "hot" }),
      oven.lanes.length > 1 && h("text.slot-number", { x, y: y + 4 }, lane),
    ];
  });
  return [h("path.dome", { d: `M8 80V50q0-24 24-24H${width - 32}q24 0 24 24V80z` }), slots];
}

/**
 * @param {DeviceView} line
 * @param {number} width
 */
const drawToppingLine = (line, width) => [
  h("rect.belt-bed", { x: 4, y: 36, width: width - 8, height: 36, rx: 18 }),
  h("path.belt-slats", { d: `M14 54H${width - 14}` }),
  line.lanes.map((_, n) => h("path.base", { d: `M${findSpot(width, line.lanes.length, n).x - 9} 24h18l-6 10h-6z` })),
];

const drawBelt = () => [
  h("path.dome", { d: "M8 80V44q0-18 18-18H172q18 0 18 18V80z" }),
  h("rect.belt-bed", { x: 4, y: 36, width: 242, height: 36, rx: 18 }),
  h("path.belt-slats", { d: "M14 54H236" }),
];

/**
 * @param {DeviceView} device
 * @param {string} action
 */
function drawWorker(device, action) {
  const table = h("rect.table", { x: 66, y: 38, width: 52, height: 46, rx: 7 });
  if (device.kind === "human")
    return [
      table,
      h("circle.joint", { cx: 32, cy: 42, r: 10 }),
      h("path.base", { d: "M14 82v-12q0-15 18-15t18 15v12z" }),
    ];
  const forearm = h(
    "g.forearm",
    {},
    h("path.limb", { d: "M0 0L24 0" }),
    h("path.gripper", { d: "M32 -6H25V6H32" }),
    h("circle.joint", { r: 5 }),
  );
  return [
    table,
    h("path.base", { d: "M18 84l4-10H46l4 10z" }),
    h(
      "g",
      { transform: "translate(34 72)" },
      h(
        "g.arm",
        { style: { "--reach": `${REACH[action] ?? -14}deg` } },
        h("path.limb", { d: "M0 0V-30" }),
        h("g", { transform: "translate(0 -30)" }, forearm),
      ),
      h("circle.joint", { r: 6 }),
    ),
  ];
}

/**
 * @param {string} name
 * @param {number} slots
 * @param {number} width
 */
export const drawShelf = (name, slots, width) =>
  h(
    "g.station",
    {},
    drawFrame(
      width,
      name,
      t("picture.shelf"),
      Array.from({ length: slots }, (_, n) => findSpot(width, slots, n)).map(({ x, y, size }) =>
        h("circle.rack", { cx: x, cy: y, r: 21 * size }),
      ),
    ),
  );
