// A form that shows the server's data until something is typed, and saves it with one button. It never overwrites another person's change.

import { isSame } from "./addendum.js";
import { h } from "./dom.js";
import { describeFailure } from "./failure.js";
import { t } from "./text.js";

const READ_MS = 3_000;
const OUTDATED = 412;

/**
 * @template Data
 * @typedef {object} Access
 * @property {() => Promise<Data>} read
 * @property {(data: Data) => Promise<unknown>} write
 * @property {(typed: Data, present: Data) => { data: Data, changes: string[] }} [merge] Joins what was typed with another person's changes, and words these.
 */

/** @template Data */
export class Form {
  /** @type {Data | null} */
  data = null;
  /** Grows whenever the fields must show the data afresh. */
  generation = 0;
  isEdited = false;
  isBusy = false;
  readAt = -Infinity;
  status = { level: "", text: "" };
  /** @type {Data | null} The data that the fields on the screen write to. */
  #drawn = null;

  /**
   * @param {string} name The key of the title.
   * @param {Access<Data>} access
   * @param {() => void} changed Asks for a redraw.
   */
  constructor(name, access, changed) {
    this.name = name;
    this.access = access;
    this.changed = changed;
  }

  /** @param {boolean} [isStructural] True if fields have been added or removed. */
  noteEdit(isStructural = false) {
    Object.assign(this, {
      data: this.#drawn,
      isEdited: true,
      status: { level: "", text: "" },
      generation: this.generation + Number(isStructural),
    });
    this.changed();
  }

  /** Reads the data, and shows it unless something has been typed or saved meanwhile. */
  async #follow() {
    const { generation } = this;
    this.readAt = Infinity;
    try {
      const data = await this.access.read();
      if (!this.data) this.status = { level: "", text: "" };
      if (!this.isEdited && generation === this.generation && !isSame(data, this.data)) this.data = data;
    } catch (error) {
      if (!this.data) this.status = { level: "bad", text: describeFailure(error) };
    }
    this.readAt = performance.now();
    this.changed();
  }

  /** @param {Data | null} edited The data to save, or null to discard what was typed. */
  async #finish(edited) {
    this.isBusy = true;
    this.changed();
    try {
      const isOutdated = edited && (await this.#write(edited));
      const present = await this.access.read();
      const merged = isOutdated ? this.access.merge?.(edited, present) : undefined;
      const status = merged
        ? {
            level: "warn",
            text: `${t("form.not_saved")} ${t("form.changed_elsewhere", { changes: merged.changes.join("; ") })}`,
          }
        : { level: "good", text: edited ? t("form.saved") : "" };
      Object.assign(this, { data: merged?.data ?? present, isEdited: Boolean(merged), status });
      this.generation += 1;
    } catch (error) {
      this.status = { level: "bad", text: describeFailure(error) };
    }
    this.isBusy = false;
    this.changed();
  }

  /**
   * Returns true if the server has a newer version, and has saved nothing.
   * @param {Data} edited
   */
  #write(edited) {
    return this.access.write(edited).then(
      () => false,
      error => (error.problem?.status === OUTDATED && Boolean(this.access.merge)) || Promise.reject(error),
    );
  }

  /** @param {(data: Data) => unknown} drawFields */
  draw(drawFields) {
    if (performance.now() > this.readAt + READ_MS && !this.isEdited && !this.isBusy) this.#follow();
    this.#drawn = this.data;
    const save = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (!this.isBusy) this.#finish(this.data);
    };
    return h(
      "form.panel",
      { key: this.name, name: this.name, onsubmit: save },
      h("h2", {}, t(this.name)),
      h("div", { key: this.generation, inert: this.isBusy }, this.data ? drawFields(this.data) : null),
      h(
        "div.row",
        { key: "save" },
        h("button.main", { type: "submit", disabled: !this.isEdited || this.isBusy }, t("form.save")),
        this.isEdited && h("button", { type: "button", onclick: () => this.#finish(null) }, t("editor.discard")),
        h("span", { key: "status", role: "status", class: this.status.level }, this.status.text),
      ),
    );
  }
}
