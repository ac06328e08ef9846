// An order as the person who makes or hands it out must see it. The kitchen's page, the tablet, the wall and the stand-in's page all use it.
// It never shortens or hides an allergen, a removal or a note: a long ticket grows. It has only spans, so that it can fill a button.

/** @import { Statement } from "./statement.js" */

import { h } from "./dom.js";
import { describeStatement } from "./statement.js";
import { t } from "./text.js";
import { describeChoice, listAllergens } from "./words.js";

/**
 * @typedef {{ title: string, quantity?: number, part?: string }} Choice
 * @typedef {{ avoid_allergens?: string[], for_others?: string[], unread?: boolean, conflicts?: string[], acceptances?: string[] }} Marks
 *   `for_others` has the allergens that only another guest of the order avoids.
 * @typedef {Statement & Marks & { title: string, side?: boolean, size?: string | null, choices: Choice[], note?: string | null, relevant?: string[] }} Dish
 *   `relevant` limits the unknown allergens that are named.
 * @typedef {{ note?: string | null, words?: string[], staff_notes?: string[], isBrief?: boolean }} Notes
 * @typedef {Marks & Notes & { number?: string, destination?: string, dishes: Dish[] }} Ticket
 */

/** @param {Ticket} ticket */
export const drawTicket = ticket =>
  h(
    "span.ticket-body",
    {},
    ticket.number && h("b.ticket-number", {}, ticket.number),
    Boolean(ticket.destination) && h("b.ticket-destination", {}, ticket.destination),
    drawAllergy(ticket),
    countDishes(ticket.dishes).map(drawDish),
    drawNotes(ticket),
  );

/**
 * Returns the bands, the open conflicts and the accepted ones, for an order or for one of its dishes.
 * @param {Marks} marks
 */
export const drawAllergy = ({ avoid_allergens, for_others = [], unread, conflicts = [], acceptances = [] }) => [
  drawBand(avoid_allergens),
  Boolean(unread) && h("b.allergy-band", {}, t("label.unread")),
  for_others.length > 0 && h("b.for-others", {}, t("label.for_others", { names: listAllergens(for_others) })),
  conflicts.map(text => h("b.conflict", {}, text)),
  acceptances.map(text => h("span.ticket-accepted", {}, text)),
];

/**
 * Returns the dishes that have their own bands, for a view that shows no whole ticket.
 * @param {(Marks & { title: string })[]} dishes
 */
export const drawDishBands = dishes =>
  dishes
    .filter(dish => dish.for_others)
    .map(dish => h("span.ticket-dish", {}, h("b.ticket-title", {}, dish.title), drawAllergy(dish)));

/**
 * Returns the guest's note, their other words about an allergy, and the staff's notes.
 * @param {Notes} notes
 */
export const drawNotes = ({ note, words = [], staff_notes = [], isBrief }) => [
  note ? h("b.ticket-note", {}, isBrief ? note : t("ticket.order_note", { note })) : false,
  words.map(text => drawNote("ticket.words", text)),
  staff_notes.map(text => h("b.ticket-note.staff", {}, t("label.staff_note", { note: text }))),
];

/**
 * Returns the red band of a guest's allergy, or false without one.
 * @param {string[]} [avoided]
 */
export const drawBand = (avoided = []) =>
  avoided.length > 0 &&
  h("b.allergy-band", { key: "band" }, t("ticket.allergy", { allergens: listAllergens(avoided) }));

/**
 * Returns a dish's own band, and a line for each of its choices, its note and its allergens. Removals come first.
 * @param {Dish} dish
 */
export function drawWishes({ choices, note, relevant, ...dish }) {
  const allergens = describeStatement(dish, relevant);
  const draw = (/** @type {Choice} */ choice) =>
    h(choice.quantity === 0 ? "b.ticket-removal" : "span.ticket-choice", {}, describeChoice(choice.title, choice));
  return [
    drawAllergy(dish),
    ...[...choices].sort((a, b) => Number(b.quantity === 0) - Number(a.quantity === 0)).map(draw),
    note ? drawNote("ticket.note", note) : false,
    allergens.length > 0 && h("span.ticket-allergens", {}, t("ticket.allergens", { allergens })),
  ];
}

/**
 * @param {string} key
 * @param {string} note
 */
export const drawNote = (key, note) => h("b.ticket-note", {}, t(key, { note }));

/**
 * Estimates a ticket's height, so that a screen can make room before it is drawn.
 * @param {Ticket} ticket
 * @param {number} width Characters in a line.
 */
export function countLines(ticket, width) {
  /** @type {(node: any) => number} */
  const count = node =>
    typeof node === "object"
      ? node.children.reduce((/** @type {number} */ sum, /** @type {unknown} */ child) => sum + count(child), 0)
      : Math.ceil(String(node).length / width);
  return count(drawTicket(ticket));
}

/**
 * Returns each distinct dish once, with its number.
 * @param {Dish[]} dishes
 */
function countDishes(dishes) {
  /** @type {Map<string, { dish: Dish, count: number }>} */
  const counts = new Map();
  for (const dish of dishes)
    counts.set(JSON.stringify(dish), { dish, count: 1 + (counts.get(JSON.stringify(dish))?.count ?? 0) });
  return [...counts.values()];
}

/** @param {{ dish: Dish, count: number }} counted */
function drawDish({ dish, count }) {
  const name = [dish.side && t("ticket.add_side"), `${count} ×`, [dish.title, dish.size].filter(Boolean).join(", ")]
    .filter(Boolean)
    .join(" ");
  return h("span.ticket-dish", { class: dish.side && "side" }, h("b.ticket-title", {}, name), drawWishes(dish));
}
