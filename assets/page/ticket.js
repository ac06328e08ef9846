// An order as the person who makes or hands it out must see it. The kitchen's page, the tablet, the wall and the stand-in's page all use it.
// It never shortens or hides an allergen, a removal or a note: a long ticket grows. It has only spans, so that it can fill a button.

/** @import { Statement } from "./statement.js" */

import { h } from "./dom.js";
import { describeStatement } from "./statement.js";
import { t } from "./text.js";
import { describeChoice, listAllergens } from "./words.js";

/**
 * @typedef {{ title: string, quantity?: number, part?: string }} Choice
 * @typedef {Statement & { title: string, side?: boolean, size?: string | null, choices: Choice[], note?: string | null }} Dish
 * @typedef {{ number?: string, dishes: Dish[], note?: string | null, avoid_allergens?: string[], conflicts?: string[], acceptances?: string[] }} Ticket
 */

/** @param {Ticket} ticket */
export const drawTicket = ({ number, dishes, note, ...allergy }) =>
  h(
    "span.ticket-body",
    {},
    number && h("b.ticket-number", {}, number),
    drawAllergy(allergy),
    countDishes(dishes).map(drawDish),
    note && drawNote("ticket.order_note", note),
  );

/**
 * Returns the band, the open conflicts and the accepted ones.
 * @param {Omit<Ticket, "dishes">} ticket
 */
export const drawAllergy = ({ avoid_allergens, conflicts = [], acceptances = [] }) => [
  drawBand(avoid_allergens),
  conflicts.map(text => h("b.conflict", {}, text)),
  acceptances.map(text => h("span.ticket-accepted", {}, text)),
];

/**
 * Returns the red band of a guest's allergy, or false without one.
 * @param {string[]} [avoided]
 */
export const drawBand = (avoided = []) =>
  avoided.length > 0 &&
  h("b.allergy-band", { key: "band" }, t("ticket.allergy", { allergens: listAllergens(avoided) }));

/**
 * Returns a line for each of a dish's choices, its note and its allergens. Removals come first.
 * @param {Dish} dish
 */
export function drawWishes({ choices, note, ...statement }) {
  const allergens = describeStatement(statement);
  const draw = (/** @type {Choice} */ choice) =>
    h(choice.quantity === 0 ? "b.ticket-removal" : "span.ticket-choice", {}, describeChoice(choice.title, choice));
  return [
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
