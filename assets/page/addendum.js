// The dialog that adds an allergy or a staff note to an order until its hand-out, and says which dishes are for someone else.
// It never removes an allergy or a note, and never accepts a conflict.

/** @import { Order } from "./allergy.js" */

import { describeAllergy, drawOthersButton, drawPicker, toggleTag } from "./allergy.js";
import { h } from "./dom.js";
import { listAvoided, listItems, placeBands, spreadAllergy } from "./items.js";
import { openModal } from "./modal.js";
import { explainFailure } from "./failure.js";
import { t } from "./text.js";
import { drawAllergy, drawNote, drawNotes } from "./ticket.js";
import { describeChoice, nameOrder } from "./words.js";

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
    const avoid = order.allergy?.avoid ?? [];
    /** For each item, the allergens that it need not avoid. */
    this.exempt = listAvoided(order).map(own => avoid.filter(tag => !own.includes(tag)));
    this.modal = openModal("addendum", t("orders.one", { order: nameOrder(order) }));
    this.#update({});
  }

  get #avoid() {
    return [...(this.order.allergy?.avoid ?? []), ...this.added];
  }

  #listAvoided() {
    return spreadAllergy(
      this.#avoid,
      this.exempt.map(exempt => this.#avoid.filter(tag => !exempt.includes(tag))),
    );
  }

  /** Returns false if adding the new allergens to every dish is the whole change. */
  #isReassigned() {
    return !isSame(
      this.#listAvoided(),
      listAvoided(this.order).map(own => [...own, ...this.added]),
    );
  }

  #drawDishes() {
    const { dishes } = placeBands(this.#avoid, this.#listAvoided());
    const draw = (/** @type {import("./items.js").NamedItem} */ item, /** @type {number} */ n) =>
      h(
        "li.row",
        {},
        h(
          "span.ticket-dish",
          {},
          h("b.ticket-title", {}, [item.title, item.size].filter(Boolean).join(", ")),
          item.options.map((option, at) => h("span", {}, describeChoice(item.optionNames[at] ?? option.id, option))),
          item.note && drawNote("ticket.note", item.note),
          drawAllergy(dishes[n]),
        ),
        drawOthersButton(this.#avoid, this.exempt[n], own => this.#update({ exempt: this.exempt.with(n, own) })),
      );
    return dishes.length > 1 && this.#avoid.length > 0 && h("ul", { key: "dishes" }, listItems(this.order).map(draw));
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
        this.#drawDishes(),
        h("div", { key: "notes" }, drawNotes(describeAllergy(order))),
        h(
          "label.field",
          { key: "note" },
          t("allergy.add_note"),
          h("input", {
            name: "staff_note",
            maxlength: 300,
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
          h(
            "button.main",
            { type: "submit", disabled: isBusy || (added.length === 0 && !note && !this.#isReassigned()) },
            t("counter.save"),
          ),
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
    const { json: now } = await this.ask(path);
    if (now.status === "COLLECTED") return t("allergy.handed_out");
    const isReassigned = this.#isReassigned();
    const isOutdated = !isSame([now.items, listAvoided(now)], [this.order.items, listAvoided(this.order)]);
    if (isReassigned && isOutdated) return t("counter.changed_elsewhere");
    const body = {
      ...(isReassigned
        ? { items: now.items, avoid_by_item: this.#listAvoided() }
        : this.added.length > 0 && { avoid_allergens: this.added }),
      ...appendNote(now, this.note),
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
 * Returns the field that adds a staff note. A retry adds nothing.
 * @param {Order} order
 * @param {string} note
 */
export const appendNote = (order, note) => (note && order.staff_notes?.at(-1) !== note ? { staff_note: note } : {});

export const isSame = (/** @type {unknown} */ a, /** @type {unknown} */ b) => JSON.stringify(a) === JSON.stringify(b);
