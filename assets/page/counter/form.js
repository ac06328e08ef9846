// The order form for the counter. The pages of kitchens and of the main backend both use it.

/** @import { GuestLink, OfferView, OrderView } from "kitchen-api" */
/** @import { Edit } from "./change.js" */

import { h, loadStyles } from "../dom.js";
import { describeProblem, t } from "../text.js";
import { drawOrderId } from "../token.js";
import { formatTime, nameOrder } from "../words.js";
import { Change } from "./change.js";
import { DishList } from "./dishes.js";
import { Line, countItems, formatTotal } from "./line.js";

await loadStyles("counter.css");

const PRIVATE_HOST = /^(localhost|[^.]+|.*\.(local|lan|internal|home\.arpa)|(10|127|192\.168|172\.(1[6-9]|2\d|3[01]))(\.\d+)+)$/;
const PENDING = `brigade-order${location.pathname}`;

/** @typedef {(path: string, options?: any) => Promise<{ json: any }>} Ask */

/** The ID is kept until the order is confirmed, even across a reload, so that a retry can't place it twice. */
const startDraft = () => ({ id: sessionStorage.getItem(PENDING) ?? drawOrderId(), lines: /** @type {Line[]} */ ([]), time: "", isOpen: false, isBusy: false, fault: "" });

/**
 * Returns a function that draws the form for a menu. With an edit, the basket changes that order instead of placing a new one.
 * @param {Ask} ask Sends a request.
 * @param {() => void} changed Redraws the page.
 */
export function createCounter(ask, changed) {
  const counter = new Counter(ask, changed);
  return (/** @type {{ items: OfferView[], sold_out?: OfferView[] } | undefined} */ menu, /** @type {Edit | null} */ edit = null) => counter.draw(menu, edit);
}

class Counter {
  draft = startDraft();
  /** @type {{ order: OrderView, link?: GuestLink, isLocal: boolean, total: string } | null} */
  receipt = null;
  /** @type {Change | null} */
  change = null;

  /**
   * @param {Ask} ask
   * @param {() => void} changed
   */
  constructor(ask, changed) {
    this.ask = ask;
    this.changed = changed;
    this.dishes = new DishList(offer => this.add(offer), changed);
  }

  /**
   * Another side of the same kind only raises its number. Each pizza gets its own line, because it may get its own toppings.
   * @param {OfferView} offer
   */
  add(offer) {
    const { lines } = this.change ?? this.draft, same = offer.kind && lines.find(line => line.offer.recipe === offer.recipe && line.isPlain);
    if (same) same.count += 1;
    else lines.push(new Line(offer));
    this.receipt = null;
    this.changed();
    if (!same) setTimeout(() => document.querySelector(".cart")?.scrollTo({ top: 1e6 }), 200);
  }

  /**
   * @param {{ items: OfferView[], sold_out?: OfferView[] } | undefined} menu
   * @param {Edit | null} edit
   */
  draw(menu, edit) {
    if (this.change?.edit !== edit) this.change = edit && menu ? new Change(edit, [...menu.items, ...menu.sold_out ?? []], this) : null;
    const { lines, isBusy } = this.change ?? this.draft, top = document.querySelector(".counter")?.getBoundingClientRect().top ?? 0;
    const countChosen = (/** @type {string} */ recipe) => countItems(lines.filter(line => line.offer.recipe === recipe));
    return [h("div.counter", { style: { "--top": `${Math.round(top + scrollY)}px` } }, h("h2.unseen", {}, t("counter.menu")), this.dishes.draw(menu, countChosen, isBusy),
      this.change?.draw() ?? (this.receipt ? drawReceipt(this.receipt, () => { this.receipt = null; this.changed(); }) : this.drawBasket()))];
  }

