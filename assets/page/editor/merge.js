// Combines two people's changes to the same menu.

/** @import { Menu } from "./draft.js" */

import { findLaw, listFree } from "./coverage.js";
import { limitConfirmations, mergeEdits } from "./statements.js";

/** @param {unknown} value */
const isObject = value => typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * Compares two JSON values, whatever the order of their fields.
 * @param {any} a
 * @param {any} b
 * @returns {boolean}
 */
export const isSame = (a, b) =>
  isObject(a) && isObject(b)
    ? listKeys(a, b).every(key => isSame(a[key], b[key]))
    : JSON.stringify(a) === JSON.stringify(b);

/** @param {...object} objects */
const listKeys = (...objects) => [...new Set(objects.flatMap(Object.keys))];

/**
 * Applies the changes from `base` to `mine` to `theirs`. Where both have changed the same value, keeps mine, and lists the entry's name.
 * @param {Menu} base
 * @param {Menu} mine
 * @param {Menu} theirs
 */
export function mergeMenus(base, mine, theirs) {
  /** @type {string[][]} */
  const paths = [];
  /** @type {Menu} */
  const menu = mergeValues(base, mine, theirs, [], paths);
  // A dish of mine may offer a size or a topping that has left all of theirs.
  for (const list of /** @type {const} */ (["sizes", "options"])) {
    for (const id of Object.values(menu.dishes).flatMap(dish => Object.keys(dish[list] ?? {})))
      menu[list][id] ??= mine[list][id] ?? theirs[list][id];
  }
  const name = (/** @type {string[]} */ [list, id]) =>
    [mine, theirs].map(side => /** @type {any} */ (side)[list][id]?.title).find(Boolean) ?? id;
  const merged = structuredClone(menu);
  limitConfirmations(merged, [mine, theirs]);
  return { menu: merged, conflicts: [...new Set(paths.map(name))] };
}

/**
 * @param {any} base
 * @param {any} mine
 * @param {any} theirs
 * @param {string[]} path
 * @param {string[][]} conflicts
 * @returns {any}
 */
function mergeValues(base, mine, theirs, path, conflicts) {
  if (isSame(base, mine)) return theirs;
  if (isSame(base, theirs) || isSame(mine, theirs)) return mine;
  if (isObject(mine) && isObject(theirs)) {
    // The list of a dish or a shared topping is merged together with its details.
    const statement =
      path.length === 2 && [mine, theirs].some(side => side.allergens || side.free_of)
        ? mergeEdits(base ?? {}, mine, theirs)
        : {};
    const merged = listKeys(mine, theirs)
      .filter(key => !Object.hasOwn(statement, key))
      .map(key => [key, mergeValues(base?.[key], mine[key], theirs[key], [...path, key], conflicts)]);
    return Object.fromEntries([...merged, ...Object.entries(statement)].filter(([, value]) => value !== undefined));
  }
  // An allergen stays unless one of the two has removed it.
  if (path.at(-1) === "allergens") {
    const [before, own, other] = /** @type {string[][]} */ ([base ?? [], mine ?? [], theirs ?? []]);
    return [...new Set([...own, ...other])]
      .filter(tag => !before.includes(tag) || (own.includes(tag) && other.includes(tag)))
      .sort();
  }
  if (path.at(-1) === "free_of") return (mine ?? []).filter((/** @type {string} */ tag) => theirs?.includes(tag));
  conflicts.push(path);
  return mine;
}

/**
 * Copies the dishes that `menu` lacks from another menu, and returns their number. Each keeps the values of its sizes and toppings, even if
 * `menu` defines them in another way.
 * @param {Menu} menu
 * @param {Menu} other
 */
export function takeDishes(menu, other) {
  const taken = Object.entries(structuredClone(other.dishes)).filter(([id]) => !Object.hasOwn(menu.dishes, id));
  const otherLaw = findLaw(other);
  // The new dishes may change the menu's law, and with it the meaning of a topping's list.
  const law = findLaw(menu);
  for (const shared of Object.values(menu.options)) shared.free_of = listFree(shared, law);
  for (const [dishId, dish] of taken) {
    for (const list of /** @type {const} */ (["sizes", "options"])) {
      for (const [id, own] of Object.entries(dish[list] ?? {})) {
        if (!Object.hasOwn(menu[list], id)) menu[list][id] = structuredClone(other[list][id]);
        const shared = menu[list][id],
          whole = { ...other[list][id], .../** @type {object} */ (own) },
          names = Object.keys({ ...shared, ...whole });
        const valueOf = (/** @type {string} */ name) => /** @type {Record<string, unknown>} */ (whole)[name] ?? null;
        dish[list][id] = Object.fromEntries(
          names.filter(name => !isSame(shared[name] ?? null, valueOf(name))).map(name => [name, valueOf(name)]),
        );
        if (list === "options") {
          const free = listFree(whole, otherLaw);
          shared.free_of ??= free;
          delete dish.options[id].free_of;
          if ("allergens" in dish.options[id] || !isSame(free, shared.free_of)) dish.options[id].free_of = free;
        }
        // A later "may contain" for the shared list must not weaken the dish's own.
        if ("allergens" in dish[list][id]) dish[list][id].allergen_details = valueOf("allergen_details");
      }
    }
    menu.dishes[dishId] = dish;
  }
  return taken.length;
}
