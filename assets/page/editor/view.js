// The menu editor: a list of dishes, toppings or sizes, and the form for one of them, or the grid of allergens. Kitchens and head office both use it.

/** @import { Fields, Host, Menu } from "./draft.js" */

import { h } from "../dom.js";
import { field, textInput } from "../fields.js";
import { t } from "../text.js";
import { compareNames, formatPrice, matches } from "../words.js";
import { drawChoice, offerEverywhere } from "./choice.js";
import { findLaw, restate } from "./coverage.js";
import { drawDish } from "./dish.js";
import { Draft } from "./draft.js";
import { Grid, needsReview } from "./grid.js";
import { sortEntries } from "./parts.js";
import { drawPreview } from "./preview.js";
import { inheritDoubt } from "./statements.js";

/** @typedef {{ id: string, name: string }} Kitchen */

/** Number of entries in the list. The search finds the others. */
const LISTED_MAX = 200;
/** After a longer pause between two drawings, the editor has been opened again, and reads the menu afresh. */
const REOPENED_MS = 5_000;
const LISTS = /** @type {const} */ (["dishes", "options", "sizes"]);

/**
 * Returns a function that draws the editor. Head office passes it the groups in which a change can be tried, and some of its kitchens.
 * @param {Host} host
 */
export function createEditor(host) {
  const editor = new Editor(host);
  addEventListener("beforeunload", event => editor.draft.isEdited && event.preventDefault());
  return (/** @type {string[]} */ groups = [], /** @type {Kitchen[]} */ kitchens = []) => editor.draw(groups, kitchens);
}

class Editor {
  /** @type {keyof Menu} */
  list = "dishes";
  chosen = "";
  search = "";
  /** @type {Grid | null} It replaces the list and the form. */
  grid = null;
  review = { edits: -1, isNeeded: false };
  drawnAt = -Infinity;
  /** The order of the list is kept while a name is typed, so that the entry does not jump. */
  order = { key: "", ids: /** @type {string[]} */ ([]) };

  /** @param {Host} host */
  constructor(host) {
    this.draft = new Draft(host);
  }

  /**
   * @param {string[]} groups
   * @param {Kitchen[]} kitchens
   */
  draw(groups, kitchens) {
    const { draft } = this,
      isReopened = performance.now() - this.drawnAt > REOPENED_MS;
    this.drawnAt = performance.now();
    if (location.hash === "#menu/allergens") {
      this.grid = new Grid(draft);
      location.replace("#menu");
    }
    if (isReopened && !draft.isEdited && !draft.preview) queueMicrotask(draft.load);
    return [
      h(
        "div.editor",
        { "aria-busy": String(draft.isBusy) },
        h(
          "p.notice",
          { role: "status", class: draft.fault ? "bad" : "good" },
          draft.fault || draft.news || (draft.isBusy && h("span.soft", {}, t("page.loading"))),
        ),
        draft.preview
          ? drawPreview(draft, draft.preview, groups)
          : draft.base
            ? [kitchens.length > 0 && this.drawKitchenChoice(kitchens), this.drawEditor()]
            : draft.fault && h("button", { onclick: draft.load }, t("page.reload")),
      ),
    ];
  }

  /**
   * Shows another entry or list, unless the present form has an invalid field.
   * @param {Partial<Pick<Editor, "list" | "chosen" | "search" | "grid">>} change
   */
  show(change) {
    if (!isFormValid()) return;
    Object.assign(this, change);
    this.draft.host.changed();
    if (change.chosen && innerWidth < 800)
      setTimeout(() => document.querySelector(".entry")?.scrollIntoView({ block: "end" }), 200);
  }

