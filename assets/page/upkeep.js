// Shows the age of the newest backup that has left the building, the problems with backups and alerts, and the button that tests the owner's alerts.

import { may } from "./access.js";
import { choice } from "./actions.js";
import { confirm } from "./dialog.js";
import { h } from "./dom.js";
import { sayMessage, t } from "./text.js";

const TEST = "/v1/alerts/test";

/** @typedef {{ scheduled: boolean, copy_age_ms: number | null, copy_overdue: boolean, problems?: { key: string, values: Record<string, string> }[] }} Backups */

/** @param {Backups | undefined} backups */
export function upkeep(backups) {
  const test = () => confirm(t("action.test_alerts"), [choice("test_alerts", TEST)]);
  return [
    backups?.scheduled && h(backups.copy_overdue ? "p.warn" : "p.soft", {}, describeCopy(backups)),
    ...(backups?.problems ?? []).map(problem => h("p.warn", {}, sayMessage(problem))),
    may(TEST) && h("button.quiet", { onclick: test }, t("action.test_alerts")),
  ];
}

/** @param {Backups} backups */
const describeCopy = ({ copy_age_ms }) =>
  copy_age_ms === null ? t("cluster.no_copy") : t("cluster.copy", { hours: Math.floor(copy_age_ms / 3_600_000) });
