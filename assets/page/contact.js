// The fields for an order's guest and destination. A new order and a correction both have them.

import { h } from "./dom.js";
import { t } from "./text.js";

const DESTINATIONS = ["pickup", "delivery", "table"];

/** @typedef {Record<string, string | undefined>} Values */
/** @typedef {(name: string, value: string) => void} Set */

/**
 * @param {string} name
 * @param {Values} values
 * @param {Set} set
 * @param {object} [more] Further attributes.
 */
export function drawField(name, values, set, more = {}) {
  const oninput = (/** @type {{ target: HTMLInputElement }} */ { target }) => set(name, target.value.trim());
  const input = h("input", { name, autocomplete: "off", value: values[name], oninput, ...more });
  return h("label.field", { key: name }, t(`counter.${name}`), input);
}

/**
 * Returns the name's field, and then the others. No destination is preselected, because a wrong one would send the box to the wrong place.
 * @param {Values} values
 * @param {Set} set
 */
export function drawContactFields(values, set) {
  const onchange = (/** @type {{ target: HTMLSelectElement }} */ { target }) => set("destination", target.value);
  const options = DESTINATIONS.map(value =>
    h("option", { value, selected: value === values.destination }, t(`label.destination.${value}`)),
  );
  return [
    drawField("guest_name", values, set, { maxlength: 100 }),
    h(
      "label.field",
      { key: "destination" },
      t("counter.destination"),
      h("select", { name: "destination", onchange }, h("option", { value: "" }, "–"), options),
    ),
    values.destination === "table" && drawField("table", values, set, { maxlength: 16 }),
    drawField("phone", values, set, { type: "tel", maxlength: 40 }),
    drawField("note", values, set, { maxlength: 3000 }),
  ];
}

/**
 * A table that was typed before the destination was changed no longer counts.
 * @param {Values} values
 */
export const readDestination = ({ destination, table }) => ({
  destination: destination || null,
  table: destination === "table" ? (table ?? "") : "",
});

/**
 * A keyboard's "Go" ends the typing. It must not send a form whose other fields are still to be filled in.
 * @param {KeyboardEvent} event
 */
export function ignoreEnter(event) {
  if (event.key === "Enter" && event.target instanceof HTMLInputElement) event.preventDefault();
}
