// An order that is being taken: its dishes, its guest, its time and its allergy. They survive a reload together, and are cleared together.

/** @import { OfferView, Price } from "kitchen-api" */

import { drawOrderId } from "../token.js";
import { formatTotal } from "../words.js";
import { Guard } from "./guard.js";
import { Line, sumLines } from "./line.js";

export class Draft {
  isOpen = false;
  isBusy = false;
  fault = "";
  /** The total that a refusal has named, and the basket that it was about. */
  #refusal = { basket: "", total: /** @type {Price | undefined} */ (undefined) };
  #stored;

  /**
   * Continues the draft that this browser tab has kept, if there is one.
   * @param {string} key
   * @param {ConstructorParameters<typeof Guard>[0]} page
   */
  constructor(key, page) {
    this.key = key;
    this.#stored = sessionStorage.getItem(key);
    const { sentAs = "", quoted = "", fields = {}, added = [], lines = [] } = JSON.parse(this.#stored ?? "{}");
    /** @type {string} The ID stays the same from the first request on, so that a retry can't place the order twice. */
    this.sentAs = sentAs;
    /** @type {string} The total before a change of the prices, until staff have confirmed the new one. */
    this.quoted = quoted;
    /** @type {Record<string, string>} */
    this.fields = fields;
    this.guard = new Guard(page, { added });
    /** @type {Line[]} */
    this.lines = lines.map((/** @type {any} */ { offer, choices, ...rest }) =>
      Object.assign(new Line(offer), rest, { choices: new Map(choices) }),
    );
  }

  get isEmpty() {
    return this.lines.length + this.guard.added.length === 0 && !Object.values(this.fields).some(Boolean);
  }

  get total() {
    return this.#refusal.basket === this.#summarize() ? this.#refusal.total : sumLines(this.lines);
  }

  #summarize() {
    return JSON.stringify([this.lines.map(line => line.toItem()), sumLines(this.lines)]);
  }

  /** @param {() => void} change Changes prices, and nothing else. */
  #reprice(change) {
    const before = this.quoted || formatTotal(this.total);
    change();
    this.quoted = this.lines.length > 0 && before !== formatTotal(this.total) ? before : "";
  }

  /** @param {Map<string, OfferView>} offers */
  followMenu(offers) {
    this.#reprice(() => this.lines.forEach(line => line.followMenu(offers)));
  }

  /** @param {Price} total The kitchen's total, which differs from the one that was sent. */
  takeTotal(total) {
    this.#reprice(() => (this.#refusal = { basket: this.#summarize(), total }));
  }

  /** Returns the path of the order. */
  prepareSending() {
    this.sentAs ||= drawOrderId();
    this.store();
    return `/v1/orders/${this.sentAs}`;
  }

  store() {
    const { sentAs, quoted, fields, guard } = this;
    const lines = this.lines.map(({ offer, count, size, usualSize, note, exempt, choices }) => {
      return { offer, count, size, usualSize, note, exempt, choices: [...choices] };
    });
    const text = JSON.stringify({ sentAs, quoted, fields, added: guard.added, lines });
    if (text !== this.#stored) sessionStorage.setItem(this.key, text);
    this.#stored = text;
  }
}
