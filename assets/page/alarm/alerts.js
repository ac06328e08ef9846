// Calls staff to the screen with a sound, a notification and the tab's title, and draws the buttons for that.

import { data } from "../data.js";
import { h } from "../dom.js";
import { describeHeadline, isLost, isOld, needsHands, says } from "../headline.js";
import { sayMessage, t } from "../text.js";
import { Annunciator } from "./annunciator.js";
import { maySleep } from "./awake.js";
import { findSoundState, mayBeMuted, play, toggleSound } from "./speaker.js";

/** The person who stops the kitchen from this screen needs no alarm about it, also not when they add their name. */
const OWN_HOLD_MS = 60_000;
const HOLDS = ["headline.held", "headline.held_by", "headline.held_for", "headline.stopping"];

const annunciator = new Annunciator();
let heldAt = -Infinity;

export function noteOwnHold() {
  heldAt = performance.now();
}

/** Names the alarm's cause without its countdown. A stop by another person is a new cause, and so is the call to empty the ovens. */
function findCause() {
  const [level, first] = describeHeadline();
  if (level !== "alarm") return null;
  if (isLost()) return "no control";
  if (needsHands()) return "rescue";
  return says("headline.unattended") ? "unattended" : first;
}

export function alertStaff() {
  const [level, ...sentences] = describeHeadline(),
    name = data.kitchen?.title ?? "Brigade",
    now = performance.now();
  document.title = [level !== "ok" && sentences.join(" "), name].filter(Boolean).join(" · ");
  const incidents = data.incidents ?? [];
  const due = annunciator.update(
    findCause(),
    incidents.map(({ id, blocks_device }) => ({ id, blocksDevice: blocks_device })),
    now,
  );
  if (due?.sound === "alarm" && now - heldAt < OWN_HOLD_MS && says(...HOLDS) && !needsHands())
    return annunciator.acknowledge(now);
  if (!due || findSoundState() === "off") return;
  play(due.sound);
  if (due.isNew)
    notify(
      name,
      due.sound === "alarm" ? sentences.join(" ") : sayMessage(incidents[incidents.length - 1].message, isOld()),
    );
}

/**
 * @param {string} title
 * @param {string} body
 */
function notify(title, body) {
  try {
    if (Notification.permission === "granted")
      new Notification(
        title,
        /** @type {NotificationOptions} */ ({ body, icon: "./icon.svg", tag: "brigade", renotify: true }),
      );
  } catch {
    // Phones allow notifications only from a service worker. The sound still plays.
  }
}

/** It needs no node, so it also works when none responds. */
export const drawSilenceButton = () =>
  annunciator.isRinging(performance.now()) &&
  h("button.silence", { onclick: () => annunciator.acknowledge(performance.now()) }, t("page.silence"));

/** Returns the sound's button, and a notice if the screen may go dark. */
export function drawAlertState() {
  const state = findSoundState();
  return [
    maySleep() && h("span.pill.warn", { key: "sleep", title: t("page.may_sleep.how") }, t("page.may_sleep")),
    h(
      "button.sound",
      { key: "sound", class: state === "on" ? "quiet" : "notice", onclick: toggleSound },
      t(state === "on" && mayBeMuted ? "page.sound_silent_mode" : `page.sound_${state}`),
    ),
  ];
}
