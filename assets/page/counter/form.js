// The order form for the counter. The pages of kitchens and of the main backend both use it.

/** @import { GuestLink, OfferView, OrderView } from "kitchen-api" */
/** @import { Order } from "../allergy.js" */
/** @import { Edit } from "./change.js" */
/** @import { ReadConflicts } from "./conflicts.js" */

import { Addendum } from "../addendum.js";
import { describeAllergy } from "../allergy.js";
import { h, loadStyles } from "../dom.js";
import { explainFailure } from "../failure.js";
import { listItems } from "../items.js";
import { ALLERGENS } from "../statement.js";
import { t } from "../text.js";
import { drawAllergy, drawDishBands, drawNotes } from "../ticket.js";
import { drawOrderId } from "../token.js";
import { formatTime, nameOrder } from "../words.js";
import { fromLocal, toLocal } from "../zone.js";
import { Change } from "./change.js";
import { Conflicts, estimateConflicts } from "./conflicts.js";
import { DishList } from "./dishes.js";
import { Guard } from "./guard.js";
import { drawHandoverFields, readHandover } from "./handover.js";
import { Line, countItems, formatTotal } from "./line.js";
import { drawWishes } from "./wishes.js";

await loadStyles("counter.css");

const PRIVATE_HOST =
  /^(localhost|[^.]+|.*\.(local|lan|internal|home\.arpa)|(10|127|192\.168|172\.(1[6-9]|2\d|3[01]))(\.\d+)+)$/;
const PENDING = `brigade-order${location.pathname}`;
const ALLERGY = `brigade-allergy${location.pathname}`;

/** @typedef {(path: string, options?: any) => Promise<{ json: any }>} Ask */

/**
 * The ID is kept until the order is confirmed, even across a reload, so that a retry can't place it twice. The allergy is kept as long.
 * @param {ConstructorParameters<typeof Guard>[0]} page
 */
function startDraft(page) {
  const added = sessionStorage
    .getItem(ALLERGY)
    ?.split(",")
    .filter(tag => ALLERGENS.includes(tag));
  const guard = new Guard(page, { added, store: tags => sessionStorage.setItem(ALLERGY, tags.join()) });
  return {
    id: sessionStorage.getItem(PENDING) ?? drawOrderId(),
    lines: /** @type {Line[]} */ ([]),
    guard,
    time: "",
    destination: "",
    isOpen: false,
    isBusy: false,
    fault: "",
  };
}

/**
 * Returns a function that draws the form for a menu. With an edit, the basket changes that order instead of placing a new one.
 * @param {Ask} ask Sends a request.
 * @param {() => void} changed Redraws the page.
 * @param {ReadConflicts} [readConflicts]
 */
export function createCounter(ask, changed, readConflicts = estimateConflicts) {
  const counter = new Counter(ask, changed, readConflicts);
  return (
    /** @type {{ items: OfferView[], sold_out?: OfferView[] } | undefined} */ menu,
    /** @type {Edit | null} */ edit = null,
  ) => counter.draw(menu, edit);
}

class Counter {
  /** @type {{ order: Order, link?: GuestLink, isLocal: boolean, total: string } | null} */
  receipt = null;
  /** @type {Change | null} */
  change = null;

