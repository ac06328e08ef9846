// The ways to an order that has no ticket on the screen: the search, and the last hand-outs.

/** @import { Order } from "../data.js" */

import { may } from "../access.js";
import { undoHandOut } from "../actions.js";
import { data } from "../data.js";
import { h } from "../dom.js";
import { ask } from "../link.js";
import { openModal } from "../modal.js";
import { follow } from "../reads.js";
import { canUndo } from "../store.js";
import { t } from "../text.js";
import { nameOrder } from "../words.js";
import { openOrder } from "./order.js";

const read = (/** @type {string} */ path) => ask(`${path}&consistency=stale`);

export const findOrders = async () => (await import("../finder.js")).openFinder(read, openOrder);

export const drawFindButtons = () => [
  (data.collected?.filter(order => canUndo(order) && may(`/v1/orders/${order.id}/collection/undo`)).length ?? 0) > 1 &&
    h("button.quiet.hand-outs", { key: "hand-outs", onclick: showHandOuts }, t("find.hand_outs")),
  h("button.find", { key: "find", onclick: findOrders }, t("find.title")),
];

function showHandOuts() {
  const modal = openModal("hand-outs", t("find.hand_outs"));
  const draw = (/** @type {Order} */ order) => {
    const onclick = () => {
      modal.close();
      undoHandOut(order);
    };
    return h("button", { key: order.id, "data-tap": order.id, onclick }, t("todo.undo", { order: nameOrder(order) }));
  };
  modal.follow(() => {
    /** @type {Order[]} */
    const all = [...(data.collected ?? []), ...(follow("/v1/orders?status=collected&limit=100", 2_000)?.items ?? [])];
    const orders = [...new Map(all.filter(canUndo).map(order => [order.id, order])).values()];
    const latestFirst = orders.sort((a, b) => String(b.undo_until).localeCompare(String(a.undo_until)));
    modal.draw(
      h("div.found", {}, latestFirst.map(draw)),
      h("div.row", {}, h("button", { onclick: modal.close }, t("dialog.close"))),
    );
  });
}
