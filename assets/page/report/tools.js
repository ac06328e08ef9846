// The report's two forms: finding an order by its number, and the inspector's file.

/** @import { KitchenReport, OrderView } from "kitchen-api" */

import { confirm } from "../dialog.js";
import { h } from "../dom.js";
import { describeFailure } from "../failure.js";
import { listeners, store } from "../store.js";
import { locale, t } from "../text.js";
import { formatTime, nameOrder } from "../words.js";
import { addDays, drawPanel } from "./format.js";
import { download, read } from "./reading.js";
import { openTimeline } from "./timeline.js";

/** @type {{ orders: OrderView[], fault: string }} */
let found = { orders: [], fault: "" };

/**
 * @param {string} name
 * @param {object} attributes
 */
const field = (name, attributes) =>
  h("label.field", {}, t(`report.field.${name}`), h("input", { name, required: true, ...attributes }));

/** @param {SubmitEvent} event */
function readForm(event) {
  event.preventDefault();
  return /** @type {Record<string, string>} */ (
    Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (event.target)))
  );
}

/**
 * @param {string} path
 * @param {string} name
 */
export const saveFile = (path, name) =>
  download(path, `${/** @type {any} */ (store).kitchen?.kitchen ?? "kitchen"}-${name}`).catch(error =>
    confirm(t("report.not_saved"), [], [describeFailure(error)]),
  );

/** @param {SubmitEvent} event */
async function findOrder(event) {
  const { number, day } = readForm(event);
  try {
    const { items } = await read(`/v1/order-numbers/${Number(number)}?day=${day}`);
    found = { orders: items.length > 1 ? items : [], fault: items.length > 0 ? "" : t("report.no_such_order") };
    if (items.length === 1) openTimeline(items[0].id, nameOrder(items[0]));
  } catch (error) {
    found = { orders: [], fault: describeFailure(error) };
  }
  listeners.changed();
}

/** @param {KitchenReport} report */
export const drawSearch = ({ last_day, today }) =>
  drawPanel(
    "search",
    h(
      "form.row",
      { key: last_day, onsubmit: findOrder },
      field("number", { type: "number", min: 1, max: 4e9, inputmode: "numeric" }),
      field("day", { type: "date", value: last_day < today ? last_day : today }),
      h("button", { type: "submit" }, t("timeline.show")),
    ),
    found.fault && h("p.bad", { role: "alert" }, found.fault),
    h(
      "div.row",
      {},
      found.orders.map(order =>
        h(
          "button",
          { onclick: () => openTimeline(order.id, nameOrder(order)) },
          `${nameOrder(order)} · ${formatTime(order.placed_at)}`,
        ),
      ),
    ),
  );

/** @param {SubmitEvent} event */
function saveRecords(event) {
  const { from, to } = readForm(event),
    [first, last] = [from, to].sort(),
    format = event.submitter?.dataset.format ?? "xlsx";
  return saveFile(
    `/v1/food-safety?format=${format}&language=${locale.slice(0, 2)}&from=${first}&to=${addDays(last, 1)}`,
    `food-safety-${first}-to-${last}.${format}`,
  );
}

/** @param {KitchenReport} report */
export const drawInspector = ({ first_day, last_day }) =>
  drawPanel(
    "inspector",
    h("p.soft", {}, t("report.inspector_note")),
    h(
      "form.row",
      { key: first_day + last_day, onsubmit: saveRecords },
      field("from", { type: "date", value: first_day }),
      field("to", { type: "date", value: last_day }),
      h("button.main", { type: "submit" }, t("report.inspector_save")),
      h("button", { type: "submit", "data-format": "csv" }, t("report.inspector_sealed")),
    ),
  );
