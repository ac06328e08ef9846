// The search field, the choice of a group and the page buttons for a list of kitchens. The backend does the searching and the paging.

/** @import { OverviewPage } from "backend-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { page, read } from "./api.js";

const PAGE_SIZE = 24;

export class KitchenSearch {
  search = "";
  group = "";
  offset = 0;

  /**
   * Reads the current page. If the list has become too short for it, reads the first one.
   * @param {Record<string, string>} [more] Further query parameters.
   * @returns {Promise<OverviewPage>}
   */
  async load(more = {}) {
    const query = new URLSearchParams({
      ...more,
      search: this.search,
      offset: String(this.offset),
      limit: String(PAGE_SIZE),
    });
    if (this.group) query.set("group", this.group);
    /** @type {OverviewPage} */
    const found = await read(`/v1/overview?${query}`);
    if (found.items.length > 0 || this.offset === 0) return found;
    this.offset = 0;
    return this.load(more);
  }

  /** @param {{ search?: string, group?: string, offset?: number }} change */
  change(change) {
    Object.assign(this, { offset: 0 }, change);
    page.reload();
  }

  /**
   * @param {OverviewPage} found
   * @param {unknown} [more] Further controls.
   */
  draw(found, more) {
    const take = (/** @type {string} */ name) => (/** @type {Event} */ event) =>
      this.change({ [name]: /** @type {HTMLInputElement} */ (event.target).value });
    const groups = found.groups.map(group =>
      h("option", { key: group, value: group, selected: group === this.group }, group),
    );
    return h(
      "div.row.search",
      { key: "search", role: "search" },
      h("input", {
        key: "words",
        type: "search",
        value: this.search,
        maxlength: 100,
        "aria-label": t("office.search"),
        placeholder: t("office.search"),
        oninput: take("search"),
      }),
      groups.length > 0 &&
        h(
          "select",
          { key: "group", "aria-label": t("office.group"), onchange: take("group") },
          h("option", { value: "" }, t("office.all_groups")),
          groups,
        ),
      more,
      this.drawPager(found),
    );
  }

  /** @param {OverviewPage} found */
  drawPager({ items, total }) {
    const turn = (/** @type {string} */ name, /** @type {number} */ offset) =>
      total > PAGE_SIZE &&
      h(
        "button",
        { name, disabled: offset < 0 || offset >= total, onclick: () => this.change({ offset }) },
        t(`office.${name}`),
      );
    const range = total
      ? t("office.range", { first: this.offset + 1, last: this.offset + items.length, total })
      : t("office.no_match");
    return h(
      "div.row.end",
      { key: "pager" },
      h("span.soft.range", {}, range),
      turn("previous", this.offset - PAGE_SIZE),
      turn("next", this.offset + PAGE_SIZE),
    );
  }
}
