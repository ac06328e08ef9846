// The basket while it changes an existing order. It sends only what was changed, and never overwrites a change from elsewhere.

/** @import { OfferView, OrderView } from "kitchen-api" */
/** @import { Order } from "../allergy.js" */
/** @import { Conflicts } from "./conflicts.js" */
/** @import { Ask } from "./form.js" */

import { appendNote, isSame } from "../addendum.js";
import { describeAllergy } from "../allergy.js";
import { h } from "../dom.js";
import { explainFailure } from "../failure.js";
import { listAvoided } from "../items.js";
import { t } from "../text.js";
import { drawNotes } from "../ticket.js";
import { nameOrder } from "../words.js";
import { fromLocal, toLocal } from "../zone.js";
import { Guard } from "./guard.js";
import { KeptLine } from "./kept.js";
import { countItems, formatTotal } from "./line.js";

/** @typedef {{ order: OrderView & Order, close: () => void }} Edit */

/**
 * Returns a time as the values of a date input and a time input.
 * @param {string | number | null | undefined} time
 */
function splitTime(time) {
  const local = toLocal(new Date(time ?? Date.now()).getTime());
  return { date: local.slice(0, 10), time: time ? local.slice(11, 16) : "" };
}

export class Change {
  isBusy = false;
  fault = "";

  /**
   * @param {Edit} edit
   * @param {OfferView[]} offers
   * @param {{ ask: Ask, changed: () => void, conflicts: Conflicts }} page
   */
  constructor(edit, offers, page) {
    const { order } = edit;
    this.edit = edit;
    this.page = page;
    this.guard = new Guard(page, { fixed: order.allergy?.avoid });
    /** @type {import("./line.js").Line[]} */
    this.lines = order.items.map((_, n) => new KeptLine(order, n, offers));
    for (const [n, own] of listAvoided(order).entries())
      this.lines[n].exempt = this.guard.avoid.filter(tag => !own.includes(tag));
    this.wasSplit = this.lines.some(line => line.exempt.length > 0);
    this.before = { staff_note: "", ...splitTime(order.ready_at) };
    this.fields = { ...this.before };
  }

  draw() {
    const {
        lines,
        fields,
        edit: { order, close },
        page: { changed },
      } = this,
      hasStarted = order.status !== "ACCEPTED";
    const field = (/** @type {keyof typeof fields} */ name, /** @type {object} */ more) =>
      h(
        "label.field",
        { key: name },
        t(`counter.${name}`),
        h("input", {
          name,
          autocomplete: "off",
          value: this.before[name],
          disabled: hasStarted && name !== "staff_note",
          oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => {
            fields[name] = target.value.trim();
            changed();
          },
          ...more,
        }),
      );
    return h(
      "form.panel.basket.open.changing",
      {
        key: `change ${order.id}`,
        inert: this.isBusy,
        onsubmit: (/** @type {SubmitEvent} */ event) => {
          event.preventDefault();
          this.save(/** @type {HTMLFormElement} */ (event.target));
        },
      },
      h(
        "div.row",
        {},
        h("h2", {}, t("counter.change", { order: nameOrder(order) })),
        h("button.quiet.end", { type: "button", onclick: close }, t("dialog.cancel")),
      ),
      this.guard.drawCart(lines),
      h("div", { key: "notes" }, drawNotes(describeAllergy(order))),
      h(
        "div.guest-fields",
        { key: "fields" },
        field("staff_note", { maxlength: 300 }),
        field("time", { type: "time" }),
        fields.time && field("date", { type: "date", required: true }),
      ),
      hasStarted && h("small.soft", { key: "started" }, t("counter.order_started")),
      this.guard.drawOverride(lines),
      this.fault && h("p.bad", { key: "fault", role: "alert" }, this.fault),
      h(
        "button.main",
        { key: "save", type: "submit", disabled: this.isBusy || countItems(lines) === 0 || !this.guard.permits(lines) },
        [t("counter.save"), formatTotal(lines)].filter(Boolean).join(" · "),
      ),
    );
  }

  /** @param {HTMLFormElement} form */
  async save(form) {
    Object.assign(this, { isBusy: true, fault: "" });
    this.page.changed();
    this.fault = await this.#send(form).catch(error => {
      this.guard.noteRefusal(this.lines, error);
      return explainFailure(error);
    });
    this.isBusy = false;
    if (!this.fault) this.edit.close();
    this.page.changed();
  }

  /**
   * Returns the reason why nothing was sent, or an empty text.
   * @param {HTMLFormElement} form
   */
  async #send(form) {
    const {
        fields,
        before,
        edit: { order },
        page: { ask },
      } = this,
      path = `/v1/orders/${order.id}`,
      items = this.lines.map(line => line.toItem());
    const isMoved = fields.time !== before.time || (Boolean(fields.time) && fields.date !== before.date),
      readyAt = fields.time ? fromLocal(fields.date, fields.time) : null;
    if (isMoved && readyAt && !(readyAt.getTime() > Date.now())) return t("counter.time_passed");
    const allergy = this.guard.readFields(this.lines, form, this.wasSplit);
    if (!allergy) return t("problem.allergen-conflict");
    const { actor, ...details } = { ...allergy, ...(isMoved && { ready_at: readyAt?.toISOString() ?? null }) };
    if (isSame(details, {}) && !fields.staff_note) {
      await ask(`${path}/items`, { method: "PUT", body: { items, previous_items: order.items }, limitMs: 15_000 });
      return "";
    }
    // This route has no `previous_items`, and a note that was added elsewhere may name an allergy.
    const { json: now } = await ask(path);
    const summarize = (/** @type {Order} */ own) => [own.items, own.note, own.ready_at, own.allergy, listAvoided(own)];
    if (!isSame(summarize(now), summarize(order))) return t("counter.changed_elsewhere");
    // The order may be ready by now. It then still takes an allergy or a note, but no other items.
    const hasOtherItems = items.length !== order.items.length || this.lines.some(line => line.isNew);
    const body = {
      ...((hasOtherItems || "avoid_by_item" in details) && { items }),
      ...details,
      ...appendNote(now, fields.staff_note),
    };
    await ask(path, { method: "PATCH", body, actor, limitMs: 15_000 });
    return "";
  }
}
