// Decides where each pizza is drawn. A pizza moves only when the kitchen reports another place for it.

/** @import { DeviceView, OrderView, PizzaView } from "kitchen-api" */
/** @import { Layout } from "./layout.js" */

import { isRiding } from "../belt.js";
import { h } from "../dom.js";
import { left } from "../store.js";
import { nameBriefly } from "../words.js";
import { findBeltSpot, findLaneSpot, findSpot } from "./stations.js";

/**
 * @typedef {{ x: number, y: number, size: number }} Spot
 * @typedef {{ box: string, spot: Spot, look: string, label: string, isRiding?: boolean, seenAt: number }} Token
 * @typedef {{ devices: DeviceView[], shelves: Record<string, number>, orders: OrderView[], pizzas: Map<string, PizzaView> }} Line
 */

/** The boxes at the ends of the line. No device ID contains a space. */
export const QUEUE = "the queue",
  COUNTER = "the counter",
  END_WIDTH = 104;
const QUEUE_MAX = 3,
  COUNTER_MAX = 4;
/** Orders and devices are read separately, so a pizza can be missing from both for a moment. */
const LINGER_MS = 1_200;
const LOOKS = /** @type {Record<string, string>} */ ({
  QUEUED: "dough",
  PREPPING: "sauce",
  PREPPED: "raw",
  LOADING: "raw",
  BAKING: "raw",
  FINISHED: "box",
  PACKED: "box",
});

/** @type {Map<string, Token>} */
const tokens = new Map();

/** @param {Line} line */
export function locatePizzas({ devices, shelves, orders, pizzas }) {
  const seenAt = performance.now(),
    byId = new Map(devices.map(device => [device.id, device]));
  const labels = new Map(
    orders.flatMap(order =>
      order.pizzas.map(pizza => [
        pizza.id,
        order.daily_number || order.display_number ? String(nameBriefly(order)).replace("#", "") : "",
      ]),
    ),
  );
  const put = (
    /** @type {string} */ id,
    /** @type {string} */ box,
    /** @type {Spot} */ spot,
    /** @type {string | undefined} */ state,
    riding = false,
  ) =>
    tokens.set(id, {
      box,
      spot,
      look: state ? (LOOKS[state] ?? "baked") : (tokens.get(id)?.look ?? "unknown"),
      label: labels.get(id) ?? tokens.get(id)?.label ?? "",
      isRiding: riding,
      seenAt,
    });
  const all = orders.flatMap(order => order.pizzas);
  all
    .filter(pizza => pizza.state === "QUEUED")
    .slice(0, QUEUE_MAX)
    .forEach(({ id, state }, n) => put(id, QUEUE, { x: 76 - 24 * n, y: 54, size: 1 }, state));
  all
    .filter(pizza => pizza.custody === "counter")
    .slice(-COUNTER_MAX)
    .forEach(({ id, state }, n) =>
      put(id, COUNTER, { x: 34 + 36 * (n % 2), y: 40 + 30 * Math.floor(n / 2), size: 0.76 }, state),
    );
  for (const { id, state, place, to } of pizzas.values()) {
    const [box, lane] = (to ?? place ?? "").split("/"),
      device = byId.get(box);
    if (device)
      put(
        id,
        box,
        device.conveyor
          ? findBeltSpot(state === "LOADING" ? 0 : 1, device, Number(lane))
          : findLaneSpot(device, Number(lane)),
        state,
      );
    else if (Object.hasOwn(shelves, box))
      put(id, box, findSpot(measureShelf(shelves[box]), shelves[box], Number(lane)), state);
  }
  for (const device of devices) {
    for (const lane of device.lanes.filter(lane => lane.content)) {
      const id = lane.content === "unknown" ? `${device.id}/${lane.lane}` : String(lane.content),
        belt = isRiding(lane) && device.conveyor;
      if (belt)
        put(
          id,
          device.id,
          findBeltSpot(1 - left(lane.falls_in_ms, "devices") / (belt.travel_ms + belt.exit_ms), device, lane.lane),
          pizzas.get(id)?.state,
          true,
        );
      else if (tokens.get(id)?.seenAt !== seenAt)
        put(id, device.id, findLaneSpot(device, lane.lane), pizzas.get(id)?.state);
    }
  }
  for (const [id, token] of tokens)
    if (seenAt - token.seenAt > (token.box === QUEUE || token.box === COUNTER ? LINGER_MS / 3 : LINGER_MS))
      tokens.delete(id);
}

/** @param {number} slots */
export const measureShelf = slots => Math.min(180, Math.max(END_WIDTH, 16 + 50 * slots));

const TOPPINGS = [
  [-8, -8],
  [8, -8],
  [-11, 4],
  [11, 4],
  [0, 11],
]
  .map(([x, y]) => `M${x} ${y}h0`)
  .join("");

/**
 * Returns the pizzas at their last known places. They keep their order in the document, so that no movement is cut short.
 * @param {Layout} layout
 */
export const drawPizzas = ({ boxes }) =>
  [...tokens].map(([id, { box, spot, look, label, isRiding }]) => {
    const origin = boxes.get(box);
    const transform =
      origin &&
      `translate(${(origin.x + spot.x).toFixed(1)}px, ${(origin.y + spot.y).toFixed(1)}px) scale(${spot.size})`;
    return (
      origin &&
      h(
        "g.pizza",
        { key: id, class: `${look}${isRiding ? " riding" : ""}`, "data-at": box, style: { transform } },
        h("rect.carton", { x: -19, y: -18, width: 38, height: 36, rx: 4 }),
        h("circle.crust", { r: 18 }),
        h("circle.cheese", { r: 14.5 }),
        h("path.toppings", { d: TOPPINGS }),
        h("text", { y: 4.5 }, look === "unknown" ? "?" : label.slice(-4)),
      )
    );
  });
