// Shows a refused message of Deliverect, Square or TastyIgniter in the platform's own words. It interprets no modifier, and omits no note.
// Such a message may have any form, so the original is always at hand too.

import { h } from "../dom.js";
import { t } from "../text.js";
import { drawNote } from "../ticket.js";

/**
 * @param {unknown[]} parts
 * @param {string} by
 */
const join = (parts, by) => parts.filter(part => (part || part === 0) && typeof part !== "object").join(by);

/**
 * @param {unknown} value
 * @returns {any[]}
 */
const toList = value => [value ?? []].flat().filter(entry => entry !== null);

/** @param {any} payload */
const findOrder = payload =>
  payload?.order ?? toList(payload?.data)[0]?.attributes ?? payload?.attributes ?? payload ?? {};

/** @param {any} order One of Square. */
const listDetails = order =>
  toList(order.fulfillments)
    .flatMap(it => [it.pickup_details, it.delivery_details, it.in_store_details, it.shipment_details])
    .filter(Boolean);

/**
 * Returns the guest's name and phone number.
 * @param {unknown} payload
 */
export function nameGuest(payload) {
  const order = findOrder(payload);
  const recipient = listDetails(order).find(details => details.recipient)?.recipient;
  const name = join([order.customer?.name, recipient?.display_name, order.first_name, order.last_name], " ");
  return join([name, order.customer?.phoneNumber, recipient?.phone_number, order.telephone], ", ");
}

/** @param {any} payload */
export function drawMessage(payload) {
  const order = findOrder(payload);
  const items = toList(order.items ?? order.line_items ?? payload?.order_menus ?? order.order_menus);
  const notes = [
    order.note,
    order.customer?.note,
    order.comment,
    order.delivery_comment,
    ...listDetails(order).flatMap(it => [it.note, it.shipping_note, it.dropoff_notes]),
  ];
  return h(
    "div.platform-order",
    { key: "message" },
    items.length > 0 &&
      h(
        "ul",
        {},
        items.map(item => drawItem(item, true)),
      ),
    drawNotes("ticket.order_note", notes),
    h(
      "details",
      { open: items.length === 0 },
      h("summary", {}, t("refused_import.original")),
      h("pre", {}, JSON.stringify(payload, null, 2)),
    ),
  );
}

/**
 * @param {string} key
 * @param {unknown[]} notes
 */
const drawNotes = (key, notes) =>
  notes.filter(Boolean).map(note => drawNote(key, typeof note === "string" ? note : JSON.stringify(note)));

/**
 * @param {any} item A product, a group or a modifier.
 * @param {boolean} isProduct
 * @returns {unknown}
 */
function drawItem(item, isProduct) {
  const name = join([item.order_option_category, item.name || item.order_option_name || item.plu || item], ": ");
  const count = isProduct || Number(item.quantity) !== 1 ? item.quantity : "";
  const parts = [...toList(item.subItems), ...toList(item.modifiers), ...listOptions(item)];
  return h(
    "li",
    {},
    h(isProduct ? "b" : "span", {}, join([count, join([name, item.variation_name], ", ")], " × ")),
    parts.length > 0 &&
      h(
        "ul",
        {},
        parts.map(part => drawItem(part, false)),
      ),
    drawNotes("ticket.note", [item.remark, item.note, item.comment]),
  );
}

/**
 * TastyIgniter sends a list, a list for each group, or only a text in PHP's serialization format.
 * @param {any} item
 */
function listOptions({ menu_options, option_values }) {
  if (!menu_options) return toList(option_values).filter(values => values !== "a:0:{}");
  if (typeof menu_options !== "object" || Array.isArray(menu_options)) return toList(menu_options);
  return Object.entries(menu_options).flatMap(([group, options]) =>
    toList(options).map(option => ({
      name: join([option], ""),
      ...option,
      order_option_category: group || option.order_option_category,
    })),
  );
}