  /**
   * @param {Ask} ask
   * @param {() => void} changed
   * @param {ReadConflicts} readConflicts
   */
  constructor(ask, changed, readConflicts) {
    this.ask = ask;
    this.changed = changed;
    this.conflicts = new Conflicts(readConflicts, changed);
    this.draft = startDraft({ conflicts: this.conflicts, changed });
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
   * @param {{ items: OfferView[], sold_out?: OfferView[] } | undefined} menu
   * @param {Edit | null} edit
   */
  draw(menu, edit) {
    if (this.change?.edit !== edit)
      this.change = edit && menu ? new Change(edit, [...menu.items, ...(menu.sold_out ?? [])], this) : null;
    const { lines, isBusy, guard } = this.change ?? this.draft,
      top = document.querySelector(".counter")?.getBoundingClientRect().top ?? 0;
    this.conflicts.follow(menu, guard.avoid);
    const allergy = { button: this.drawAllergyButton(guard), panel: guard.drawPanel() };
    const selected = lines.find(line => line === Line.selected);
    const countChosen = (/** @type {string} */ recipe) =>
      countItems(lines.filter(line => line.offer.recipe === recipe));
    return [
      h(
        "div.counter",
        { style: { "--top": `${Math.round(top + scrollY)}px` } },
        h("h2.unseen", {}, t("counter.menu")),
        this.dishes.draw(
          menu,
          countChosen,
          isBusy,
          allergy,
          selected && drawWishes(selected, this.conflicts, this.changed),
        ),
        this.change?.draw() ??
          (this.receipt
            ? drawReceipt(
                this.receipt,
                () => {
                  this.receipt = null;
                  this.changed();
                },
                () => this.amendReceipt(),
              )
            : this.drawBasket()),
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

  amendReceipt() {
    const { receipt } = this;
    if (receipt)
      new Addendum(receipt.order, this.ask, order => {
        receipt.order = order;
        this.changed();
      });
  }

  /**
   * Forgets a guest who has left without ordering. The next order gets a new ID, so that it can't pass as a retry of theirs.
   * @param {HTMLFormElement | null} form
   */
  clear(form) {
    form?.reset();
    sessionStorage.removeItem(PENDING);
    sessionStorage.removeItem(ALLERGY);
    this.draft = startDraft(this);
    this.changed();
  }

  drawBasket() {
    const { guard } = this.draft;
    const { draft } = this,
      { lines } = draft,
      count = countItems(lines);
    const field = (/** @type {string} */ name, /** @type {object} */ more) =>
      h("label.field", { key: name }, t(`counter.${name}`), h("input", { name, autocomplete: "off", ...more }));
    const today = toLocal(Date.now()).slice(0, 10);
    return h(
      "form.panel.basket",
      {
        key: "basket",
        inert: draft.isBusy,
        class: draft.isOpen && "open",
        onsubmit: (/** @type {SubmitEvent} */ event) => this.place(event),
      },
      h(
        "div.row",
        {},
        h("h2", {}, t("counter.order")),
        guard.avoid.length > 0 &&
          h(
            "button.quiet.end",
            {
              key: "clear",
              type: "button",
              onclick: (/** @type {{ target: HTMLButtonElement }} */ { target }) => this.clear(target.form),
            },
            t("counter.clear"),
          ),
        h(
          "button.quiet.end.unfold",
          {
            type: "button",
            "aria-expanded": String(draft.isOpen),
            onclick: () => {
              draft.isOpen = !draft.isOpen;
              this.changed();
            },
          },
          t(draft.isOpen ? "dialog.close" : "counter.show"),
        ),
      ),
      guard.drawCart(lines),
      count === 0 && h("p.soft.cart", { key: "empty" }, t("counter.empty")),
      h(
        "div.guest-fields",
        { key: "fields" },
        field("guest_name", { maxlength: 100 }),
        field("time", {
          type: "time",
          oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => {
            draft.time = target.value;
            this.changed();
          },
        }),
        drawHandoverFields(draft, field, this.changed),
        field("note", { maxlength: 3000 }),
        draft.time && field("date", { type: "date", value: today, min: today, required: true }),
      ),
      guard.drawOverride(lines),
      draft.fault && h("p.bad", { key: "fault", role: "alert" }, draft.fault),
      h(
        "button.main",
        { key: "place", type: "submit", disabled: draft.isBusy || count === 0 || !guard.permits(lines) },
        [t("counter.place", { count }), formatTotal(lines)].filter(Boolean).join(" · "),
      ),
    );
  }

  /** @param {SubmitEvent} event */
  async place(event) {
    event.preventDefault();
    const { draft } = this,
      { guest_name, note, time, date } = Object.fromEntries(
        new FormData(/** @type {HTMLFormElement} */ (event.target)),
      );
    const path = `/v1/orders/${draft.id}`,
      readyAt = time ? fromLocal(date, time) : undefined;
    if (readyAt && !(readyAt.getTime() > Date.now())) {
      draft.fault = t("counter.time_passed");
      return this.changed();
    }
    const handover = readHandover(/** @type {HTMLFormElement} */ (event.target));
    const allergy = draft.guard.readFields(draft.lines, /** @type {HTMLFormElement} */ (event.target));
    Object.assign(draft, { isBusy: Boolean(allergy), fault: allergy ? "" : t("problem.allergen-conflict") });
    this.changed();
    if (!allergy) return undefined;
    sessionStorage.setItem(PENDING, draft.id);
    try {
      const { actor, ...fields } = allergy;
      const body = {
        guest_name,
        note,
        ready_at: readyAt?.toISOString(),
        ...handover,
        items: draft.lines.map(line => line.toItem()),
        ...fields,
      };
      const { json: placed } = await this.ask(path, { method: "PUT", body, actor, limitMs: 15_000 });
      sessionStorage.removeItem(PENDING);
      sessionStorage.removeItem(ALLERGY);
      const link = await this.fetchLink(path);
      [this.draft, this.receipt] = [
        startDraft(this),
        { order: await this.awaitNumber(placed, path), ...link, total: formatTotal(draft.lines) },
      ];
    } catch (error) {
      draft.guard.noteRefusal(draft.lines, error);
      Object.assign(draft, { fault: await this.explain(/** @type {any} */ (error), path), isBusy: false });
    }
    return this.changed();
  }

  /**
   * A kitchen with `site.guest_url` returns a whole address. Otherwise, the link has this page's own, which guests may be unable to reach.
   * @param {string} path
   * @returns {Promise<{ link?: GuestLink, isLocal: boolean }>}
   */
  async fetchLink(path) {
    const read = async (/** @type {string} */ query) =>
      (await this.ask(`${path}/guest-link${query}`).catch(() => null))?.json;
    const link = await read("");
    if (!link?.url.startsWith("/")) return { link, isLocal: false };
    return {
      link: await read(`?base=${encodeURIComponent(new URL(".", location.href).href)}`),
      isLocal: PRIVATE_HOST.test(location.hostname),
    };
  }

  /**
   * The main backend learns an order's number from its kitchen, a moment after the order is placed.
   * @param {OrderView} order
   * @param {string} path
   */
  async awaitNumber(order, path) {
    let known = order;
    for (let tries = 0; tries < 12 && String(known.status) === "ASSIGNED"; tries += 1) {
      await new Promise(resolve => setTimeout(resolve, 250));
      known = (await this.ask(path).catch(() => null))?.json ?? known;
    }
    return known;
  }

  /**
   * @param {{ status: number, problem?: { type: string, status: number, detail: string } }} error
   * @param {string} path
   */
  async explain(error, path) {
    if (!/:(idempotency-key-reused|order-ended)$/.test(error.problem?.type ?? ""))
      return explainFailure(error, "counter.retry");
    // An earlier request had no response, but placed a different order. Staff must decide whether this one is needed too.
    /** @type {OrderView | undefined} */
    const earlier = (await this.ask(path).catch(() => null))?.json;
    if (!earlier) return t("counter.retry");
    this.draft.id = drawOrderId();
    const dishes = earlier.items.map(
      (item, n) => earlier.lines?.[n]?.title ?? (typeof item === "string" ? item : item.recipe),
    );
    return t("counter.earlier", { order: nameOrder(earlier), dishes: dishes.join(", ") });
  }
}

/**
 * @param {NonNullable<Counter["receipt"]>} receipt
 * @param {() => void} close
 * @param {() => void} amend
 */
const drawReceipt = ({ order, link, isLocal, total }, close, amend) =>
  h(
    "div.panel.receipt",
    { key: order.id, role: "status" },
    h("p.good", {}, t("counter.placed", { count: order.items.length })),
    h("h3.wish", {}, nameOrder(order)),
    total && h("b", {}, total),
    drawAllergy(describeAllergy(order)),
    h("div.ticket-body", {}, drawDishBands(listItems(order)), drawNotes(describeAllergy(order))),
    h(
      "p",
      {},
      order.status === "READY"
        ? t("wall.ready")
        : order.ready_at_p50 && !order.ready_at
          ? t("orders.ready_at", { time: formatTime(order.ready_at_p50) })
          : t("orders.promised", { time: formatTime(order.promised_at) }),
    ),
    link && [
      h(
        "svg",
        {
          viewBox: `-4 -4 ${link.qr_size + 8} ${link.qr_size + 8}`,
          "shape-rendering": "crispEdges",
          role: "img",
          "aria-label": t("counter.link"),
        },
        h("path", { d: link.qr_path }),
      ),
      h("a", { href: link.url, target: "_blank" }, t("counter.link")),
      isLocal && h("small.soft", {}, t("counter.local_link")),
    ],
    h(
      "div.row",
      { key: "buttons" },
      h("button.add-allergy", { onclick: amend }, t("allergy.add")),
      h("button", { onclick: close }, t("counter.next")),
    ),
  );
