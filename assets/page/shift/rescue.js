// The steps that save food while no robot empties the ovens: the kitchen's precaution, then each pizza, the most urgent one first.

/** @import { DeviceView, PizzaView } from "kitchen-api" */

import { findHoldLimit } from "../actions.js";
import { describeRider, riders } from "../belt.js";
import { data } from "../data.js";
import { h } from "../dom.js";
import { findPrecaution, needsHands } from "../headline.js";
import { drawPizzaLabelButton } from "../labels.js";
import { describeSlot, isInUse, readLane } from "../line.js";
import { ahead, idPizzas } from "../store.js";
import { t } from "../text.js";
import { clock } from "../words.js";
import { drawWalkHoldButton } from "./controls.js";
import { drawPizzaTicket } from "./ticket-data.js";

/**
 * `shown` has the colour, the time and the instruction.
 * @typedef {{ key: string, name: string, pizza?: string, dueInMs: number, offersHold?: boolean, shown: unknown[] }} Step
 */

/** A pizza without a timer is the most urgent, because it may be done already. */
const AT_ONCE = -1e9;

/** @returns {Step[]} */
export function listSteps() {
  const { variant, ovens, robots } = findPrecaution(),
    pizzas = idPizzas();
  const meant = (data.devices ?? []).filter(
    ({ id, kind }) => kind === "oven" && (ovens?.split(", ").includes(id) ?? true),
  );
  const steps = meant
    .flatMap(oven => (oven.conveyor ? listBeltSteps : listSlotSteps)(oven, pizzas))
    .sort((a, b) => a.dueInMs - b.dueInMs);
  if (variant !== "locked")
    steps.unshift({
      key: "robots",
      name: t("todo.robots"),
      dueInMs: AT_ONCE,
      offersHold: variant === "hold",
      shown: ["bad act", t(`todo.${variant}`), t(`todo.${variant}.note`, { robots })],
    });
  return steps.map((step, n) => ({ ...step, name: `${n + 1}. ${step.name}` }));
}

export const drawSteps = () =>
  (needsHands() ? listSteps() : listHeldPizzas()).map(({ key, name, pizza, offersHold, shown: [level, time, text] }) =>
    h(
      "article.card.step",
      { key, class: level, "data-tone": "bad" },
      h("h3", {}, name),
      offersHold ? drawWalkHoldButton() : h("span.count", {}, time),
      text,
      pizza && [drawPizzaTicket(pizza), drawPizzaLabelButton(pizza)],
    ),
  );

/**
 * @param {DeviceView} oven
 * @param {Map<string, PizzaView>} pizzas
 * @returns {Step[]}
 */
const listSlotSteps = (oven, pizzas) =>
  oven.lanes.filter(isInUse).map(lane => {
    const { pizza } = readLane(lane, pizzas),
      name = oven.lanes.length > 1 ? t("todo.slot", { oven: oven.id, slot: lane.lane }) : oven.id;
    return {
      key: `${oven.id}/${lane.lane}`,
      name,
      pizza: pizza?.id,
      dueInMs: pizza?.baked_in_ms === undefined ? AT_ONCE : ahead(pizza, pizza.baked_in_ms),
      shown:
        pizza?.state === "DISCARDED"
          ? ["bad act", t("line.now"), t("line.take_burnt")]
          : (describeSlot(lane, pizza) ?? []),
    };
  });

/**
 * A conveyor's pizzas all arrive at the same exit, so only the first one has a countdown.
 * @param {DeviceView} oven
 * @param {Map<string, PizzaView>} pizzas
 * @returns {Step[]}
 */
function listBeltSteps(oven, pizzas) {
  const [first] = riders(oven, pizzas),
    shown = first ? describeRider(first) : ["bad act", t("line.look"), t("line.no_timer")];
  const pizza = pizzas.get(oven.lanes.find(({ lane }) => lane === first?.key)?.content ?? "")?.id;
  return oven.lanes.some(isInUse)
    ? [{ key: oven.id, name: oven.id, pizza, dueInMs: first?.arrives ?? AT_ONCE, shown }]
    : [];
}

/**
 * Returns the robots on hold whose pizza is lost unless they are resumed in time.
 * @returns {Step[]}
 */
const listHeldPizzas = () =>
  (data.devices ?? [])
    .filter(robot => robot.held && findHoldLimit(robot) !== null)
    .map(robot => ({
      key: robot.id,
      name: robot.id,
      dueInMs: 0,
      shown: ["bad", clock(findHoldLimit(robot)), t("line.until_lost")],
    }));
