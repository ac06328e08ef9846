// The demo's score, and the strip with the steps of each failover.

/** @import { Failover, Stage } from "./api.js" */

import { h } from "../dom.js";
import { locale, t } from "../text.js";

const UNKNOWN = "–";

/** @param {number} ms */
const formatSeconds = ms =>
  `${(ms / 1_000).toLocaleString(locale, { minimumFractionDigits: 2, maximumFractionDigits: 2 })} s`;

/** @param {Stage | null} stage */
export function drawScore(stage) {
  const tally = stage?.tally,
    pauseMs = Math.max(stage?.longest_pause_ms ?? -1, stage?.standstill_ms ?? -1);
  const draw = (/** @type {string} */ name, /** @type {unknown} */ value, tone = "") =>
    h("div", { "data-score": name }, h("dt", {}, t(`demo.score.${name}`)), h("dd", { class: tone }, value ?? UNKNOWN));
  return h(
    "div.panel.score",
    { key: "score" },
    h(
      "dl",
      {},
      draw("killed", stage?.leaders_killed),
      draw("made", stage?.pizzas_made),
      draw("lost", tally?.lost, tally ? (tally.lost > 0 ? "bad" : "good") : ""),
      draw("pause", pauseMs < 0 ? null : formatSeconds(pauseMs), stage?.standstill_ms ? "bad" : ""),
    ),
    h(
      "small.soft",
      {},
      stage
        ? [tally && t("demo.score.more", tally), t("demo.source", stage)].filter(Boolean).join(" ")
        : t("demo.no_contact"),
    ),
  );
}

/** @param {Stage | null} stage */
export function drawFailovers(stage) {
  const down = stage?.nodes.filter(({ fault }) => fault).length ?? 0;
  return h(
    "section.panel.failovers",
    { key: "failovers", "aria-label": t("demo.failovers"), tabindex: 0 },
    stage && 2 * down > stage.nodes.length && h("p.bad", { key: "limit", role: "status" }, h("b", {}, t("demo.limit"))),
    stage?.failovers.length ? stage.failovers.map(drawFailover) : h("p.soft", { key: "none" }, t("demo.no_failover")),
  );
}

/** @param {Failover} failover */
function drawFailover({ node, fault, successor, first_fenced_ms, leased_ms, all_fenced_ms }) {
  const steps = [
    { ms: 0, text: t(`demo.step.${fault}`, { node }) },
    {
      ms: first_fenced_ms,
      text: successor === null ? t("demo.step.elected") : t("demo.step.leads", { node: successor }),
    },
    { ms: all_fenced_ms, text: t("demo.step.fenced") },
    // A kitchen without work needs no lease.
    ...(leased_ms === null && all_fenced_ms !== null ? [] : [{ ms: leased_ms, text: t("demo.step.leased") }]),
  ].sort((a, b) => (a.ms ?? Number.MAX_VALUE) - (b.ms ?? Number.MAX_VALUE));
  return h(
    "ol.steps",
    {},
    steps.map(({ ms, text }) =>
      h(
        "li",
        { class: ms === null && "soft" },
        h("b", {}, ms === null ? "…" : `${ms.toLocaleString(locale)} ms`),
        " ",
        text,
      ),
    ),
  );
}
