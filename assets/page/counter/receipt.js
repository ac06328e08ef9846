// The receipt of the order that has just been placed. It shows that order as it is now.

/** @import { Order } from "../data.js" */

import { describeAllergy } from "../allergy.js";
import { h } from "../dom.js";
import { listItems } from "../items.js";
import { drawGuestLink } from "../qr.js";
import { t, translate } from "../text.js";
import { drawAllergy, drawDishBands, drawNotes } from "../ticket.js";
import { formatTime, formatTotal, nameOrder } from "../words.js";

/** @param {Order} order */
function describeState({ status, classic_status, ready_at, ready_at_p50, promised_at }) {
  if (status === "READY") return t("wall.ready");
  if (!["new", "in_progress"].includes(classic_status)) return translate("order", status);
  return ready_at_p50 && !ready_at
    ? t("orders.ready_at", { time: formatTime(ready_at_p50) })
    : t("orders.promised", { time: formatTime(promised_at) });
}

/**
 * @param {Order} order
 * @param {() => void} close
 * @param {() => void} amend
 */
export const drawReceipt = (order, close, amend) =>
  h(
    "div.panel.receipt",
    { key: order.id, role: "status" },
    order.classic_status !== "failed" &&
      h("p.good", { key: "placed" }, t("counter.placed", { count: order.items.length })),
    h("h3.wish", { key: "name" }, nameOrder(order)),
    h("b", { key: "total" }, formatTotal(order.total)),
    drawAllergy(describeAllergy(order)),
    h("div.ticket-body", {}, drawDishBands(listItems(order)), drawNotes(describeAllergy(order))),
    h("p", { key: "state" }, describeState(order)),
    drawGuestLink(order),
    h(
      "div.row",
      { key: "buttons" },
      h("button.add-allergy", { onclick: amend }, t("allergy.add")),
      h("button", { onclick: close }, t("counter.next")),
    ),
  );
