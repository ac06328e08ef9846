// The ways to an order that has no ticket on the screen: the search, and the last hand-outs.

/** @import { Order } from "../data.js" */

import { undoHandOut } from "../actions.js";
import { data } from "../data.js";
import { h } from "../dom.js";
import { describeFailure } from "../failure.js";
import { ask } from "../link.js";
import { openModal } from "../modal.js";
import { canUndo } from "../store.js";
import { t } from "../text.js";
import { nameOrder } from "../words.js";
import { openOrder } from "./order.js";

const read = (/** @type {string} */ path) => ask(`${path}&consistency=stale`);

export const findOrders = async () => (await import("../finder.js")).openFinder(read, openOrder);

export const drawFindButtons = () => [
  (data.collected?.filter(canUndo).length ?? 0) > 1 &&
    h("button.quiet.hand-outs", { key: "hand-outs", onclick: showHandOuts }, t("find.hand_outs")),
  h("button.find", { key: "find", onclick: findOrders }, t("find.title")),
];

/** The list stays as it was read, so that no button moves. */
async function showHandOuts() {
  /** @type {{ items: Order[], fault?: string }} */
  const { items, fault } = await read("/v1/orders?status=collected&limit=100").then(
    ({ json }) => json,
    error => ({ items: [], fault: describeFailure(error) }),
  );
  const orders = new Map([...(data.collected ?? []), ...items].filter(canUndo).map(order => [order.id, order]));
  const modal = openModal("hand-outs", t("find.hand_outs"));
  const draw = (/** @type {Order} */ order) => {
    const onclick = () => {
      modal.close();
      undoHandOut(order);
    };
    return h("button", { "data-tap": order.id, onclick }, t("todo.undo", { order: nameOrder(order) }));
  };
  const latestFirst = [...orders.values()].sort((a, b) => String(b.undo_until).localeCompare(String(a.undo_until)));
  modal.draw(
    fault ? h("p.bad", { role: "alert" }, fault) : false,
    h("div.found", {}, latestFirst.map(draw)),
    h("div.row", {}, h("button", { onclick: modal.close }, t("dialog.close"))),
  );
}
