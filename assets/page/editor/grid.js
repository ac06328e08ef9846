// The grid of dishes, toppings and allergens. Settling a row or a column changes only its unknown cells, and confirms no dish.

/** @import { Parts, State } from "./coverage.js" */
/** @import { Draft, Fields, Menu } from "./draft.js" */

import { h } from "../dom.js";
import { textInput, tick } from "../fields.js";
import { ALLERGENS, describeAsRead, isUnconfirmed } from "../statement.js";
import { capital, t, translate } from "../text.js";
import { listAllergens, matches } from "../words.js";
import { drawLaw, findLaw, listUnknown, readState, restate, setState, settle, splitEntry } from "./coverage.js";
import { isSame } from "./merge.js";
import { sortEntries } from "./parts.js";
import { listToppings } from "./statements.js";

/**
 * `entries` are the objects that an edit changes. With `shared`, they are the values that some dishes have for that topping.
 * @typedef {{ key: string, title: string, entries: Fields[], shared?: Fields }} Row
 */

const PAGE_ROWS = 40;
/** Number of dishes that the title of a topping's row names. */
const NAMED_MAX = 3;
/** @type {State[]} A tap leads to the next state. */
const STATES = ["unknown", "free", "contains", "may_contain"];
const SIGNS = { unknown: "?", free: "✓", contains: "●", may_contain: "◐" };
const STATEMENT = ["allergens", "allergen_details", "free_of"];

/** @param {Row} row */
const readRow = ({ shared, entries: [entry] }) => (shared ? { ...shared, ...entry } : entry);

/**
 * Returns true if the owner should look at the grid.
 * @param {Menu} menu
 */
export function needsReview(menu) {
  const law = findLaw(menu);
  const isOpen = (/** @type {Fields} */ entry) =>
    !law || isUnconfirmed(entry) || listUnknown(entry, law).length === ALLERGENS.length;
  return Object.keys(menu.dishes).length > 0 && listRows(menu).map(readRow).some(isOpen);
}

export class Grid {
  search = "";
  isFiltered = false;
  page = 0;
  /** The rows are kept while they are edited, so that none moves under a finger. */
  #found = { key: "", rows: /** @type {Row[]} */ ([]), unknown: /** @type {string[]} */ ([]), edits: -1 };

  /** @param {Draft} draft */
  constructor(draft) {
    this.draft = draft;
  }

  draw() {
    const { draft } = this;
    if (Object.keys(draft.menu.dishes).length === 0) return h("p.panel.soft", {}, t("editor.no_dishes"));
    const law = findLaw(draft.menu);
    const { rows, unknown } = this.#find(law);
    const first = this.page * PAGE_ROWS;
    const shown = rows.slice(first, first + PAGE_ROWS);
    const chooseLaw = (/** @type {string} */ chosen) => {
      for (const dish of Object.values(draft.menu.dishes)) dish.allergen_law = chosen;
      draft.redraw();
    };
    return h(
      "div.panel.allergen-grid",
      { key: "grid" },
      law && [
        this.#drawTools(first, rows.length),
        h(
          "p.row.legend",
          {},
          STATES.map(state => h("span", {}, h("b", { "data-state": state }, SIGNS[state]), t(`grid.${state}`))),
          h("span.soft", {}, t("grid.how")),
        ),
        shown.map(readRow).some(isUnconfirmed) && h("p.warn", { key: "unconfirmed" }, t("unconfirmed.how")),
        h(
          "div.scroll",
          { key: "table" },
          h(
            "table",
            {},
            h("thead", {}, this.#drawHead(rows, unknown, law)),
            h(
              "tbody",
              {},
              shown.map(row => this.#drawRow(row, law)),
            ),
          ),
        ),
      ],
      drawLaw(law, chooseLaw),
    );
  }

  /**
   * Returns the rows that match, and the allergen of each of their unknown cells.
   * @param {string | undefined} law
   */
  #find(law) {
    const { draft, search, isFiltered } = this;
    const key = JSON.stringify([draft.generation, search, isFiltered]);
    if (key !== this.#found.key) {
      const isOpen = (/** @type {Fields} */ entry) => isUnconfirmed(entry) || listUnknown(entry, law).length > 0;
      const rows = listRows(draft.menu).filter(
        row => matches(search, row.title, readRow(row).category) && (!isFiltered || isOpen(readRow(row))),
      );
      this.#found = { key, rows, unknown: [], edits: -1 };
      this.page = 0;
    }
    if (this.#found.edits !== draft.edits) {
      this.#found.edits = draft.edits;
      this.#found.unknown = this.#found.rows.flatMap(row => listUnknown(readRow(row), law));
    }
    return this.#found;
  }

  /**
   * @param {number} first
   * @param {number} count
   */
  #drawTools(first, count) {
    const show = (/** @type {Partial<Grid>} */ change) => {
      Object.assign(this, change);
      this.draft.host.changed();
    };
    const last = Math.min(count, first + PAGE_ROWS);
    const turn = (/** @type {string} */ key, /** @type {number} */ step, /** @type {boolean} */ disabled) =>
      h("button", { disabled, onclick: () => show({ page: this.page + step }) }, t(key));
    return h(
      "div.row",
      { key: "tools" },
      textInput(this.search, search => show({ search }), {
        type: "search",
        "aria-label": t("counter.search"),
        placeholder: t("counter.search"),
      }),
      tick(t("grid.filter"), this.isFiltered, isFiltered => show({ isFiltered })),
      count > PAGE_ROWS && [
        h("span.end", {}, t("grid.rows", { first: first + 1, last, count })),
        turn("grid.previous", -1, first === 0),
        turn("grid.next", 1, last === count),
      ],
    );
  }

