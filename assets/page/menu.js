// The menu and the stock, with the actions to mark something as sold out and to enter deliveries.

import { confirm } from "./actions.js";
import { h } from "./dom.js";
import { link } from "./link.js";
import { left, store } from "./store.js";
import { capital, clock } from "./words.js";

const findMark = (kind, id) => store.menu?.marks.find(mark => mark.kind === kind && mark.id === id);
const formatTime = time => new Date(time).toLocaleString([], { dateStyle: "short", timeStyle: "short" });
const describeLack = (lack, id) => `sold out${lack.until ? ` until ${formatTime(lack.until)}` : ""}${lack.id === id ? "" : `: no ${lack.id}`}`;
const table = (heads, rows) => h("table", {}, h("thead", {}, h("tr", {}, heads.map(text => h("th", { scope: "col" }, text)))), h("tbody", {}, rows));
const button = (kind, id, title = id) => h("button.quiet", { onclick: () => aboutArticle(kind, id), "aria-label": `${kind} ${title}` }, title);

export function menu() {
  if (!store.menu) return [];
  const stock = store.ingredients ?? [], options = listOptions();
  return [table(["Recipe", "Status", "Allergens"], store.menu.items.map(offerRow)),
    options.length > 0 && table(["Size or option", "Status", "Allergens"], options.map(optionRow)),
    stock.length > 0 && table(["Ingredient", "Status", "Level", "Reserved", "Hoppers"], stock.map(stockRow))].filter(Boolean);
}

const status = (lack, id, otherwise) => h("td", { class: lack ? "bad" : "" }, lack ? describeLack(lack, id) : otherwise);

const offerRow = o => h("tr", { key: o.recipe }, h("td", {}, button("recipe", o.recipe, o.title || o.recipe)),
  status(o.sold_out, o.recipe, o.left === undefined ? "available" : `${o.left} left`), h("td", {}, o.allergens.join(", ") || "none declared"));

/** Returns each size and option once, with its offers in all recipes. */
function listOptions() {
  const all = store.menu.items.flatMap(o => [...Object.entries(o.sizes), ...Object.entries(o.options)]);
  return [...new Set(all.map(([id]) => id))].map(id => [id, all.filter(([other]) => other === id).map(([, offer]) => offer)]);
}

const optionRow = ([id, offers]) => h("tr", { key: id }, h("td", {}, button("option", id, offers[0].title || id)),
  status(findMark("option", id) ?? (offers.every(o => o.sold_out) && offers[0].sold_out), id, "available"), h("td", {}, [...new Set(offers.flatMap(o => o.allergens))].join(", ")));

function stockRow(i) {
  const warn = (ms, soon, now) => ms !== null && h("span.warn", {}, ms ? `${soon} ${clock(Math.max(0, left(ms, "ingredients")))}` : now);
  const forecast = warn(i.runs_out_in_ms, "runs out in", "used up") || warn(i.hoppers_empty_in_ms, "hoppers empty in", "hoppers empty");
  const isLow = i.level !== null && i.level - i.reserved < i.low;
  return h("tr", { key: i.id }, h("td", {}, button("ingredient", i.id)), status(findMark("ingredient", i.id), i.id, forecast || (isLow ? h("span.warn", {}, "low") : "available")),
    h("td", {}, i.level ?? "not counted"), h("td", {}, i.reserved), h("td", {}, Object.entries(i.hoppers).map(([device, level]) => `${device}: ${level}`).join(", ")));
}

export function aboutArticle(kind, id) {
  const body = { kind, id }, isStock = kind === "ingredient";
  const amount = (name, min) => ({ name, label: "Amount, in the unit of the recipes", input: { type: "number", min }, read: Number });
  const minutes = { name: "until", label: "Minutes", input: { type: "number", min: 1, max: 500_000 }, read: n => new Date(Date.now() + link.skew + n * 60_000).toISOString() };
  confirm(`${capital(kind)} ${id}`, [
    // The ID stays the same while the dialog is open, so that a retry does not add the delivery twice.
    isStock && { label: "Enter a delivery", path: `/v1/ingredients/${id}/deliveries`, body: { id: `page-${Date.now()}` }, field: amount("amount", 1) },
    isStock && { label: "Enter a count", note: "the amount in the whole kitchen", path: `/v1/ingredients/${id}/count`, field: amount("level", 0) },
    findMark(kind, id) && { label: "Available again", path: "/v1/menu/available", body },
    { label: "Sold out", note: "until someone makes it available again", path: "/v1/menu/sold-out", body },
    { label: "Sold out for a while", path: "/v1/menu/sold-out", body, field: minutes },
    kind === "recipe" && { label: "Remove from the menu", method: "DELETE", path: `/v1/recipes/${id}`, danger: true },
  ].filter(Boolean), ["Marking something as sold out stops new orders. Accepted orders are still made."]);
}
