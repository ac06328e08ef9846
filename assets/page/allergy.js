// A guest's allergy on the screen: the choice of allergens, and the sentences about conflicts. The counter and the tickets use it.
// It says nothing about a dish without a conflict, because robots and ovens are shared.

/** @import { OrderView } from "kitchen-api" */

import { h } from "./dom.js";
import { ALLERGENS } from "./statement.js";
import { capital, t, translate } from "./text.js";
import { listAllergens } from "./words.js";

/**
 * @typedef {{ recipe: string, options?: string[], allergen: string, cause: string }} Conflict
 * @typedef {{ avoid: string[], conflicts: Conflict[], accepted: { conflicts: Conflict[], actor: string }[] }} Allergy
 * @typedef {Omit<OrderView, "allergy"> & { allergy?: Allergy | null }} Order An order of a kitchen or of the main backend.
 */

/**
 * Returns a button for each allergen. An order never loses an allergen, so the `fixed` ones can't be turned off.
 * @param {string[]} chosen
 * @param {string[]} fixed
 * @param {(tag: string) => void} toggle
 */
export const drawPicker = (chosen, fixed, toggle) =>
  h(
    "div.allergy-picker",
    { key: "picker", role: "group", "aria-label": t("allergy.avoids") },
    ALLERGENS.map(tag =>
      h(
        "button",
        {
          key: tag,
          type: "button",
          value: tag,
          disabled: fixed.includes(tag),
          "aria-pressed": String([...chosen, ...fixed].includes(tag)),
          onclick: () => toggle(tag),
        },
        capital(translate("allergen", tag)),
      ),
    ),
    [...chosen, ...fixed].filter(tag => tag === "nuts" || tag === "peanuts").length === 1 &&
      h("p.warn", { key: "nuts" }, t("allergy.nuts_and_peanuts")),
  );

/**
 * @param {string[]} tags
 * @param {string} tag
 */
export const toggleTag = (tags, tag) =>
  tags.includes(tag) ? tags.filter(other => other !== tag) : [...tags, tag].sort();

/**
 * Returns a text such as "contains milk; may contain nuts". A cause from a newer release counts as unknown.
 * @param {Conflict[]} conflicts
 */
export function describeCauses(conflicts) {
  const known = ["contains", "may_contain"];
  const list = (/** @type {string} */ wanted) =>
    listAllergens(
      conflicts
        .filter(({ cause }) => (known.includes(cause) ? cause : "unknown") === wanted)
        .map(({ allergen }) => allergen),
    );
  return [...known, "unknown"]
    .filter(list)
    .map(cause => t(`allergy.${cause}`, { allergens: list(cause) }))
    .join("; ");
}

/** @param {Order} order */
export const hasConflict = order => Boolean(order.allergy?.conflicts.length);

/**
 * Returns a sentence for each dish that has a conflict. By default, these are the conflicts without a decision.
 * @param {Order} order
 * @param {Conflict[]} [conflicts]
 */
export function describeConflicts(order, conflicts = order.allergy?.conflicts ?? []) {
  const names = conflicts.map(conflict => nameItem(order, conflict));
  return [...new Set(names)].map(name => `${name}: ${describeCauses(conflicts.filter((_, n) => names[n] === name))}`);
}

/**
 * Returns an order's allergy in the form that `ticket.js` draws.
 * @param {Order} order
 */
export const describeAllergy = order => ({
  avoid_allergens: order.allergy?.avoid,
  conflicts: describeConflicts(order),
  acceptances: describeAcceptances(order),
});

/**
 * Returns a sentence for each decision to serve a dish despite the allergy.
 * @param {Order} order
 * @returns {string[]}
 */
const describeAcceptances = order =>
  (order.allergy?.accepted ?? []).flatMap(({ conflicts, actor }) =>
    describeConflicts(order, conflicts).map(conflict => t("allergy.accepted", { conflict, actor })),
  );

/**
 * @param {Order} order
 * @param {Conflict} conflict
 */
function nameItem({ items, lines }, { recipe, options = [] }) {
  const same = items
    .map((item, n) => ({ options: [], ...(typeof item === "string" ? { recipe: item } : item), line: lines?.[n] }))
    .filter(item => item.recipe === recipe);
  const titles = new Map(same.flatMap(item => item.options.map(({ id }, n) => [id, item.line?.options[n]])));
  return [same[0]?.line?.title || recipe, ...options.map(id => titles.get(id) || id)].join(" + ");
}
