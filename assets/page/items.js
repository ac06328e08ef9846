// Joins an order's items with their names and allergens. The kitchen's page and the guest's page both use it.

/** @import { Dish, Marks } from "./ticket.js" */

/**
 * @typedef {Omit<Dish, "choices"> & { recipe: string, options: { id: string, quantity?: number, part?: string }[], optionNames: string[] }} NamedItem
 * @typedef {object} Listed An order of a kitchen or of the main backend, or a guest's ticket.
 * @property {(string | { recipe: string })[]} [items]
 * @property {{ options?: string[] }[]} [lines]
 * @property {{ avoid_allergens: string[], allergens_unknown: string[] }[]} [item_allergens]
 * @property {{ avoid: string[], avoid_by_item?: string[][] } | null} [allergy]
 * @property {string[]} [avoid_allergens]
 */

/**
 * Returns `avoid_by_item` for a request that is being written. An allergen that no dish names applies to all, as in the API.
 * @param {string[]} avoid
 * @param {string[][]} named
 */
export function spreadAllergy(avoid, named) {
  const all = new Set(named.flat());
  return named.map(own => avoid.filter(tag => own.includes(tag) || !all.has(tag)));
}

/**
 * Returns the allergens that the guest of each item avoids, as the server has decided.
 * @param {Listed | undefined} order
 */
export const listAvoided = order =>
  (order?.items ?? []).map(
    (_, n) => order?.item_allergens?.[n]?.avoid_allergens ?? order?.allergy?.avoid_by_item?.[n] ?? readAvoided(order),
  );

/**
 * Returns the bands of an order and of its dishes. Only if the dishes differ does each one get its own.
 * @param {string[]} avoid
 * @param {string[][]} avoided The allergens of each dish.
 * @returns {{ whole: string[], dishes: Marks[] }}
 */
export function placeBands(avoid, avoided) {
  const isSplit = avoided.some(own => own.length < avoid.length);
  const mark = (/** @type {string[]} */ own) => ({
    avoid_allergens: own,
    for_others: avoid.filter(tag => !own.includes(tag)),
  });
  return { whole: isSplit ? [] : avoid, dishes: avoided.map(own => (isSplit ? mark(own) : { avoid_allergens: [] })) };
}

/** @param {Listed | undefined} order */
export const findBands = order => placeBands(readAvoided(order), listAvoided(order));

/**
 * Returns the items of an order. `options` has the choices, and `optionNames` their titles. The allergens of an item without a line are unknown.
 * @param {Listed | undefined} order
 * @returns {NamedItem[]}
 */
export function listItems(order) {
  const { dishes } = findBands(order);
  return (order?.items ?? []).map((item, n) => {
    const { options: optionNames = [], ...line } = order?.lines?.[n] ?? { options: [], allergens_unconfirmed: true };
    const fields = typeof item === "string" ? { recipe: item } : item;
    return {
      title: fields.recipe,
      allergens: [],
      options: [],
      ...fields,
      ...line,
      ...order?.item_allergens?.[n],
      ...dishes[n],
      optionNames,
    };
  });
}

/**
 * Returns an item in the form that `ticket.js` draws.
 * @param {NamedItem} item
 * @returns {Dish}
 */
export const toDish = ({ options, optionNames, ...dish }) => ({
  ...dish,
  choices: options.map(({ id, quantity, part }, n) => ({ title: optionNames[n] ?? id, quantity, part })),
});

/** @param {Listed | undefined} order */
const readAvoided = order => order?.allergy?.avoid ?? order?.avoid_allergens ?? [];
