// The menu as it is being edited, and the requests that read, check and save it. Nothing is saved without a preview.

/** @import { MenuDocumentView, MenuPreview } from "kitchen-api" */

import { explainFailure } from "../failure.js";
import { describeProblem, t } from "../text.js";
import { fold } from "../words.js";
import { isSame, mergeMenus, takeDishes } from "./merge.js";
import { toDocument, toDraft } from "./statements.js";

/**
 * @typedef {Record<string, any>} Fields A dish, a size or a topping, as in the API.
 * @typedef {{ dishes: Record<string, Fields>, sizes: Record<string, Fields>, options: Record<string, Fields> }} Menu
 * @typedef {{ request: (path: string, options?: any) => Promise<Response>, changed: () => void, locateMenu?: (kitchen: string) => string }} Host
 * @typedef {{ file: File, keep: boolean, currency: string, columns: Map<string, string>, headingRow?: string, location?: string,
 *   law?: string, isFreeFrom?: boolean, corrections?: Map<string, string>, isConfirmed?: boolean }} Upload `columns` has the meanings of headings.
 */

const LIMIT_MS = 30_000;

export class Draft {
  /** @type {MenuDocumentView | null} The menu on which the draft is based. */
  base = null;
  /** @type {Menu} */
  menu = { dishes: {}, sizes: {}, options: {} };
  currency = "EUR";
  /** Grows whenever the fields must show the menu afresh. */
  generation = 0;
  /** Grows with each change of the menu. */
  edits = 0;
  isEdited = false;
  isBusy = false;
  /** @type {MenuPreview | null} */
  preview = null;
  /** @type {Upload | null} The spreadsheet that the preview shows. */
  upload = null;
  /** @type {string[]} The entries that another person has changed in another way. */
  conflicts = [];
  news = "";
  fault = "";

  /** @param {Host} host */
  constructor(host) {
    this.host = host;
  }

  /**
   * Sets a field of an entry. An undefined or empty value removes it.
   * @param {Fields} entry
   * @param {string} name
   * @param {unknown} value
   */
  set(entry, name, value) {
    if (
      value === undefined ||
      value === "" ||
      (typeof value === "object" &&
        value !== null &&
        !Array.isArray(value) &&
        Object.keys(value).length === 0 &&
        ["sizes", "options"].includes(name))
    )
      delete entry[name];
    else entry[name] = value;
    this.noteEdit();
  }

  noteEdit() {
    Object.assign(this, { isEdited: true, news: "", edits: this.edits + 1 });
    this.host.changed();
  }

  /** Notes a change that the present fields do not show. */
  redraw() {
    this.generation += 1;
    this.noteEdit();
  }

  /**
   * Adds an entry under an ID that is made from its name, and returns the ID.
   * @param {keyof Menu} list
   * @param {Fields} entry
   */
  add(list, entry) {
    const stem =
      fold(entry.title)
        .replaceAll("ß", "ss")
        .replace(/[^a-z0-9]+/g, "-")
        .slice(0, 40)
        .replace(/^-|-$/g, "") || "item";
    let id = stem;
    for (let number = 2; id in this.menu[list] || id in (this.base?.menu[list] ?? {}); number += 1)
      id = `${stem}-${number}`;
    this.menu[list][id] = entry;
    return id;
  }

  /**
   * Runs requests, and shows why they failed.
   * @param {() => Promise<unknown>} work
   */
  async run(work) {
    if (this.isBusy) return;
    Object.assign(this, { isBusy: true, fault: "", news: "" });
    this.host.changed();
    await work().catch(error => {
      const { problem, status } = error;
      this.fault =
        status === 413
          ? t("import.file_too_large", { max: 8 })
          : !problem
            ? explainFailure(error)
            : /rollout-state$/.test(problem.type)
              ? problem.detail
              : describeProblem(problem);
    });
    this.isBusy = false;
    this.host.changed();
  }

  /**
   * @param {string} path
   * @param {object} [options]
   */
  ask = async (path, options) => (await this.host.request(path, { limitMs: LIMIT_MS, ...options })).json();

  /**
   * @param {MenuDocumentView} view
   * @param {Menu} [menu] The draft, if it differs from the view.
   */
  adopt(view, menu) {
    Object.assign(this, {
      base: view,
      menu: menu ?? toDraft(view.menu),
      currency: view.currency ?? this.currency,
      isEdited: Boolean(menu),
      generation: this.generation + 1,
      edits: this.edits + 1,
    });
  }

