// Lists the orders that have already received a dish, so that staff can warn their guests. A list that is incomplete never reads as "nobody".

/** @import { Order } from "./allergy.js" */

import { may } from "./access.js";
import { h } from "./dom.js";
import { describeFailure } from "./failure.js";
import { listItems } from "./items.js";
import { ask } from "./link.js";
import { openModal } from "./modal.js";
import { toTicket } from "./shift/ticket-data.js";
import { nameDish } from "./store.js";
import { t } from "./text.js";
import { drawTicket } from "./ticket.js";
import { formatTime } from "./words.js";

/** @param {string} recipe */
const locate = recipe => `/v1/recipes/${recipe}/orders`;

/** @param {string[]} recipes */
export const drawRecipientsButton = recipes =>
  recipes.length > 0 &&
  may(locate(recipes[0]), "GET") &&
  h("button.recipients", { key: "recipients", onclick: () => showRecipients(recipes) }, t("recipients.show"));

/**
 * Reads one dish at a time, because each request searches the archive.
 * @param {string[]} recipes
 */
async function showRecipients(recipes) {
  const modal = openModal("recipients", t("recipients.title"));
  /** @type {Map<string, unknown>} */
  const lists = new Map();
  const draw = () =>
    modal.draw(
      h("p.warn", {}, t("recipients.as_declared")),
      h(
        "div.scroll",
        { tabindex: 0 },
        recipes.map(recipe =>
          h(
            "section",
            { key: recipe },
            h("h3", {}, nameDish(recipe)),
            lists.get(recipe) ?? h("p.soft", {}, t("page.loading")),
          ),
        ),
      ),
      h("div.row", {}, h("button", { onclick: modal.close }, t("dialog.close"))),
    );
  draw();
  for (const recipe of recipes) {
    if (!modal.isOpen()) return;
    const reading = ask(locate(recipe), /** @type {any} */ ({ limitMs: 20_000 }));
    lists.set(
      recipe,
      await reading.then(
        ({ json }) => drawOrders(recipe, json),
        error => h("p.bad", { role: "alert" }, t("recipients.failed"), " ", error.problem && describeFailure(error)),
      ),
    );
    draw();
  }
}

/**
 * Guests with an allergy come first.
 * @param {string} recipe
 * @param {{ items: Order[], complete: boolean }} found
 */
const drawOrders = (recipe, { items, complete }) => [
  complete ? items.length === 0 && h("p", {}, t("recipients.none")) : h("p.bad", {}, t("recipients.incomplete")),
  h(
    "ul",
    {},
    [...items]
      .sort((a, b) => Number(Boolean(b.allergy)) - Number(Boolean(a.allergy)))
      .map(order => drawOrder(recipe, order)),
  ),
];

/**
 * @param {string} recipe
 * @param {Order} order
 */
function drawOrder(recipe, order) {
  const ticket = toTicket(order);
  const items = listItems(order);
  const dishes = ticket.dishes.filter((_, n) => items[n].recipe === recipe);
  return h(
    "li.card",
    { key: order.id },
    drawTicket({ ...ticket, dishes }),
    h(
      "small.soft",
      {},
      [order.ended_at && t("orders.ready_at", { time: formatTime(order.ended_at) }), order.reference, order.id]
        .filter(Boolean)
        .join(" · "),
    ),
  );
}
