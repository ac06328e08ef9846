// Shows everything that the new dishes of a preview have: first each dish, then their times, sizes and toppings.

/** @import { Fields, Menu } from "./draft.js" */

import { h } from "../dom.js";
import { describeStatement, isUnconfirmed } from "../statement.js";
import { t, translate } from "../text.js";
import { clock, formatPrice, table } from "../words.js";
import { listUnknown } from "./coverage.js";

/** The fields that the table of dishes shows, or that have rows of their own. */
const SUMMARISED = [
  "title",
  "kind",
  "category",
  "price",
  "allergens",
  "allergen_details",
  "allergens_unconfirmed",
  "free_of",
  "allergen_law",
  "option_allergen_details",
  "option_free_of",
  "sizes",
  "options",
];

/**
 * @param {Menu} menu
 * @param {string[]} ids
 */
export const drawDishes = (menu, ids) =>
  table(
    ["field.title", "field.kind", "field.category", "field.price", "field.allergens"],
    ids.map(id => drawDish(menu, id)),
  );

/**
 * Returns a row for each distinct recipe, size and topping, with the dishes that have it.
 * @param {Menu} menu
 * @param {string[]} ids
 */
export function listDetails(menu, ids) {
  /** @type {Map<string, { cells: string[], titles: string[] }>} */
  const details = new Map();
  for (const dish of ids.map(id => menu.dishes[id])) {
    const own = Object.fromEntries(Object.entries(dish).filter(([name]) => !SUMMARISED.includes(name))),
      currency = dish.price?.currency;
    const choices = /** @type {const} */ (["sizes", "options"]).flatMap(list =>
      listChoices(menu, dish, list).map(({ title, ...fields }) => [
        `${t(`field.${list}`)}: ${title}`,
        describeFields(fields, currency),
      ]),
    );
    for (const cells of [[t("column.recipe"), describeFields(own, currency)], ...choices].filter(
      ([, values], n) => n > 0 || values,
    )) {
      const key = JSON.stringify(cells);
      details
        .set(key, details.get(key) ?? { cells, titles: [] })
        .get(key)
        ?.titles.push(dish.title);
    }
  }
  return [...details.values()].map(({ cells, titles }) =>
    h(
      "tr",
      {},
      [...cells, titles.length === ids.length ? t("editor.all_new") : titles.join(", ")].map(text => h("td", {}, text)),
    ),
  );
}

/**
 * @param {Menu} menu
 * @param {Fields} dish
 * @param {"sizes" | "options"} list
 * @returns {Fields[]}
 */
const listChoices = (menu, dish, list) =>
  Object.entries(dish[list] ?? {}).map(([id, own]) => {
    const fields = { ...menu[list][id], .../** @type {Fields} */ (own) };
    if (list === "sizes") return fields;
    const topping = {
      ...fields,
      allergen_details: dish.option_allergen_details?.[id],
      free_of: dish.option_free_of?.[id],
    };
    const isStated = fields.quantity_max !== 0 || fields.allergens?.length > 0;
    return { ...fields, allergens: isStated ? describeAllergens(topping, dish.allergen_law) : "" };
  });

/**
 * Words a list even if it is unconfirmed.
 * @param {Fields} entry
 * @param {string} [law]
 */
function describeAllergens(entry, law) {
  const { allergens, allergen_details } = entry;
  return (
    describeStatement({ allergens, allergen_details, allergens_unknown: listUnknown(entry, law) }) ||
    t("menu.undeclared")
  );
}

/**
 * @param {Fields} fields
 * @param {string | undefined} currency
 */
function describeFields({ gates = {}, allergens, ...fields }, currency) {
  const all = [
    ["allergens", allergens],
    ...Object.entries(fields),
    ...Object.entries(gates).map(([step, gate]) => [`gates.${step}`, translate("gate", gate)]),
  ];
  const texts = all
    .filter(([, value]) => value !== null && value !== undefined)
    .map(([name, value]) => [translate("field", name), formatValue(name, value, currency)]);
  return texts
    .filter(([, text]) => text)
    .map(pair => pair.join(": "))
    .join(" · ");
}

/**
 * @param {string} name
 * @param {any} value
 * @param {string | undefined} currency
 */
function formatValue(name, value, currency) {
  if (name === "surcharge" && currency) return formatPrice(value, currency);
  if (name === "bake_temp_c") return `${value.min}–${value.max ?? ""} °C`;
  if (name.endsWith("_ms")) return clock(value);
  return typeof value === "object"
    ? Object.entries(value)
        .map(([key, inner]) => `${key} ${JSON.stringify(inner)}`)
        .join(", ")
    : String(value);
}

/**
 * @param {Menu} menu
 * @param {string} id
 */
function drawDish(menu, id) {
  const { title, kind = "pizza", category, price } = menu.dishes[id];
  const asRead = describeAllergens(menu.dishes[id]);
  const sized = listChoices(menu, menu.dishes[id], "sizes").sort((a, b) => (a.surcharge ?? 0) - (b.surcharge ?? 0));
  const prices = price && [
    !sized.some(size => !size.surcharge) && formatPrice(price.amount, price.currency),
    ...sized.map(size => `${size.title} ${formatPrice(price.amount + (size.surcharge ?? 0), price.currency)}`),
  ];
  return h(
    "tr",
    { key: id },
    [
      title,
      t(`kind.${kind}`),
      category,
      prices?.filter(Boolean).join(" · "),
      isUnconfirmed(menu.dishes[id]) ? t("unconfirmed.as_read", { allergens: asRead }) : asRead,
    ].map(text => h("td", {}, text)),
  );
}
