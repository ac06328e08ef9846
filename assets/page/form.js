// A form that reads its data when it is opened, and saves it with one button.

import { h } from "./dom.js";
import { describeFailure } from "./failure.js";
import { t } from "./text.js";

/** After a longer pause between two drawings, the view has been opened again. */
const REOPENED_MS = 2_000;

/** @template Data */
export class Form {
  /** @type {Data | null} */
  data = null;
  /** Grows whenever the fields must show the data afresh. */
  generation = 0;
  isEdited = false;
  isBusy = false;
  drawnAt = -Infinity;
  status = { level: "", text: "" };

  /**
   * @param {string} name The key of the title.
   * @param {() => Promise<Data>} read
   * @param {(data: Data) => Promise<unknown>} write
   * @param {() => void} changed Asks for a redraw.
   */
  constructor(name, read, write, changed) {
    this.name = name;
    this.read = read;
    this.write = write;
    this.changed = changed;
  }

  /** @param {boolean} [isStructural] True if fields have been added or removed. */
  noteEdit(isStructural = false) {
    Object.assign(this, {
      isEdited: true,
      status: { level: "", text: "" },
      generation: this.generation + Number(isStructural),
    });
    this.changed();
  }

  /** @param {Data | null} edited The data to save first. */
  async refresh(edited) {
    this.isBusy = true;
    try {
      if (edited) await this.write(edited);
      Object.assign(this, {
        data: await this.read(),
        isEdited: false,
        generation: this.generation + 1,
        status: { level: "good", text: edited ? t("form.saved") : "" },
      });
    } catch (error) {
      this.status = { level: "bad", text: describeFailure(error) };
    }
    this.isBusy = false;
    this.changed();
  }

  /** @param {(data: Data) => unknown} drawFields */
  draw(drawFields) {
    if (performance.now() - this.drawnAt > REOPENED_MS && !this.isEdited && !this.isBusy) this.refresh(null);
    this.drawnAt = performance.now();
    const save = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (!this.isBusy) this.refresh(this.data);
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
        (this.isEdited || !this.data) &&
          h(
            "button",
            { type: "button", onclick: () => this.refresh(null) },
            t(this.data ? "editor.discard" : "page.reload"),
          ),
        h("span", { key: "status", role: "status", class: this.status.level }, this.status.text),
      ),
    );
  }
}
