// Shows the kitchen's headline, and alerts staff with a sound and a notification.
//
// The kitchen computes the headline. The page adds only what no replica can report: that none of them responds, or that the data is old.

import { access } from "./access.js";
import { h } from "./dom.js";
import { isReady, link } from "./link.js";
import { store } from "./store.js";
import { sayHeadline, t } from "./text.js";
import { formatTime } from "./words.js";

/** Time without control after which the page shows the alarm. An election takes less than a second. */
const ALARM_MS = 3_000;
const OLD_MS = 5_000;
const ASK_MS = 1_000;

/** `lostAt` is the time since which no replica has been in control. */
let lostAt = null, hasLeader = true;

/** Returns true if nobody controls the kitchen. Returns false during an election. */
export const isLost = () => access.in && lostAt !== null && Date.now() - lostAt >= ALARM_MS;

/** Returns true if the alarm is on because no replica is ready, and not because the devices are silent. */
export const isLeaderless = () => isLost() && !hasLeader;

/** Returns true if staff must empty the ovens, because no robot will. */
export const needsHands = () => isLost() || Boolean(store.headline?.messages.some(m => m.key === "headline.empty_ovens"));

/** An order is shown as late only once the headline agrees that something is wrong. */
export const isLate = promisedInMs => promisedInMs < 0 && store.headline?.level !== "ok";

export const isStopped = () => isLost() || store.headline?.level === "alarm";

export const isOld = () => !access.in || performance.now() - Math.min(store.readAt, store.headlineAt ?? Infinity) >= OLD_MS;

const reportsNobody = () => ["headline.nobody", "headline.silent"].includes(store.headline?.messages[0].key);

/** Asks every replica once a second whether it is ready. Never returns. */
export async function watch() {
  for (;;) {
    const members = (store.cluster?.members ?? []).filter(m => m.api).map(m => [m.node, `${location.protocol}//${m.api}`]);
    const known = members.length ? members : [[0, link.at]];
    const ready = await Promise.all(known.map(async ([node, at]) => [node, await isReady(node === store.cluster?.seen_by ? link.at : at)]));
    if (members.length) store.ready = new Map(ready);
    // A busy browser can miss the short timeout of all probes. A recent headline from a replica with a majority also proves control.
    hasLeader = ready.some(([, answer]) => answer) || (performance.now() - store.headlineAt < 2 * ASK_MS && !reportsNobody());
    lostAt = hasLeader && !reportsNobody() ? null : lostAt ?? Date.now();
    alertStaff();
    await new Promise(resolve => setTimeout(resolve, ASK_MS));
  }
}

/** Returns the level, followed by the sentences. They have no countdown, because screen readers read every change aloud. */
export function headline() {
  const known = store.headline;
  if (!access.in || (!known && !isLost())) return ["", t("page.loading")];
  if (isLost()) {
    const since = t(hasLeader ? "headline.since" : "headline.down_since", { time: formatTime(lostAt) });
    return ["alarm", ...(reportsNobody() ? sayHeadline(known) : sayNobody(known?.ovens_in_use ?? [])), since];
  }
  if (isOld()) {
    const old = t("headline.old", { time: formatTime(Date.now() - performance.now() + Math.min(store.readAt, store.headlineAt)) });
    return known.level === "alarm" ? ["alarm", ...sayHeadline(known), old] : ["warning", old];
  }
  if (lostAt !== null || reportsNobody()) return ["warning", t("headline.switching")];
  return [known.level, ...sayHeadline(known)];
}

const sayNobody = ovens => [t("headline.nobody"), t("headline.stop_robots"), ovens.length ? t("headline.empty_ovens", { ovens: ovens.join(", ") }) : t("headline.check_ovens")];

let alerted = new Set(), audio = null;
const wantsAlerts = () => localStorage.getItem("alerts") === "on";

/** Alerts once for each new question, and once for each alarm. A stop by another person is a new alarm. */
function alertStaff() {
  const [level, ...sentences] = headline(), text = sentences.join(" "), open = new Map((store.incidents ?? []).map(i => [i.id, t(i.message.key, i.message.values)]));
  if (level === "alarm") open.set(isLost() ? "lost" : sentences[0], text);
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
