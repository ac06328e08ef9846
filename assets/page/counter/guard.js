// The allergy of one basket, and the decision to order despite it. That decision covers only the conflicts that are shown.

/** @import { Conflict } from "../allergy.js" */
/** @import { Conflicts } from "./conflicts.js" */
/** @import { Line } from "./line.js" */

import {
  describeCauses,
  describeConflicts,
  drawOthersButton,
  drawOverride,
  drawPicker,
  readConsent,
  toggleTag,
} from "../allergy.js";
import { h } from "../dom.js";
import { placeBands, spreadAllergy } from "../items.js";
import { t } from "../text.js";
import { drawAllergy, drawBand } from "../ticket.js";

export class Guard {
  isPicking = false;
  /** The sentences beside which the box was ticked, as JSON. */
  #accepted = "";
  /** The conflicts that the last refusal named, and the basket that it was about. */
  #refusal = { basket: "", conflicts: /** @type {Conflict[]} */ ([]) };

  /**
   * @param {{ conflicts: Conflicts, changed: () => void }} page
   * @param {{ fixed?: string[], added?: string[] }} start `fixed` has the allergens that the order already avoids.
   */
  constructor(page, { fixed = [], added = [] }) {
    this.page = page;
    this.fixed = fixed;
    this.added = added;
  }

  get avoid() {
    return [...this.fixed, ...this.added];
  }

  /** Returns the allergens to choose from while they are wanted, and the warnings that apply to all dishes. */
  drawPanel() {
    const toggle = (/** @type {string} */ tag) => {
      this.added = toggleTag(this.added, tag);
      this.page.changed();
    };
    const hasAllergy = this.avoid.length > 0;
    return [
      this.isPicking && drawPicker(this.added, this.fixed, toggle),
      (this.isPicking || hasAllergy) &&
        h("small.soft", { key: "shared" }, t("allergy.shared"), this.isPicking && ` ${t("allergy.others")}`),
      hasAllergy &&
        this.page.conflicts.hasFailed &&
        h("p.bad", { key: "failed", role: "alert" }, t("allergy.not_loaded")),
    ];
  }

  /**
   * Returns the band, and the lines with their own bands and conflicts.
   * @param {Line[]} lines
   */
  drawCart(lines) {
    const { conflicts, changed } = this.page;
    const avoided = this.#listAvoided(lines);
    const { whole, dishes } = placeBands(this.avoid, avoided);
    const draw = (/** @type {Line} */ line, /** @type {number} */ n) => {
      const found = line.findConflicts(conflicts, avoided[n]);
      const setExempt = (/** @type {string[]} */ exempt) => {
        line.exempt = exempt;
        changed();
      };
      // The conflicts of a new line are listed beside the box that accepts them.
      const marks = [
        drawAllergy(dishes[n]),
        (!found || !line.isNew) && drawMark(found),
        (lines.length > 1 || line.exempt.length > 0) && drawOthersButton(this.avoid, line.exempt, setExempt),
      ];
      return line.draw(changed, () => lines.splice(n, 1), marks);
    };
    return [
      drawBand(whole),
      lines.length > 0 && h("ul.cart", { key: "cart" }, lines.map(draw)),
      lines.some((line, n) => line.exempt.some(tag => avoided[n].includes(tag))) &&
        h("p.warn", { key: "nobody" }, t("allergy.no_dish")),
    ];
  }

  /** @param {Line[]} lines */
  permits(lines) {
    const sentences = this.#describe(lines);
    return sentences.length === 0 || JSON.stringify(sentences) === this.#accepted;
  }

  /** @param {Line[]} lines */
  drawOverride(lines) {
    const sentences = this.#describe(lines);
    const key = JSON.stringify(sentences);
    if (key !== this.#accepted) this.#accepted = "";
    const onchange = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      this.#accepted = target.checked ? key : "";
      this.page.changed();
    };
    return sentences.length > 0 && drawOverride(sentences, { checked: key === this.#accepted, onchange });
  }

  /**
   * Returns the allergy's fields for a request, or null if a conflict has no decision.
   * @param {Line[]} lines
   * @param {HTMLFormElement} form
   * @param {boolean} [wasSplit] True if the order's dishes differ in their allergies so far.
   */
  readFields(lines, form, wasSplit = false) {
    if (!this.permits(lines)) return null;
    const conflicts = this.#listConflicts(lines);
    const byItem = this.#listAvoided(lines).flatMap((own, n) => Array.from({ length: lines[n].count }, () => own));
    const isSplit = wasSplit || byItem.some(own => own.length < this.avoid.length);
    return {
      ...(isSplit ? { avoid_by_item: byItem } : this.added.length > 0 && { avoid_allergens: this.added }),
      ...(conflicts.length > 0 && readConsent(form, conflicts)),
    };
  }

  /**
   * Asks again with the conflicts that a refusal names.
   * @param {Line[]} lines
   * @param {any} error
   */
  noteRefusal(lines, error) {
    const conflicts = error.problem?.conflicts;
    if (conflicts?.length > 0) this.#refusal = { basket: this.#summarize(lines), conflicts };
  }

  /** @param {Line[]} lines */
  #listAvoided(lines) {
    return spreadAllergy(
      this.avoid,
      lines.map(line => this.avoid.filter(tag => !line.exempt.includes(tag))),
    );
  }

  /** @param {Line[]} lines */
  #summarize(lines) {
    return JSON.stringify([lines.map(line => line.toItem()), this.#listAvoided(lines)]);
  }

  /**
   * Returns the conflicts that need a decision. There are none while a new line is unchecked: a refusal then names them.
   * @param {Line[]} lines
   * @returns {Conflict[]}
   */
  #listConflicts(lines) {
    if (this.#refusal.basket === this.#summarize(lines)) return this.#refusal.conflicts;
    const avoided = this.#listAvoided(lines);
    const found = lines.map((line, n) => (line.isNew ? line.findConflicts(this.page.conflicts, avoided[n]) : []));
    return found.includes(null) ? [] : found.flatMap(own => own ?? []);
  }

  /** @param {Line[]} lines */
  #describe(lines) {
    const items = /** @type {import("../allergy.js").Named["items"]} */ (lines.map(line => line.toItem()));
    return describeConflicts({ items, lines: lines.map(line => line.listNames()) }, this.#listConflicts(lines));
  }
}

/**
 * Returns the mark of a dish or a topping, or false if it needs none.
 * @param {ReturnType<Conflicts["find"]>} conflicts
 */
export const drawMark = conflicts =>
  conflicts
    ? conflicts.length > 0 && h("b.conflict", { key: "mark" }, describeCauses(conflicts))
    : h("b.unchecked", { key: "mark" }, t("allergy.unchecked"));
