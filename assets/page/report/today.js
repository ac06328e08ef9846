// The part of today's report that the first screen shows: punctuality, and the devices that need attention.

/** @import { KitchenReport } from "kitchen-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { say } from "./format.js";
import { Reading } from "./reading.js";

/** @type {Reading<KitchenReport>} */
const reading = new Reading(() => 30_000);

/** @param {"punctuality" | "findings"} part */
export function drawToday(part) {
  const report = reading.get("/v1/report");
  if (!report) return [];
  const { orders, late_orders } = report.totals;
  if (part === "findings") return report.findings.map(finding => h("p.warn", {}, h("b", {}, say(finding.message))));
  return [h("div.figure", {}, h("b", {}, String(orders - late_orders)), t("history.on_time"), h("small.soft", {}, t("history.late", { count: late_orders })))];
}
