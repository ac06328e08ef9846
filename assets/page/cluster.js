// Shows the replicas, which of them is or was in charge, and the connection to the main backend.

import { may } from "./access.js";
import { transfer } from "./actions.js";
import { isLeaderless, uncontrolledSince } from "./alarm.js";
import { h } from "./dom.js";
import { isMember, link } from "./link.js";
import { left, since, store } from "./store.js";
import { amount, clock, plain, tone } from "./words.js";

export function cluster() {
  const c = store.cluster, charge = isLeaderless() ? null : store.kitchen?.in_charge;
  if (!c) return [];
  return [
    h("p", {}, charge ? [h("b", {}, `Replica ${charge.node} is in charge`), ` (for ${clock(since(charge.since_ms, "kitchen"))})`, h("span.soft", {}, ` · epoch ${charge.epoch}`)]
      : h("b.bad", {}, "No replica is in charge"), c.leader === null && h("span.bad", {}, " · replica ", c.seen_by, " sees no leader")),
    h("table", {}, h("thead", {}, h("tr", {}, ["Replica", "Role", "Behind by", "Status", ""].map(t => h("th", { scope: "col" }, t)))),
      h("tbody", {}, c.members.map(member))),
    c.storage.low && h("p.bad", {}, "The disk of this replica is nearly full. Free some space. While it is in charge, the kitchen accepts no new orders."),
    brokers(),
    !isMember() && h("p.warn", {}, `At this address (${location.host}), the page can't switch to another replica. Unless a proxy does that, open it at ${c.members.map(m => m.api).filter(Boolean).join(" or ")} instead.`),
    h("h3", {}, "Replicas in charge, latest first"),
    h("ul.plain", {}, store.failovers.map(f => h("li", { key: f.epoch }, h("time", {}, new Date(f.at).toLocaleTimeString()), ` replica ${f.node} `, h("small.soft", {}, `epoch ${f.epoch}`)))),
    ...backend(),
  ].filter(Boolean);
}

function member(m) {
  const ready = store.ready.get(m.node), role = store.cluster.leader === m.node ? "leader" : m.role;
  const lag = store.led?.members?.find(x => x.node === m.node)?.lag;
  const reads = store.cluster.seen_by === m.node ? " · used by this page" : "";
  const answer = ready ? h("span.good", {}, "ready") : ready === false ? h("span.warn", {}, "not ready") : isMember() ? h("span.bad", {}, "no response") : h("span.soft", {}, "unknown");
  return h("tr", { key: m.node }, h("td", {}, h("b", {}, String(m.node)), " ", h("small.soft", {}, m.api ?? "")), h("td", { class: ready === null ? "soft" : tone(role) }, role),
    h("td", { class: lag > 100 ? "bad" : "" }, lag === undefined || lag === null ? "?" : amount(lag, "entry", "entries")), h("td", {}, answer, h("small.soft", {}, reads)),
    h("td", {}, role !== "leader" && may("/v1/cluster/transfer") && h("button.quiet", { onclick: () => transfer(m.node), "aria-label": `put replica ${m.node} in charge` }, "Put in charge")));
}

/** Returns the state of the message brokers. Only the replica in charge reports it. */
function brokers() {
  const all = store.led?.tenure?.brokers ?? [], away = all.filter(b => !b.connected);
  return all.length > 0 && h("p.soft", {}, `Message brokers: ${all.length - away.length} of ${all.length} connected`, away.length > 0 && h("span.bad", {}, ` · not connected: ${away.map(b => b.url).join(", ")}`));
}

function backend() {
  const k = store.kitchen, b = k?.backend;
  if (!b) return [];
  const lease = left(b.lease_left_ms, "kitchen");
  return [h("h3", {}, "Main backend"),
    h("p", {}, lease > 0 ? ["If contact is lost, its orders can still be started for ", h("b.good", {}, clock(lease))] : h("b.bad", {}, "No contact for too long: its orders can't be started"),
      ` · ${amount(k.feed_waiting, "result")} to send · configuration version ${b.configuration}`),
    b.configuration_refused && h("p.warn", {}, `This kitchen rejected part of the configuration: ${b.configuration_refused}`),
    b.outcomes_dropped > 0 && h("p.bad", {}, `${b.outcomes_dropped} results were lost before they could be sent. Check the connection to the backend.`)];
}

/** Returns the state of the page's own connection. */
export function linked() {
  const for_ms = performance.now() - link.since, old = performance.now() - store.readAt;
  if (uncontrolledSince()) return h("span.pill.bad", {}, isLeaderless() ? `replica ${store.cluster?.seen_by ?? "…"} is cut off` : "no contact with devices");
  if (link.state === "live" && old < 4_000) return h("span.pill.good", { title: link.at }, `live · replica ${store.cluster?.seen_by ?? "…"}`);
  return h("span.pill.bad", {}, `${plain(link.state)} · ${clock(Math.max(for_ms, old))}`);
}
