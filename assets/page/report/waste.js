// The report's waste by cause, and the list of what went wrong. Each entry of that list opens its order's timeline.

/** @import { KitchenReport, Mishap, WasteCause } from "kitchen-api" */

import { h } from "../dom.js";
import { capital, t, translate } from "../text.js";
import { nameBriefly } from "../words.js";
import { drawPanel, drawShares, drawTable, formatMoment } from "./format.js";
import { openTimeline } from "./timeline.js";

const MISHAPS_SHOWN = 5;

/** @param {KitchenReport} report */
export function drawWaste({ waste }) {
  const name = (/** @type {WasteCause} */ it) =>
    it.device ??
    h(
      "span.soft",
      {},
      t(it.is_cause_known ? "report.no_device" : "report.unknown", { variant: it.is_cause_known && it.reason }),
    );
  return (
    waste.length > 0 &&
    drawPanel(
      "waste",
      drawTable(
        ["reason", "cause", "#pizzas"],
        waste.map(it => [
          [capital(translate("spoiled", it.reason)), drawShares(["bad", it.pizzas / waste[0].pizzas])],
          name(it),
          it.pizzas,
        ]),
      ),
    )
  );
}

/** @param {KitchenReport} report */
export function drawMishaps(report) {
  const { mishaps } = report,
    rest = mishaps.slice(MISHAPS_SHOWN),
    list = (/** @type {Mishap[]} */ some) =>
      h(
        "ul.mishaps",
        {},
        some.map(it => drawMishap(report, it)),
      );
  if (mishaps.length === 0) return null;
  return drawPanel(
    "mishaps",
    list(mishaps.slice(0, MISHAPS_SHOWN)),
    rest.length > 0 && h("details", {}, h("summary", {}, t("page.more", { count: rest.length })), list(rest)),
  );
}

/**
 * @param {KitchenReport} report
 * @param {Mishap} mishap
 */
function drawMishap(report, { at, order, daily_number, dish, reason, device, words }) {
  const name = nameBriefly({ id: order, daily_number }),
    what = translate("spoiled", reason);
  return h(
    "li",
    {},
    h(
      "button",
      { onclick: () => openTimeline(order, name) },
      h("span.soft", {}, formatMoment(report, at)),
      " ",
      h("b", {}, name),
      " ",
      [dish, what, device].filter(Boolean).join(" · "),
      words && h("q", {}, words),
    ),
  );
}