  drawBasket() {
    const { draft } = this, { lines } = draft, count = countItems(lines);
    const field = (/** @type {string} */ name, /** @type {object} */ more) => h("label.field", { key: name }, t(`counter.${name}`), h("input", { name, autocomplete: "off", ...more }));
    const today = new Date(Date.now() - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
    return h("form.panel.basket", { key: "basket", inert: draft.isBusy, class: draft.isOpen && "open", onsubmit: (/** @type {SubmitEvent} */ event) => this.place(event) },
      h("div.row", {}, h("h2", {}, t("counter.order")),
        h("button.quiet.end.unfold", { type: "button", "aria-expanded": String(draft.isOpen), onclick: () => { draft.isOpen = !draft.isOpen; this.changed(); } }, t(draft.isOpen ? "dialog.close" : "counter.show"))),
      count > 0 ? h("ul.cart", { key: "cart" }, lines.map(line => line.draw(this.changed, () => lines.splice(lines.indexOf(line), 1)))) : h("p.soft.cart", { key: "empty" }, t("counter.empty")),
      h("div.guest-fields", { key: "fields" }, field("guest_name", { maxlength: 100 }),
        field("time", { type: "time", oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => { draft.time = target.value; this.changed(); } }),
        field("note", { maxlength: 3000 }), draft.time && field("date", { type: "date", value: today, min: today, required: true })),
      draft.fault && h("p.bad", { key: "fault", role: "alert" }, draft.fault),
      h("button.main", { key: "place", type: "submit", disabled: draft.isBusy || count === 0 }, [t("counter.place", { count }), formatTotal(lines)].filter(Boolean).join(" · ")));
  }

  /** @param {SubmitEvent} event */
  async place(event) {
    event.preventDefault();
    const { draft } = this, { guest_name, note, time, date } = Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (event.target)));
    const path = `/v1/orders/${draft.id}`, readyAt = time ? new Date(`${date}T${time}`) : undefined;
    if (readyAt && !(readyAt.getTime() > Date.now())) {
      draft.fault = t("counter.time_passed");
      return this.changed();
    }
    Object.assign(draft, { isBusy: true, fault: "" });
    sessionStorage.setItem(PENDING, draft.id);
    this.changed();
    try {
      const body = { guest_name, note, ready_at: readyAt?.toISOString(), items: draft.lines.map(line => line.toItem()) };
      const { json: placed } = await this.ask(path, { method: "PUT", body, limitMs: 15_000 });
      sessionStorage.removeItem(PENDING);
      const link = await this.fetchLink(path);
      [this.draft, this.receipt] = [startDraft(), { order: await this.awaitNumber(placed, path), ...link, total: formatTotal(draft.lines) }];
    } catch (error) {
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
    const read = async (/** @type {string} */ query) => (await this.ask(`${path}/guest-link${query}`).catch(() => null))?.json;
    const link = await read("");
    if (!link?.url.startsWith("/")) return { link, isLocal: false };
    return { link: await read(`?base=${encodeURIComponent(new URL(".", location.href).href)}`), isLocal: PRIVATE_HOST.test(location.hostname) };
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
  async explain({ status, problem }, path) {
    if (!/:(idempotency-key-reused|order-ended)$/.test(problem?.type ?? "")) return problem && status < 500 ? describeProblem(problem) : t("counter.retry");
    // An earlier request had no response, but placed a different order. Staff must decide whether this one is needed too.
    /** @type {OrderView | undefined} */
    const earlier = (await this.ask(path).catch(() => null))?.json;
    if (!earlier) return t("counter.retry");
    this.draft.id = drawOrderId();
    const dishes = earlier.items.map((item, n) => earlier.lines?.[n]?.title ?? (typeof item === "string" ? item : item.recipe));
    return t("counter.earlier", { order: nameOrder(earlier), dishes: dishes.join(", ") });
  }
}

/**
 * @param {NonNullable<Counter["receipt"]>} receipt
 * @param {() => void} close
 */
const drawReceipt = ({ order, link, isLocal, total }, close) => h("div.panel.receipt", { key: order.id, role: "status" },
  h("p.good", {}, t("counter.placed", { count: order.items.length })), h("h3.wish", {}, nameOrder(order)), total && h("b", {}, total),
  h("p", {}, order.status === "READY" ? t("wall.ready") : order.ready_at_p50 && !order.ready_at ? t("orders.ready_at", { time: formatTime(order.ready_at_p50) }) : t("orders.promised", { time: formatTime(order.promised_at) })),
  link && [h("svg", { viewBox: `-4 -4 ${link.qr_size + 8} ${link.qr_size + 8}`, "shape-rendering": "crispEdges", role: "img", "aria-label": t("counter.link") }, h("path", { d: link.qr_path })),
    h("a", { href: link.url, target: "_blank" }, t("counter.link")), isLocal && h("small.soft", {}, t("counter.local_link"))],
  h("button", { onclick: close }, t("counter.next")));
