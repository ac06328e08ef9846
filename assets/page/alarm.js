// Checks every second whether any replica controls the kitchen. If none is ready, or if no device can be reached, robots and ovens finish
// their tasks and get no new ones. People then have to act, so the page shows a red alarm.

import { isReady, link } from "./link.js";
import { store } from "./store.js";

/** Time without a ready replica after which the page shows the alarm. An election takes less than a second. */
const ALARM_MS = 3_000;
const ASK_MS = 1_000;

let lostAt = null, hasLeader = true;

/** If no replica controls the kitchen, returns when this began, as a Date. Otherwise, and during an election, returns null. */
export const uncontrolledSince = () => (lostAt !== null && Date.now() - lostAt >= ALARM_MS ? new Date(lostAt) : null);

/** Returns true if the alarm is on because no replica is ready, and not because the devices are silent. */
export const isLeaderless = () => uncontrolledSince() !== null && !hasLeader;

/** Asks every replica once a second whether it is ready. Never returns. */
export async function watch() {
  for (;;) {
    const members = (store.cluster?.members ?? []).filter(m => m.api).map(m => [m.node, `${location.protocol}//${m.api}`]);
    const known = members.length ? members : [[0, link.at]];
    const ready = await Promise.all(known.map(async ([node, at]) => [node, await isReady(node === store.cluster?.seen_by ? link.at : at)]));
    if (members.length) store.ready = new Map(ready);
    hasLeader = ready.some(([, answer]) => answer);
    if (hasLeader && !store.kitchen?.devices_silent) lostAt = null;
    else lostAt ??= Date.now();
    await new Promise(resolve => setTimeout(resolve, ASK_MS));
  }
}

/** Returns the alarm's text: what people have to do, and the reason. */
export function alarm(since) {
  const silent = [...store.ready.values()].filter(answer => answer === null).length, all = store.ready.size;
  const why = hasLeader ? "no device is responding, so check the brokers and the network"
    : silent ? `${silent} of ${all} control computers are not responding` : "the control computers can't reach each other";
  const full = (store.devices ?? []).filter(d => d.kind === "oven" && d.lanes.some(l => l.content || l.attempts.length)).map(d => d.id);
  const ovens = full.length ? `Take the pizzas out of ${full.join(", ")} by hand.` : "Look into the ovens, and empty them by hand.";
  return `Nobody controls the kitchen. ${ovens} Stop robots at the machine. Since ${since.toLocaleTimeString()}: ${why}.`;
}
