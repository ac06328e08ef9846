// The counter's fields for an order's destination, and its guest's phone number.

import { h } from "../dom.js";
import { t } from "../text.js";

const DESTINATIONS = ["pickup", "delivery", "table"];

/**
 * No destination is preselected, because a wrong one would send the box to the wrong place.
 * @param {{ destination: string }} draft
 * @param {(name: string, more: object) => unknown} field Draws a text field.
 * @param {() => void} changed
 */
export function drawHandoverFields(draft, field, changed) {
  const onchange = (/** @type {{ target: HTMLSelectElement }} */ { target }) => {
    draft.destination = target.value;
    changed();
  };
  const options = DESTINATIONS.map(value => h("option", { value }, t(`label.destination.${value}`)));
  return [
    h(
      "label.field",
      { key: "destination" },
      t("counter.destination"),
      h("select", { name: "destination", onchange }, h("option", { value: "" }, "–"), options),
    ),
    draft.destination === "table" && field("table", { maxlength: 16 }),
    field("phone", { type: "tel", maxlength: 40 }),
  ];
}

/**
 * Empty fields are left out, because a kitchen with older rules refuses them.
 * @param {HTMLFormElement} form
 */
export const readHandover = form =>
  Object.fromEntries(
    [...new FormData(form)].filter(([name, value]) => value && ["destination", "table", "phone"].includes(name)),
  );
