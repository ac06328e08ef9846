// A kitchen's lasting problems, its control computers and its newest copy, as it has reported them to head office.

/** @import { KitchenHealthView } from "backend-api" */

import { h } from "../dom.js";
import { locale, t, translate } from "../text.js";
import { drawCells, drawList, say } from "./lists.js";

const HOUR_MS = 3_600_000;
const SINCE = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });

/**
 * Draws nothing for a kitchen of an earlier release, which reports no nodes.
 * @param {KitchenHealthView | undefined} health
 */
export function drawHealth(health) {
  if (!health?.nodes?.length) return null;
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
  const nodes = health.nodes.map(({ node, state = "", version }) =>
    h(
      "tr",
      { key: node },
      drawCells([String(node), h(state === "down" ? "b.bad" : "span", {}, translate("node", state)), version ?? "?"]),
    ),
  );
  return [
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
