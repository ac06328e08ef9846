// The order form for the counter. The pages of kitchens and of the main backend both use it.

/** @import { HoursView, OfferView, OrderView, Price } from "kitchen-api" */
/** @import { Order } from "../data.js" */
/** @import { Edit } from "./change.js" */
/** @import { Menu, ReadConflicts } from "./conflicts.js" */
/** @import { Guard } from "./guard.js" */

import { Addendum } from "../addendum.js";
import { drawContactFields, drawField, ignoreEnter, readDestination } from "../contact.js";
import { h, loadStyles } from "../dom.js";
import { explainFailure } from "../failure.js";
import { followOrder, rememberOrder } from "../reads.js";
import { t } from "../text.js";
import { DRAFTS } from "../token.js";
import { formatTime, formatTotal, nameOrder } from "../words.js";
import { fromLocal, toLocal } from "../zone.js";
import { Change } from "./change.js";
import { Conflicts, estimateConflicts } from "./conflicts.js";
import { DishList } from "./dishes.js";
import { Draft } from "./draft.js";
import { Line, countItems } from "./line.js";
import { drawReceipt } from "./receipt.js";
import { drawWishes } from "./wishes.js";

await loadStyles("counter.css");

/** @typedef {(path: string, options?: any) => Promise<{ json: any }>} Ask */

export class Counter {
  /** @type {Order | null} The order that was placed last, as long as its receipt is shown. */
  receipt = null;
  /** @type {Change | null} */
  change = null;
  /** Grows with each new draft, whose fields start empty. */
  drafts = 0;

  /**
   * @param {Ask} ask Sends a request.
   * @param {() => void} changed Redraws the page.
   * @param {{ kitchen?: string, readConflicts?: ReadConflicts }} options Head office has a draft for each kitchen.
   */
  constructor(ask, changed, { kitchen = "", readConflicts = estimateConflicts }) {
    this.ask = ask;
    this.changed = changed;
    this.conflicts = new Conflicts(readConflicts, changed);
    this.draft = new Draft(DRAFTS + kitchen, this);
    this.dishes = new DishList(offer => this.add(offer), changed, this.conflicts);
  }

  /**
   * Another side of the same kind only raises its number. Each pizza gets its own line, because it may get its own toppings.
   * @param {OfferView} offer
   */
  add(offer) {
    const { lines, guard } = this.change ?? this.draft,
      same = offer.kind && lines.find(line => line.offer.recipe === offer.recipe && line.isPlain);
    if (same) same.count += 1;
    else lines.push(new Line(offer));
    Line.selected = lines.slice(-1).find(line => !same && line.hasChoices) ?? null;
    this.receipt = null;
    // The toppings need its room.
    guard.isPicking = false;
    this.changed();
    if (!same) setTimeout(() => document.querySelector(".cart")?.scrollTo({ top: 1e6 }), 200);
  }

  /**
   * @param {Menu | undefined} menu
   * @param {HoursView | undefined | null} hours
   * @param {Edit | null} [edit] With an edit, the basket changes that order instead of placing a new one.
   */
  draw(menu, hours, edit = null) {
    this.conflicts.followMenu(menu);
    if (this.change?.edit !== edit) this.change = edit && menu ? new Change(edit, this) : null;
    this.change?.follow();
    if (!this.draft.isBusy) this.draft.followMenu(this.conflicts.offers);
    this.draft.store();
    const { lines, isBusy, guard } = this.change ?? this.draft,
      top = document.querySelector(".counter")?.getBoundingClientRect().top ?? 0;
    this.conflicts.followAllergy(guard.avoid);
    const allergy = { button: this.drawAllergyButton(guard), panel: guard.drawPanel() };
    const selected = lines.find(line => line === Line.selected);
    const countChosen = (/** @type {string} */ recipe) =>
      countItems(lines.filter(line => line.offer.recipe === recipe));
    return [
      hours?.opens_at
        ? h("p.warn.opens", { key: "opens" }, t("counter.opens", { time: formatTime(hours.opens_at) }))
        : false,
      h(
        "div.counter",
        { key: "counter", style: { "--top": `${Math.round(top + scrollY)}px` } },
        h("h2.unseen", {}, t("counter.menu")),
        this.dishes.draw(
          menu,
          countChosen,
          isBusy,
          allergy,
          selected && drawWishes(selected, this.conflicts, this.changed),
        ),
        this.change?.draw() ?? (this.receipt ? this.drawReceipt(followOrder(this.receipt)) : this.drawBasket()),
      ),
    ];
  }

  /**
   * Beside a receipt, the button says that it is not about that order.
   * @param {Guard} guard
   */
  drawAllergyButton(guard) {
    const onclick = () => {
      guard.isPicking = !guard.isPicking;
      this.receipt = null;
      this.changed();
    };
    return h(
      "button.allergy-button",
      { key: "allergy", class: guard.avoid.length > 0 && "on", "aria-expanded": String(guard.isPicking), onclick },
      t(this.receipt && !this.change ? "allergy.button_next" : "allergy.button"),
    );
  }

  /** @param {Order} order */
  drawReceipt(order) {
    const close = () => {
      this.receipt = null;
      this.changed();
    };
    return drawReceipt(order, close, () => new Addendum(order, this.ask, rememberOrder));
  }

