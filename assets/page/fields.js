// Form fields that show a value in the unit in which people think of it. A field keeps its own text until its form gets a new key.

import { h, loadStyles } from "./dom.js";
import { t } from "./text.js";

await loadStyles("forms.css");

/** The milliseconds in each unit of time. */
export const UNITS = { s: 1_000, min: 60_000, h: 3_600_000 };

/** @typedef {{ target: HTMLInputElement }} Edit */

/**
 * @param {string} label
 * @param {...unknown} content
 */
export const field = (label, ...content) => h("label.field", {}, h("span", {}, label), content);

/**
 * @param {string | undefined} value
 * @param {(value: string) => void} set
 * @param {object} [more] Further attributes.
 */
export const textInput = (value, set, more = {}) =>
  h("input", {
    value,
    autocomplete: "off",
    oninput: (/** @type {Edit} */ { target }) => set(target.value.trim()),
    ...more,
  });

/**
 * Returns an input for a whole number that is shown divided by `scale`. An empty input sets `undefined`.
 * @param {number | null | undefined} value
 * @param {(value: number | undefined) => void} set
 * @param {{ scale?: number, digits?: number, unit?: string, usual?: number, [attribute: string]: unknown }} [options] `usual` is the value that applies while the input is empty.
 */
export function numberInput(value, set, { scale = 1, digits, unit, usual, ...more } = {}) {
  const show = (/** @type {number | null | undefined} */ number) =>
    typeof number !== "number"
      ? ""
      : digits === undefined
        ? String(Number((number / scale).toFixed(3)))
        : (number / scale).toFixed(digits);
  const read = (/** @type {Edit} */ { target }) =>
    set(target.value === "" ? undefined : Math.round(Number(target.value) * scale));
  const step = digits === undefined ? (scale === 1 ? 1 : "any") : (1 / scale).toFixed(digits);
  return h(
    "span.amount",
    {},
    h("input", {
      type: "number",
      inputmode: "decimal",
      min: 0,
      step,
      value: show(value),
      placeholder: show(usual),
      oninput: read,
      ...more,
    }),
    unit && h("span.soft", {}, unit),
  );
}

/**
 * @param {number | null | undefined} ms
 * @param {keyof typeof UNITS} unit
 * @param {(ms: number | undefined) => void} set
 * @param {object} [more] See `numberInput`.
 */
export const timeInput = (ms, unit, set, more = {}) =>
  numberInput(ms, set, { scale: UNITS[unit], unit: t(`unit.${unit}`), ...more });

/**
 * @param {string} value
 * @param {string[][]} options The value and the text of each option.
 * @param {(value: string) => void} set
 * @param {object} [more] Further attributes.
 */
export const selectInput = (value, options, set, more = {}) =>
  h(
    "select",
    { onchange: (/** @type {Edit} */ { target }) => set(target.value), ...more },
    options.map(([own, text]) => h("option", { key: own, value: own, selected: own === value }, text)),
  );

/**
 * @param {string} label
 * @param {boolean} checked
 * @param {(checked: boolean) => void} set
 * @param {object} [more] Further attributes.
 */
export const tick = (label, checked, set, more = {}) =>
  h(
    "label.tick",
    {},
    h("input", {
      type: "checkbox",
      checked,
      onchange: (/** @type {Edit} */ { target }) => set(target.checked),
      ...more,
    }),
    label,
  );

/**
 * Returns an input for a list such as `cheese 120, dough 1`. It reports an entry that it can't read, and then sets nothing.
 * @param {Record<string, number> | undefined} amounts
 * @param {(amounts: Record<string, number>) => void} set
 * @param {object} [more] Further attributes.
 */
export function amountsInput(amounts, set, more = {}) {
  const read = (/** @type {Edit} */ { target }) => {
    const entries = target.value
      .split(/[,;]/)
      .filter(entry => entry.trim())
      .map(entry => /^\s*([\w.:-]{1,48})[\s=]+(\d+)\s*$/.exec(entry));
    target.setCustomValidity(entries.every(Boolean) ? "" : t("form.amounts"));
    if (entries.every(Boolean)) set(Object.fromEntries(entries.map(entry => [entry?.[1], Number(entry?.[2])])));
  };
  return h("input", {
    value: Object.entries(amounts ?? {})
      .map(entry => entry.join(" "))
      .join(", "),
    autocomplete: "off",
    oninput: read,
    ...more,
  });
}
