// The form in which all stock is counted. Only the fields that are filled in change anything.

/** @import { IngredientCount as FullCount, IngredientView } from "kitchen-api" */
/** @typedef {Partial<FullCount>} IngredientCount */

import { h } from "../dom.js";
import { numberInput, textInput } from "../fields.js";
import { Form } from "../form.js";
import { nameIngredient } from "../menu.js";
import { listeners, store } from "../store.js";
import { t } from "../text.js";
import { compareNames, matches, table } from "../words.js";
import { changed, send } from "./form.js";

/** Number of rows, and of counts in one request. The search finds the other rows. */
const ROWS_MAX = 300;
const SMALL_UNITS = new Map([
  ["kg", "g"],
  ["kilo", "g"],
  ["l", "ml"],
  ["liter", "ml"],
  ["litre", "ml"],
]);
let search = "";

async function readStock() {
  /** @type {IngredientView[]} */
  const items = (await send("/v1/ingredients")).items;
  return {
    items: items.sort((a, b) => compareNames(nameIngredient(a.id), nameIngredient(b.id))),
    counts: /** @type {Map<string, IngredientCount>} */ (new Map()),
  };
}

/**
 * Returns the unit in which a count in kg or l is stored. Recipes have whole numbers, so one that uses several units must mean g or ml.
 * @param {string} id
 * @param {string} unit
 */
function findSmallUnit(id, unit) {
  const recipes =
    /** @type {{ uses?: Record<string, number>, options?: Record<string, { uses?: Record<string, number> }> }[]} */ (
      /** @type {any} */ (store).recipes ?? []
    );
  const small = SMALL_UNITS.get(unit.toLowerCase());
  return small &&
    recipes.some(recipe => [recipe, ...Object.values(recipe.options ?? {})].some(({ uses }) => (uses?.[id] ?? 0) > 1))
    ? small
    : undefined;
}

/**
 * @param {IngredientView} ingredient
 * @param {IngredientCount} count
 * @returns {IngredientCount}
 */
function convert({ id, unit: known = "" }, count) {
  const unit = findSmallUnit(id, count.unit ?? known),
    scale = (/** @type {number | null | undefined} */ amount) =>
      typeof amount === "number" ? Math.round(amount * 1_000) : undefined;
  return unit ? { level: scale(count.level), low: scale(count.low), unit } : count;
}

const form = new Form(
  "stock.title",
  {
    read: readStock,
    write: async ({ items, counts }) => {
      const isFilled = (/** @type {IngredientView} */ { id }) =>
        Object.values(counts.get(id) ?? {}).some(value => value !== undefined);
      const all = items.filter(isFilled).map(item => [item.id, convert(item, counts.get(item.id) ?? {})]);
      for (let start = 0; start < all.length; start += ROWS_MAX)
        await send("/v1/ingredients/counts", "POST", {
          counts: Object.fromEntries(all.slice(start, start + ROWS_MAX)),
        });
    },
  },
  changed,
);

export const drawStock = () =>
  form.draw(({ items, counts }) => {
    const found = items.filter(({ id }) => matches(search, nameIngredient(id)));
    const row = (/** @type {IngredientView} */ item) => {
      const { id, level, low, unit = "" } = item,
        name = nameIngredient(id),
        count = counts.get(id) ?? {},
        stored = convert(item, count);
      const label = (/** @type {string} */ key) => ({ "aria-label": `${name}: ${t(key)}` });
      const set = (/** @type {IngredientCount} */ change) => {
        counts.set(id, { ...counts.get(id), ...change });
        form.noteEdit();
      };
      // The field keeps three decimals, because the unit may be typed after the amount. Only kg and l allow them.
      const step = findSmallUnit(id, count.unit ?? unit) ? 0.001 : 1;
      const amountInput = (/** @type {"level" | "low"} */ field, /** @type {object} */ more) =>
        numberInput(count[field] && count[field] * 1_000, typed => set({ [field]: typed && typed / 1_000 }), {
          scale: 1_000,
          step,
          max: 1e9,
          ...more,
        });
      return h(
        "tr",
        { key: id },
        h("th", { scope: "row" }, name),
        h("td.soft", {}, level === null ? t("menu.uncounted") : `${level} ${unit}`),
        h(
          "td",
          {},
          amountInput("level", {
            "data-id": id,
            required: level === null && (count.low !== undefined || Boolean(count.unit)),
            ...label("stock.counted"),
          }),
          stored.level !== count.level && h("small.soft", {}, `= ${stored.level} ${stored.unit}`),
        ),
        h(
          "td",
          {},
          textInput(count.unit ?? unit, own => set({ unit: own === unit ? undefined : own }), {
            maxlength: 16,
            size: 5,
            list: "units",
            ...label("stock.unit"),
          }),
        ),
        h("td", {}, amountInput("low", { usual: low && low * (step === 1 ? 1_000 : 1), ...label("stock.low") })),
      );
    };
    return items.length === 0
      ? h("p.soft", {}, t("stock.none"))
      : [
          h("p.soft", {}, t("stock.hint")),
          items.length > 20 &&
            textInput(
              search,
              text => {
                search = text;
                listeners.changed();
              },
              { type: "search", "aria-label": t("counter.search"), placeholder: t("counter.search") },
            ),
          h(
            "div.scroll",
            {},
            table(
              ["column.ingredient", "column.level", "stock.counted", "stock.unit", "stock.low"],
              found.slice(0, ROWS_MAX).map(row),
            ),
          ),
          found.length > ROWS_MAX && h("p.soft", {}, t("page.more", { count: found.length - ROWS_MAX })),
          h(
            "datalist",
            { id: "units" },
            ["g", "ml", t("stock.pieces")].map(value => h("option", { value })),
          ),
        ];
  });
