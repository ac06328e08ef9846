// The table that compares the kitchens' output, sales, punctuality and waste.

/** @import { ComparedPage, KitchenResults, KitchenSummary } from "backend-api" */

import { h } from "../dom.js";
import { locale, t } from "../text.js";
import { formatPrice, formatTime } from "../words.js";
import { drawCells, linkKitchen } from "./lists.js";
import { KitchenSearch } from "./search.js";

/** The columns, named like the API's sort orders, with the direction in which each one sorts. */
const COLUMNS = {
  name: "ascending",
  output: "descending",
  sales: "descending",
  punctuality: "ascending",
  waste: "descending",
};
const PERCENT = new Intl.NumberFormat(locale, { style: "percent", minimumFractionDigits: 1 });

const search = new KitchenSearch();
const query = { sort: "output", days: "7" };

export const load = () => search.load(query);

/** @param {{ sort?: string, days?: string }} change */
function choose(change) {
  Object.assign(query, change);
  search.change({});
}

/** @param {ComparedPage} found */
export function draw(found) {
  const periods = ["1", "7", "31"].map(days =>
    h("option", { value: days, selected: days === query.days }, t("office.days", { count: days })),
  );
  const onchange = (/** @type {Event} */ event) =>
    choose({ days: /** @type {HTMLSelectElement} */ (event.target).value });
  const heads = Object.entries(COLUMNS).map(([sort, direction]) =>
    h(
      "th",
      { scope: "col", "aria-sort": sort === query.sort && direction },
      h("button.quiet", { name: sort, onclick: () => choose({ sort }) }, t(`compare.${sort}`)),
    ),
  );
  return [
    h("h2", {}, t("view.compare")),
    search.draw(found, h("select", { key: "days", "aria-label": t("office.period"), onchange }, periods)),
    h(
      "div.panel.scroll",
      { key: "table", tabindex: 0 },
      h(
        "table.figures",
        {},
        h("thead", {}, h("tr", {}, heads)),
        h(
          "tbody",
          {},
          found.items.map(it => drawRow(it, found.results?.[it.id])),
        ),
      ),
    ),
    found.since && h("p.soft", {}, t("compare.since", { time: formatTime(found.since) })),
  ];
}

/** @param {string | null | undefined} since */
const drawGap = since => since && h("small.soft", {}, ` (${t("compare.only_since", { time: formatTime(since) })})`);

/** @param {KitchenResults | undefined} results */
function drawSales(results) {
  const amounts = Object.entries(results?.sales ?? {}).map(([currency, amount]) => formatPrice(amount, currency));
  if (!results?.sales) return t("report.unknown");
  return [amounts.join(" + ") || "–", results.sales_since !== results.figures_since && drawGap(results.sales_since)];
}

/**
 * @param {KitchenSummary} kitchen
 * @param {KitchenResults | undefined} results
 */
function drawRow({ id, name, figures }, results) {
  const share = (/** @type {number | null | undefined} */ permille) =>
    typeof permille === "number" ? PERCENT.format(permille / 1_000) : "–";
  return h(
    "tr",
    { key: id },
    drawCells([
      [linkKitchen(id, name), drawGap(results?.figures_since)],
      (figures?.pizzas_packed ?? 0).toLocaleString(locale),
      drawSales(results),
      share(figures?.punctual_permille),
      share(figures?.waste_permille),
    ]),
  );
}
