// Turns an order, or one of its pizzas, into a ticket.

/** @import { Order } from "../allergy.js" */

import { describeAllergy } from "../allergy.js";
import { h } from "../dom.js";
import { listItems, toDish } from "../items.js";
import { findOrderOfPizza } from "../store.js";
import { drawTicket } from "../ticket.js";
import { nameBriefly, nameDestination, nameOrder } from "../words.js";

/** @param {Order} order */
export const toTicket = order => ({
  number: nameOrder(order),
  destination: nameDestination(order),
  dishes: listItems(order).map(item => toDish({ ...item, relevant: order.allergy?.avoid ?? [] })),
  ...describeAllergy(order),
});

/**
 * Returns the ticket beside which a person reads a guest's note. The note may name any allergen, so all unknown ones appear.
 * @param {Order} order
 */
export const toReadingTicket = order => ({ ...toTicket(order), dishes: listItems(order).map(toDish) });

/**
 * Returns the ticket for the grid. It lists the dishes' allergens only once an order with an allergy is ready. "Ask staff" always appears.
 * @param {Order} order
 */
export function toGridTicket(order) {
  const ticket = { ...toTicket(order), isBrief: true };
  if (order.status === "READY" && order.allergy) return ticket;
  const hidden = { allergens: [], allergen_details: {}, allergens_unknown: [] };
  return { ...ticket, dishes: ticket.dishes.map(dish => ({ ...dish, ...hidden })) };
}

/**
 * Returns the ticket of one pizza, or nothing until its order has been read. A pizza that has left its order has no dish.
 * @param {string} id
 * @param {Order | undefined} order
 */
export function toPizzaTicket(id, order = findOrderOfPizza(id)) {
  if (!order) return undefined;
  const ticket = toTicket(order);
  // A remake's ID differs only in its last part.
  const stem = id.slice(0, id.lastIndexOf(".") + 1);
  const dish = ticket.dishes[order.pizzas.findIndex(pizza => pizza.id.startsWith(stem))];
  const number = order.guest_name ? ticket.number : nameBriefly(order);
  return { ...ticket, number, dishes: dish ? [dish] : [] };
}

/**
 * Guests can see the wall. The kitchen sends a viewer nothing about them, but a wall may also have a staff token. A platform may give a
 * name as the order's number.
 * @param {Order} order
 * @returns {Order}
 */
export const hideGuest = order => ({
  ...order,
  guest_name: undefined,
  phone: undefined,
  note: undefined,
  staff_notes: [],
  unread_notes: [],
  allergy: undefined,
  items: order.items.map(item => (typeof item === "string" ? item : { ...item, note: undefined })),
  item_allergens: order.item_allergens?.map(item => ({ ...item, avoid_allergens: [] })),
  display_number: /\d/.test(order.display_number ?? "") ? order.display_number : undefined,
});

/**
 * Every request to handle a pizza shows this, so that staff can tell it from a similar pizza.
 * @param {string} id
 * @param {Order} [order]
 */
export function drawPizzaTicket(id, order) {
  const ticket = toPizzaTicket(id, order);
  return ticket && h("span.pizza-ticket", { key: "pizza" }, drawTicket(ticket));
}
