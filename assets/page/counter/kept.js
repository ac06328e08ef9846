// A line of the basket for an item that an order already has. Unless it is edited, the item is sent back exactly as it came.

/** @import { OfferView, OrderView } from "kitchen-api" */

import { h } from "../dom.js";
import { labelStatement } from "../statement.js";
import { t } from "../text.js";
import { describeChoice } from "../words.js";
import { Line } from "./line.js";

/** @typedef {{ id: string, quantity?: number, part?: string }} Option */
/** @typedef {{ recipe: string, size?: string, options?: Option[], note?: string }} Fields */

export class KeptLine extends Line {
  /**
   * @param {OrderView} order
   * @param {number} n The item's position.
   * @param {OfferView[]} offers
   */
  constructor(order, n, offers) {
    const item = order.items[n],
      fields = /** @type {Fields} */ (typeof item === "string" ? { recipe: item } : item),
      { recipe, size = "", options = [], note = "" } = fields;
    const names = order.lines[n],
      offer = offers.find(it => it.recipe === recipe),
      isOffered = offer && canShow(offer, fields);
    super(isOffered ? offer : /** @type {OfferView} */ ({ recipe, title: names.title }));
    Object.assign(this, { size, note, usualSize: size && this.usualSize });
    if (isOffered)
      this.choices = new Map(options.map(({ id, quantity = 1, part = "whole" }) => [id, { quantity, part }]));
    this.hasStarted = (order.pizzas[n]?.state ?? "QUEUED") !== "QUEUED";
    this.kept = {
      fields,
      names,
      isFixed: this.hasStarted || !isOffered,
      asShown: JSON.stringify({ ...super.toItem(), quantity: undefined }),
    };
  }

  get isPlain() {
    return !this.kept.isFixed && super.isPlain;
  }

  get isNew() {
    return JSON.stringify(this.toItem()) !== JSON.stringify(this.kept.fields);
  }

  listAdded() {
    const {
      isFixed,
      fields: { options = [] },
    } = this.kept;
    return isFixed ? options.filter(({ quantity }) => quantity !== 0).map(({ id }) => id) : super.listAdded();
  }

  listNames() {
    return this.kept.isFixed ? this.kept.names : super.listNames();
  }

  toItem() {
    const { quantity, ...item } = super.toItem();
    return /** @type {ReturnType<Line["toItem"]>} */ ({
      ...(this.kept.isFixed || JSON.stringify(item) === this.kept.asShown ? this.kept.fields : item),
      quantity,
    });
  }

  /**
   * @param {() => void} changed
   * @param {() => void} remove
   * @param {unknown} marks
   */
  draw(changed, remove, marks) {
    const {
      fields: { options = [], note },
      names,
      isFixed,
    } = this.kept;
    if (!isFixed) return super.draw(changed, remove, marks);
    const wishes = [
      names.size,
      ...options.map((option, n) => describeChoice(names.options[n] ?? option.id, option)),
      note && `“${note}”`,
    ]
      .filter(Boolean)
      .join(", ");
    return h(
      "li",
      { key: this.key },
      h(
        "div.row.head",
        {},
        h("b", {}, names.title),
        this.hasStarted
          ? h("span.end.soft", {}, t("counter.started"))
          : h(
              "button.quiet.end",
              {
                type: "button",
                onclick: () => {
                  remove();
                  changed();
                },
              },
              t("orders.remove_dish", { dish: names.title }),
            ),
      ),
      wishes && h("p", {}, wishes),
      h("small.soft.allergens", {}, labelStatement(names)),
      marks,
    );
  }
}

/**
 * The form has one choice of whole portions for each topping. Editing any other item in it would silently drop a wish.
 * @param {OfferView} offer
 * @param {Fields} item
 */
function canShow(offer, { size, options = [] }) {
  const fits = (/** @type {Option} */ { id, quantity = 1 }) =>
    Number.isInteger(quantity) && quantity <= (offer.options?.[id]?.quantity_max ?? -1);
  return (
    (!size || Boolean(offer.sizes?.[size])) &&
    options.every(fits) &&
    new Set(options.map(option => option.id)).size === options.length
  );
}