  /** Reads the menu, and discards the draft. */
  load = () =>
    this.run(async () => {
      this.adopt(await this.ask("/v1/menu/document"));
      Object.assign(this, { preview: null, upload: null, conflicts: [] });
    });

  /**
   * Adds the dishes that a kitchen serves, and that the draft lacks. Only head office can do this.
   * @param {string} kitchen
   */
  takeFrom = kitchen =>
    this.run(async () => {
      if (!this.host.locateMenu) return;
      /** @type {MenuDocumentView} */
      const served = await this.ask(this.host.locateMenu(kitchen)),
        count = takeDishes(this.menu, toDraft(served.menu));
      if (count > 0) this.redraw();
      Object.assign(this, {
        currency: this.base?.currency ?? served.currency ?? this.currency,
        news: t(count > 0 ? "editor.taken" : "editor.none_taken", { count, kitchen }),
      });
    });

  check = () => this.run(() => this.readPreview());

  /**
   * @param {Upload} upload
   * @param {boolean} [isConfirmed] A confirmation covers only the allergens that were shown, so any other answer withdraws it.
   */
  checkFile = (upload, isConfirmed = false) =>
    this.run(() =>
      this.readPreview({ ...upload, isConfirmed }).catch(error => {
        // A copy gets a new form, so that no field shows an answer that the preview lacks.
        this.preview &&= { ...this.preview };
        throw error;
      }),
    );

  /**
   * Previews a file, or else the draft. The draft first takes in the changes that others have saved.
   * @param {Draft["upload"]} [upload]
   * @returns {Promise<void>}
   */
  async readPreview(upload = null) {
    const query = upload && buildQuery(upload);
    /** @type {MenuPreview} */
    const preview = await (upload
      ? this.ask(`/v1/menu/import-previews?${query}`, { body: upload.file })
      : this.ask("/v1/menu/previews", { body: toDocument(this.menu, /** @type {Menu} */ (this.base?.menu)) }));
    if (upload || !this.base || preview.revision === this.base.revision)
      return void Object.assign(this, { preview, upload });
    /** @type {MenuDocumentView} */
    const latest = await this.ask("/v1/menu/document");
    const { menu, conflicts } = mergeMenus(toDraft(this.base.menu), this.menu, toDraft(latest.menu));
    this.conflicts = [...new Set([...this.conflicts, ...conflicts])];
    this.news = isSame(this.base.menu, latest.menu) ? "" : t("editor.merged");
    this.adopt(latest, menu);
    return this.readPreview();
  }

  /** @param {string} group The group that tries the change first, if any. */
  save = group =>
    this.run(async () => {
      const { revision, menu, precautions } = this.preview ?? {};
      // The preview has warned of each of these, and the owner has ticked that.
      const body = { revision, menu, group: group || undefined, remove_precautions: precautions };
      try {
        this.adopt(await this.ask("/v1/menu/document", { method: "PUT", body }));
        Object.assign(this, {
          preview: null,
          upload: null,
          conflicts: [],
          news: group ? t("rollout.trial", { group }) : t("editor.saved"),
        });
      } catch (error) {
        if (/** @type {{ status?: number }} */ (error).status !== 412) throw error;
        await this.readPreview(this.upload && { ...this.upload, isConfirmed: false });
        this.fault = t("editor.check_again");
      }
    });

  /** @param {"csv" | "xlsx"} format */
  download = format =>
    this.run(async () => {
      const href = URL.createObjectURL(
        await (await this.host.request(`/v1/menu/export?format=${format}`, { limitMs: LIMIT_MS })).blob(),
      );
      Object.assign(document.createElement("a"), { href, download: `menu.${format}` }).click();
      setTimeout(() => URL.revokeObjectURL(href), LIMIT_MS);
    });
}

/** @param {Upload} upload */
function buildQuery({ keep, currency, columns, headingRow, location, law, isFreeFrom, corrections, isConfirmed }) {
  const answers = {
    keep,
    currency,
    heading_row: headingRow,
    location,
    law,
    free_from: isFreeFrom,
    confirm_allergens: isConfirmed,
    columns: JSON.stringify(Object.fromEntries([...columns].filter(([, meaning]) => meaning))),
    corrections: corrections && JSON.stringify(Object.fromEntries(corrections)),
  };
  return new URLSearchParams(
    Object.entries(answers)
      .filter(([, value]) => value)
      .map(([name, value]) => [name, String(value)]),
  );
}
