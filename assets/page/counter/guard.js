// The allergy of one basket, and the decision to order despite it. That decision ends as soon as the list of conflicts changes.

/** @import { Conflicts } from "./conflicts.js" */

import { describeCauses, drawPicker, toggleTag } from "../allergy.js";
import { h } from "../dom.js";
import { t } from "../text.js";

export class Guard {
  isPicking = false;
  /** The conflicts beside which the box was ticked, as JSON. */
  #accepted = "";

  /**
   * @param {{ conflicts: Conflicts, changed: () => void }} page
   * @param {{ fixed?: string[], added?: string[], store?: (added: string[]) => void }} start `fixed` has the allergens that the order already avoids.
   */
  constructor(page, { fixed = [], added = [], store }) {
    this.page = page;
    this.fixed = fixed;
    this.added = added;
    this.store = store;
  }

  get avoid() {
    return [...this.fixed, ...this.added];
  }

  /** Returns the allergens to choose from while they are wanted, and the warnings that apply to all dishes. */
  drawPanel() {
    const toggle = (/** @type {string} */ tag) => {
      this.added = toggleTag(this.added, tag);
      this.store?.(this.added);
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

  /** @param {string[]} conflicts */
  permits(conflicts) {
    return conflicts.length === 0 || JSON.stringify(conflicts) === this.#accepted;
  }

  /** @param {string[]} conflicts A sentence for each conflict in the basket. */
  drawOverride(conflicts) {
    const key = JSON.stringify(conflicts);
    if (key !== this.#accepted) this.#accepted = "";
    const onchange = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      this.#accepted = target.checked ? key : "";
      this.page.changed();
    };
    return (
      conflicts.length > 0 &&
      h(
        "div.override",
        { key },
        h(
          "ul",
          {},
          conflicts.map(text => h("li.conflict", {}, text)),
        ),
        h(
          "label",
          {},
          h("input", { type: "checkbox", name: "override", checked: key === this.#accepted, onchange }),
          t("allergy.override"),
        ),
      )
    );
  }

  /**
   * Returns the allergy's fields for a request, or null if a conflict has no decision. The API's flag accepts any conflict, so they are read again first.
   * @param {() => string[]} listConflicts
   */
  async prepareFields(listConflicts) {
    await this.page.conflicts.refresh(this.avoid);
    const conflicts = listConflicts();
    if (!this.permits(conflicts)) return null;
    return {
      ...(this.added.length > 0 && { avoid_allergens: this.added }),
      ...(conflicts.length > 0 && { accept_allergen_conflicts: true }),
    };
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
