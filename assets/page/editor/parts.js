// The fields that dishes, sizes and toppings have in common.

/** @import { Draft, Fields } from "./draft.js" */

import { h } from "../dom.js";
import { amountsInput, field, numberInput, timeInput } from "../fields.js";
import { t } from "../text.js";
import { compareNames, countMinorDigits, fold } from "../words.js";

/** The times of a pizza, each with the unit in which it is edited. */
export const TIMES = /** @type {const} */ ({
  bake_ms: "min",
  prep_ms: "min",
  finish_ms: "min",
  transfer_ms: "s",
  window_ms: "min",
  stale_ms: "min",
});

/**
 * Returns the entries of a list by name, or sizes by price.
 * @param {Record<string, Fields>} entries
 * @param {boolean} [byPrice]
 */
export const sortEntries = (entries, byPrice = false) =>
  Object.entries(entries).sort(
    ([, a], [, b]) => (byPrice ? (a.surcharge ?? 0) - (b.surcharge ?? 0) : 0) || compareNames(a.title, b.title),
  );

/**
 * @param {number | undefined} amount
 * @param {string} currency
 * @param {(amount: number | undefined) => void} set
 * @param {object} [more] See `numberInput`.
 */
export function moneyInput(amount, currency, set, more = {}) {
  const digits = countMinorDigits(currency);
  return numberInput(amount, set, { scale: 10 ** digits, digits, unit: currency, ...more });
}

/**
 * @param {Draft} draft
 * @param {Fields} entry
 * @param {number} maxlength
 * @param {Fields[]} [others] The entries whose names it must not have.
 */
export function drawName(draft, entry, maxlength, others = []) {
  const oninput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    const title = target.value.trim();
    const isTaken = others.some(other => other !== entry && fold(other.title ?? "") === fold(title));
    target.setCustomValidity(isTaken ? t("editor.name_taken") : "");
    if (title && !isTaken) draft.set(entry, "title", title);
    if (isTaken) target.reportValidity();
  };
  const input = { name: "title", value: entry.title, required: true, maxlength, autocomplete: "off", oninput };
  return field(t("field.title"), h("input", input));
}

/**
 * @param {Draft} draft
 * @param {Fields} entry
 * @param {keyof typeof TIMES} name
 * @param {boolean} required
 */
export const drawTime = (draft, entry, name, required) =>
  field(
    t(`field.${name}`),
    timeInput(entry[name], TIMES[name], ms => draft.set(entry, name, ms), { name, required }),
  );

/**
 * @param {Draft} draft
 * @param {Fields} entry
 * @param {string} placeholder
 */
export const drawIngredients = (draft, entry, placeholder) =>
  h(
    "div.wide",
    {},
    field(
      t("field.uses"),
      amountsInput(entry.uses, uses => draft.set(entry, "uses", Object.keys(uses).length > 0 ? uses : undefined), {
        name: "uses",
        placeholder,
      }),
    ),
  );
