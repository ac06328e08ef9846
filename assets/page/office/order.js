// One order at head office, with the actions that its state allows.

/** @import { OrderView } from "backend-api" */

import { Addendum } from "../addendum.js";
import { h } from "../dom.js";
import { openFinder } from "../finder.js";
import { listItems, toDish } from "../items.js";
import { describeAllergy } from "../allergy.js";
import { openModal } from "../modal.js";
import { drawGuestLink } from "../qr.js";
import { followOrder, rememberOrder } from "../reads.js";
import { t, translate } from "../text.js";
import { drawTicket } from "../ticket.js";
import { formatTime, formatTotal, nameDestination, nameOrder } from "../words.js";
import { ask, page, send } from "./api.js";
import { confirmChange, settleOrder } from "./remote.js";

/** @typedef {Map<string, string | undefined>} Titles The titles of the dishes, by recipe. */

/** @param {Titles} titles */
export function drawFindButton(titles) {
  const find = async (/** @type {string} */ path) => {
    const { json } = await ask(path);
    return { json: { ...json, items: json.items.map((/** @type {OrderView} */ order) => addTitles(order, titles)) } };
  };
  const onclick = () => openFinder(find, order => showOrder(order, titles), t("office.find_scope"));
  return h("button.find", { key: "find", onclick }, t("find.title"));
}

/**
 * The backend's orders have no names, and no allergens, for their dishes.
 * @param {OrderView} order
 * @param {Titles} titles
 * @returns {any}
 */
export const addTitles = (order, titles) => ({
  ...order,
  lines: order.items
    .map(item => (typeof item === "string" ? item : item.recipe))
    .map(recipe => ({ title: titles.get(recipe) || recipe, options: [] })),
});

/**
 * @param {OrderView} order
 * @param {Titles} titles
 */
export function showOrder(order, titles) {
  const modal = openModal("office-order", t("orders.one", { order: nameOrder({ ...order, guest_name: "" }) }));
  const state = { asking: "", fault: "" };
  rememberOrder(order);
  modal.follow(() => modal.draw(...drawOrder(followOrder(order), titles, modal, state)));
}

/**
 * @param {OrderView} order
 * @param {Titles} titles
 * @param {ReturnType<typeof openModal>} modal
 * @param {{ asking: string, fault: string }} state `asking` is the action that waits for its confirmation.
 */
function drawOrder(order, titles, modal, state) {
  const named = addTitles(order, titles);
  const isOpen = ["new", "in_progress"].includes(order.classic_status);
  const [action, route] = isOpen ? ["cancel_order", "cancellation"] : ["erase_guest", "erasure"];
  const isAsking = state.asking === action;
  const facts = [
    order.guest_name,
    translate("order", order.status),
    order.kitchen_name,
    formatTime(order.promised_at),
    nameDestination(order),
    order.phone,
    order.reference,
    formatTotal(order.total),
  ];
  const carryOut = async () => {
    const { json, fault } = await send("POST", `/v1/orders/${order.id}/${route}`, {});
    Object.assign(state, { asking: "", fault });
    if (json) rememberOrder(json);
    page.redraw();
  };
  const askFirst = () => {
    Object.assign(state, { asking: action, fault: "" });
    page.redraw();
  };
  const amend = () => {
    modal.close();
    return new Addendum(named, ask);
  };
  const settle = (/** @type {"collect" | "write_off"} */ way) => {
    const onclick = () => {
      modal.close();
      confirmChange(`${nameOrder(order)}: ${t(`remote.${way}`)}`, t(`remote.${way}.note`), () =>
        settleOrder(order, way),
      );
    };
    return h("button", { name: way, onclick }, t(`remote.${way}`));
  };
  return [
    h("p.soft", {}, facts.filter(Boolean).join(" · ")),
    drawTicket({ dishes: listItems(named).map(toDish), ...describeAllergy(named) }),
    isOpen && order.cancel_requested && h("p.warn", {}, translate("order", "cancelling")),
    isAsking && h("p.warn", {}, t(`action.${action}.note`)),
    state.fault ? h("p.bad", { role: "alert" }, state.fault) : false,
    (isOpen || order.status === "READY") && drawGuestLink(order),
    h(
      "div.row",
      { key: String(isAsking) },
      !isAsking && (isOpen || order.status === "READY") && h("button", { onclick: amend }, t("allergy.add")),
      !isAsking && order.status === "READY" && [settle("collect"), settle("write_off")],
      isAsking
        ? h("button.danger", { "data-tap": order.id, onclick: carryOut }, t("dialog.confirm"))
        : order.status !== "READY" && h("button.bad", { onclick: askFirst }, t(`action.${action}`)),
      h("button.end", { onclick: modal.close }, t("dialog.close")),
    ),
  ];
}
