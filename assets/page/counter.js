// The order form for the counter. The pages of kitchens and of the main backend both use it.

import { h } from "./dom.js";
import { describeProblem, t } from "./text.js";
import { formatPrice, formatTime, listAllergens, nameOrder } from "./words.js";

const PENDING = `brigade-order${location.pathname}`;

export const drawOrderId = () => `counter-${Array.from(crypto.getRandomValues(new Uint8Array(8)), byte => byte.toString(16).padStart(2, "0")).join("")}`;

/** Returns a function that draws the form for a menu. `ask` sends a request, and `changed` redraws the page. */
export function createCounter(ask, changed) {
  // The ID is kept until the order is confirmed, even across a reload, so that a retry can't place it twice.
  const start = () => ({ id: sessionStorage.getItem(PENDING) ?? drawOrderId(), lines: [], added: 0, busy: false, fault: "" });
  let draft = start(), receipt = null;
  const change = edit => event => { edit(event.target); changed(); };

  const dish = offer => h("button.dish", { key: offer.recipe, disabled: draft.busy || Boolean(offer.sold_out), onclick: change(() => { receipt = null; draft.lines.push({ key: draft.added++, offer, options: {} }); }) },
    picture(offer.recipe), chosen(draft.lines.filter(line => line.offer.recipe === offer.recipe)), offer.title || offer.recipe,
    h("small", {}, offer.sold_out ? t("menu.sold_out") : offer.price && formatPrice(offer.price.amount, offer.price.currency)),
    h("small.soft", {}, listAllergens(offer.allergens)));

  const cartLine = line => h("li", { key: line.key },
    h("div.row", {}, h("b", {}, line.offer.title || line.offer.recipe), h("span.end", {}, formatTotal([line])),
      h("button.quiet", { type: "button", onclick: change(() => draft.lines.splice(draft.lines.indexOf(line), 1)) }, t("counter.remove"))),
    h("div.row", {}, Object.keys(line.offer.sizes).length > 0 && h("select", { "aria-label": t("counter.size"), onchange: change(select => { line.size = select.value; }) }, listSizes(line.offer)),
      Object.entries(line.offer.options).map(([id, option]) => h("select", { "aria-label": option.title || id, onchange: change(select => { line.options[id] = select.value; }) }, listPortions(id, option)))),
    h("input", { "aria-label": t("counter.item_note"), placeholder: t("counter.item_note"), maxlength: 100, oninput: change(input => { line.note = input.value; }) }));

  const field = (name, maxlength, value) => h("label.field", {}, t(`counter.${name}`), h("input", { name, maxlength, value, autocomplete: "off" }));

  const form = () => h("form.panel", { key: "form", inert: draft.busy, onsubmit: place },
    draft.lines.length ? h("ul.cart", {}, draft.lines.map(cartLine)) : h("p.soft", {}, t("counter.empty")),
    h("div", { key: "fields" }, h("div.names", {}, field("display_number", 16, (Number(localStorage.getItem("number")) || 0) % 999 + 1), field("guest_name", 100)), field("note", 200)),
    draft.fault && h("p.bad", { role: "alert" }, draft.fault),
    h("button.main", { key: "place", type: "submit", disabled: draft.busy || !draft.lines.length }, [t("counter.place", { count: draft.lines.length }), formatTotal(draft.lines)].filter(Boolean).join(" · ")));

  async function place(event) {
    event.preventDefault();
    const body = { ...Object.fromEntries(new FormData(event.target)), items: draft.lines.map(toItem) }, path = `/v1/orders/${draft.id}`;
    Object.assign(draft, { busy: true, fault: "" });
    sessionStorage.setItem(PENDING, draft.id);
    changed();
    try {
      const { json: order } = await ask(path, { method: "PUT", body, limitMs: 15_000 });
      sessionStorage.removeItem(PENDING);
      const base = encodeURIComponent(new URL(".", location.href)), link = await ask(`${path}/guest-link?base=${base}`).catch(() => ({}));
      localStorage.setItem("number", body.display_number);
      [draft, receipt] = [start(), { order, link: link.json, total: formatTotal(draft.lines) }];
    } catch (error) {
      Object.assign(draft, { fault: await explain(error, path), busy: false });
    }
    changed();
  }

  async function explain(error, path) {
    if (!/:(idempotency-key-reused|order-ended)$/.test(error.problem?.type)) return error.status < 500 ? describeProblem(error.problem) : t("counter.retry");
    // An earlier request had no response, but placed a different order. Staff must decide whether this one is needed too.
    const { json: earlier } = await ask(path).catch(() => ({}));
    if (!earlier) return t("counter.retry");
    draft.id = drawOrderId();
    return t("counter.earlier", { order: nameOrder(earlier), dishes: earlier.items.map(item => item.recipe ?? item).join(", ") });
  }

  return menu => [h("div.counter", {},
    h("div", {}, h("h2", {}, t("counter.menu")), h("div.dishes", {}, [...menu?.items ?? [], ...menu?.sold_out ?? []].map(dish))),
    h("div", {}, h("h2", {}, t("counter.order")), receipt ? showReceipt(receipt) : form()))];
}

