// Shows the kitchen's headline, and alerts staff with a sound and a notification.
//
// The kitchen computes the headline. The page adds only what no replica can report: that none of them responds, or that the data is old.

import { access } from "./access.js";
import { h } from "./dom.js";
import { isReady, link, listReplicas } from "./link.js";
import { store } from "./store.js";
import { sayHeadline, sayMessage, t } from "./text.js";
import { keptToken } from "./token.js";
import { formatTime } from "./words.js";

/** Time without a response from any replica after which the page shows the alarm. During an election, the replicas still respond. */
const ALARM_MS = 3_000;
const OLD_MS = 5_000;
const ASK_MS = 1_000;
/** Intervals at which the sound is repeated: for food that is about to burn, for a question that blocks a device, and for any other. */
const REPEAT_MS = { food: 15_000, blocking: 60_000, other: 300_000 };

/** `unreachableAt` is the time since which no replica has responded, and `troubleAt` the time since which control has been in doubt. */
let unreachableAt = null, troubleAt = null, hasLeader = true;

const says = (...keys) => Boolean(store.headline?.messages.some(m => keys.includes(m.key)));
const reportsNobody = () => says("headline.nobody", "headline.silent", "headline.unsure");
const isUnreachable = () => unreachableAt !== null && Date.now() - unreachableAt >= ALARM_MS;

/** Returns true if the headline comes from a replica that is cut off, while another one is ready. The page is about to switch to that one. */
const isMisinformed = () => (store.ready.get(store.headlineFrom) === false || isOld()) && [...store.ready.values()].some(Boolean);

/** Returns true if the kitchen is not known to be under control. Returns false during an election. */
export const isLost = () => (access.in ? isUnreachable() || (reportsNobody() && !isMisinformed()) : Boolean(keptToken()) && isUnreachable());

/** Returns true if the alarm is on because no replica is ready, and not because the devices are silent. */
export const isLeaderless = () => isLost() && !hasLeader;

/** Returns true if staff must empty the ovens. The kitchen decides this, unless the page can't reach it. */
export const needsHands = () => isLost() || (says("headline.stop_robots", "headline.rescue") && !reportsNobody());

/** Returns what staff must do before they empty the ovens (`variant`: look, stop, hold, wait or locked), and the ovens that are meant, if not all. */
export function findPrecaution() {
  if (isLost()) return { variant: isUnreachable() || says("headline.unsure") ? "look" : "stop" };
  const { values = {} } = store.headline.messages.find(m => ["headline.rescue", "headline.empty_ovens"].includes(m.key)) ?? {};
  return { ...values, variant: (!isOld() && values.variant) || "stop" };
}

/** An order is shown as late only once the headline agrees that something is wrong. */
export const isLate = promisedInMs => promisedInMs < 0 && store.headline?.level !== "ok";

export const isClosed = () => says("headline.closed", "headline.closed_today", "headline.closed_until");

export const isStopped = () => isLost() || store.headline?.level === "alarm";

export const isOld = () => !access.in || performance.now() - Math.min(store.readAt, store.headlineAt ?? Infinity) >= OLD_MS;

/** Asks every replica once a second whether it is ready. Never returns. */
export async function watch() {
  for (;;) {
    const members = (store.cluster?.members ?? []).filter(m => m.api).map(m => [m.node, `${location.protocol}//${m.api}`]);
    const known = members.length ? members : listReplicas().map(at => [0, at]);
    const ready = await Promise.all(known.map(async ([node, at]) => [node, await isReady(node === store.cluster?.seen_by ? link.at : at)]));
    if (members.length) store.ready = new Map(ready);
    // A busy browser can miss the short timeout of all probes. A recent headline also proves that a replica responds.
    const responds = ready.some(([, answer]) => (access.in ? answer !== null : answer)) || performance.now() - store.headlineAt < 2 * ASK_MS;
    hasLeader = ready.some(([, answer]) => answer);
    unreachableAt = responds ? null : unreachableAt ?? Date.now();
    troubleAt = responds && !reportsNobody() && !says("headline.switching", "headline.waiting") ? null : troubleAt ?? Date.now();
    alertStaff();
    await new Promise(resolve => setTimeout(resolve, ASK_MS));
  }
}

/** Returns the level, followed by the sentences. They have no countdown, because screen readers read every change aloud. */
export function headline() {
  const known = store.headline;
  if ((!access.in || !known) && !isLost()) return ["", t("page.loading")];
  if (isLost()) {
    const since = t(hasLeader || findPrecaution().variant === "look" ? "headline.since" : "headline.down_since", { time: formatTime(troubleAt ?? Date.now()) });
    return ["alarm", ...(isUnreachable() ? [t("headline.unreachable"), t("headline.look")] : sayHeadline(known)), since];
  }
  if (isOld()) {
    const old = t("headline.old", { time: formatTime(Date.now() - performance.now() + Math.min(store.readAt, store.headlineAt)) });
    return known.level === "alarm" && !reportsNobody() ? ["alarm", ...sayHeadline(known, true), old] : ["warning", old];
  }
  if (unreachableAt !== null || reportsNobody()) return ["warning", t("headline.switching")];
  return [known.level, ...sayHeadline(known)];
}

let alerted = new Set(), audio = null;
const wantsAlerts = () => localStorage.getItem("alerts") === "on";

/** Alerts for each question until it is answered, and once for each alarm. A stop by another person is a new alarm. */
function alertStaff() {
  const [level, ...sentences] = headline(), text = sentences.join(" ");
  const countRounds = i => Math.floor(i.raised_ago_ms / (i.blocks_device ? REPEAT_MS.blocking : REPEAT_MS.other));
  const open = new Map((store.incidents ?? []).map(i => [`${i.id} ${countRounds(i)}`, sayMessage(i.message, isOld())]));
  if (level === "alarm") open.set(isLost() ? "lost" : says("headline.unattended") ? Math.floor(Date.now() / REPEAT_MS.food) : sentences[0], text);
  document.title = [level === "ok" ? "" : text, store.kitchen?.title ?? "Brigade"].filter(Boolean).join(" · ");
  const fresh = [...open].filter(([id]) => !alerted.has(id));
  alerted = new Set(open.keys());
  if (!fresh.length || !wantsAlerts()) return;
  chime();
  try {
    if (Notification.permission === "granted") new Notification(store.kitchen?.title ?? "Brigade", { body: fresh.at(-1)[1], icon: "./icon.svg", tag: "brigade", renotify: true });
  } catch {
    // Phones allow notifications only from a service worker. The sound still plays.
  }
}

function chime() {
  audio ??= new AudioContext();
  audio.resume();
  for (const [n, frequency] of [880, 1175].entries()) {
    const tone = new OscillatorNode(audio, { frequency }), start = audio.currentTime + n * 0.2;
    tone.connect(new GainNode(audio, { gain: 0.3 })).connect(audio.destination);
    tone.start(start);
    tone.stop(start + 0.18);
  }
}

/** Browsers allow sound and notifications only after a click, so staff must turn them on. */
function toggleAlerts() {
  localStorage.setItem("alerts", wantsAlerts() ? "off" : "on");
  if (!wantsAlerts()) return;
  chime();
  globalThis.Notification?.requestPermission();
}

export const alertButton = () => h("button.quiet", { key: "alerts", onclick: toggleAlerts }, t(wantsAlerts() ? "page.sound_on" : "page.sound_off"));
