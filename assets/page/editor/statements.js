// Keeps the details and the confirmation of allergens right while a menu is edited, copied or merged. Nothing here confirms a dish.
//
// The API has a topping's details in each dish's `option_allergen_details` and `option_free_of`. A draft has them as the topping's
// `allergen_details` and `free_of`, so that dishes share them like its other fields.

/** @import { Fields, Menu } from "./draft.js" */

import {
  ALLERGENS,
  ASK_STAFF,
  describeAsRead,
  isUnconfirmed,
  joinStatement,
  mergeStatements,
  splitStatement,
} from "../statement.js";
import { findCommonest, findLaw, listFree, readState, splitEntry } from "./coverage.js";

/**
 * Returns a copy of a menu from the API, in the form of a draft.
 * @param {unknown} document
 */
export function toDraft(document) {
  const menu = /** @type {Menu} */ (structuredClone(document));
  const dishes = Object.values(menu.dishes);
  const law = findLaw(menu);
  for (const [id, shared] of Object.entries(menu.options)) {
    const uses = dishes
      .filter(dish => Object.hasOwn(dish.options ?? {}, id))
      .map(dish => ({ own: dish.options[id], details: JSON.stringify(dish.option_allergen_details?.[id] ?? null) }));
    const usual =
      findCommonest(uses.filter(({ own }) => !("allergens" in own)).map(({ details }) => details)) ?? "null";
    if (usual !== "null") shared.allergen_details = JSON.parse(usual);
    for (const { own, details } of uses)
      if ("allergens" in own || details !== usual) own.allergen_details = JSON.parse(details);
    shareFree(menu, id, law);
  }
  for (const dish of dishes) {
    delete dish.option_allergen_details;
    delete dish.option_free_of;
    if (dish.allergens?.includes(ASK_STAFF))
      Object.assign(dish, joinStatement(splitStatement(dish)), { allergens_unconfirmed: true });
  }
  return menu;
}

/**
 * Moves a topping's `free_of` from the dishes to the topping. If one of the dishes has only a list, the shared one follows the law too.
 * @param {Menu} menu
 * @param {string} id
 * @param {string | undefined} law
 */
function shareFree(menu, id, law) {
  const shared = menu.options[id];
  const uses = Object.values(menu.dishes)
    .filter(dish => Object.hasOwn(dish.options ?? {}, id))
    .map(dish => {
      const stored = readStoredTopping(menu, dish, id);
      return { own: dish.options[id], stored, free: listFree(stored, dish.allergen_law) };
    });
  const sharing = uses.filter(({ own }) => !("allergens" in own));
  const usual = findCommonest(sharing.map(({ free }) => JSON.stringify(free))) ?? "[]";
  const isImplied = usual === JSON.stringify(listFree(shared, law)) && sharing.some(({ stored }) => !stored.free_of);
  if (!isImplied) shared.free_of = JSON.parse(usual);
  for (const { own, free } of uses) if ("allergens" in own || JSON.stringify(free) !== usual) own.free_of = free;
}

/**
 * @param {Menu} document A menu from the API.
 * @param {Fields} dish
 * @param {string} id
 * @returns {Fields}
 */
const readStoredTopping = (document, dish, id) => ({
  ...document.options[id],
  ...dish.options[id],
  free_of: dish.option_free_of?.[id],
});

/**
 * The reverse of `toDraft`. The server reads a new list without `free_of` as complete, so only an unchanged statement may lack that field.
 * @param {Menu} draft
 * @param {Menu} base The menu from the API on which the draft is based.
 */
export function toDocument(draft, base) {
  const menu = structuredClone(draft);
  const law = findLaw(draft);
  for (const [id, dish] of Object.entries(menu.dishes)) {
    const old = base.dishes[id];
    if (!old) dish.free_of = listFree(dish, law);
    for (const topping of listToppings(draft, dish)) {
      const details = selectAllergens(topping, tag => topping.allergens?.includes(tag)).allergen_details;
      if (details) dish.option_allergen_details = { ...dish.option_allergen_details, [topping.id]: details };
      const free = listFree(topping, law);
      const stored = old?.options?.[topping.id] && readStoredTopping(base, old, topping.id);
      const isImplied =
        stored &&
        !stored.free_of &&
        String(stored.allergens ?? "") === String(topping.allergens ?? "") &&
        String(listFree(stored, dish.allergen_law)) === String(free);
      if (!isImplied) dish.option_free_of = { ...dish.option_free_of, [topping.id]: free };
    }
  }
  const toppings = [menu, ...Object.values(menu.dishes)].flatMap(owner => Object.values(owner.options ?? {}));
  for (const topping of toppings) {
    delete topping.allergen_details;
    delete topping.free_of;
  }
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
  JSON.stringify([dish, ...listToppings(menu, dish)].map(entry => [entry.id, describeAsRead(entry), listFree(entry)]));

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
  const isFree = (/** @type {string} */ tag) => {
    const [before, ...sides] = [base, mine, theirs].map(side => readState(splitEntry(side), tag));
    const changed = sides.filter(state => state !== before);
    return (changed.length > 0 ? changed : [before]).every(state => state === "free");
  };
  const isImplied = [mine, theirs].every(side => !side.free_of);
  return { allergens, allergen_details, free_of: isImplied ? undefined : ALLERGENS.filter(isFree).sort() };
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
