// One line of the basket: a dish with its number, size, toppings and note.

/** @import { OfferView, OptionOffer } from "kitchen-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { compareNames, describeChoice, formatPrice, listAllergens } from "../words.js";
import { nameOffer } from "./dishes.js";

const COUNT_MAX = 99;
let added = 0;

export class Line {
  key = added++;
  count = 1;
  note = "";
  showsToppings = false;
  /** @type {Map<string, { quantity: number, part: string }>} */
  choices = new Map();

  /** @param {OfferView} offer */
  constructor(offer) {
    this.offer = offer;
    this.sizes = Object.entries(offer.sizes ?? {}).sort(([, a], [, b]) => (a.surcharge ?? 0) - (b.surcharge ?? 0));
    this.options = Object.entries(offer.options ?? {}).sort(([a, one], [b, other]) => compareNames(one.title || a, other.title || b));
    // A size that costs the dish's own price stands for the dish without a size.
    this.usualSize = (offer.price && this.sizes.find(([, size]) => !size.surcharge && !size.sold_out)?.[0]) ?? "";
    this.size = this.usualSize;
  }

  get isPlain() {
    return this.size === this.usualSize && this.choices.size === 0 && !this.note;
  }

  toItem() {
    const options = [...this.choices].map(([id, choice]) => ({ id, ...choice }));
    return { recipe: this.offer.recipe, size: this.size || undefined, options, note: this.note.trim() || undefined, quantity: this.count > 1 ? this.count : undefined };
  }

  /** Returns the amount for the whole line. A topping on one half costs half as much. */
  sumPrice() {
    const { price, sizes, options } = this.offer;
    const toppings = [...this.choices].map(([id, { quantity, part }]) => Math.ceil((quantity * (options?.[id].surcharge ?? 0)) / (part === "whole" ? 1 : 2)));
    return this.count * toppings.reduce((sum, amount) => sum + amount, (price?.amount ?? 0) + (sizes?.[this.size]?.surcharge ?? 0));
  }

  /** Leaving a topping out removes no allergen, because traces may remain. */
  listAllergens() {
    const added = [...this.choices].filter(([, { quantity }]) => quantity > 0).flatMap(([id]) => this.offer.options?.[id].allergens ?? []);
    return listAllergens([...this.offer.allergens ?? [], ...added]);
  }

  /**
   * @param {() => void} changed
   * @param {() => void} remove
   */
  draw(changed, remove) {
    const { offer, sizes, options, count } = this, name = nameOffer(offer), chosen = [...this.choices].map(([id, choice]) => describeChoice(offer.options?.[id].title || id, choice));
    const on = (/** @type {(value: string) => void} */ edit) => (/** @type {{ target: HTMLInputElement }} */ { target }) => { edit(target.value); changed(); };
    const step = (/** @type {string} */ sign, /** @type {string} */ key, /** @type {() => void} */ act) => h("button.step-count", { type: "button", "aria-label": t(key, { name }), onclick: on(act) }, sign);
    return h("li", { key: this.key },
      h("div.row.head", {}, h("b", {}, name), h("span.end", {}, offer.price && formatPrice(this.sumPrice(), offer.price.currency))),
      h("div.row", {}, step("−", "counter.fewer", () => (count > 1 ? this.count-- : remove())), h("b", {}, count), step("+", "counter.more", () => { this.count = Math.min(COUNT_MAX, count + 1); }),
        sizes.length > 0 && h("select", { "aria-label": t("counter.size"), onchange: on(size => { this.size = size; }) }, !this.usualSize && h("option", { value: "" }, t("counter.regular")),
          sizes.map(([id, size]) => h("option", { value: id, selected: id === this.size, disabled: Boolean(size.sold_out) }, size.title || id))),
        h("button.quiet.end.wishes", { key: "wishes", type: "button", "aria-expanded": String(this.showsToppings), onclick: on(() => { this.showsToppings = !this.showsToppings; }) }, t(options.length > 0 ? "counter.toppings" : "counter.add_note"))),
      !this.showsToppings && (chosen.length > 0 || this.note) && h("p", { key: "chosen" }, [...chosen, this.note && `“${this.note}”`].filter(Boolean).join(", ")),
      this.showsToppings && h("div.toppings-list", { key: "toppings" }, options.map(([id, option]) => this.#drawTopping(id, option, on)),
        h("input", { "aria-label": t("counter.item_note"), placeholder: t("counter.item_note"), maxlength: 3000, value: this.note, oninput: on(note => { this.note = note; }) })),
      h("small.soft.allergens", { key: "allergens" }, t("menu.contains", { allergens: this.listAllergens() || t("menu.undeclared") })));
  }

  /**
   * @param {string} id
   * @param {OptionOffer} option
   * @param {(edit: (value: string) => void) => unknown} on
   */
  #drawTopping(id, option, on) {
    const name = option.title || id, choice = this.choices.get(id), price = this.offer.price && option.surcharge && formatPrice(option.surcharge, this.offer.price.currency);
    const offer = (/** @type {number} */ quantity, /** @type {string} */ text) => h("option", { value: quantity, selected: quantity === choice?.quantity, disabled: quantity > 0 && Boolean(option.sold_out) }, text);
    const setQuantity = (/** @type {string} */ value) => (value ? this.choices.set(id, { part: choice?.part ?? "whole", quantity: Number(value) }) : this.choices.delete(id));
    return h("div.topping", { key: id }, h("span", {}, name, " ", h("small.soft", {}, option.sold_out ? t("menu.sold_out") : price || "")),
      choice && !this.offer.kind && h("select", { key: "part", "aria-label": `${name}: ${t("counter.part")}`, onchange: on(part => { choice.part = part; }) },
        ["whole", "left", "right"].map(part => h("option", { value: part, selected: part === choice.part }, t(`counter.${part}`)))),
      h("select", { key: "quantity", "aria-label": name, onchange: on(setQuantity) }, h("option", { value: "" }, "–"),
        Array.from({ length: option.quantity_max ?? 0 }, (_, n) => offer(n + 1, `${n + 1} ×`)), offer(0, t("counter.none"))));
  }
}

/** @param {Line[]} lines */
export const countItems = lines => lines.reduce((sum, line) => sum + line.count, 0);

/**
 * The total is empty unless all prices have the same currency.
 * @param {Line[]} lines
 * @returns {string}
 */
export function formatTotal(lines) {
  const currency = lines[0]?.offer.price?.currency;
  return currency && lines.every(line => line.offer.price?.currency === currency) ? formatPrice(lines.reduce((sum, line) => sum + line.sumPrice(), 0), currency) : "";
}
