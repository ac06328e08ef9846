// The form for one pizza or side.

/** @import { Draft, Fields } from "./draft.js" */

import { h } from "../dom.js";
import { field, numberInput, selectInput, textInput, tick, timeInput } from "../fields.js";
import { t } from "../text.js";
import { formatPrice } from "../words.js";
import { drawAllergens } from "./allergen-fields.js";
import { listFree } from "./coverage.js";
import { drawIngredients, drawName, drawTime, moneyInput, sortEntries } from "./parts.js";
import { inheritDoubt } from "./statements.js";

/** Number of sizes or toppings that are listed, besides those that the dish offers. */
const OFFERS_MAX = 150;

/**
 * @param {Draft} draft
 * @param {Fields} dish
 */
export function drawDish(draft, dish) {
  const currency = dish.price?.currency ?? draft.currency,
    isPizza = !dish.kind;
  const categories = [...new Set(Object.values(draft.menu.dishes).map(other => other.category))]
    .filter(Boolean)
    .slice(0, 100);
  return [
    h(
      "div.fields",
      {},
      drawName(
        draft,
        dish,
        100,
        Object.values(draft.menu.dishes).filter(other => other.category === dish.category),
      ),
      field(
        t("field.price"),
        moneyInput(
          dish.price?.amount,
          currency,
          amount => draft.set(dish, "price", amount === undefined ? undefined : { amount, currency }),
          { name: "price" },
        ),
      ),
      field(
        t("field.category"),
        textInput(dish.category, category => draft.set(dish, "category", category), {
          name: "category",
          maxlength: 60,
          list: "categories",
        }),
        h(
          "datalist",
          { id: "categories" },
          categories.map(value => h("option", { value })),
        ),
      ),
      field(
        t("field.kind"),
        selectInput(
          dish.kind ?? "pizza",
          ["pizza", "side"].map(kind => [kind, t(`kind.${kind}`)]),
          kind => changeKind(draft, dish, kind),
          { name: "kind" },
        ),
      ),
    ),
    isPizza &&
      h(
        "div.fields",
        { key: "times" },
        /** @type {const} */ (["bake_ms", "prep_ms", "finish_ms"]).map(name => drawTime(draft, dish, name, true)),
        field(
          t("field.holding_ms"),
          timeInput(dish.holding_ms, "min", ms => draft.set(dish, "holding_ms", ms || undefined), {
            name: "holding_ms",
            placeholder: "120",
          }),
        ),
      ),
    h(
      "div",
      { key: "lists" },
      drawAllergens(draft, dish),
      drawSizes(draft, dish, currency),
      drawToppings(draft, dish, currency),
    ),
    h(
      "details",
      { key: "more" },
      h("summary", {}, t(isPizza ? "editor.more" : "field.uses")),
      h(
        "div.fields",
        {},
        drawIngredients(draft, dish, t(isPizza ? "editor.uses_example" : "editor.own_stock")),
        isPizza && drawMachineFields(draft, dish),
      ),
    ),
  ];
}

/**
 * @param {Draft} draft
 * @param {Fields} dish
 * @param {string} kind
 */
function changeKind(draft, dish, kind) {
  const defaults = structuredClone(draft.base?.defaults ?? {});
  // A list of traces states nothing about a pizza, and must not become complete for a side.
  if (listFree(dish).length === 0) dish.free_of = [];
  if (kind === "side")
    for (const name of [...Object.keys(defaults), "holding_ms", "bake_temp_c", "sizes", "options"]) delete dish[name];
  else Object.assign(dish, defaults);
  draft.set(dish, "kind", kind === "side" ? kind : undefined);
}

/**
 * @param {Draft} draft
 * @param {Fields} dish
 */
