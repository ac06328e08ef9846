// The dialog that finds any order by its number, or by its guest's name or phone number. Kitchens and head office both use it.

import { h } from "./dom.js";
import { explainFailure, reportFault } from "./failure.js";
import { openModal } from "./modal.js";
import { t, translate } from "./text.js";
import { formatTime, nameDestination, nameOrder, tone } from "./words.js";

/** @typedef {{ id: string, status: string, promised_at: string, phone?: string, kitchen_name?: string | null }} Found */

const PAGE_SIZE = 30;
const TYPING_MS = 250;
const REPEAT_MS = 5_000;
/** A request searches a few thousand orders. After this many requests, the person decides whether to go on. */
const REQUESTS_MAX = 5;

/** One search. Open orders come first, because an order for later may be older than thousands of closed ones. */
class Search {
  /** @type {Map<string, Found>} */
  found = new Map();
  isBusy = true;
  fault = "";
  cursor = "";
  /** Number of times that more results were read. */
  rounds = 0;
  readAt = performance.now();

  /** @param {string} words */
  constructor(words) {
    this.words = words;
    this.statuses = words ? ["open", "ended"] : ["open"];
  }

  /** @param {(path: string) => Promise<{ json: any }>} ask */
  async readMore(ask) {
    const goal = this.found.size + PAGE_SIZE;
    this.rounds += 1;
    for (let n = 0; n < REQUESTS_MAX && this.statuses.length > 0 && this.found.size < goal; n += 1) {
      const query = new URLSearchParams({ status: this.statuses[0], limit: String(PAGE_SIZE) });
      if (this.words) query.set("search", this.words);
      if (this.cursor) query.set("cursor", this.cursor);
      const { items, next } = (await ask(`/v1/orders?${query}`)).json;
      for (const order of items) this.found.set(order.id, order);
      this.cursor = next ?? "";
      if (!next) this.statuses.shift();
    }
  }
}

/**
 * Without words, the dialog lists the open orders.
 * @param {(path: string) => Promise<{ json: any }>} ask Sends a request.
 * @param {(order: any) => unknown} choose Shows an order with its actions.
 * @param {string} [scope] Says which orders are searched, unless all are.
 */
export function openFinder(ask, choose, scope) {
  const modal = openModal("finder", t("find.title"));
  let search = new Search("");
  const run = async (/** @type {Search} */ own) => {
    if (own !== search) return;
    Object.assign(own, { isBusy: true, fault: "" });
    draw();
    await own.readMore(ask).catch(error => Object.assign(own, { fault: explainFailure(error, "find.no_response") }));
    own.isBusy = false;
    draw();
  };
  const oninput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    search = new Search(target.value.trim());
    setTimeout(run, TYPING_MS, search);
    draw();
  };
  const pick = (/** @type {Found} */ order) => () => {
    modal.close();
    choose(order);
  };
  function draw() {
    const { found, isBusy, fault, statuses } = search;
    const label = t("find.hint");
    modal.draw(
      h(
        "div.row",
        { key: "words" },
        h("input", { type: "search", maxlength: 100, placeholder: label, "aria-label": label, oninput }),
        h("button", { onclick: modal.close }, t("dialog.close")),
      ),
      scope ? h("p.soft", { key: "scope" }, scope) : false,
      h(
        "div.found",
        { key: "found", "aria-busy": String(isBusy) },
        [...found.values()].map(order => h("button", { key: order.id, onclick: pick(order) }, drawFound(order))),
        fault && h("p.bad", { role: "alert" }, fault),
        isBusy && h("p.soft", {}, t("page.loading")),
        !isBusy &&
          statuses.length > 0 &&
          h("button.quiet", { onclick: () => run(search) }, t(found.size > 0 ? "find.more" : "find.older")),
        !isBusy && statuses.length + found.size === 0 && h("p.soft", {}, t("find.none")),
      ),
    );
  }
  // The results must not keep a status that has changed, or a guest who has been erased.
  modal.follow(async () => {
    const shown = search;
    if (shown.isBusy || performance.now() < shown.readAt + REPEAT_MS) return;
    const fresh = Object.assign(new Search(shown.words), { isBusy: false });
    shown.readAt = Infinity;
    try {
      while (fresh.rounds < shown.rounds) await fresh.readMore(ask);
      if (search === shown && !shown.isBusy) search = fresh;
      draw();
    } catch (error) {
      reportFault(error);
    }
    search.readAt = performance.now();
  });
  run(search);
  /** @type {HTMLElement | null} */ (document.querySelector("#finder input"))?.focus();
}

/** @param {Found} order */
const drawFound = order => [
  h("b", {}, nameOrder(order)),
  h("span", { class: tone(order.status) }, translate("order", order.status)),
  h(
    "span.soft",
    {},
    [formatTime(order.promised_at), order.kitchen_name, nameDestination(order), order.phone]
      .filter(Boolean)
      .join(" · "),
  ),
];
