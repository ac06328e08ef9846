// The dishes at the counter, with a search and a choice of category.

/** @import { OfferView } from "kitchen-api" */
/** @import { Conflicts } from "./conflicts.js" */

import { h } from "../dom.js";
import { describeStatement, isUnconfirmed, labelStatement } from "../statement.js";
import { t } from "../text.js";
import { compareNames, formatPrice, matches } from "../words.js";
import { drawMark } from "./guard.js";

/** Number of dishes that are drawn. The search finds the others. */
const SHOWN_MAX = 150;
/** Number of dishes in the first draw of a category. They fill the screen, and the next draw adds the others. */
const FIRST_MAX = 60;

/** @param {OfferView} offer */
export const nameOffer = offer => offer.title || offer.recipe;

export class DishList {
  search = "";
  category = "";
  #shownMax = SHOWN_MAX;
  /** The sorted offers are kept until the menu changes. */
  #sorted = {
    menu: /** @type {unknown} */ (null),
    offers: /** @type {OfferView[]} */ ([]),
    categories: /** @type {string[]} */ ([]),
  };

  /** @type {WeakMap<OfferView, { state: string, button: unknown }>} A slow tablet can't describe every dish again at each tap. */
  #buttons = new WeakMap();

  /**
   * @param {(offer: OfferView) => void} add
   * @param {() => void} changed
   * @param {Conflicts} conflicts
   */
  constructor(add, changed, conflicts) {
    this.conflicts = conflicts;
    this.add = add;
    this.changed = changed;
  }

  /** @param {{ items: OfferView[], sold_out?: OfferView[] } | undefined} menu */
  #sort(menu) {
    if (menu !== this.#sorted.menu) {
      const offers = [...(menu?.items ?? []), ...(menu?.sold_out ?? [])].sort(
        (a, b) =>
          Number(Boolean(a.kind)) - Number(Boolean(b.kind)) ||
          compareNames(a.category ?? "", b.category ?? "") ||
          compareNames(nameOffer(a), nameOffer(b)),
      );
      this.#sorted = {
        menu,
        offers,
        categories: [...new Set(offers.map(offer => offer.category ?? ""))].filter(Boolean),
      };
    }
    return this.#sorted;
  }

  /**
   * @param {{ items: OfferView[], sold_out?: OfferView[] } | undefined} menu
   * @param {(recipe: string) => number} countChosen
   * @param {boolean} isBusy
   * @param {{ button: unknown, panel: unknown }} allergy
   * @param {unknown} wishes The sizes and toppings of the selected line.
   */
  draw(menu, countChosen, isBusy, allergy, wishes) {
    const { offers, categories } = this.#sort(menu),
      category = categories.includes(this.category) ? this.category : "";
    // A search covers all categories.
    const found = offers.filter(offer =>
      this.search ? matches(this.search, nameOffer(offer), offer.category) : !category || offer.category === category,
    );
    const shown = found.slice(0, this.#shownMax);
    this.#shownMax = SHOWN_MAX;
    const tab = (/** @type {string} */ name) =>
      h(
        "button",
        { key: name, "aria-pressed": String(name === category && !this.search), onclick: () => this.#choose(name) },
        name || t("counter.all"),
      );
    return h(
      "div.offers",
      { inert: isBusy },
      h(
        "div.finder",
        {},
        h("input", {
          type: "search",
          name: "search",
          "aria-label": t("counter.search"),
          placeholder: t("counter.search"),
          autocomplete: "off",
          value: this.search,
          oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => {
            this.search = target.value.trim();
            this.changed();
          },
          onkeydown: (/** @type {KeyboardEvent} */ { key }) => {
            if (key === "Enter" && found.length === 1 && !found[0].sold_out && !isBusy) this.add(found[0]);
          },
        }),
        allergy.button,
        categories.length > 1 && h("div.categories", {}, ["", ...categories.slice(0, 40)].map(tab)),
      ),
      allergy.panel,
      h(
        "div.dishes",
        { key: "dishes" },
        shown.map(offer => this.#drawDish(offer, countChosen(offer.recipe), isBusy)),
        found.length > SHOWN_MAX && h("p.soft", { key: "more" }, t("page.more", { count: found.length - SHOWN_MAX })),
        menu && found.length === 0 && h("p.soft", { key: "none" }, t("counter.nothing_found")),
      ),
      wishes,
    );
  }

  /** @param {string} category */
  #choose(category) {
    Object.assign(this, { category, search: "" });
    this.#shownMax = FIRST_MAX;
    /** @type {HTMLInputElement} */ (document.querySelector(".finder input")).value = "";
    this.changed();
  }

  /**
   * @param {OfferView} offer
   * @param {number} chosen
   * @param {boolean} isBusy
   */
  #drawDish(offer, chosen, isBusy) {
    const state = JSON.stringify([chosen, isBusy, this.conflicts.find(offer.recipe)]);
    if (this.#buttons.get(offer)?.state !== state)
      this.#buttons.set(offer, { state, button: this.#describeDish(offer, chosen, isBusy) });
    return this.#buttons.get(offer)?.button;
  }

  /**
   * @param {OfferView} offer
   * @param {number} chosen
   * @param {boolean} isBusy
   */
  #describeDish(offer, chosen, isBusy) {
    return h(
      "button.dish",
      {
        key: offer.recipe,
        class: offer.kind && "side",
        disabled: isBusy || Boolean(offer.sold_out),
        onclick: () => this.add(offer),
      },
      h("span.chosen", { hidden: !chosen }, `${chosen} ×`),
      h("span", {}, nameOffer(offer)),
      h(
        "small",
        {},
        offer.sold_out
          ? t("menu.sold_out")
          : offer.price && offer.price.amount > 0 && formatPrice(offer.price.amount, offer.price.currency),
      ),
      h(
        "small.soft",
        {},
        offer.allergens?.length && !isUnconfirmed(offer)
          ? describeStatement(offer, [])
          : describeStatement(offer, []) && labelStatement(offer),
      ),
      drawMark(this.conflicts.find(offer.recipe)),
    );
  }
}
