// The first view of head office: one page of kitchens with the problems first, open escalations, and the latest orders.

/** @import { EscalationView, ImportGroupView, KitchenSummary, OrderPage, OverviewPage } from "backend-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { formatTime } from "../words.js";
import { read, readIfAllowed } from "./api.js";
import { drawAnswers } from "./import-groups.js";
import { drawImports, isAboutImports, loadImports } from "./imports.js";
import { drawEscalations, drawOrders, drawStatus, linkKitchen, say } from "./lists.js";
import { drawFindButton } from "./order.js";
import { KitchenSearch } from "./search.js";
import { readTitles, titles } from "./titles.js";

/** @type {Record<string, string>} */
const TONES = { ok: "good", warning: "warn", alarm: "bad" };

const search = new KitchenSearch();

export async function load() {
  const kitchens = await search.load();
  /** @type {[OrderPage, { items: EscalationView[] }]} */
  const [orders, escalations] = await Promise.all([
    read("/v1/orders?limit=20"),
    read("/v1/escalations?open=true&limit=10"),
  ]);
  if (orders.items.length > 0) await readTitles();
  /** @type {ImportGroupView[]} */
  const groups = await readIfAllowed("/v1/import-groups");
  return { kitchens, groups, orders: orders.items, escalations: escalations.items, imports: await loadImports() };
}

/**
 * Returns the level and the sentences of the headline for the whole chain.
 * @param {OverviewPage} chain Its items are the kitchens with the worst problems.
 * @param {EscalationView[]} escalations Only the backend's own have a `detail`.
 * @param {number} waiting Number of refused imports.
 */
export function headline({ items, counts }, escalations = [], waiting = 0) {
  const describe = (/** @type {"alarm" | "warning"} */ level) => {
    const names = items.filter(kitchen => kitchen.level === level).map(kitchen => kitchen.name),
      count = counts[level];
    return (
      count > 0 &&
      (names.length === count
        ? t(`backend.${level}_in`, { kitchens: names.join(", ") })
        : t(`backend.${level}_count`, { count }))
    );
  };
  const hasLostAllergy = escalations.some(({ detail, device }) => detail && device === "allergy");
  const problems = [
    hasLostAllergy && t("backend.lost_allergy"),
    describe("alarm"),
    waiting > 0 && t("backend.waiting_guests", { count: waiting }),
    describe("warning"),
  ].filter(Boolean);
  if (problems.length > 0) return [counts.alarm > 0 || hasLostAllergy ? "alarm" : "warning", ...problems];
  if (counts.all === 0) return ["warning", t("backend.none")];
  if (escalations.some(isAboutImports)) return ["warning", t("backend.refused_imports")];
  if (escalations.some(escalation => escalation.device === "alerts" && escalation.detail))
    return ["warning", t("backend.open_escalation")];
  return ["ok", t(counts.closed === counts.all ? "backend.all_closed" : "headline.ok")];
}

/** @param {Awaited<ReturnType<typeof load>>} data */
export const draw = ({ kitchens, orders, escalations, imports, groups }) => [
  drawImports(imports),
  drawEscalations(escalations.filter(escalation => !isAboutImports(escalation) || imports.length === 0)),
  h("h2", { key: "title" }, t("view.kitchens")),
  search.draw(kitchens, drawFindButton(titles)),
  h("div.cards", { key: "cards" }, kitchens.items.map(drawCard)),
  drawOrders(orders, titles),
  drawAnswers(groups),
];

/** @param {KitchenSummary} kitchen */
function drawCard(kitchen) {
  const { id, name, status, level, messages, next_order_at, last_contact_at, open_escalations } = kitchen;
  const contact = last_contact_at
    ? t("backend.contact", { time: formatTime(last_contact_at) })
    : t("backend.no_contact");
  const isSilent = ["UNREACHABLE", "UNKNOWN"].includes(status),
    isResting = status === "CLOSED" && level === "ok";
  return h(
    "article.card",
    { key: id, "data-tone": isResting ? "" : TONES[level] },
    h("div.row", {}, h("b", {}, linkKitchen(id, name)), h("span.end", {}, drawStatus(status, level))),
    messages.length > 0 && h("p", {}, messages.map(message => say(message, next_order_at)).join(" ")),
    open_escalations > 0 && h("p.warn", {}, t("office.escalations", { count: open_escalations })),
    kitchen.configuration_rejected && h("p.warn", {}, t("office.rejected")),
    h("p.soft", {}, isSilent ? contact : t("orders.summary", kitchen)),
  );
}
