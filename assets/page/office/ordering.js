// The order form of head office. It asks for the kitchen first, because the menu and its prices are that kitchen's.

/** @import { KitchenView, MenuView, OverviewPage } from "backend-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { formatTotal } from "../words.js";
import { ask, page, read } from "./api.js";
import { drawStatus } from "./lists.js";
import { KitchenSearch } from "./search.js";

const search = new KitchenSearch();
/** @type {{ id: string, form: import("../counter/form.js").Counter } | null} */
let counter = null;

/**
 * @param {string} id As it is in the address. Empty until a kitchen is chosen; a chain with one kitchen needs no choice.
 * @returns {Promise<{ found: OverviewPage } | { kitchen: KitchenView, menu: MenuView, canChange: boolean }>}
 */
export async function load(id) {
  const found = id ? null : await search.load({ sort: "name" });
  if (found && found.counts.all !== 1) return { found };
  const name = encodeURIComponent(found?.items[0]?.id ?? id);
  /** @type {KitchenView} */
  const kitchen = await read(`/v1/kitchens/${name}`);
  if (counter?.id !== kitchen.id)
    counter = {
      id: kitchen.id,
      form: new (await import("../counter/form.js")).Counter(askFor(kitchen.id), () => page.redraw(), {
        kitchen: kitchen.id,
      }),
    };
  return { kitchen, menu: await read(`/v1/menu?kitchen=${name}`), canChange: !found };
}

/** @param {Awaited<ReturnType<typeof load>>} data */
export function draw(data) {
  if ("found" in data) return drawChoice(data.found);
  const {
    kitchen: { name },
    menu,
    canChange,
  } = data;
  return [
    h(
      "div.row.title",
      {},
      h("h2", {}, t("office.order_for", { name })),
      canChange && h("a", { href: "#counter" }, t("office.other_kitchen")),
    ),
    h("div", { key: "counter" }, counter?.form.draw(/** @type {any} */ (menu), /** @type {any} */ (menu.hours))),
  ];
}

/**
 * Returns a function like `ask`, which adds the kitchen to each new order. The backend has no `expected_total`, so a quote checks that.
 * @param {string} kitchen
 */
const askFor =
  kitchen =>
  async (/** @type {string} */ path, /** @type {{ method?: string, body?: any }} */ options = {}) => {
    if (options.method !== "PUT") return ask(path, options);
    const { expected_total, ...order } = options.body;
    const body = { ...order, kitchen };
    // The order itself names the cause of a refusal.
    const total = (await ask("/v1/quotes", { body }).catch(() => null))?.json.total;
    if (expected_total && total && formatTotal(total) !== formatTotal(expected_total))
      throw Object.assign(new Error("the prices have changed"), { problem: { total } });
    return ask(path, { ...options, body });
  };

/** @param {OverviewPage} found */
const drawChoice = found => [
  h("h2", {}, t("office.which_kitchen")),
  search.draw(found),
  h(
    "div.cards",
    { key: "cards" },
    found.items.map(({ id, name, status, level }) =>
      h(
        "a.card.row.choice",
        { key: id, href: `#counter/${id}` },
        h("b", {}, name),
        h("span.end", {}, drawStatus(status, level)),
      ),
    ),
  ),
];
