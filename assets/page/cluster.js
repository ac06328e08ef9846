// Shows the replicas, which of them is or was in charge, and the connections to the brokers and the main backend.

import { may } from "./access.js";
import { transfer } from "./actions.js";
import { h } from "./dom.js";
import { isLeaderless, isLost, isOld, isStopped } from "./headline.js";
import { isMember, link } from "./link.js";
import { left, since, store } from "./store.js";
import { t } from "./text.js";
import { upkeep } from "./upkeep.js";
import { formatTime, table } from "./words.js";

/** A replica is shown as behind if it lacks more log entries than this. */
const LAG_MAX = 100;

const BACKEND_PROBLEMS = { rejected: "headline.backend_rejected", silent: "headline.backend_silent", lease_expired: "headline.backend" };

export function cluster() {
  const c = store.cluster, charge = isLeaderless() ? null : store.kitchen?.in_charge;
  if (!c) return [];
  return [
    h("p", {}, charge ? h("b", {}, t("cluster.in_charge", charge)) : h("b.bad", {}, t("cluster.nobody"))),
    table(["column.replica", "column.status"], c.members.map(member)),
    brokers(),
    !isMember() && h("p.warn", {}, t("cluster.no_member", { addresses: c.members.map(m => m.api).filter(Boolean).join(", ") })),
    ...backend(),
    ...upkeep(store.backups),
    h("h3", {}, t("cluster.events")), h("ul", {}, listEvents().map(([at, text]) => h("li", {}, h("span.soft", {}, formatTime(at)), ` ${text}`))),
  ].filter(Boolean);
}

/** Returns the changes of leader, and the devices that have failed repeatedly in the last hour, latest first. */
function listEvents() {
  const failed = (store.escalations ?? []).filter(e => since(e.ago_ms, "escalations") < 3_600_000).slice(-5);
  return [...store.failovers.map(f => [f.at, t("cluster.took_charge", f)]), ...failed.map(e => [e.at, t("cluster.escalation", e)])].sort().reverse();
}

/** Returns the colour and the state of a replica. */
export function judgeMember(m) {
  const ready = store.ready.get(m.node), lag = store.led?.members?.find(other => other.node === m.node)?.lag;
  // The headline knows of a missing replica, and a probe that is late or unanswered does not contradict it.
  const isVouchedFor = store.headline?.level === "ok" && !isOld() && !isLost();
  return (ready ?? isVouchedFor) ? (lag > LAG_MAX ? ["warn", "behind"] : ["good", "ready"]) : ready === false ? ["warn", "not_ready"] : ready === null && isMember() && isReplicaMissing() ? ["bad", "silent"] : ["soft", "unknown"];
}

function member(m) {
  const ready = store.ready.get(m.node), [level, state] = judgeMember(m);
  return h("tr", { key: m.node }, h("td", {}, h("b", {}, String(m.node)), " ", h("small.soft", {}, m.api ?? "")),
    h("td", {}, h("div.row", {}, h("span", { class: level }, t(`cluster.${state}`)),
      store.cluster.leader !== m.node && ready && may("/v1/cluster/transfer") && h("button.quiet.end", { onclick: () => transfer(m.node) }, t("action.transfer")))));
}

/** Only the replica in charge reports on the brokers. */
function brokers() {
  const all = store.led?.tenure?.brokers ?? [], away = all.filter(b => !b.connected).map(b => b.url);
  return all.length > 0 && h("p", { class: away.length ? "bad" : "soft", title: away.join(", ") }, t("cluster.brokers", { up: all.length - away.length, of: all.length }));
}

function backend() {
  const b = store.kitchen?.backend, problem = BACKEND_PROBLEMS[store.kitchen?.backend_problem];
  if (!b) return [problem && h("p.bad", {}, t(problem))];
  const lease = left(b.lease_left_ms, "kitchen"), values = { time: formatTime(Date.now() + lease), count: store.kitchen.feed_waiting };
  return [problem ? h("p.bad", {}, t(problem)) : h("p.soft", {}, t(lease > 0 ? "cluster.backend" : "cluster.backend_idle", values)),
    b.configuration_refused && h("p.warn", {}, t("cluster.refused", { reason: b.configuration_refused })),
    b.outcomes_dropped > 0 && h("p.bad", {}, t("cluster.dropped", { count: b.outcomes_dropped }))];
}

/** A failed probe may only mean that the browser is busy, so the headline must confirm it. */
const isReplicaMissing = () => isStopped() || store.headline?.messages.some(m => m.key === "headline.replica");

/** Returns the state of the page's connection. Like the headline, it ignores a short interruption. */
export function linked() {
  const count = { up: [...store.ready.values()].filter(ready => ready !== null).length, of: store.ready.size };
  const isLive = !isOld(), isShort = isMember() && count.up < count.of && isReplicaMissing();
  return h("span.pill", { key: "link", title: link.at, class: isLost() || !isLive ? "bad" : isShort ? "warn" : "soft" },
    !isLive ? t("link.connecting") : isShort ? t("link.replicas", count) : t("link.live"));
}
