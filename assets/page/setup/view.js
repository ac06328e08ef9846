// The view in which staff count the stock, and admins set the opening hours and the settings.

import { may } from "../access.js";
import { h } from "../dom.js";
import { drawChecklist } from "./checklist.js";
import { drawHours } from "./hours.js";
import { drawSafeguards } from "./safeguards.js";
import { drawSettings } from "./settings.js";
import { drawStock } from "./stock.js";

/** An address such as `#setup/alerts` shows only that part. */
export function drawSetup() {
  const part = drawSafeguards().find(panel => `#${/** @type {any} */ (panel).props.id}` === location.hash);
  return [...drawChecklist(false), part ? h("div.setup", { key: "part" }, part) : drawForms()];
}

const drawForms = () => h("div.setup", { key: "forms" },
  h("div", {}, drawStock()), h("div", {}, may("/v1/kitchen/hours", "PUT") && drawHours(), may("/v1/kitchen/settings", "PUT") && drawSettings()));
