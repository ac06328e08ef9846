// The sentences at the top of the report: how the period went, and what would have helped.

/** @import { DayReplay, KitchenReport, ReportSentence } from "kitchen-api" */

import { h } from "../dom.js";
import { t, translate } from "../text.js";
import { formatPrice } from "../words.js";
import { formatDuration } from "./format.js";

/** @param {ReportSentence} sentence */
function say({ message: { key, values } }) {
  const { time_ms, amount, currency, reason } = values;
  return t(key, {
    ...values,
    time: time_ms && formatDuration(Number(time_ms)),
    value: amount && formatPrice(Number(amount), currency),
    cause: reason && translate("spoiled", reason),
  });
}

/**
 * @param {KitchenReport} report
 * @param {DayReplay | null} replay
 */
export function drawSummary({ summary = [], other_currencies = [] }, replay) {
  const others = other_currencies.map(it => t("report.other_currency", { value: formatPrice(it.value, it.currency) }));
  const [first, ...rest] = summary.map(say);
  return h(
    "section.panel.report-summary",
    { key: "summary", "aria-label": t("sheet.summary") },
    h("p", {}, h("b", {}, first), " ", [...others, ...rest].join(" ")),
    replay?.advice && h("p", {}, say(replay.advice)),
  );
}