  drawEditor() {
    const { draft, list, grid } = this;
    if (!grid && this.review.edits !== draft.edits)
      this.review = { edits: draft.edits, isNeeded: needsReview(draft.menu) };
    const showGrid = () => this.show({ grid: grid ?? new Grid(draft) });
    const tab = (/** @type {keyof Menu} */ name) =>
      h(
        "button",
        {
          key: name,
          name,
          "aria-pressed": String(name === list && !grid),
          onclick: () => this.show({ list: name, chosen: "", search: "", grid: null }),
        },
        `${t(name === "dishes" ? "editor.dishes" : `field.${name}`)} (${Object.keys(draft.menu[name]).length})`,
      );
    return h(
      "div",
      { key: "editor", inert: draft.isBusy },
      h("h2.unseen", {}, t("view.menu")),
      h(
        "div.row.tools",
        {},
        h(
          "div.tabs",
          {},
          LISTS.map(tab),
          h(
            "button",
            { name: "allergens", "aria-pressed": String(Boolean(grid)), onclick: showGrid },
            t("field.allergens"),
          ),
        ),
        this.drawFileTools(),
      ),
      !grid &&
        this.review.isNeeded &&
        h(
          "p.card.row.review",
          { key: "review", "data-tone": "warn" },
          t("grid.review"),
          h("button", { onclick: showGrid }, t("checklist.allergens")),
        ),
      grid?.draw() ?? this.drawColumns(),
      draft.isEdited &&
        h(
          "div.actions",
          { key: "actions" },
          h("b", { class: draft.fault && "bad" }, draft.fault || t("editor.unsaved")),
          h("button.main", { name: "check", onclick: () => isFormValid() && draft.check() }, t("editor.check")),
          h("button", { onclick: draft.load }, t("editor.discard")),
        ),
    );
  }

  drawColumns() {
    const { draft, list } = this,
      entries = draft.menu[list],
      ids = this.listIds(),
      chosen = Object.hasOwn(entries, this.chosen) ? this.chosen : ids[0];
    return h(
      "div.columns",
      { key: "columns" },
      this.drawList(ids, chosen),
      chosen
        ? h(
            "form.panel.entry",
            {
              key: `${draft.generation} ${list} ${chosen}`,
              onsubmit: (/** @type {Event} */ event) => event.preventDefault(),
            },
            list === "dishes" ? drawDish(draft, entries[chosen]) : drawChoice(draft, list, chosen),
            h(
              "p.row",
              { key: "remove" },
              list === "dishes" &&
                h(
                  "button",
                  {
                    type: "button",
                    onclick: () => this.add(t("editor.copy_of", { name: entries[chosen].title }), entries[chosen]),
                  },
                  t("editor.copy"),
                ),
              h("button.bad", { type: "button", onclick: () => this.remove(chosen) }, t("action.remove")),
            ),
          )
        : h("p.panel.soft", { key: "empty" }, t(`editor.no_${list}`)),
    );
  }

