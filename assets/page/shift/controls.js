// The buttons for the whole kitchen.

import { may } from "../access.js";
import { aboutKitchen, aboutZones, holdAll } from "../actions.js";
import { noteOwnHold } from "../alarm/alerts.js";
import { data } from "../data.js";
import { h } from "../dom.js";
import { isLost } from "../headline.js";
import { t } from "../text.js";

/** @type {string | null} "asked" once this page has asked for a hold in order to reach in, and "seen" once that hold is in force. */
let walkHold = null;

/**
 * @param {string} text The key of the button's text.
 * @param {boolean} isForWalk
 */
function drawHoldButton(text, isForWalk = false) {
  const hold = () => {
    noteOwnHold();
    walkHold = isForWalk ? "asked" : null;
    holdAll(isForWalk);
  };
  return may("/v1/kitchen/hold") && h("button.danger", { key: "hold", onclick: hold }, t(text));
}

export const drawWalkHoldButton = () => drawHoldButton("todo.hold", true);

/** Returns true while the hold lasts with which this page has begun a walk. */
export function isHeldForWalk() {
  const isHeld = Boolean(data.kitchen?.held_zones.includes(""));
  if (isHeld && walkHold) walkHold = "seen";
  else if (walkHold === "seen") walkHold = null;
  return walkHold === "seen";
}

/** "Hold all" comes last, so that it is always in the same place. */
export function drawControls() {
  if (!data.kitchen || !may("/v1/kitchen/hold") || isLost()) return [];
  const zones = [...new Set((data.devices ?? []).map(({ zone }) => zone))].filter(Boolean).sort();
  const action = data.kitchen.held_zones.includes("") ? "resume" : data.kitchen.draining ? "undrain" : "drain";
  return [
    zones.length > 0 && h("button", { key: "zones", onclick: () => aboutZones(zones) }, t("zone.title")),
    h(
      "button",
      { key: action, class: action === "resume" && "main", onclick: () => aboutKitchen(action) },
      t(`action.kitchen_${action}`),
    ),
    drawHoldButton("hold.all"),
  ];
}
