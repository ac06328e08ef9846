// Turns an order into the data of its ticket.

/** @import { Order } from "../data.js" */

import { describeAllergy } from "../allergy.js";
import { listItems, toDish } from "../items.js";
import { nameOrder } from "../words.js";

/** @param {Order} order */
export const toTicket = order => ({
  number: nameOrder(order),
  dishes: listItems(order).map(toDish),
  note: order.note,
  ...describeAllergy(order),
});

/**
 * Returns the ticket of an order that is not ready. Its allergens appear once staff hand it out, but "ask staff" appears at once.
 * @param {Order} order
 */
export function toOpenTicket(order) {
  const ticket = toTicket(order);
  return { ...ticket, dishes: ticket.dishes.map(dish => ({ ...dish, allergens: [], allergen_details: {} })) };
}
