// The dialog behind an open ticket or a search: the state of each pizza, and the actions on the order.

/** @import { Order } from "../data.js" */

import { may } from "../access.js";
import {
  cancelOrder,
  changePizza,
  editOrder,
  eraseGuest,
  rejectReady,
  remake,
  removeSide,
  showTimeline,
  undoHandOut,
} from "../actions.js";
import { drawAddendumButton } from "../allergy-actions.js";
import { describeAllergy } from "../allergy.js";
import { hasRules } from "../data.js";
import { h, patch } from "../dom.js";
import { isStopped } from "../headline.js";
import { listItems, toDish } from "../items.js";
import { labelButton } from "../labels.js";
import { followPage } from "../modal.js";
import { drawGuestLink } from "../qr.js";
import { followOrder, rememberOrder } from "../reads.js";
import { drawSteadily } from "../steady.js";
import { canUndo } from "../store.js";
import { t, translate } from "../text.js";
import { drawAllergy, drawNotes, drawWishes } from "../ticket.js";
import { formatTime, formatTotal, nameDestination, nameOrder, tone } from "../words.js";
import { Correction } from "./correct.js";
import { handOut } from "./hand-out.js";

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("order"));

const findStage = (/** @type {Order} */ { status }) => (["ACCEPTED", "IN_PROGRESS"].includes(status) ? "OPEN" : status);

// Each button leads to a dialog or a view of its own, so this one gets out of the way first. A correction returns to it.
const leave = (/** @type {Event} */ { target }) =>
  target instanceof HTMLButtonElement && !target.matches(".correct") && dialog.close();
dialog.addEventListener("click", leave, { capture: true });

/**
 * The dialog closes once its order is ready, handed out or cancelled, because its actions then change.
 * @param {Order} order
 */
export function openOrder(order) {
  rememberOrder(order);
  dialog.showModal();
  followPage(dialog, () => {
    const present = followOrder(order);
    if (findStage(present) === findStage(order)) drawSteadily(() => patch(dialog, [drawOrder(present)]));
    else dialog.close();
  });
  /** @type {HTMLElement | null} */ (dialog.querySelector(".close"))?.focus({ preventScroll: true });
}

/** @param {Order} order */
export function describeRemakes({ discarded }) {
  const reasons = discarded
    .filter(({ reason }) => reason !== "CANCELLED")
    .map(it => (it.held_too_long ? t("spoiled.held") : translate("spoiled", it.reason)));
  return reasons.length > 0 && t("orders.remade", { reasons: [...new Set(reasons)].join(", ") });
}

/** @param {Order} order */
function drawOrder(order) {
  const forecast = !order.scheduled && !isStopped() && order.ready_at_p50;
  const facts = [
    findStage(order) !== "OPEN" && translate("order", order.status),
    nameDestination(order),
    order.phone,
    t("orders.promised", { time: formatTime(order.promised_at) }),
    forecast && t("orders.ready_at", { time: formatTime(forecast) }),
    order.reference,
    describeRemakes(order),
  ];
  return h(
    "div",
    { key: order.id },
    h("h2", { id: "order-title" }, t("orders.one", { order: nameOrder(order) })),
    order.total && h("p.total", { key: "total" }, h("b", {}, t("orders.total", { total: formatTotal(order.total) }))),
    h("p.soft", {}, facts.filter(Boolean).join(" · ")),
    drawAllergy(describeAllergy(order)),
    h(
      "ul",
      { key: "items" },
      listItems(order).map((item, n) => drawItem(item, n, order)),
    ),
    drawNotes(describeAllergy(order)),
    h("div.row", { key: "buttons" }, drawActions(order), h("button.close.end", {}, t("dialog.close"))),
    ["OPEN", "READY"].includes(findStage(order)) &&
      may(`/v1/orders/${order.id}/guest-link`, "GET") &&
      drawGuestLink(order),
  );
}

/** @param {Order} order */
function drawActions(order) {
  const path = `/v1/orders/${order.id}`;
  const timeline = h("button.timeline", { onclick: () => showTimeline(order) }, t("timeline.show"));
  const erase =
    may(`${path}/erasure`) && h("button.bad.erase", { onclick: () => eraseGuest(order) }, t("action.erase_guest"));
  const drawTap = (/** @type {string} */ label, /** @type {(order: Order) => void} */ act) =>
    may(`${path}/collection`) &&
    h("button.main", { "data-tap": JSON.stringify([order.id, order.allergy]), onclick: () => act(order) }, label);
  const correct =
    may(path, "PATCH") &&
    hasRules(12) &&
    h("button.correct", { onclick: () => new Correction(order) }, t("orders.correct"));
  const [pizza] = order.pizzas;
  switch (findStage(order)) {
    case "OPEN":
      return [
        may(`${path}/items`, "PUT") && h("button.main.edit", { onclick: () => editOrder(order) }, t("orders.edit")),
        drawAddendumButton(order),
        correct,
        timeline,
        may(`${path}/cancellation`) && h("button.bad", { onclick: () => cancelOrder(order) }, t("action.cancel_order")),
      ];
    case "READY":
      return [
        drawTap(t("todo.hand_out"), handOut),
        drawAddendumButton(order),
        correct,
        pizza && labelButton(order),
        pizza &&
          may(`/v1/pizzas/${pizza.id}/remake`) &&
          h("button.reject", { onclick: () => rejectReady(order) }, t("todo.reject")),
        timeline,
      ];
    default:
      return [canUndo(order) && drawTap(t("todo.undo", { order: nameOrder(order) }), undoHandOut), timeline, erase];
  }
}

/**
 * Sides follow the pizzas, and have no state.
 * @param {import("../items.js").NamedItem} item
 * @param {number} n
 * @param {Order} order
 */
function drawItem(item, n, order) {
  const pizza = order.pizzas.at(n),
    isOpen = findStage(order) === "OPEN",
    isStarted = isOpen && pizza && pizza.state !== "QUEUED";
  const isRemovable = pizza
    ? may(`/v1/pizzas/${pizza.id}/cancellation`)
    : order.items.length > 1 && may(`/v1/orders/${order.id}/items`, "PUT");
  return h(
    "li.item",
    { key: pizza?.id ?? n, "data-id": pizza?.id },
    h(
      "span.ticket-dish",
      {},
      h("b.ticket-title", {}, [item.title, item.size].filter(Boolean).join(", ")),
      drawWishes(toDish(item)),
    ),
    pizza && h("span", { class: tone(pizza.state) }, translate("pizza", pizza.state)),
    isStarted &&
      may(`/v1/pizzas/${pizza.id}/remake`) &&
      h("button.remake", { key: "remake", onclick: () => remake(pizza, order) }, t("decision.remake")),
    isOpen &&
      isRemovable &&
      h(
        "button.remove",
        {
          key: "remove",
          "aria-label": t("orders.remove_dish", { dish: item.title }),
          onclick: () => (pizza ? changePizza(pizza, order) : removeSide(order, n)),
        },
        t("orders.remove"),
      ),
  );
}
