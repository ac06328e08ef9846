// The dialog behind an open ticket: the state of each pizza, and the actions on the order.

/** @import { Order } from "../data.js" */

import { may } from "../access.js";
import { cancelOrder, changePizza, editOrder, remake, removeSide, showTimeline } from "../actions.js";
import { drawAddendumButton } from "../allergy-actions.js";
import { describeAllergy } from "../allergy.js";
import { data } from "../data.js";
import { h, patch } from "../dom.js";
import { isStopped } from "../headline.js";
import { listItems, toDish } from "../items.js";
import { t, translate } from "../text.js";
import { drawAllergy, drawNotes, drawWishes } from "../ticket.js";
import { formatTime, nameOrder, tone } from "../words.js";

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("order"));
let shown = "";

// Each button leads to a dialog or a view of its own, so this one gets out of the way first.
dialog.addEventListener("click", ({ target }) => target instanceof HTMLButtonElement && dialog.close(), {
  capture: true,
});

/** @param {string} id */
export function openOrder(id) {
  shown = id;
  dialog.showModal();
  redrawOrder();
  /** @type {HTMLElement | null} */ (dialog.querySelector(".close"))?.focus();
}

/** Closes the dialog once its order is ready or cancelled. */
export function redrawOrder() {
  if (!dialog.open) return;
  const order = [...(data.open ?? []), ...(data.later ?? [])].find(({ id }) => id === shown);
  if (order) patch(dialog, [drawOrder(order)]);
  else dialog.close();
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
  const path = `/v1/orders/${order.id}`,
    forecast = !order.scheduled && !isStopped() && order.ready_at_p50;
  const facts = [
    t("orders.promised", { time: formatTime(order.promised_at) }),
    forecast && t("orders.ready_at", { time: formatTime(forecast) }),
    order.reference,
    describeRemakes(order),
  ];
  return h(
    "div",
    { key: order.id },
    h("h2", { id: "order-title" }, t("orders.one", { order: nameOrder(order) })),
    h("p.soft", {}, facts.filter(Boolean).join(" · ")),
    drawAllergy(describeAllergy(order)),
    h(
      "ul",
      { key: "items" },
      listItems(order).map((item, n) => drawItem(item, n, order)),
    ),
    drawNotes(describeAllergy(order)),
    h(
      "div.row",
      { key: "buttons" },
      may(`${path}/items`, "PUT") && h("button.main.edit", { onclick: () => editOrder(order) }, t("orders.edit")),
      drawAddendumButton(order),
      h("button.timeline", { onclick: () => showTimeline(order) }, t("timeline.show")),
      may(`${path}/cancellation`) && h("button.bad", { onclick: () => cancelOrder(order) }, t("action.cancel_order")),
      h("button.close.end", {}, t("dialog.close")),
    ),
  );
}

/**
 * Sides follow the pizzas, and have no state.
 * @param {import("../items.js").NamedItem} item
 * @param {number} n
 * @param {Order} order
 */
function drawItem(item, n, order) {
  const pizza = order.pizzas.at(n),
    isStarted = pizza && pizza.state !== "QUEUED";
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