function drawMachineFields(draft, dish) {
  const gates = ["none", "wanted", "required"].map(gate => [gate, t(`gate.${gate}`)]);
  const setHeat = (/** @type {string} */ end, /** @type {number | undefined} */ celsius) => {
    /** @type {Record<string, number | undefined>} */
    const range = { ...dish.bake_temp_c, [end]: celsius };
    const { min, max } = range;
    draft.set(dish, "bake_temp_c", (min ?? max) === undefined ? undefined : { min, max });
  };
  return [
    /** @type {const} */ (["transfer_ms", "window_ms", "stale_ms"]).map(name => drawTime(draft, dish, name, true)),
    field(
      t("field.oven_program"),
      textInput(
        dish.oven_program,
        program => {
          dish.oven_program = program;
          draft.noteEdit();
        },
        { name: "oven_program", maxlength: 100 },
      ),
    ),
    ["prep", "bake", "finish"].map(step =>
      field(
        t(`field.gates.${step}`),
        selectInput(
          dish.gates?.[step] ?? "none",
          gates,
          gate => draft.set(dish, "gates", { ...dish.gates, [step]: gate }),
          { name: `gates.${step}` },
        ),
      ),
    ),
    ["min", "max"].map(end =>
      field(
        t(`editor.heat_${end}`),
        numberInput(dish.bake_temp_c?.[end], celsius => setHeat(end, celsius), {
          unit: "°C",
          max: 1_000,
          required: end === "min" && Boolean(dish.bake_temp_c),
        }),
      ),
    ),
  ];
}

/**
 * Returns the shared sizes or toppings, each with the fields that this dish has for it, and the box that offers it.
 * @param {Draft} draft
 * @param {Fields} dish
 * @param {"sizes" | "options"} list
 */
function listOffers(draft, dish, list) {
  const offer = (/** @type {string} */ id, /** @type {boolean} */ isOffered) => {
    if (isOffered && list === "options") inheritDoubt(draft.menu, id, [dish]);
    draft.set(
      dish,
      list,
      isOffered
        ? { ...dish[list], [id]: {} }
        : Object.fromEntries(Object.entries(dish[list]).filter(([other]) => other !== id)),
    );
  };
  return sortEntries(draft.menu[list], list === "sizes")
    .filter(([id], n) => n < OFFERS_MAX || dish[list]?.[id])
    .map(([id, shared]) => ({
      id,
      shared,
      own: /** @type {Fields | undefined} */ (dish[list]?.[id]),
      box: tick(shared.title, Boolean(dish[list]?.[id]), isOffered => offer(id, isOffered), { value: id }),
    }));
}

/**
 * An empty field shows the shared value, and a filled one applies to this dish alone.
 * @param {Draft} draft
 * @param {Fields} dish
 * @param {string} currency
 */
function drawSizes(draft, dish, currency) {
  const rows = listOffers(draft, dish, "sizes").map(({ id, shared, own, box }) => {
    const label = (/** @type {string} */ name) => ({ "aria-label": `${shared.title}: ${t(`field.${name}`)}` }),
      surcharge = { ...shared, ...own }.surcharge ?? 0;
    return h(
      "tr",
      { key: id },
      h("td", {}, box),
      h(
        "td",
        {},
        own &&
          moneyInput(
            own.surcharge === null ? 0 : own.surcharge,
            currency,
            amount => draft.set(own, "surcharge", amount),
            { usual: shared.surcharge ?? 0, min: null, ...label("surcharge") },
          ),
      ),
      h("td", {}, own && dish.price && formatPrice(dish.price.amount + surcharge, currency)),
      h(
        "td",
        {},
        own &&
          !dish.kind &&
          timeInput(own.bake_ms === null ? dish.bake_ms : own.bake_ms, "min", ms => draft.set(own, "bake_ms", ms), {
            usual: shared.bake_ms ?? dish.bake_ms,
            ...label("bake_ms"),
          }),
      ),
    );
  });
  const heads = ["editor.size", "field.surcharge", "field.price", "field.bake_ms"].map(key =>
    h("th", { scope: "col" }, t(key)),
  );
  return (
    rows.length > 0 &&
    h(
      "fieldset",
      {},
      h("legend", {}, t("field.sizes")),
      h("div.scroll", {}, h("table", {}, h("thead", {}, h("tr", {}, heads)), h("tbody", {}, rows))),
    )
  );
}

/**
 * @param {Draft} draft
 * @param {Fields} dish
 * @param {string} currency
 */
function drawToppings(draft, dish, currency) {
  const describe = (/** @type {Fields} */ own) =>
    t("editor.own_values") + ("surcharge" in own ? `: ${formatPrice(own.surcharge ?? 0, currency)}` : "");
  const boxes = listOffers(draft, dish, "options").map(({ id, own, box }) =>
    h("span", { key: id }, box, own && Object.keys(own).length > 0 && h("small.warn", {}, ` ${describe(own)}`)),
  );
  return boxes.length > 0 && h("fieldset", {}, h("legend", {}, t("field.options")), h("div.ticks", {}, boxes));
}
