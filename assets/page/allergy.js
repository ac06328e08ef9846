// A guest's allergy on the screen: the choice of allergens, and the sentences about conflicts. The counter and the tickets use it.
// It says nothing about a dish without a conflict, because robots and ovens are shared.

/** @import { OrderView } from "kitchen-api" */

import { h } from "./dom.js";
import { findBands } from "./items.js";
import { ALLERGENS } from "./statement.js";
import { capital, t, translate } from "./text.js";
import { listAllergens } from "./words.js";

/**
 * @typedef {{ recipe: string, options?: string[], allergen: string, cause: string }} Conflict
 * @typedef {{ conflicts: Conflict[], words?: string[], actor: string, at: string, reason: string }} Acceptance
 * @typedef {{ avoid: string[], conflicts: Conflict[], unread?: string[], accepted: Acceptance[] }} Allergy
 * @typedef {Omit<OrderView, "allergy"> & { allergy?: Allergy | null, staff_notes?: string[] }} Order An order of a kitchen or of the main backend.
 * @typedef {{ items: Order["items"], lines?: { title: string, options: string[] }[] }} Named The items of an order or a basket.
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

/**
 * Returns the button that marks a dish as another guest's. An allergen that is chosen later applies to this dish too.
 * @param {string[]} avoid
 * @param {string[]} exempt The allergens that the dish need not avoid.
 * @param {(exempt: string[]) => void} set
 */
export function drawOthersButton(avoid, exempt, set) {
  const isPressed = avoid.every(tag => exempt.includes(tag));
  return (
    avoid.length > 0 &&
    h(
      "button.others",
      { key: "others", type: "button", "aria-pressed": String(isPressed), onclick: () => set(isPressed ? [] : avoid) },
      t("allergy.someone_else"),
    )
  );
}

/** The doubts that the hand-out's own dialog settles. */
const ASKED_AT_HAND_OUT = ["note_unread", "any_allergy"];
/** The doubts that a ticket names in a line of their own. */
const NAMED = ["holding_limit", "bake_unconfirmed", "pizza_rejected", "menu_restored"];

/**
 * Returns true if the kitchen would refuse the hand-out, whatever is confirmed in its dialog.
 * @param {Order} order
 */
export const mustStay = ({ doubts = [] }) => doubts.some(doubt => !ASKED_AT_HAND_OUT.includes(doubt));

/**
 * Returns a sentence for each dish that has a conflict.
 * @param {Named} order
 * @param {Conflict[]} [conflicts]
 */
export function describeConflicts(order, conflicts = []) {
  const names = conflicts.map(conflict => nameItem(order, conflict));
  return [...new Set(names)].map(name => `${name}: ${describeCauses(conflicts.filter((_, n) => names[n] === name))}`);
}

/**
 * Returns an order's allergy and notes in the form that `ticket.js` draws.
 * @param {Order} order
 */
export function describeAllergy(order) {
  const { conflicts = [], unread = [], accepted = [] } = order.allergy ?? {};
  const words = [...new Set([...unread, ...accepted.flatMap(acceptance => acceptance.words ?? [])])];
  const notes = [order.note, ...order.items.map(item => typeof item !== "string" && item.note)];
  return {
    avoid_allergens: findBands(order).whole,
    unread: words.length > 0,
    conflicts: [
      ...describeConflicts(order, conflicts),
      ...(unread.length > 0 ? [t("allergy.unread")] : []),
      ...NAMED.filter(doubt => order.doubts?.some(own => own === doubt)).map(doubt => t(`doubt.${doubt}`)),
    ],
    acceptances: accepted.flatMap(acceptance => describeAcceptance(order, acceptance)),
    note: order.note,
    words: words.filter(text => !notes.some(note => note && note.includes(text))),
    staff_notes: order.staff_notes,
  };
}

/**
 * Returns a sentence for each dish that a person has decided to serve, and one if they have read the guest's words.
 * @param {Named} order
 * @param {Acceptance} acceptance
 * @returns {string[]}
 */
const describeAcceptance = (order, { conflicts, words = [], actor }) => [
  ...describeConflicts(order, conflicts).map(conflict => t("allergy.accepted", { conflict, actor })),
  ...(words.length > 0 ? [t("allergy.read_by", { actor })] : []),
];

/**
 * Returns the box with which a person accepts conflicts, and the field for their name. Another list gets a box that is not ticked.
 * @param {string[]} sentences
 * @param {object} [box] Further attributes of the box.
 */
export const drawOverride = (sentences, box) =>
  h(
    "div.override",
    { key: JSON.stringify(sentences) },
    h(
      "ul",
      {},
      sentences.map(text => h("li.conflict", {}, text)),
    ),
    h("label", {}, h("input", { type: "checkbox", name: "override", required: true, ...box }), t("allergy.override")),
    h(
      "label",
      {},
      t("dialog.actor"),
      h("input", {
        name: "actor",
        required: true,
        pattern: ".*\\S.*",
        maxlength: 100,
        autocomplete: "off",
        value: localStorage.getItem("actor"),
      }),
    ),
  );

/**
 * Returns the field that accepts the conflicts of `drawOverride`, and the name for the option `actor` of its request.
 * @param {HTMLFormElement} form
 * @param {Conflict[]} conflicts
 */
export function readConsent(form, conflicts) {
  const actor = String(new FormData(form).get("actor")).trim();
  localStorage.setItem("actor", actor);
  return { accepted_conflicts: conflicts, actor };
}

/**
 * @param {Named} order
 * @param {Conflict} conflict
 */
function nameItem({ items, lines }, { recipe, options = [] }) {
  const same = items
    .map((item, n) => ({ options: [], ...(typeof item === "string" ? { recipe: item } : item), line: lines?.[n] }))
    .filter(item => item.recipe === recipe);
  const titles = new Map(same.flatMap(item => item.options.map(({ id }, n) => [id, item.line?.options[n]])));
  return [same[0]?.line?.title || recipe, ...options.map(id => titles.get(id) || id)].join(" + ");
}
