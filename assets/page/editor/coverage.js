// Which allergens a dish or a topping of a draft is stated to be free of. It mirrors `coverage.rs` in crates/types.
// An edit changes only the allergen that it names, so it never makes another one free.

/** @import { Fields, Menu } from "./draft.js" */

import { h } from "../dom.js";
import { ALLERGENS, joinStatement, splitStatement } from "../statement.js";
import { t } from "../text.js";

/**
 * @typedef {"contains" | "may_contain" | "free" | "unknown"} State
 * @typedef {ReturnType<typeof splitStatement> & { free: Set<string> }} Parts
 */

/** @type {Record<string, string[]>} The allergens that a written list covers. */
const LAWS = { eu: ALLERGENS, us: ["crustaceans", "eggs", "fish", "milk", "nuts", "peanuts", "sesame", "soy"] };
const LEGUMES = /^(legumes|hue?lsenfrue?chte)$/i;
const AMONG_LEGUMES = ["lupin", "peanuts", "soy"];

/**
 * Of several values that are equally common, returns the first.
 * @param {string[]} values
 * @returns {string | undefined}
 */
export function findCommonest(values) {
  const counts = new Map();
  for (const value of values) counts.set(value, 1 + (counts.get(value) ?? 0));
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/**
 * Returns the law that a menu follows, unless its owner has not been asked yet.
 * @param {Pick<Menu, "dishes">} menu
 */
export const findLaw = ({ dishes }) =>
  findCommonest(
    Object.values(dishes)
      .flatMap(dish => dish.allergen_law ?? [])
      .sort(),
  );

/**
 * Returns the allergens that an entry is stated to be free of, even if it is unconfirmed.
 * @param {Fields} entry
 * @param {string} [law] It applies unless the entry is a dish with its own.
 * @returns {string[]}
 */
export function listFree(entry, law = "eu") {
  const listed = entry.allergens ?? [];
  const stated = entry.free_of ?? listImplied(entry, entry.allergen_law ?? law);
  return ALLERGENS.filter(tag => stated.includes(tag) && !listed.includes(tag)).sort();
}

/**
 * @param {Fields} entry
 * @param {string} [law]
 */
export function listUnknown(entry, law) {
  const known = [...(entry.allergens ?? []), ...listFree(entry, law)];
  return ALLERGENS.filter(tag => !known.includes(tag));
}

/**
 * @param {Fields} entry
 * @param {string} [law]
 * @returns {Parts}
 */
export const splitEntry = (entry, law) => ({ ...splitStatement(entry), free: new Set(listFree(entry, law)) });

/**
 * @param {Parts} parts
 * @param {string} tag
 * @returns {State}
 */
export const readState = ({ contained, possible, free }, tag) =>
  contained.has(tag) ? "contains" : possible.has(tag) ? "may_contain" : free.has(tag) ? "free" : "unknown";

/**
 * The kinds of an allergen move with it between "contains" and "may contain".
 * @param {Parts} parts
 * @param {string} tag
 * @param {State} state
 */
export function setState({ contained, possible, free }, tag, state) {
  const kinds = possible.get(tag) ?? contained.get(tag) ?? [];
  for (const list of [contained, possible, free]) list.delete(tag);
  if (state === "contains") contained.set(tag, kinds);
  if (state === "may_contain") possible.set(tag, kinds);
  if (state === "free") free.add(tag);
}

/**
 * Marks those of the allergens as free that are unknown.
 * @param {Parts} parts
 * @param {string[]} tags
 */
export function settle(parts, tags) {
  for (const tag of tags) if (readState(parts, tag) === "unknown") parts.free.add(tag);
}

/**
 * Returns the fields of a changed statement. Until a law is chosen, a list keeps only the allergens that both laws cover.
 * @param {Fields} entry
 * @param {string | undefined} law
 * @param {(parts: Parts) => void} [change]
 * @returns {Fields}
 */
export function restate(entry, law, change) {
  const parts = splitEntry(entry, law ?? "us");
  change?.(parts);
  return { ...joinStatement(parts), free_of: [...parts.free].sort() };
}

/**
 * Asks for the law. Once it is known, only the buttons remain.
 * @param {string | undefined} chosen
 * @param {(law: string) => void} choose
 */
export const drawLaw = (chosen, choose) =>
  h(
    "div.row.law",
    { key: "law", class: !chosen && "card", "data-tone": "warn", role: "group", "aria-label": t("field.allergen_law") },
    h("b", {}, t(chosen ? "field.allergen_law" : "law.question")),
    h(
      "div.segments",
      {},
      Object.keys(LAWS).map(law =>
        h(
          "button",
          { type: "button", value: law, "aria-pressed": String(law === chosen), onclick: () => choose(law) },
          t(`law.${law}`),
        ),
      ),
    ),
    !chosen && h("p", {}, t("law.effect")),
  );

/**
 * Returns the allergens that a list covers without `free_of`. Only a pizza has a time for baking.
 * @param {Fields} entry
 * @param {string} law
 */
function listImplied(entry, law) {
  /** @type {string[]} */
  const listed = entry.allergens ?? [];
  const isPizza = "bake_ms" in entry && !entry.kind;
  const isStated = isPizza
    ? [...splitStatement(entry).contained.keys()].some(tag => ALLERGENS.includes(tag))
    : listed.length > 0;
  const open = listed.some(tag => LEGUMES.test(tag)) ? AMONG_LEGUMES : [];
  return isStated ? (LAWS[law] ?? []).filter(tag => !open.includes(tag)) : [];
}