  /**
   * @param {Row[]} rows
   * @param {string[]} unknown
   * @param {string} law
   */
  #drawHead(rows, unknown, law) {
    const drawColumn = (/** @type {string} */ tag) => {
      const name = capital(translate("allergen", tag));
      const count = unknown.filter(other => other === tag).length;
      return h(
        "th",
        { scope: "col" },
        h("span", {}, name),
        drawSettle(name, count, () => this.#edit(rows, law, parts => settle(parts, [tag]))),
      );
    };
    return h("tr", {}, h("th", { scope: "col" }, t("field.title")), ALLERGENS.map(drawColumn), h("td", {}));
  }

  /**
   * @param {Row} row
   * @param {string} law
   */
  #drawRow(row, law) {
    const entry = readRow(row);
    const parts = splitEntry(entry, law);
    const others = (entry.allergens ?? []).filter((/** @type {string} */ tag) => !ALLERGENS.includes(tag));
    const drawCell = (/** @type {string} */ tag) => {
      const state = readState(parts, tag);
      const label = `${row.title}, ${translate("allergen", tag)}: ${t(`grid.${state}`)}`;
      const advance = (/** @type {Parts} */ own) =>
        setState(own, tag, STATES[(STATES.indexOf(readState(own, tag)) + 1) % STATES.length]);
      const onclick = () => this.#edit([row], law, advance);
      return h(
        "td",
        {},
        h("button", { value: tag, "data-state": state, "aria-label": label, title: label, onclick }, SIGNS[state]),
      );
    };
    return h(
      "tr",
      { key: row.key, "data-id": row.key, class: isUnconfirmed(entry) && "unconfirmed" },
      h(
        "th",
        { scope: "row" },
        row.title,
        others.length > 0 && h("small", {}, t("allergy.contains", { allergens: listAllergens(others) })),
        isUnconfirmed(entry) && this.#drawConfirmation(entry),
      ),
      ALLERGENS.map(drawCell),
      h(
        "td",
        {},
        drawSettle(row.title, listUnknown(entry, law).length, () =>
          this.#edit([row], law, own => settle(own, ALLERGENS)),
        ),
      ),
    );
  }

  /**
   * A confirmation also covers the dish's toppings, so they are listed beside it.
   * @param {Fields} dish
   */
  #drawConfirmation(dish) {
    const toppings = listToppings(this.draft.menu, dish).filter(describeAsRead);
    return [
      h("small.warn", {}, t("editor.reading_open")),
      toppings.map(topping => h("small", {}, `${topping.title || topping.id}: ${describeAsRead(topping)}`)),
      h(
        "button.confirm",
        { onclick: () => this.draft.set(dish, "allergens_unconfirmed", undefined) },
        t("dialog.confirm"),
      ),
    ];
  }

  /**
   * Sets only the fields that differ, so that a dish keeps sharing the other fields of a topping.
   * @param {Row[]} rows
   * @param {string} law
   * @param {(parts: Parts) => void} change
   */
  #edit(rows, law, change) {
    for (const row of rows) {
      const before = restate(readRow(row), law);
      const after = restate(readRow(row), law, change);
      const names = STATEMENT.filter(name => !isSame(before[name], after[name]));
      if (names.length === 0) continue;
      for (const entry of row.entries)
        for (const name of [...names, "free_of"]) entry[name] = after[name] ?? (row.shared && null);
    }
    this.draft.noteEdit();
  }
}

/**
 * @param {string} name
 * @param {number} count Number of unknown cells.
 * @param {() => void} onclick
 */
function drawSettle(name, count, onclick) {
  const label = t("grid.settle", { name, count });
  return h(
    "button.settle",
    { disabled: count === 0, "aria-label": label, title: label, onclick },
    h("small", {}, count),
    "?→✓",
  );
}

/**
 * Returns the dishes, unconfirmed ones first, and then the toppings that can be added.
 * @param {Menu} menu
 * @returns {Row[]}
 */
const listRows = menu => [
  ...sortEntries(menu.dishes)
    .sort(([, a], [, b]) => Number(isUnconfirmed(b)) - Number(isUnconfirmed(a)))
    .map(([key, dish]) => ({ key, title: dish.title || key, entries: [dish] })),
  ...sortEntries(menu.options).flatMap(([id]) => listToppingRows(menu, id)),
];

/**
 * Returns a row for the shared statement, and one for each statement that some dishes have instead.
 * @param {Menu} menu
 * @param {string} id
 * @returns {Row[]}
 */
function listToppingRows(menu, id) {
  const shared = menu.options[id];
  const title = `+ ${shared.title || id}`;
  /** @type {Map<string, Fields[]>} */
  const groups = new Map();
  for (const dish of Object.values(menu.dishes)) {
    const own = dish.options?.[id];
    if (!own || ("quantity_max" in own ? own : shared).quantity_max === 0) continue;
    const key = STATEMENT.filter(name => name in own)
      .map(name => name + JSON.stringify(own[name]))
      .join();
    if (!groups.get(key)?.push(dish)) groups.set(key, [dish]);
  }
  return [...groups]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([key, dishes], n) => {
      if (!key) return { key: `+${id}`, title, entries: [shared] };
      const names = dishes.slice(0, NAMED_MAX).map(dish => dish.title);
      const more = dishes.length > NAMED_MAX ? ` ${t("page.more", { count: dishes.length - NAMED_MAX })}` : "";
      const entries = dishes.map(dish => dish.options[id]);
      return { key: `+${id}/${n}`, title: `${title} (${names.join(", ")}${more})`, entries, shared };
    });
}
