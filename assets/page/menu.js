// The menu and the stock, with the actions to mark something as sold out and to enter deliveries.

import { may } from "./access.js";
import { choice } from "./actions.js";
import { confirm } from "./dialog.js";
import { h } from "./dom.js";
import { link } from "./link.js";
import { drawRecipientsButton } from "./recipients.js";
import { describeStatement, isUnconfirmed, mergeStatements, stateTopping } from "./statement.js";
import { findRecipe, left, listeners, store } from "./store.js";
import { t } from "./text.js";
import { formatTime, matches, table } from "./words.js";

const findMark = (kind, id) => store.menu?.marks.find(mark => mark.kind === kind && mark.id === id);
const describeLack = (lack, id) => (lack.until ? t("menu.sold_out_until", { time: formatTime(lack.until) }) : t("menu.sold_out")) + (lack.id === id ? "" : ` (${lack.id})`);
const button = (kind, id, title) => h("td", {}, h("button.quiet", { onclick: () => aboutArticle(kind, id, title || id), "data-id": `${kind}/${id}` }, title || id));

/** Number of rows in each table. The search finds the others. */
const ROWS_MAX = 60;
let search = "", found = null;

/** Returns the rows that match the search. They are kept until the data changes, because a menu can have thousands. */
function findRows() {
  const inputs = [store.menu, store.ingredients, search];
  if (!found?.inputs.every((input, n) => input === inputs[n])) {
    found = { inputs, unconfirmed: store.menu.items.filter(isUnconfirmed).length, offers: store.menu.items.filter(o => matches(search, o.title || o.recipe, o.category)),
      options: listOptions().filter(([id, offers]) => matches(search, offers[0].title || id)), stock: (store.ingredients ?? []).filter(i => matches(search, nameIngredient(i.id))) };
  }
  return found;
}

export function menu() {
  if (!store.menu) return [];
  const { offers, options, stock, unconfirmed } = findRows();
  const part = (heads, rows, draw) => rows.length > 0 && [table(heads, rows.slice(0, ROWS_MAX).map(draw)), rows.length > ROWS_MAX && h("p.soft", {}, t("page.more", { count: rows.length - ROWS_MAX }))];
  return [unconfirmed > 0 && h("p.warn", { key: "unconfirmed" }, t("unconfirmed.count", { count: unconfirmed }), " ", may("/v1/menu/document", "PUT") ? h("a", { href: "#menu/allergens" }, t("unconfirmed.open")) : t("unconfirmed.ask_admin")),
    store.menu.items.length > 12 && h("input", { key: "search", type: "search", "aria-label": t("counter.search"), placeholder: t("counter.search"), value: search, oninput(event) { search = event.target.value; listeners.changed(); } }),
    part(["column.recipe", "column.status", "column.allergens"], offers, offerRow), part(["column.option", "column.status", "column.allergens"], options, optionRow),
    part(["column.ingredient", "column.status", "column.level", "column.reserved", "column.hoppers"], stock, stockRow)].flat().filter(Boolean);
}

/** A side is counted under its own ID, so it goes by its title. */
export const nameIngredient = id => (findRecipe(id)?.kind === "side" && findRecipe(id).title) || id;

const status = (lack, id, otherwise) => h("td", { class: lack && "bad" }, lack ? describeLack(lack, id) : otherwise || t("menu.available"));

const offerRow = o => h("tr", { key: o.recipe }, button("recipe", o.recipe, o.title),
  status(o.sold_out, o.recipe, o.left !== undefined && t("menu.left", { count: o.left })),
  h("td", {}, h("div.row", {}, h("span", { class: isUnconfirmed(o) && "warn" }, describeStatement(o) || t("menu.undeclared")), drawRecipientsButton([o.recipe]))));

function listOptions() {
  const byId = new Map();
  for (const dish of store.menu.items) {
    const toppings = Object.entries(dish.options).map(([id, offer]) => [id, { ...offer, ...stateTopping(dish, id) }]);
    for (const [id, offer] of [...Object.entries(dish.sizes), ...toppings]) (byId.get(id) ?? byId.set(id, []).get(id)).push(offer);
  }
  return [...byId].map(([id, offers]) => [id, offers, describeStatement(mergeStatements(offers))]);
}

const optionRow = ([id, offers, allergens]) => h("tr", { key: id }, button("option", id, offers[0].title),
  status(findMark("option", id) ?? (offers.every(o => o.sold_out) && offers[0].sold_out), id), h("td", {}, allergens));

function stockRow(i) {
  const forecast = (ms, key) => ms !== null && t(key, { time: formatTime(Date.now() + left(ms, "ingredients")) });
  const warning = forecast(i.runs_out_in_ms, "menu.runs_out") || forecast(i.hoppers_empty_in_ms, "menu.hoppers_empty") || (i.level !== null && i.level - i.reserved < i.low && t("menu.low"));
  return h("tr", { key: i.id }, button("ingredient", i.id, nameIngredient(i.id)), status(findMark("ingredient", i.id), i.id, warning && h("span.warn", {}, warning)),
    h("td", {}, i.level === null ? t("menu.uncounted") : `${i.level} ${i.unit ?? ""}`), h("td", {}, i.reserved), h("td", {}, Object.entries(i.hoppers).map(([device, level]) => `${device}: ${level}`).join(", ")));
}

export function aboutArticle(kind, id, title = nameIngredient(id)) {
  const body = { kind, id }, isStock = kind === "ingredient";
  const amount = (name, min) => ({ name, label: t("menu.amount"), input: { type: "number", min }, read: Number });
  const minutes = { name: "until", label: t("menu.minutes"), input: { type: "number", min: 1, max: 500_000 }, read: n => new Date(Date.now() + link.skew + n * 60_000).toISOString() };
  confirm(title, [
    // The ID stays the same while the dialog is open, so that a retry does not add the delivery twice.
    isStock && choice("deliver", `/v1/ingredients/${id}/deliveries`, { body: { id: `page-${Date.now()}` }, field: amount("amount", 1) }),
    isStock && choice("count", `/v1/ingredients/${id}/count`, { field: amount("level", 0) }),
    findMark(kind, id) && choice("available", "/v1/menu/available", { body }),
    choice("sold_out", "/v1/menu/sold-out", { body }),
    choice("pause", "/v1/menu/sold-out", { body, field: minutes }),
    kind === "recipe" && choice("remove", `/v1/recipes/${id}`, { method: "DELETE", danger: true }),
  ].filter(Boolean), [t("menu.effect")]);
}
