// The form for a size or a topping. A change applies to every dish that offers it.

/** @import { Draft, Fields } from "./draft.js" */

import { h } from "../dom.js";
import { field, numberInput } from "../fields.js";
import { t } from "../text.js";
import { drawAllergens } from "./allergen-fields.js";
import { TIMES, drawIngredients, drawName, drawTime, moneyInput } from "./parts.js";
import { inheritDoubt } from "./statements.js";

/**
 * Adds a size or a topping to every pizza that lacks it.
 * @param {Draft} draft
 * @param {"sizes" | "options"} list
 * @param {string} id
 */
export function offerEverywhere(draft, list, id) {
  const pizzas = Object.values(draft.menu.dishes).filter(dish => !dish.kind && !Object.hasOwn(dish[list] ?? {}, id));
  if (list === "options") inheritDoubt(draft.menu, id, pizzas);
  for (const pizza of pizzas) pizza[list] = { [id]: {}, ...pizza[list] };
  draft.noteEdit();
}

/**
 * @param {Draft} draft
 * @param {"sizes" | "options"} list
 * @param {string} id
 */
export function drawChoice(draft, list, id) {
  const choice = draft.menu[list][id],
    dishes = Object.values(draft.menu.dishes),
    isSize = list === "sizes";
  /** @type {Fields[]} */
  const offers = dishes.map(dish => dish[list]?.[id]).filter(Boolean),
    differing = offers.filter(own => Object.keys(own).length > 0);
  const unify = () => {
    if (!isSize)
      inheritDoubt(
        draft.menu,
        id,
        dishes.filter(dish => dish.options?.[id]),
      );
    differing.forEach(own => Object.keys(own).forEach(name => delete own[name]));
    draft.noteEdit();
  };
  const whole = (/** @type {string} */ name, /** @type {number} */ usual, /** @type {object} */ more) =>
    field(
      t(`field.${name}`),
      numberInput(choice[name], value => draft.set(choice, name, value), { name, usual, ...more }),
    );
  return [
    h(
      "div.fields",
      {},
      drawName(draft, choice, 50),
      field(
        t("field.surcharge"),
        moneyInput(choice.surcharge, draft.currency, amount => draft.set(choice, "surcharge", amount), {
          name: "surcharge",
          usual: 0,
          ...(isSize && { min: null, inputmode: null }),
        }),
      ),
      isSize ? whole("uses_pct", 100, { unit: "%", min: 1, max: 1_000 }) : whole("quantity_max", 2, { max: 10 }),
      drawIngredients(draft, choice, t("editor.uses_example")),
    ),
    isSize
      ? h(
          "fieldset",
          {},
          h("legend", {}, t("editor.size_times")),
          h(
            "div.fields",
            {},
            /** @type {(keyof typeof TIMES)[]} */ (Object.keys(TIMES)).map(name =>
              drawTime(draft, choice, name, false),
            ),
          ),
        )
      : drawAllergens(draft, choice),
    h(
      "p.row",
      { key: "offered" },
      t("editor.offered", { count: offers.length }),
      dishes.some(dish => !dish.kind && !dish[list]?.[id]) &&
        h("button", { type: "button", onclick: () => offerEverywhere(draft, list, id) }, t("editor.offer_all")),
    ),
    differing.length > 0 &&
      h(
        "p.row",
        { key: "differing" },
        h("span.warn", {}, t("editor.differing", { count: differing.length })),
        h("button", { type: "button", onclick: unify }, t("editor.unify")),
      ),
  ];
}
