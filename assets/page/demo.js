// The buttons of `brigade demo`, and its verdict. The verdict comes from the simulated devices' own record, not from the kitchen.

import { describeFailure } from "./dialog.js";
import { h } from "./dom.js";
import { ask } from "./link.js";
import { nameDish, store } from "./store.js";
import { locale, t } from "./text.js";
import { drawOrderId } from "./token.js";

let verdict = null, news = "", announced = null;

async function askDemo(path, method = "GET") {
  const answer = await fetch(`${store.kitchen.demo_url}/demo${path}`, { method, signal: AbortSignal.timeout(5_000) }), json = await answer.json();
  if (!answer.ok) throw Object.assign(new Error(json.detail), { problem: json });
  return json;
}

setInterval(async () => {
  if (store.kitchen?.demo_url) verdict = await askDemo("").catch(() => null);
  const failover = verdict?.failover;
  if (!failover || failover.kill === announced) return;
  announced = failover.kill;
  news = t("demo.took_over", { ...failover, seconds: (failover.ms / 1_000).toLocaleString(locale, { minimumFractionDigits: 2, maximumFractionDigits: 2 }) });
}, 1_000);

async function orderPizza() {
  const offers = store.menu.items.filter(offer => !offer.sold_out && !offer.kind), { recipe } = offers[Math.floor(Math.random() * offers.length)];
  await ask(`/v1/orders/${drawOrderId()}`, { method: "PUT", body: { items: [recipe], guest_name: t("demo.guest"), priority: 1 } });
  return { dish: nameDish(recipe) };
}

const button = (name, act) => h("button", { key: name, async onclick() { news = await act().then(values => t(`demo.${name}.done`, values), describeFailure); } }, t(`demo.${name}`));

export const demo = () => [
  h("p.about", {}, h("b", {}, "Brigade "), t("demo.about")),
  button("kill", () => askDemo("/kill-leader", "POST")), button("break", () => askDemo("/break-robot", "POST")), button("order", orderPizza),
  h("p.soft.one-line.news", { role: "status", title: news }, news || (verdict ? t("demo.speed", verdict) : "")),
  h("b.end", { class: verdict && (verdict.lost || verdict.made_twice || verdict.burnt ? "bad" : "good") }, verdict ? t("demo.verdict", verdict) : "…")];
