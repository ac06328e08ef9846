// A kitchen's lasting problems, its control computers and its newest copy, as it has reported them to head office.

/** @import { KitchenHealthView } from "backend-api" */

import { h } from "../dom.js";
import { locale, t, translate } from "../text.js";
import { drawCells, drawList, say } from "./lists.js";

const HOUR_MS = 3_600_000;
const SINCE = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });

/**
 * A kitchen of an earlier release reports no problems and no nodes.
 * @param {KitchenHealthView | undefined} health
 */
export function drawHealth(health) {
  const why = health?.poll_failure;
  const failure = why ? h("p.bad", { key: "poll" }, t("office.poll_failure", { why })) : null;
  if (!health?.nodes?.length) return failure;
  const problems = (health.problems ?? []).map(({ cause, subject, level, since, summary, cure }) =>
    h(
      "tr",
      { key: `${cause} ${subject}` },
      drawCells([
        since && SINCE.format(new Date(since)),
        h(level === "alarm" ? "b.bad" : "span", {}, summary && say(summary)),
        cure && say(cure),
      ]),
    ),
  );
  const nodes = health.nodes.map(({ node, state = "", version, installed }) =>
    h(
      "tr",
      { key: node },
      drawCells([
        String(node),
        h(state === "down" ? "b.bad" : "span", {}, translate("node", state)),
        installed ? t("office.installed", { version: version ?? "?", installed }) : (version ?? "?"),
      ]),
    ),
  );
  return [
    failure,
    drawList("office.problems", ["since", "problem", "cure"], problems),
    drawList("office.nodes", ["replica", "status", "software"], nodes),
    h(health.copied_at ? "p.soft" : "p.warn", { key: "copy" }, describeCopy(health.copied_at)),
  ];
}

/** @param {string | null | undefined} copiedAt */
function describeCopy(copiedAt) {
  if (!copiedAt) return t("cluster.no_copy");
  return t("cluster.copy", { hours: Math.max(0, Math.floor((Date.now() - Date.parse(copiedAt)) / HOUR_MS)) });
}
