// The basket while it changes an existing order. It sends only what was changed, and never overwrites a change from elsewhere.

/** @import { Order } from "../data.js" */
/** @import { Conflicts } from "./conflicts.js" */
/** @import { Ask } from "./form.js" */

import { appendNote, isSame } from "../addendum.js";
import { describeAllergy } from "../allergy.js";
import { drawField, ignoreEnter } from "../contact.js";
import { h } from "../dom.js";
import { explainFailure } from "../failure.js";
import { listAvoided, listItems } from "../items.js";
import { followOrder, rememberOrder } from "../reads.js";
import { t } from "../text.js";
import { drawNotes } from "../ticket.js";
import { formatTotal, nameOrder } from "../words.js";
import { fromLocal, toLocal } from "../zone.js";
import { Guard } from "./guard.js";
import { KeptLine } from "./kept.js";
import { countItems, sumLines } from "./line.js";

/** @typedef {{ order: Order, close: () => void }} Edit */

/**
 * Returns a time as the values of a date input and a time input.
 * @param {string | number | null | undefined} time
 */
function splitTime(time) {
  const local = toLocal(new Date(time ?? Date.now()).getTime());
  return { date: local.slice(0, 10), time: time ? local.slice(11, 16) : "" };
}

/** @param {Order} order */
const summarize = order => [order.items, order.note, order.ready_at, order.allergy, listAvoided(order)];

export class Change {
  isBusy = false;
  fault = "";

  /** Says what another person has changed meanwhile. */
  news = "";
  /** @type {import("./line.js").Line[]} */
  lines = [];
  /** @type {Record<string, string>} */
  typed = {};

  /**
   * @param {Edit} edit
   * @param {{ ask: Ask, changed: () => void, conflicts: Conflicts }} page
   */
  constructor(edit, page) {
    this.edit = edit;
    this.page = page;
    this.order = edit.order;
    this.guard = new Guard(page, { fixed: this.order.allergy?.avoid });
    this.lines = this.#listLines(this.order);
  }

  get before() {
    return { staff_note: "", ...splitTime(this.order.ready_at) };
  }

  get fields() {
    return { ...this.before, ...this.typed };
  }

