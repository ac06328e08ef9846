// The dialog that corrects an order's name, phone number, destination and note. It sends only what was typed, together with what it replaces.

/** @import { Order } from "../data.js" */

import { drawContactFields, readDestination } from "../contact.js";
import { h } from "../dom.js";
import { describeFailure } from "../failure.js";
import { ask } from "../link.js";
import { openModal } from "../modal.js";
import { followOrder, rememberOrder } from "../reads.js";
import { t, translate } from "../text.js";
import { nameOrder } from "../words.js";

const NAMES = /** @type {const} */ (["guest_name", "destination", "table", "phone", "note"]);

/** @typedef {Record<string, string>} Values */

/** @param {Order} order */
const readValues = order => Object.fromEntries(NAMES.map(name => [name, String(order[name] ?? "")]));

/**
 * Returns the named values in the form of a request.
 * @param {Values} values
 * @param {string[]} names
 */
function writeValues(values, names) {
  const pick = (/** @type {string} */ name) => (names.includes(name) ? values[name] : undefined);
  const isMoved = names.includes("destination") || names.includes("table");
  const contact = { guest_name: pick("guest_name"), phone: pick("phone"), ...(isMoved && readDestination(values)) };
  return { note: pick("note"), contact };
}

export class Correction {
  /** @type {Values} */
  typed = {};
  isBusy = false;
  fault = "";

  /**
   * Opens the dialog.
   * @param {Order} order
   */
  constructor(order) {
    this.order = order;
    rememberOrder(order);
    this.modal = openModal("correction", `${t("orders.correct")}: ${t("orders.one", { order: nameOrder(order) })}`);
    this.modal.follow(() => this.#draw());
  }

  #draw() {
    const { status } = followOrder(this.order);
    const [first, present] = [this.order, followOrder(this.order)].map(readValues);
    const names = NAMES.filter(name => name in this.typed && this.typed[name] !== present[name]);
    const set = (/** @type {string} */ name, /** @type {string} */ value) => {
      this.typed[name] = value;
      this.#draw();
    };
    const describe = (/** @type {string} */ name) => {
      const value =
        name === "destination" && present[name] ? translate("label.destination", present[name]) : present[name];
      return `${t(`counter.${name}`)}: ${value || "–"}`;
    };
    const changes = NAMES.filter(name => present[name] !== first[name] && !this.isBusy).map(describe);
    const onsubmit = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      this.#save({ ...writeValues({ ...present, ...this.typed }, names), previous: writeValues(present, names) });
    };
    const save = { type: "submit", "data-tap": JSON.stringify(present), disabled: this.isBusy || names.length === 0 };
    this.modal.draw(
      h(
        "form",
        { onsubmit },
        drawContactFields({ ...present, ...this.typed }, set),
        status !== "ACCEPTED" && h("p.soft", { key: "labels" }, t("allergy.reprint")),
        changes.length > 0 &&
          h("p.warn", { key: "others", role: "alert" }, t("form.changed_elsewhere", { changes: changes.join("; ") })),
        this.fault && h("p.bad", { key: "fault", role: "alert" }, this.fault),
        h(
          "div.row",
          { key: "buttons" },
          h("button.main", save, t("counter.save")),
          h("button", { type: "button", onclick: this.modal.close }, t("dialog.cancel")),
        ),
      ),
    );
  }

  /** @param {object} body */
  async #save(body) {
    Object.assign(this, { isBusy: true, fault: "" });
    this.#draw();
    try {
      const options = /** @type {object} */ ({ method: "PATCH", body, limitMs: 15_000 });
      rememberOrder((await ask(`/v1/orders/${this.order.id}`, options)).json);
      this.modal.close();
    } catch (error) {
      Object.assign(this, { isBusy: false, fault: describeFailure(error) });
    }
  }
}
