// Joins an order's items with their names and allergens. The kitchen's page and the guest's page both use it.

/** @import { Dish } from "./ticket.js" */

/** @typedef {Omit<Dish, "choices"> & { recipe: string, options: { id: string, quantity?: number, part?: string }[], optionNames: string[] }} NamedItem */

/**
 * Returns the items of an order. `options` has the choices, and `optionNames` their titles. The allergens of an item without a line are unknown.
 * @param {{ items?: (string | { recipe: string })[], lines?: { options?: string[] }[] } | undefined} order
 * @returns {NamedItem[]}
 */
export const listItems = order =>
  (order?.items ?? []).map((item, n) => {
    const { options: optionNames = [], ...line } = order?.lines?.[n] ?? { options: [], allergens_unconfirmed: true };
    const fields = typeof item === "string" ? { recipe: item } : item;
    return { title: fields.recipe, allergens: [], options: [], ...fields, ...line, optionNames };
  });

/**
 * Returns an item in the form that `ticket.js` draws.
 * @param {NamedItem} item
 * @returns {Dish}
 */
export const toDish = ({
  title,
  side,
  size,
  options,
  optionNames,
  allergens,
  allergen_details,
  allergens_unconfirmed,
  note,
}) => ({
  title,
  side,
  size,
  choices: options.map(({ id, quantity, part }, n) => ({ title: optionNames[n] ?? id, quantity, part })),
  allergens,
  allergen_details,
  allergens_unconfirmed,
  note,
});