  /** @param {Order} order */
  #listLines(order) {
    const offers = [...this.page.conflicts.offers.values()];
    const findExempt = (/** @type {string[]} */ own) => (order.allergy?.avoid ?? []).filter(tag => !own.includes(tag));
    return listAvoided(order).map((own, n) =>
      Object.assign(new KeptLine(order, n, offers), { exempt: findExempt(own) }),
    );
  }

  /** Takes the menu's and the order's present state. The dishes that this screen has added, changed or removed stay that way. */
  follow() {
    for (const line of this.lines) line.followMenu(this.page.conflicts.offers);
    if (this.isBusy) return;
    const old = this.order;
    this.order = followOrder(old);
    const listStarted = (/** @type {Order} */ { pizzas }) => pizzas.map(({ state }) => state !== "QUEUED");
    const isChanged = !isSame(summarize(this.order), summarize(old));
    if (!isChanged && isSame(listStarted(this.order), listStarted(old))) return;
    const takeFrom = (/** @type {typeof this.lines} */ lines, /** @type {typeof this.lines[0]} */ like) => {
      const at = lines.findIndex(line => isSame(line.toItem(), like.toItem()));
      return at < 0 ? undefined : lines.splice(at, 1)[0];
    };
    const own = [...this.lines];
    /** @type {typeof this.lines} */
    const fresh = this.#listLines(this.order);
    const unmatched = [...fresh];
    for (const before of this.#listLines(old)) {
      const mine = takeFrom(own, before);
      const theirs = takeFrom(unmatched, before);
      if (theirs && !mine) fresh.splice(fresh.indexOf(theirs), 1);
      else if (theirs && mine && !isSame(mine.exempt, before.exempt)) theirs.exempt = mine.exempt;
    }
    // After a response that was lost, the other person's additions are this screen's own.
    this.lines = [...fresh, ...own.filter(line => !takeFrom(unmatched, line))];
    this.guard.fixed = this.order.allergy?.avoid ?? [];
    this.guard.added = this.guard.added.filter(tag => !this.guard.fixed.includes(tag));
    const dishes = listItems(this.order).map(({ title }) => title);
    if (isChanged) this.news = t("counter.changed_to", { dishes: dishes.join(", ") });
  }

  /** The items keep the prices at which they were ordered, so the menu gives the total only while it still has those. */
  #sumTotal() {
    const isCurrent = formatTotal(sumLines(this.#listLines(this.order))) === formatTotal(this.order.total);
    return isCurrent ? sumLines(this.lines) : undefined;
  }

  draw() {
    const { lines, fields, order } = this,
      { close } = this.edit,
      hasStarted = order.status !== "ACCEPTED";
    const set = (/** @type {string} */ name, /** @type {string} */ value) => {
      this.typed[name] = value;
      this.page.changed();
    };
    const field = (/** @type {string} */ name, /** @type {object} */ more) =>
      drawField(name, fields, set, { disabled: hasStarted && name !== "staff_note", ...more });
    return h(
      "form.panel.basket.open.changing",
      {
        key: `change ${order.id}`,
        inert: this.isBusy,
        onkeydown: ignoreEnter,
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
      this.news && h("p.warn", { key: "news", role: "alert" }, this.news),
      this.fault && h("p.bad", { key: "fault", role: "alert" }, this.fault),
      h(
        "button.main",
        {
          key: "save",
          type: "submit",
          "data-tap": Boolean(this.news) && JSON.stringify(summarize(order)),
          disabled: this.isBusy || countItems(lines) === 0 || !this.guard.permits(lines),
        },
        [t("counter.save"), formatTotal(this.#sumTotal())].filter(Boolean).join(" · "),
      ),
    );
  }

  /** @param {HTMLFormElement} form */
  async save(form) {
    Object.assign(this, { isBusy: true, fault: "" });
    this.page.changed();
    this.fault = await this.#send(form).catch(error => {
      this.guard.noteRefusal(this.lines, error);
      return error.problem?.detail?.includes("previous") ? t("counter.check_again") : explainFailure(error);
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
        order,
        page: { ask },
      } = this,
      path = `/v1/orders/${order.id}`,
      items = this.lines.map(line => line.toItem());
    const isMoved = fields.time !== before.time || (Boolean(fields.time) && fields.date !== before.date),
      readyAt = fields.time ? fromLocal(fields.date, fields.time) : null;
    if (isMoved && readyAt && !(readyAt.getTime() > Date.now())) return t("counter.time_passed");
    const wasSplit = this.#listLines(order).some(line => line.exempt.length > 0);
    const allergy = this.guard.readFields(this.lines, form, wasSplit);
    if (!allergy) return t("problem.allergen-conflict");
    const { actor, ...details } = { ...allergy, ...(isMoved && { ready_at: readyAt?.toISOString() ?? null }) };
    if (isSame(details, {}) && !fields.staff_note) {
      await ask(`${path}/items`, { method: "PUT", body: { items, previous_items: order.items }, limitMs: 15_000 });
      return "";
    }
    // `previous` does not cover the allergy, or the time.
    const { json: now } = await ask(path);
    rememberOrder(now);
    if (!isSame(summarize(now), summarize(order))) return t("counter.check_again");
    // The order may be ready by now. It then still takes an allergy or a note, but no other items.
    const hasOtherItems = items.length !== order.items.length || this.lines.some(line => line.isNew);
    const body = {
      ...((hasOtherItems || "avoid_by_item" in details) && { items }),
      ...details,
      ...appendNote(now, fields.staff_note),
      previous: { items: order.items },
    };
    await ask(path, { method: "PATCH", body, actor, limitMs: 15_000 });
    return "";
  }
}
