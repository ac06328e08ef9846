// Finds the dishes and toppings that conflict with an allergy. A dish that has not been compared yet is never reported as having no conflict.

/** @import { OfferView } from "kitchen-api" */
/** @import { Conflict } from "../allergy.js" */
/** @import { DishStatement } from "../statement.js" */

import { ALLERGENS, listCauses, stateTopping } from "../statement.js";

/**
 * @typedef {{ items: OfferView[], sold_out?: OfferView[] }} Menu
 * @typedef {(avoid: string[], offers: OfferView[]) => Promise<Conflict[]>} ReadConflicts
 */

const RETRY_MS = 2_000;

export class Conflicts {
  hasFailed = false;
  /** @type {Map<string, OfferView>} The present menu. */
  offers = new Map();
  /** @type {Menu | undefined} */
  #menu;
  /** @type {string[]} */
  #avoid = [];
  /** @type {Map<string, { offer: OfferView, conflicts: Conflict[] }>} Each dish as it was when it was compared. */
  #compared = new Map();
  #dueAt = 0;
  #isReading = false;
  #reads = 0;

  /**
   * @param {ReadConflicts} read
   * @param {() => void} changed
   */
  constructor(read, changed) {
    this.read = read;
    this.changed = changed;
  }

  /** @param {Menu | undefined} menu */
  followMenu(menu) {
    if (menu === this.#menu) return;
    this.#menu = menu;
    this.offers = new Map([...(menu?.items ?? []), ...(menu?.sold_out ?? [])].map(offer => [offer.recipe, offer]));
    this.#dueAt = 0;
  }

  /**
   * Compares again if the menu or the allergy has changed, or if a retry is due.
   * @param {string[]} avoid
   */
  followAllergy(avoid) {
    if (String(avoid) !== String(this.#avoid) || (!this.#isReading && performance.now() >= this.#dueAt))
      this.refresh(avoid);
  }

  /** @param {string[]} avoid */
  async refresh(avoid) {
    if (String(avoid) !== String(this.#avoid)) this.#compared = new Map();
    this.#avoid = avoid;
    this.#dueAt = Infinity;
    if (avoid.length === 0) return;
    const own = ++this.#reads;
    const offers = [...this.offers.values()];
    this.#isReading = true;
    const found = await this.read(avoid, offers).catch(() => null);
    if (own !== this.#reads) return;
    this.#isReading = false;
    this.hasFailed = !found;
    this.#compared = new Map(found && offers.map(offer => [offer.recipe, { offer, conflicts: [] }]));
    for (const conflict of found ?? []) this.#compared.get(conflict.recipe)?.conflicts.push(conflict);
    if (!found) this.#dueAt = performance.now() + RETRY_MS;
    this.changed();
  }

  /**
   * Returns the conflicts of a dish itself, or of one of its toppings. Returns null if they are not known.
   * @param {string} recipe
   * @param {string} [option]
   */
  find(recipe, option) {
    if (this.#avoid.length === 0) return [];
    const compared = this.#compared.get(recipe);
    const offer = this.offers.get(recipe);
    if (!compared || !offer || summarize(offer, option) !== summarize(compared.offer, option)) return null;
    return compared.conflicts.filter(conflict => conflict.options?.[0] === option);
  }
}

/**
 * Judges by the menu alone, because the main backend lists no conflicts. Any tag besides the 14 counts as unknown, so none is missed.
 * @type {ReadConflicts}
 */
export const estimateConflicts = async (avoid, offers) =>
  offers.flatMap(offer =>
    [undefined, ...Object.keys(offer.options ?? {})].flatMap(option => {
      const statement = option ? stateTopping(offer, option) : offer;
      const hasOthers = statement.allergens?.some(tag => !ALLERGENS.includes(tag));
      const judged = hasOthers ? { ...statement, allergens_unknown: ALLERGENS } : statement;
      return avoid.flatMap(allergen =>
        listCauses(judged, allergen).map(cause => ({
          recipe: offer.recipe,
          options: option ? [option] : [],
          allergen,
          cause,
        })),
      );
    }),
  );

/**
 * @param {DishStatement} dish
 * @param {string} [option]
 */
const summarize = (dish, option) =>
  JSON.stringify(
    option
      ? stateTopping(dish, option)
      : [dish.allergens, dish.allergen_details, dish.allergens_unconfirmed, dish.allergens_unknown],
  );
