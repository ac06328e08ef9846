// Hands an order out. That is one tap, and a second one if a person must read the guest's notes, or ask the guest about allergies.

/** @import { Order } from "../allergy.js" */

import { post, tapOnce, titleOrder } from "../actions.js";
import { mustStay } from "../allergy.js";
import { confirm } from "../dialog.js";
import { t } from "../text.js";
import { drawTicket } from "../ticket.js";
import { toReadingTicket } from "./ticket-data.js";

/** @param {Order} order */
export function handOut(order) {
  const path = `/v1/orders/${order.id}/collection`;
  const { doubts = [], unread_notes = [] } = order;
  if (doubts.length === 0 || mustStay(order)) return tapOnce(titleOrder(order), () => post(path).catch(awaitQuestion));
  const isRestored = doubts.includes("any_allergy");
  const only = {
    label: t(isRestored ? "hand_out.asked" : "hand_out.read"),
    note: [unread_notes.length > 0 && t("hand_out.notes"), isRestored && t("hand_out.any_allergy")]
      .filter(Boolean)
      .join(" "),
    path,
    body: { read_notes: unread_notes, allergy_asked: isRestored },
    unsigned: true,
    explain: explainDoubt,
  };
  confirm(titleOrder(order), [only], [drawTicket({ ...toReadingTicket(order), number: "" })]);
}

/** @param {{ type?: string }} problem */
const explainDoubt = ({ type }) => type?.endsWith(":order-state") && t("hand_out.refused");

/**
 * A refusal for a doubt makes the kitchen ask its question, which the page then shows.
 * @param {{ problem?: { type?: string } }} error
 */
function awaitQuestion(error) {
  const text = error.problem && explainDoubt(error.problem);
  if (!text) throw error;
  confirm(t("allergy.stop"), [], [text]);
}
