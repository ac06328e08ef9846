// The page's knowledge of the kitchen's state, and the headline that says it.
//
// The kitchen computes the headline. The page adds only what no node can report: that none of them responds, or that the data is old.

import { access } from "./access.js";
import { data } from "./data.js";
import { isReady, link, listReplicas } from "./link.js";
import { sayHeadline, t } from "./text.js";
import { keptToken } from "./token.js";
import { formatTime } from "./words.js";

/** Time without a response from any node after which the page shows the alarm. During an election, the nodes still respond. */
const ALARM_MS = 3_000;
const OLD_MS = 5_000;
const ASK_MS = 1_000;
/** Messages about how the kitchen is built. They last for months, and staff can't act on them during a shift. */
const ADVICE = ["headline.no_spare"];

/** @type {number | null} The time since which no node has responded. */
let unreachableAt = null;
/** @type {number | null} The time since which control has been in doubt. */
let troubleAt = null;
let hasLeader = true;

/** @param {...string} keys */
export const says = (...keys) => Boolean(data.headline?.messages.some(({ key }) => keys.includes(key)));
const reportsNoControl = () => says("headline.nobody", "headline.silent", "headline.unsure");
const isUnreachable = () => unreachableAt !== null && Date.now() - unreachableAt >= ALARM_MS;
const findLastRead = () => Math.min(data.readAt, data.headlineAt ?? Infinity);

/** Returns true if the headline comes from a node that is cut off, while another one is ready. The page is about to switch to that one. */
const isMisinformed = () =>
  (data.ready.get(data.headlineFrom ?? 0) === false || isOld()) && [...data.ready.values()].some(Boolean);

/** Returns true if the kitchen is not known to be under control. Returns false during an election. */
export const isLost = () =>
  access.in ? isUnreachable() || (reportsNoControl() && !isMisinformed()) : Boolean(keptToken()) && isUnreachable();

/** Returns true if the alarm is on because no node is ready, and not because the devices are silent. */
export const isLeaderless = () => isLost() && !hasLeader;

/** Returns true if staff must empty the ovens. The kitchen decides this, unless the page can't reach it. */
export const needsHands = () => isLost() || (says("headline.stop_robots", "headline.rescue") && !reportsNoControl());

/**
 * Returns what staff must do before they empty the ovens, and the ovens that are meant, if not all.
 * @returns {{ variant: string, ovens?: string, robots?: string }} `variant` is look, stop, hold, wait or locked.
 */
export function findPrecaution() {
  if (isLost()) return { variant: isUnreachable() || says("headline.unsure") ? "look" : "stop" };
  const values =
    data.headline?.messages.find(({ key }) => ["headline.rescue", "headline.empty_ovens"].includes(key))?.values ?? {};
  return { ...values, variant: (!isOld() && values.variant) || "stop" };
}

/**
 * An order is shown as late only once the headline agrees that something is wrong.
 * @param {number} promisedInMs
 */
export const isLate = promisedInMs => promisedInMs < 0 && data.headline?.level !== "ok";

export const isClosed = () => says("headline.closed", "headline.closed_today", "headline.closed_until");

export const isStopped = () => isLost() || data.headline?.level === "alarm";

export const isOld = () => !access.in || performance.now() - findLastRead() >= OLD_MS;

/**
 * Asks every node once a second whether it is ready, and then calls `checked`. Never returns.
 * @param {() => void} checked
 */
export async function watchNodes(checked) {
  for (;;) {
    await probeNodes().then(checked).catch(reportError);
    await new Promise(resolve => setTimeout(resolve, ASK_MS));
  }
}

async function probeNodes() {
  const members = (data.cluster?.members ?? [])
    .filter(({ api }) => api)
    .map(({ node, api }) => ({ node, at: `${location.protocol}//${api}` }));
  const known = members.length > 0 ? members : listReplicas().map(at => ({ node: 0, at }));
  const answers = await Promise.all(
    known.map(({ node, at }) => isReady(node === data.cluster?.seen_by ? link.at : at)),
  );
  if (members.length > 0) data.ready = new Map(known.map(({ node }, n) => [node, answers[n]]));
  // A busy browser can miss the short timeout of all probes. A recent headline also proves that a node responds.
  const responds =
    answers.some(answer => (access.in ? answer !== null : answer)) ||
    performance.now() - (data.headlineAt ?? -Infinity) < 2 * ASK_MS;
  hasLeader = answers.some(Boolean);
  unreachableAt = responds ? null : (unreachableAt ?? Date.now());
  troubleAt =
    responds && !reportsNoControl() && !says("headline.switching", "headline.waiting")
      ? null
      : (troubleAt ?? Date.now());
}

/**
 * Returns the level, followed by the sentences. They have no running countdown, because screen readers read every change aloud.
 * @returns {[string, string, ...string[]]}
 */
export function describeHeadline() {
  const known = data.headline;
  if (isLost()) {
    const time = formatTime(troubleAt ?? Date.now());
    const since = t(hasLeader || findPrecaution().variant === "look" ? "headline.since" : "headline.down_since", {
      time,
    });
    if (isUnreachable() || !known) return ["alarm", t("headline.unreachable"), t("headline.look"), since];
    const silent = [...data.ready.values()].filter(ready => ready === null).length;
    const nodes = silent > 1 ? [t("headline.nodes_silent", { count: silent, of: data.ready.size })] : [];
    return ["alarm", ...say(known), ...nodes, silent > 1 ? t("headline.since", { time }) : since];
  }
  if (!access.in || !known) return ["", t("page.loading")];
  if (isOld()) {
    const old = t("headline.old", { time: formatTime(Date.now() - performance.now() + findLastRead()) });
    return known.level === "alarm" && !reportsNoControl() ? ["alarm", ...say(known, true), old] : ["warning", old];
  }
  if (unreachableAt !== null || reportsNoControl()) return ["warning", t("headline.switching")];
  const isOnlyAdvice = known.level === "warning" && known.messages.every(({ key }) => ADVICE.includes(key));
  return isOnlyAdvice ? ["ok", t("headline.ok"), ...say(known)] : [known.level, ...say(known)];
}

/**
 * @param {import("kitchen-api").Headline} headline
 * @returns {[string, ...string[]]}
 */
const say = ({ messages, next_order_at }, isOutdated = false) => sayHeadline({ messages, next_order_at }, isOutdated);
