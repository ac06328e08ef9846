// One line of the basket: a dish with its number, size, toppings and note.

/** @import { OfferView } from "kitchen-api" */
/** @import { Conflict } from "../allergy.js" */
/** @import { Conflicts } from "./conflicts.js" */

import { h } from "../dom.js";
import { labelStatement, mergeStatements, stateTopping } from "../statement.js";
import { t } from "../text.js";
import { compareNames, describeChoice, formatPrice } from "../words.js";
import { nameOffer } from "./dishes.js";

const COUNT_MAX = 99;
let added = 0;

export class Line {
  /** @type {Line | null} The line whose sizes and toppings are shown. */
  static selected = null;

  key = added++;
  count = 1;
  note = "";
  /** The topping that was chosen last, to which the buttons for halves and amounts apply. */
  lastTopping = "";
  /** @type {Map<string, { quantity: number, part: string }>} */
  choices = new Map();
  /** @type {string[]} The allergens that this line need not avoid, because it is for someone else. */
  exempt = [];

  /** @param {OfferView} offer */
  constructor(offer) {
    this.offer = offer;
    // A size that costs the dish's own price stands for the dish without a size.
    this.usualSize = (offer.price && this.sizes.find(([, size]) => !size.surcharge && !size.sold_out)?.[0]) ?? "";
    this.size = this.usualSize;
  }

  get sizes() {
    return Object.entries(this.offer.sizes ?? {}).sort(([, a], [, b]) => (a.surcharge ?? 0) - (b.surcharge ?? 0));
  }

  get options() {
    return Object.entries(this.offer.options ?? {}).sort(([a, one], [b, other]) =>
      compareNames(one.title || a, other.title || b),
    );
  }

  /**
   * Takes the dish's present prices and allergens. A dish that has left the menu stays, and the kitchen refuses it.
   * @param {Map<string, OfferView>} offers
   */
  followMenu(offers) {
    this.offer = offers.get(this.offer.recipe) ?? this.offer;
  }

  get hasChoices() {
    return this.sizes.length + this.options.length > 0;
  }

  get isPlain() {
    return this.size === this.usualSize && this.choices.size === 0 && !this.note && this.exempt.length === 0;
  }

  /** True unless the order already has this item. */
  get isNew() {
    return true;
  }

  toItem() {
    const options = [...this.choices].map(([id, choice]) => ({ id, ...choice }));
    return {
      recipe: this.offer.recipe,
      size: this.size || undefined,
      options,
      note: this.note.trim() || undefined,
      quantity: this.count > 1 ? this.count : undefined,
    };
  }

  /** Returns the amount for the whole line. A topping on one half costs half as much. */
  sumPrice() {
    const { price, sizes, options } = this.offer;
    const toppings = [...this.choices].map(([id, { quantity, part }]) =>
      Math.ceil((quantity * (options?.[id]?.surcharge ?? 0)) / (part === "whole" ? 1 : 2)),
    );
    return (
      this.count *
      toppings.reduce((sum, amount) => sum + amount, (price?.amount ?? 0) + (sizes?.[this.size]?.surcharge ?? 0))
    );
  }

  /** Leaving a topping out removes no allergen, because traces may remain. */
  listAdded() {
    return [...this.choices].filter(([, { quantity }]) => quantity > 0).map(([id]) => id);
  }

  /** Returns the titles of the dish and of the toppings in `toItem`. */
  listNames() {
    const { offer } = this;
    return {
      title: nameOffer(offer),
      options: this.toItem().options?.map(({ id }) => offer.options?.[id]?.title || id) ?? [],
    };
  }

  /**
   * Returns the conflicts of the dish with its added toppings, as the API names them. Returns null if they are not known.
   * @param {Conflicts} conflicts
   * @param {string[]} avoid
   * @returns {Conflict[] | null}
   */
  findConflicts(conflicts, avoid) {
    const options = this.listAdded().sort();
    const parts = [undefined, ...options].map(id => conflicts.find(this.offer.recipe, id));
    if (avoid.length > 0 && parts.includes(null)) return null;
    return avoid.flatMap(allergen => {
      const found = parts.flatMap(part => part ?? []).filter(conflict => conflict.allergen === allergen);
      const causes = new Set(found.map(({ cause }) => cause));
      return (causes.has("contains") ? ["contains"] : [...causes]).map(cause => ({
        recipe: this.offer.recipe,
        options,
        allergen,
        cause,
      }));
    });
  }

  /**
   * @param {() => void} changed
   * @param {() => void} remove
   * @param {unknown} marks The line's allergy.
   */
  draw(changed, remove, marks) {
    const { offer, count } = this,
      name = nameOffer(offer);
    const chosen = [
      this.size !== this.usualSize && (offer.sizes?.[this.size]?.title || this.size),
      ...[...this.choices].map(([id, choice]) => describeChoice(offer.options?.[id]?.title || id, choice)),
      this.note && `“${this.note}”`,
    ].filter(Boolean);
    const on = (/** @type {() => unknown} */ edit) => () => {
      edit();
      changed();
    };
    const step = (/** @type {string} */ sign, /** @type {string} */ key, /** @type {() => void} */ act) =>
      h("button.step-count", { type: "button", "aria-label": t(key, { name }), onclick: on(act) }, sign);
    return h(
      "li",
      { key: this.key, class: Line.selected === this && "selected" },
      h(
        "div.row.head",
        {},
        h("b", {}, name),
        h("span.end", {}, offer.price && this.isNew && formatPrice(this.sumPrice(), offer.price.currency)),
      ),
      chosen.length > 0 && h("p", { key: "chosen" }, chosen.join(", ")),
      h(
        "div.row",
        { key: "buttons" },
        step("−", "counter.fewer", () => (count > 1 ? this.count-- : remove())),
        h("b", {}, count),
        step("+", "counter.more", () => {
          this.count = Math.min(COUNT_MAX, count + 1);
        }),
        h(
          "button.end.wishes",
          {
            type: "button",
            "aria-expanded": String(Line.selected === this),
            onclick: on(() => (Line.selected = this)),
          },
          t(this.hasChoices ? "orders.edit" : "counter.add_note"),
        ),
      ),
      h(
        "small.soft.allergens",
        { key: "allergens" },
        labelStatement(mergeStatements([offer, ...this.listAdded().map(id => stateTopping(offer, id))])),
      ),
      marks,
    );
  }
}

/** @param {Line[]} lines */
export const countItems = lines => lines.reduce((sum, line) => sum + line.count, 0);

/**
 * Returns nothing unless all prices have the same currency.
 * @param {Line[]} lines
 */
export function sumLines(lines) {
  const currency = lines[0]?.offer.price?.currency;
  const amount = lines.reduce((sum, line) => sum + line.sumPrice(), 0);
  return currency && lines.every(line => line.offer.price?.currency === currency) ? { amount, currency } : undefined;
}
