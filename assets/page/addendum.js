// The dialog that adds an allergy or a note to an order until its hand-out. It never removes either, and never accepts a conflict.

/** @import { Order } from "./allergy.js" */

import { drawPicker, toggleTag } from "./allergy.js";
import { h } from "./dom.js";
import { openModal } from "./modal.js";
import { explainFailure } from "./failure.js";
import { t } from "./text.js";
import { nameOrder } from "./words.js";

const SEPARATOR = " · ";
const ANSWER_MS = 10_000;
const POLL_MS = 250;

export class Addendum {
  /** @type {string[]} */
  added = [];
  note = "";
  isBusy = false;
  fault = "";

  /**
   * Opens the dialog.
   * @param {Order} order
   * @param {(path: string, options?: any) => Promise<{ json: any }>} ask Sends a request.
   * @param {(order: Order) => void} [saved] Receives the changed order.
   */
  constructor(order, ask, saved) {
    this.order = order;
    this.ask = ask;
    this.saved = saved;
    this.modal = openModal("addendum", t("orders.one", { order: nameOrder(order) }));
    this.#update({});
  }

  /** @param {Partial<Addendum>} change */
  #update(change) {
    const { order, added, note, isBusy, fault, modal } = Object.assign(this, change);
    modal.draw(
      h(
        "form",
        {
          inert: isBusy,
          onsubmit: (/** @type {SubmitEvent} */ event) => {
            event.preventDefault();
            this.#save();
          },
        },
        h("p", {}, t("allergy.avoids")),
        drawPicker(added, order.allergy?.avoid ?? [], tag => this.#update({ added: toggleTag(added, tag) })),
        h("p.soft", {}, t("allergy.stays")),
        Boolean(order.note) && h("p", {}, t("ticket.order_note", order)),
        h(
          "label.field",
          { key: "note" },
          t("allergy.add_note"),
          h("input", {
            name: "note",
            maxlength: 3000,
            autocomplete: "off",
            oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) =>
              this.#update({ note: target.value.trim() }),
          }),
        ),
        order.status !== "ACCEPTED" && h("p.warn", { key: "labels" }, t("allergy.reprint")),
        fault && h("p.bad", { key: "fault", role: "alert" }, fault),
        h(
          "div.row",
          { key: "buttons" },
          h("button.main", { type: "submit", disabled: isBusy || (added.length === 0 && !note) }, t("counter.save")),
          h("button", { type: "button", onclick: modal.close }, t("dialog.cancel")),
        ),
      ),
    );
  }

  async #save() {
    this.#update({ isBusy: true, fault: "" });
    const fault = await this.#send().catch(explainFailure);
    if (fault) this.#update({ isBusy: false, fault });
    else this.modal.close();
  }

  /** Returns the reason why the kitchen may lack the addition, or an empty text. */
  async #send() {
    const path = `/v1/orders/${this.order.id}`;
    // Someone else may have written a note since the dialog opened.
    const { json: now } = await this.ask(path);
    if (now.status === "COLLECTED") return t("allergy.handed_out");
    const body = {
      ...(this.added.length > 0 && { avoid_allergens: this.added }),
      ...(this.note && { note: appendNote(now.note ?? "", this.note) }),
    };
    let { json: order } = await this.ask(path, { method: "PATCH", body, limitMs: 15_000 });
    const deadline = performance.now() + ANSWER_MS;
    while (isPending(order) && performance.now() < deadline) {
      await new Promise(resolve => setTimeout(resolve, POLL_MS));
      order = (await this.ask(path)).json;
    }
    if (isPending(order) || order.change_refused) return t("allergy.not_confirmed");
    this.saved?.(order);
    return "";
  }
}

/**
 * The main backend responds before the kitchen has the change.
 * @param {{ requested_items?: unknown[] | null, requested_allergens?: string[] }} order
 */
const isPending = order => Boolean(order.requested_items || order.requested_allergens?.length);

/**
 * A retry adds nothing.
 * @param {string} old
 * @param {string} added
 */
const appendNote = (old, added) =>
  (SEPARATOR + old).endsWith(SEPARATOR + added) ? old : [old, added].filter(Boolean).join(SEPARATOR);