function chosen(lines) {
  const sizes = lines.map(l => l.offer.sizes[l.size]?.title || l.size || "");
  const counts = [...new Set(sizes)].map(size => `${sizes.filter(s => s === size).length} × ${size}`.trim());
  return h("span.chosen", { hidden: !lines.length }, counts.join(", "));
}

const listSizes = offer => [h("option", { value: "" }, t("counter.regular")), Object.entries(offer.sizes).map(([id, size]) => h("option", { value: id, disabled: Boolean(size.sold_out) }, size.title || id))];

function listPortions(id, option) {
  const title = option.title || id, counts = Array.from({ length: option.quantity_max }, (_, n) => n + 1);
  return [h("option", { value: "" }, `${title}: –`), counts.map(n => h("option", { value: n, disabled: Boolean(option.sold_out) }, `${n} × ${title}`)), h("option", { value: 0 }, t("counter.without", { title }))];
}

const listChoices = line => Object.entries(line.options).filter(([, value]) => value !== "").map(([id, value]) => ({ id, quantity: Number(value) }));

const toItem = line => ({ recipe: line.offer.recipe, size: line.size || undefined, options: listChoices(line), note: line.note?.trim() || undefined });

/** The total is empty unless all prices have the same currency. */
function formatTotal(lines) {
  const currency = lines[0]?.offer.price?.currency;
  if (!currency || lines.some(line => line.offer.price?.currency !== currency)) return "";
  const amounts = line => [line.offer.price.amount, line.offer.sizes[line.size]?.surcharge ?? 0, ...listChoices(line).map(c => c.quantity * (line.offer.options[c.id].surcharge ?? 0))];
  return formatPrice(lines.flatMap(amounts).reduce((sum, amount) => sum + amount), currency);
}

const showReceipt = ({ order, link, total }) => h("div.panel.receipt", { key: order.id, role: "status" },
  h("p.good", {}, t("counter.placed", { count: order.items.length })), h("h3.wish", {}, nameOrder(order)), total && h("b", {}, total),
  h("p", {}, order.ready_at_p50 ? t("orders.ready_at", { time: formatTime(order.ready_at_p50) }) : t("orders.promised", { time: formatTime(order.promised_at) })),
  link && [h("svg", { viewBox: `-4 -4 ${link.qr_size + 8} ${link.qr_size + 8}`, "shape-rendering": "crispEdges", role: "img", "aria-label": t("counter.link") }, h("path", { d: link.qr_path })),
    h("a", { href: link.url, target: "_blank" }, t("counter.link"))],
  h("p.soft", {}, t("counter.next")));

/** Topping colours by recipe name. Unknown recipes are drawn plain. */
const TOPPINGS = [[/margh/i, "#3f8f3a"], [/fungh|mushroom/i, "#6b4a32"], [/diavola|salami|pepperoni/i, "#c8352b"], [/formaggi|cheese|marinara/i, "#fff6e0"]];

function picture(recipe) {
  const fill = TOPPINGS.find(([name]) => name.test(recipe))?.[1] ?? "none", base = /marinara/i.test(recipe) ? "#cf4a2e" : "#f6cf6b";
  const topping = n => h("circle", { cx: 5.6 * Math.sqrt(n + 1) * Math.cos(n * 2.4), cy: 5.6 * Math.sqrt(n + 1) * Math.sin(n * 2.4), r: 2.4 + (n % 2), fill });
  return h("svg", { viewBox: "-26 -26 52 52", "aria-hidden": "true" }, [[26, "#d9a05b"], [23, "#cf4a2e"], [21.5, base]].map(([r, fill]) => h("circle", { r, fill })), Array.from({ length: 10 }, (_, n) => topping(n)));
}
