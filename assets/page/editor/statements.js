// Keeps the details and the confirmation of allergens right while a menu is edited, copied or merged. Nothing here confirms a dish.
//
// The API has a topping's details in each dish's `option_allergen_details`. A draft has them as the topping's `allergen_details`, so that
// dishes share them like its other fields.

/** @import { Fields, Menu } from "./draft.js" */

import {
  ASK_STAFF,
  describeAsRead,
  isUnconfirmed,
  joinStatement,
  mergeStatements,
  splitStatement,
} from "../statement.js";

/**
 * Returns a copy of a menu from the API, in the form of a draft.
 * @param {unknown} document
 */
export function toDraft(document) {
  const menu = /** @type {Menu} */ (structuredClone(document));
  const dishes = Object.values(menu.dishes);
  for (const [id, shared] of Object.entries(menu.options)) {
    const uses = dishes
      .filter(dish => Object.hasOwn(dish.options ?? {}, id))
      .map(dish => ({ own: dish.options[id], details: JSON.stringify(dish.option_allergen_details?.[id] ?? null) }));
    const usual =
      findCommonest(uses.filter(({ own }) => !("allergens" in own)).map(({ details }) => details)) ?? "null";
    if (usual !== "null") shared.allergen_details = JSON.parse(usual);
    for (const { own, details } of uses)
      if ("allergens" in own || details !== usual) own.allergen_details = JSON.parse(details);
  }
  for (const dish of dishes) {
    delete dish.option_allergen_details;
    if (dish.allergens?.includes(ASK_STAFF))
      Object.assign(dish, joinStatement(splitStatement(dish)), { allergens_unconfirmed: true });
  }
  return menu;
}

/**
 * The reverse of `toDraft`.
 * @param {Menu} draft
 */
export function toDocument(draft) {
  const menu = structuredClone(draft);
  for (const dish of Object.values(menu.dishes)) {
    for (const topping of listToppings(draft, dish)) {
      const details = selectAllergens(topping, tag => topping.allergens?.includes(tag)).allergen_details;
      if (details) dish.option_allergen_details = { ...dish.option_allergen_details, [topping.id]: details };
      delete dish.options[topping.id].allergen_details;
    }
  }
  for (const shared of Object.values(menu.options)) delete shared.allergen_details;
  return menu;
}

/**
 * Returns a dish's toppings, each with its ID and all its fields.
 * @param {Menu} menu
 * @param {Fields} dish
 * @returns {Fields[]}
 */
export const listToppings = (menu, dish) =>
  Object.keys(dish.options ?? {})
    .sort()
    .map(id => ({ ...menu.options[id], ...dish.options[id], id }));

/**
 * Returns a text that changes whenever anything changes that a dish's confirmation covers.
 * @param {Menu} menu
 * @param {Fields} dish
 */
export const summarizeAllergens = (menu, dish) =>
  JSON.stringify([dish, ...listToppings(menu, dish)].map(entry => [entry.id, describeAsRead(entry)]));

/**
 * Call this before dishes take a shared topping. If only unconfirmed dishes have it, nobody has checked it, so the takers become unconfirmed.
 * @param {Menu} menu
 * @param {string} id
 * @param {Fields[]} takers
 */
export function inheritDoubt(menu, id, takers) {
  const sources = Object.values(menu.dishes).filter(dish => dish.options?.[id] && !("allergens" in dish.options[id]));
  if (sources.length > 0 && sources.every(isUnconfirmed)) for (const dish of takers) dish.allergens_unconfirmed = true;
}

/**
 * Combines two people's changes to a statement. Where both have changed the same allergen, the more cautious version counts.
 * @param {Fields} base
 * @param {Fields} mine
 * @param {Fields} theirs
 */
export function mergeEdits(base, mine, theirs) {
  const kept = [...new Set([mine, theirs].flatMap(side => side.allergens ?? []))].flatMap(tag => {
    const [before, ...sides] = [base, mine, theirs].map(side => selectAllergens(side, other => other === tag));
    const changed = sides.filter(side => JSON.stringify(side) !== JSON.stringify(before));
    return changed.length > 0 ? changed : [before];
  });
  const { allergens, allergen_details } = mergeStatements(kept);
  return { allergens, allergen_details };
}

/**
 * Withdraws the confirmation of each merged dish whose allergens differ from those that the confirming person saw.
 * @param {Menu} merged
 * @param {Menu[]} sides
 */
export function limitConfirmations(merged, sides) {
  for (const [id, dish] of Object.entries(merged.dishes)) {
    const hasSeen = (/** @type {Menu} */ side) =>
      side.dishes[id] &&
      !isUnconfirmed(side.dishes[id]) &&
      summarizeAllergens(side, side.dishes[id]) === summarizeAllergens(merged, dish);
    if (sides.some(side => isUnconfirmed(side.dishes[id] ?? {})) && !sides.some(hasSeen))
      dish.allergens_unconfirmed = true;
  }
}

/**
 * @param {Fields} entry
 * @param {(tag: string) => boolean} isKept
 */
function selectAllergens(entry, isKept) {
  const parts = splitStatement(entry);
  for (const kinds of Object.values(parts)) for (const tag of kinds.keys()) if (!isKept(tag)) kinds.delete(tag);
  return joinStatement(parts);
}

/**
 * @param {string[]} values
 * @returns {string | undefined}
 */
function findCommonest(values) {
  const counts = new Map();
  for (const value of values) counts.set(value, 1 + (counts.get(value) ?? 0));
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}