  /**
   * The field suggests some kitchens, and takes the ID of any.
   * @param {Kitchen[]} kitchens
   */
  drawKitchenChoice(kitchens) {
    const take = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      if (isFormValid())
        this.draft.takeFrom(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("kitchen")).trim());
    };
    return h(
      "form.row.from-kitchen",
      { key: "kitchen", onsubmit: take, inert: this.draft.isBusy },
      field(
        t("editor.from_kitchen"),
        textInput(kitchens[0].id, () => {}, { name: "kitchen", list: "kitchen-ids", required: true }),
      ),
      h(
        "datalist",
        { id: "kitchen-ids" },
        kitchens.map(({ id, name }) => h("option", { key: id, value: id }, name)),
      ),
      h("button", { type: "submit" }, t("editor.take_menu")),
    );
  }

  drawFileTools() {
    const { draft } = this,
      hasPrices = Object.values(draft.menu.dishes).some(dish => dish.price);
    const take = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      const [file] = target.files ?? [];
      if (file)
        draft.checkFile({ file, keep: false, currency: "", columns: new Map() }).then(() => {
          target.value = "";
        });
    };
    const setCurrency = (/** @type {string} */ code) => {
      if (/^[a-z]{3}$/i.test(code)) draft.currency = code.toUpperCase();
      draft.host.changed();
    };
    return h(
      "div.row.end",
      {},
      !hasPrices &&
        field(
          t("editor.currency"),
          textInput(draft.currency, setCurrency, { name: "currency", maxlength: 3, size: 4 }),
        ),
      h(
        "label.file",
        { key: "import", class: draft.isEdited && "off" },
        t("editor.import"),
        h("input.unseen", { type: "file", accept: ".csv,.tsv,.txt,.xlsx", disabled: draft.isEdited, onchange: take }),
      ),
      /** @type {const} */ (["xlsx", "csv"]).map(format =>
        h(
          "button",
          { key: format, name: format, disabled: draft.isEdited, onclick: () => draft.download(format) },
          t(`editor.export_${format}`),
        ),
      ),
    );
  }

  listIds() {
    const { list, draft } = this,
      entries = draft.menu[list],
      key = `${draft.generation} ${list}`;
    if (this.order.key !== key) {
      const byGroup = (/** @type {Fields} */ a, /** @type {Fields} */ b) =>
        Number(Boolean(a.kind)) - Number(Boolean(b.kind)) || compareNames(a.category ?? "", b.category ?? "");
      this.order = {
        key,
        ids: sortEntries(entries, list === "sizes")
          .sort(([, a], [, b]) => byGroup(a, b))
          .map(([id]) => id),
      };
    }
    return this.order.ids.filter(
      id => id === this.chosen || matches(this.search, entries[id].title, entries[id].category),
    );
  }

  /**
   * @param {string[]} ids
   * @param {string | undefined} chosen
   */
  drawList(ids, chosen) {
    const { draft, list } = this,
      entries = draft.menu[list];
    const describe = (/** @type {Fields} */ { price, surcharge }) =>
      price ? formatPrice(price.amount, price.currency) : surcharge ? formatPrice(surcharge, draft.currency) : "";
    const row = (/** @type {string} */ id, /** @type {number} */ n) =>
      h(
        "li",
        { key: id },
        entries[id].category &&
          entries[id].category !== entries[ids[n - 1]]?.category &&
          h("small.soft.category", {}, entries[id].category),
        h(
          "button",
          {
            key: "open",
            "data-id": id,
            "aria-current": id === chosen && "true",
            onclick: () => this.show({ chosen: id }),
          },
          h("span.one-line", {}, entries[id].title || id),
          h("span.end", {}, describe(entries[id])),
        ),
      );
    const add = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      const form = /** @type {HTMLFormElement} */ (event.target);
      if (this.add(String(new FormData(form).get("new")).trim())) form.reset();
    };
    return h(
      "div.panel.entries",
      { key: list },
      h(
        "form.adding",
        { onsubmit: add },
        h("input", {
          name: "new",
          required: true,
          pattern: ".*\\S.*",
          maxlength: 50,
          autocomplete: "off",
          "aria-label": t(`editor.new_${list}`),
          placeholder: t(`editor.new_${list}`),
        }),
        h("button", { type: "submit" }, t("editor.add")),
      ),
      Object.keys(entries).length > 8 &&
        textInput(
          this.search,
          search => {
            this.search = search;
            draft.host.changed();
          },
          { key: "search", type: "search", "aria-label": t("counter.search"), placeholder: t("counter.search") },
        ),
      h("ul", { key: "list" }, ids.slice(0, LISTED_MAX).map(row)),
      ids.length > LISTED_MAX && h("p.soft", {}, t("page.more", { count: ids.length - LISTED_MAX })),
    );
  }

  /**
   * Adds an entry, and returns true if it could. A new pizza offers the sizes and toppings that most pizzas offer.
   * @param {string} title
   * @param {Fields} [original]
   */
  add(title, original) {
    const { draft, list } = this;
    if (!isFormValid()) return false;
    const pizzas = Object.values(draft.menu.dishes).filter(dish => !dish.kind);
    const listUsual = (/** @type {"sizes" | "options"} */ name) =>
      Object.fromEntries(
        Object.keys(draft.menu[name])
          .filter(id => 2 * pizzas.filter(pizza => pizza[name]?.[id]).length >= pizzas.length)
          .map(id => [id, {}]),
      );
    const start =
      original ??
      (list === "dishes" ? { ...draft.base?.defaults, sizes: listUsual("sizes"), options: listUsual("options") } : {});
    if (!original) for (const id of Object.keys(start.options ?? {})) inheritDoubt(draft.menu, id, [start]);
    const law = findLaw(draft.menu);
    const statement = list === "dishes" && { allergen_law: law, ...restate(start, law) };
    this.chosen = draft.add(list, { ...structuredClone(start), ...statement, title });
    if (list !== "dishes") offerEverywhere(draft, list, this.chosen);
    draft.redraw();
    return true;
  }

  /** @param {string} id */
  remove(id) {
    const { draft, list } = this;
    delete draft.menu[list][id];
    if (list !== "dishes") for (const dish of Object.values(draft.menu.dishes)) delete dish[list]?.[id];
    draft.redraw();
  }
}

/** Points out an invalid field, even in a closed part of the form. */
function isFormValid() {
  const form = /** @type {HTMLFormElement | null} */ (document.querySelector("form.entry"));
  form?.querySelector("details:has(:invalid)")?.setAttribute("open", "");
  return form?.reportValidity() ?? true;
}