  /** The next order gets a new ID, so that it can't pass as a retry of this one. */
  clear() {
    sessionStorage.removeItem(this.draft.key);
    this.draft = new Draft(this.draft.key, this);
    this.drafts += 1;
    this.changed();
  }

  drawBasket() {
    const { draft } = this,
      { lines, guard, fields } = draft,
      count = countItems(lines);
    const on = (/** @type {() => unknown} */ edit) => () => {
      edit();
      this.changed();
    };
    const set = (/** @type {string} */ name, /** @type {string} */ value) => on(() => (fields[name] = value))();
    const today = toLocal(Date.now()).slice(0, 10);
    const [name, ...contact] = drawContactFields(fields, set);
    const isComplete = count > 0 && guard.permits(lines) && !draft.quoted;
    return h(
      "form.panel.basket",
      {
        key: `basket ${this.drafts}`,
        inert: draft.isBusy,
        class: draft.isOpen && "open",
        onkeydown: ignoreEnter,
        onsubmit: (/** @type {SubmitEvent} */ event) => this.place(event),
      },
      h(
        "div.row",
        {},
        h("h2", {}, t("counter.order")),
        !draft.isEmpty &&
          h("button.quiet.end", { key: "clear", type: "button", onclick: () => this.clear() }, t("counter.clear")),
        h(
          "button.quiet.end.unfold",
          { type: "button", "aria-expanded": String(draft.isOpen), onclick: on(() => (draft.isOpen = !draft.isOpen)) },
          t(draft.isOpen ? "dialog.close" : "counter.show"),
        ),
      ),
      guard.drawCart(lines),
      count === 0 && h("p.soft.cart", { key: "empty" }, t("counter.empty")),
      h(
        "div.guest-fields",
        { key: "fields" },
        name,
        drawField("time", fields, set, { type: "time" }),
        contact,
        fields.time
          ? drawField("date", { date: today, ...fields }, set, { type: "date", min: today, required: true })
          : false,
      ),
      guard.drawOverride(lines),
      draft.quoted &&
        h(
          "div.row.repriced",
          { key: "repriced" },
          h(
            "p.warn",
            { role: "alert" },
            t("counter.repriced", { before: draft.quoted, now: formatTotal(draft.total) }),
          ),
          h(
            "button",
            { type: "button", "data-tap": draft.quoted, onclick: on(() => (draft.quoted = "")) },
            t("counter.told"),
          ),
        ),
      draft.fault && h("p.bad", { key: "fault", role: "alert" }, draft.fault),
      h(
        "button.main",
        { key: "place", type: "submit", disabled: draft.isBusy || !isComplete },
        [t("counter.place", { count }), formatTotal(draft.total)].filter(Boolean).join(" · "),
      ),
    );
  }

  /** @param {SubmitEvent} event */
  async place(event) {
    event.preventDefault();
    const { draft } = this,
      { guest_name, phone, note, time, date = toLocal(Date.now()).slice(0, 10) } = draft.fields;
    const readyAt = time ? fromLocal(date, time) : undefined;
    if (readyAt && !(readyAt.getTime() > Date.now())) {
      draft.fault = t("counter.time_passed");
      return this.changed();
    }
    const allergy = draft.guard.readFields(draft.lines, /** @type {HTMLFormElement} */ (event.target));
    Object.assign(draft, { isBusy: Boolean(allergy), fault: allergy ? "" : t("problem.allergen-conflict") });
    this.changed();
    if (!allergy) return undefined;
    const path = draft.prepareSending();
    try {
      const { actor, ...fields } = allergy;
      const items = draft.lines.map(line => line.toItem());
      const details = { guest_name, phone, note, ready_at: readyAt?.toISOString(), ...readDestination(draft.fields) };
      const body = { ...details, items, expected_total: draft.total, ...fields };
      const { json: placed } = await this.ask(path, { method: "PUT", body, actor, limitMs: 15_000 });
      rememberOrder(placed);
      this.receipt = placed;
      this.clear();
    } catch (error) {
      draft.guard.noteRefusal(draft.lines, error);
      Object.assign(draft, { fault: await this.explain(/** @type {any} */ (error), path), isBusy: false });
    }
    return this.changed();
  }

  /**
   * @param {{ status: number, problem?: { type: string, status: number, detail: string, total?: Price } }} error
   * @param {string} path
   */
  async explain(error, path) {
    if (error.problem?.total) {
      this.draft.takeTotal(error.problem.total);
      return "";
    }
    if (!/:(idempotency-key-reused|order-ended)$/.test(error.problem?.type ?? ""))
      return explainFailure(error, "counter.retry");
    // An earlier request had no response, but placed a different order. Staff must decide whether this one is needed too.
    /** @type {OrderView | undefined} */
    const earlier = (await this.ask(path).catch(() => null))?.json;
    if (!earlier) return t("counter.retry");
    this.draft.sentAs = "";
    const dishes = earlier.items.map(
      (item, n) => earlier.lines?.[n]?.title ?? (typeof item === "string" ? item : item.recipe),
    );
    return t("counter.earlier", { order: nameOrder(earlier), dishes: dishes.join(", ") });
  }
}
