// The actions on an order's allergy on the kitchen's page: adding one, and deciding about a conflict.

/** @import { Order } from "./allergy.js" */

import { may } from "./access.js";
import { Addendum } from "./addendum.js";
import { confirm } from "./dialog.js";
import { h } from "./dom.js";
import { describeFailure } from "./failure.js";
import { ask } from "./link.js";
import { toTicket } from "./shift/ticket-data.js";
import { t, translate } from "./text.js";
import { drawTicket } from "./ticket.js";

/**
 * @param {Order} order
 * @param {boolean} [isNarrow]
 */
export const drawAddendumButton = (order, isNarrow = false) =>
  may(`/v1/orders/${order.id}`, "PATCH") &&
  h(
    "button.quiet.add-allergy",
    { key: "allergy", onclick: () => new Addendum(order, ask) },
    t(isNarrow ? "allergy.button" : "allergy.add"),
  );

/**
 * Asks to confirm a decision about an order's conflicts. If they change meanwhile, the kitchen replaces the incident, and refuses the decision.
 * @param {{ id: number, order: string }} incident
 * @param {string} decision
 */
export async function decideConflict(incident, decision) {
  const label = translate("allergy.decision", decision);
  /** @type {Order | undefined} */
  const order = await ask(`/v1/orders/${incident.order}`).then(
    ({ json }) => json,
    error => confirm(label, [], [describeFailure(error)]),
  );
  if (!order) return;
  const danger = decision === "hand_out";
  const explain = (/** @type {{ type?: string }} */ { type }) =>
    decision === "remake" && type?.endsWith(":order-state") && t("allergy.no_remake");
  // An override gets no suggested reason, so that two taps are not enough for it.
  const only = {
    label,
    note: t(`allergy.decision.${decision}.note`),
    danger,
    signed: true,
    reason: !danger && label,
    path: `/v1/incidents/${incident.id}/decision`,
    body: { decision },
    explain,
  };
  confirm(label, [only], [drawTicket(toTicket(order))]);
}
