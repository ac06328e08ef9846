// Turns a kitchen's log lines into sentences. A line's text lists its event's fields as "name value", in the same way in every release.

/** @import { LogLineView } from "backend-api" */

import { t, translate } from "../text.js";

/** The fields of each event that has a sentence. The other events are routine steps, or come from a newer release. */
const FIELDS = /** @type {Record<string, string[]>} */ ({
  in_charge: ["node", "epoch"],
  rules_raised: ["rules"],
  order_accepted: ["pizzas", "source"],
  order_changed: ["status"],
  order_amended: ["pizzas"],
  order_released: [],
  pizza_discarded: ["pizza", "reason", "remade_as"],
  attempt_unknown: ["attempt"],
  attempt_ended: ["attempt", "outcome"],
  unverified: ["pizza", "step"],
  device_announced: [],
  device_changed: ["state", "why"],
  device_failed: ["what"],
  escalated: ["failures"],
  incident_raised: ["incident", "question"],
  incident_closed: ["incident", "answer"],
  kitchen_changed: ["status"],
  recipe_changed: ["recipe", "version"],
  menu_changed: ["article", "change"],
  token_added: ["token", "name", "role", "actor"],
  token_revoked: ["token", "name", "actor"],
});
const ROUTINE = ["pizza_changed", "attempt_opened", "attempt_started"];

/**
 * @param {string} text
 * @param {string[]} names
 * @returns {Record<string, string>}
 */
function readFields(text, names) {
  const line = `, ${text}`,
    starts = names
      .map(name => ({ name, at: line.indexOf(`, ${name} `) }))
      .filter(({ at }) => at >= 0)
      .sort((a, b) => a.at - b.at);
  const found = starts.map(({ name, at }, n) => [name, line.slice(at + name.length + 3, starts[n + 1]?.at)]);
  return Object.fromEntries([...names.map(name => [name, ""]), ...found]);
}

/**
 * Returns the line's sentence, or an empty text for a routine step.
 * @param {LogLineView} line
 * @param {Map<string, string>} orders The names of orders, by ID.
 */
export function sayLine({ event, order, device, text }, orders) {
  if (ROUTINE.includes(event)) return "";
  if (!Object.hasOwn(FIELDS, event)) return [event, order, device, text].filter(Boolean).join(" · ");
  const fields = readFields(text, FIELDS[event]),
    { status = "", state = "", reason = "", attempt = "", outcome = "" } = fields;
  if (/^SUCCEEDED|CANCELLED$/.test(outcome)) return "";
  const step = translate("step", /(?:^|\d-)([a-z]+)/.exec(attempt)?.[1] ?? "hold");
  const words = {
    status: translate(event === "order_changed" ? "order" : "kitchen", status.split("(")[0]),
    state: translate("state", state),
    reason: translate("spoiled", reason),
  };
  return t(`log.${event}`, {
    ...fields,
    ...words,
    step,
    count: fields.pizzas,
    device,
    order: orders.get(order ?? "") ?? order,
  });
}
