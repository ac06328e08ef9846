// The main backend's page: all kitchens and orders, and the order form. It reads the API every two seconds.

import { createCounter } from "./counter.js";
import { drawHeadline, h, patch } from "./dom.js";
import { t, translate } from "./text.js";
import { askForToken, closeTokenDialog, describeRefusal, request, signOutButton } from "./token.js";
import { formatTime, header, nameOrder, table, tone } from "./words.js";

const at = id => document.getElementById(id);
const READS = { kitchens: "/v1/kitchens", orders: "/v1/orders?limit=50", escalations: "/v1/escalations", menu: "/v1/menu" };
const ask = async (path, options) => ({ json: await (await request(`.${path}`, options)).json() });
const counter = createCounter(ask, draw);

let data = null, lostAt = null;

function draw() {
  const view = location.hash === "#counter" ? "counter" : "kitchens";
  patch(at("head"), header("Brigade", ["kitchens", "counter"], view, data && signOutButton()));
  drawHeadline(headline());
  patch(at("main"), !data ? [] : [h("div", { key: view }, view === "counter" ? counter(data.menu) : overview())]);
}

function headline() {
  if (lostAt) return ["warning", t("headline.old", { time: formatTime(lostAt) })];
  if (!data) return ["", t("page.loading")];
  const name = (...states) => data.kitchens.items.filter(k => states.includes(k.status)).map(k => k.name).join(", ");
  const [out, slow] = [name("OUT_OF_ORDER", "UNREACHABLE"), name("DEGRADED", "DRAINING")], asking = data.kitchens.items.filter(k => k.report?.open_incidents).map(k => k.name).join(", ");
  const problems = [out && t("backend.out", { kitchens: out }), asking && t("backend.asking", { kitchens: asking }), slow && t("backend.slow", { kitchens: slow })].filter(Boolean);
  return !name("NORMAL") && !problems.length ? ["warning", t("backend.none")] : problems.length ? [out ? "alarm" : "warning", ...problems] : ["ok", t("headline.ok")];
}

function overview() {
  const failing = data.escalations.items.filter((e, n) => n < 20 || !e.acknowledged_by);
  const list = (title, heads, rows) => [h("h2", {}, t(title)), h("div.panel.scroll", { tabindex: 0 }, table(heads, rows))];
  return [h("h2", {}, t("view.kitchens")), h("div.cards", {}, data.kitchens.items.map(kitchen)),
    failing.length > 0 && list("backend.failing", ["column.time", "column.kitchen", "column.device", "column.status"], failing.map(escalation)),
    list("orders.title", ["column.order", "column.status", "column.ready", "column.kitchen", "column.pizzas", "column.promised", "column.client"], data.orders.items.map(order))];
}

const nameKitchen = id => data.kitchens.items.find(k => k.id === id)?.name ?? id;
const nameDish = item => data.menu.items.find(offer => offer.recipe === (item.recipe ?? item))?.title || (item.recipe ?? item);

/** Returns a kitchen's open orders and pizzas. Its last report may be older than the orders that the backend has since sent to it. */
function countWork(k) {
  const sent = data.orders.items.filter(o => o.kitchen === k.id && !o.scheduled && ["ASSIGNED", "ACCEPTED", "STARTING", "IN_PROGRESS"].includes(o.status));
  return sent.length > k.report.open_orders ? { open_orders: sent.length, open_pizzas: sent.flatMap(o => o.items).length } : k.report;
}

const kitchen = k => h("article.card", { key: k.id, "data-tone": tone(k.status) },
  h("div.row", {}, h("b", { title: k.id }, k.name), h("b.end", { class: tone(k.status) }, translate("kitchen", k.status))),
  k.report && h("p", {}, t("orders.summary", countWork(k))),
  k.report && h("p.soft", {}, k.report.rules ? t("backend.version", k.report) : t("backend.old_version")),
  Object.entries(k.report?.capacity ?? {}).filter(([, c]) => c.up < c.of).map(([stage, c]) => h("p.bad", {}, `${translate("stage", stage)}: ${t("line.capacity", c)}`)),
  k.configuration_refused && h("p.warn", {}, t("cluster.refused", { reason: k.configuration_refused })),
  h("p.soft", {}, k.last_contact_at ? t("backend.contact", { time: formatTime(k.last_contact_at) }) : t("backend.no_contact")));

// If the request fails, the button remains.
const acknowledge = e => ask(`/v1/escalations/${e.id}/acknowledgement`, { body: {} }).catch(() => {});

const escalation = e => h("tr", { key: e.id }, [formatTime(e.at), nameKitchen(e.kitchen), t("cluster.escalation", e),
  e.acknowledged_by ? t("backend.seen_by", e) : h("button.quiet", { onclick: () => acknowledge(e) }, t("backend.mark_seen"))].map(cell => h("td", {}, cell)));

const order = o => h("tr", { key: o.id }, h("td", { title: o.id }, nameOrder(o)),
  h("td", { class: tone(o.status) }, translate("order", o.cancel_requested ? "cancelling" : o.requested_items ? "changing" : o.scheduled ? "scheduled" : o.status)),
  [o.ready_at_p50 ? formatTime(o.ready_at_p50) : "–", nameKitchen(o.kitchen), o.items.map(nameDish).join(", "), formatTime(o.promised_at), o.client?.replace(/^operator:/, "")].map(cell => h("td", {}, cell)));

addEventListener("hashchange", draw);
for (draw(); ; draw()) {
  try {
    // The first read checks the token, so that a wrong one counts as a single failed login.
    const next = {};
    for (const [name, path] of Object.entries(READS)) next[name] = (await ask(path)).json;
    [data, lostAt] = [next, null];
    closeTokenDialog();
  } catch (error) {
    if (![401, 403].includes(error.status)) lostAt ??= Date.now();
    else {
      data = null;
      draw();
      await askForToken(t("backend.token_hint"), describeRefusal());
      continue;
    }
  }
  draw();
  await new Promise(resolve => setTimeout(resolve, 2_000));
}
