// Puts the allergens of a dish, a topping or an ordered item into words. Every page uses it, and it mirrors `Statement` in crates/types.
// It never calls a dish free of anything.

import { t, translate } from "./text.js";

/**
 * @typedef {{ contains?: Record<string, string[]>, may_contain?: Record<string, string[]> }} Details
 * @typedef {{ allergens?: string[] | null, allergen_details?: Details, allergens_unconfirmed?: boolean, allergens_unknown?: string[] }} Statement The fields of a recipe, an offer or an order's line.
 * @typedef {Statement & { options?: Record<string, Statement>, option_allergen_details?: Record<string, Details>, option_allergens_unknown?: Record<string, string[]> }} DishStatement
 * @typedef {Map<string, string[]>} Kinds The named kinds of each allergen. An empty list means any kind.
 */

/** The allergens of Regulation (EU) 1169/2011. */
export const ALLERGENS = [
  "gluten",
  "milk",
  "eggs",
  "fish",
  "crustaceans",
  "molluscs",
  "nuts",
  "peanuts",
  "soy",
  "sesame",
  "celery",
  "mustard",
  "lupin",
  "sulphites",
];
/** Stands for `allergens_unconfirmed` in a list that has passed through an earlier release. */
export const ASK_STAFF = "ask-staff";

/** @param {Statement} statement */
export const isUnconfirmed = ({ allergens, allergens_unconfirmed }) =>
  Boolean(allergens_unconfirmed || allergens?.includes(ASK_STAFF));

/**
 * Returns a text such as "gluten (wheat); may contain nuts; not known: soy", or "ask staff". It is empty if there is nothing to tell.
 * @param {Statement} statement
 * @param {string[]} [relevant] The unknown allergens that are worth naming. A list that rules out no allergen says so in any case.
 * @returns {string}
 */
export function describeStatement(statement, relevant = ALLERGENS) {
  if (isUnconfirmed(statement)) return t("statement.ask_staff");
  const unknown = statement.allergens_unknown ?? [];
  const listed = describeAsRead(statement);
  if (unknown.length > 0 && ALLERGENS.every(tag => unknown.includes(tag) || statement.allergens?.includes(tag)))
    return listed ? t("statement.others_unknown", { allergens: listed }) : t("grid.unknown");
  const named = formatKinds(new Map(unknown.filter(tag => relevant.includes(tag)).map(tag => [tag, []])));
  return [listed, named && t("allergy.unknown", { allergens: named })].filter(Boolean).join("; ");
}

/**
 * Returns a text that needs no heading, such as "allergens: ask staff" or "allergens: none declared".
 * @param {Statement} statement
 * @returns {string}
 */
export const labelStatement = statement =>
  t("menu.contains", { allergens: describeStatement(statement) || t("menu.undeclared") });

/**
 * Returns the list even if it is unconfirmed. It may be reversed, so show it only where it is edited or confirmed.
 * @param {Statement} statement
 */
export function describeAsRead(statement) {
  const { contained, possible } = splitStatement(statement);
  return [formatKinds(contained), possible.size > 0 && t("statement.may_contain", { allergens: formatKinds(possible) })]
    .filter(Boolean)
    .join("; ");
}

/**
 * Returns the statement for one of a dish's toppings. It is unconfirmed if the dish is.
 * @param {DishStatement} dish
 * @param {string} id
 * @returns {Statement}
 */
export const stateTopping = (dish, id) => ({
  allergens: dish.options?.[id]?.allergens,
  allergen_details: dish.option_allergen_details?.[id],
  allergens_unconfirmed: isUnconfirmed(dish),
  allergens_unknown: dish.option_allergens_unknown?.[id],
});

/**
 * Returns a statement that is at least as cautious as each of the given ones: "nuts" and "nuts (almonds)" give "nuts".
 * @param {Statement[]} statements
 * @returns {Statement}
 */
export function mergeStatements(statements) {
  const parts = statements.map(splitStatement);
  const contained = mergeKinds(parts.map(part => part.contained));
  const possible = [...mergeKinds(parts.map(part => part.possible))].filter(
    ([tag, kinds]) => !covers(contained.get(tag), kinds),
  );
  return {
    ...joinStatement({ contained, possible: new Map(possible) }),
    allergens_unconfirmed: statements.some(isUnconfirmed),
    allergens_unknown: ALLERGENS.filter(
      tag => !contained.has(tag) && statements.some(statement => statement.allergens_unknown?.includes(tag)),
    ),
  };
}

/**
 * Returns why a statement conflicts with an allergen. Traces and a lack of knowledge are separate causes.
 * @param {Statement} statement
 * @param {string} allergen
 * @returns {string[]}
 */
export function listCauses(statement, allergen) {
  const { contained, possible } = splitStatement(statement);
  if (contained.has(allergen)) return ["contains"];
  const isUnknown = isUnconfirmed(statement) || statement.allergens_unknown?.includes(allergen);
  return [...(possible.has(allergen) ? ["may_contain"] : []), ...(isUnknown ? ["unknown"] : [])];
}

/**
 * Returns the allergens that are certainly in a dish, and those that it may contain.
 * @param {Statement} statement
 * @returns {{ contained: Kinds, possible: Kinds }}
 */
export function splitStatement({ allergens, allergen_details }) {
  const possible = new Map(Object.entries(allergen_details?.may_contain ?? {}));
  /** @type {[string, string[]][]} */
  const unnamed = (allergens ?? []).filter(tag => tag !== ASK_STAFF && !possible.has(tag)).map(tag => [tag, []]);
  return { contained: new Map([...unnamed, ...Object.entries(allergen_details?.contains ?? {})]), possible };
}

/**
 * The reverse of `splitStatement`. Empty details are undefined, as in the API.
 * @param {{ contained: Kinds, possible: Kinds }} parts
 * @returns {Statement}
 */
export function joinStatement({ contained, possible }) {
  const named = [...contained].filter(([tag, kinds]) => kinds.length > 0 || possible.has(tag));
  const details = {
    ...(named.length > 0 && { contains: Object.fromEntries(named) }),
    ...(possible.size > 0 && { may_contain: Object.fromEntries(possible) }),
  };
  return {
    allergens: [...new Set([...contained.keys(), ...possible.keys()])].sort(),
    allergen_details: Object.keys(details).length > 0 ? details : undefined,
  };
}

/** @param {Kinds} all */
const formatKinds = all =>
  [...all]
    .map(([tag, kinds]) => translate("allergen", tag) + (kinds.length > 0 ? ` (${kinds.join(", ")})` : ""))
    .join(", ");

/**
 * @param {string[] | undefined} wide
 * @param {string[]} narrow
 */
const covers = (wide, narrow) =>
  wide && (wide.length === 0 || (narrow.length > 0 && narrow.every(kind => wide.includes(kind))));

/** @param {Kinds[]} lists */
function mergeKinds(lists) {
  /** @type {Kinds} */
  const all = new Map();
  for (const [tag, kinds] of lists.flatMap(list => [...list])) {
    const own = all.get(tag) ?? kinds;
    all.set(tag, own.length > 0 && kinds.length > 0 ? [...new Set([...own, ...kinds])].sort() : []);
  }
  return all;
}
