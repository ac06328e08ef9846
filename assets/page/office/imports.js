// The platform orders that the backend has refused, each with its guest and dishes, and the buttons to retry or remove it.

/** @import { EscalationView, RefusedImportView } from "backend-api" */

import { h } from "../dom.js";
import { capital, t } from "../text.js";
import { formatTime } from "../words.js";
import { page, read, send } from "./api.js";

const SHOWN_MAX = 20;

/** @type {Map<string, { guest: string, dishes: string }>} */
const contents = new Map();
/** @type {Map<string, string>} */
const faults = new Map();
/** The import whose removal must be confirmed, and the one that is being sent. */
const chosen = { removing: "", busy: "" };

/** A token for one group of kitchens may not see the imports. */
export async function loadImports() {
  /** @type {{ items: RefusedImportView[] }} */
  const { items } = await read("/v1/refused-imports").catch(error => (error.status === 403 ? { items: [] } : Promise.reject(error)));
  for (const id of contents.keys()) if (!items.some(item => item.id === id)) contents.delete(id);
  for (const { id } of items.slice(0, SHOWN_MAX).filter(item => !contents.has(item.id))) {
    await read(`/v1/refused-imports/${id}`).then(({ payload }) => contents.set(id, readPayload(payload)), () => {});
  }
  return items;
}

/**
 * Finds the guest and the dishes in the message of Deliverect, Square or TastyIgniter. A refused message may have any form.
 * @param {any} payload
 */
function readPayload(payload) {
  const order = payload?.order ?? payload?.data?.attributes ?? payload ?? {}, fulfillment = order.fulfillments?.[0];
  const recipient = (fulfillment?.pickup_details ?? fulfillment?.delivery_details)?.recipient, items = order.items ?? order.line_items ?? order.order_menus;
  const join = (/** @type {unknown[]} */ parts, /** @type {string} */ by) => parts.filter(part => part && typeof part !== "object").join(by);
  const guest = join([order.customer?.name, recipient?.display_name, order.first_name, order.last_name], " ");
  const phone = join([order.customer?.phoneNumber, recipient?.phone_number, order.telephone], " ");
  return { guest: join([guest, phone], ", "), dishes: join((Array.isArray(items) ? items : []).map(item => join([item?.quantity, item?.name], " × ")), ", ") };
}

/**
 * Once the last import is settled, the escalations about imports are marked as seen.
 * @param {string} id
 * @param {string} method
 * @param {string} path
 */
async function settle(id, method, path) {
  Object.assign(chosen, { removing: "", busy: id });
  page.redraw();
  faults.set(id, (await send(method, path, {})).fault);
  chosen.busy = "";
  if (faults.get(id) || (await loadImports()).length > 0) return;
  /** @type {{ items: EscalationView[] }} */
  const { items } = await read("/v1/escalations?open=true&limit=100");
  for (const escalation of items.filter(it => it.detail)) await send("POST", `/v1/escalations/${escalation.id}/acknowledgement`, {});
}

/** @param {RefusedImportView[]} imports */
export const drawImports = imports => imports.length > 0 && h("section.questions", { key: "imports" }, h("h2", {}, t("refused_import.title")),
  imports.slice(0, SHOWN_MAX).map(drawImport), imports.length > SHOWN_MAX && h("p.soft", {}, t("page.more", { count: imports.length - SHOWN_MAX })));

/** @param {RefusedImportView} refused */
function drawImport({ id, platform, reference, reason, refused_at }) {
  const { guest = "", dishes = "" } = contents.get(id) ?? {}, path = `/v1/refused-imports/${id}`, isRemoving = chosen.removing === id;
  const button = (/** @type {string} */ name, /** @type {() => unknown} */ onclick, kind = "") => h("button", { key: name, class: kind, disabled: chosen.busy === id, onclick }, t(name));
  const choose = (/** @type {string} */ removing) => () => { chosen.removing = removing; page.redraw(); };
  // A failed request shows its message on the card, and the page's own reads report a lost connection.
  const act = (/** @type {string} */ method, /** @type {string} */ suffix) => () => settle(id, method, path + suffix).catch(() => {});
  return h("article.card.refused", { key: id, "data-tone": "bad" },
    h("p", {}, h("b", {}, guest || t("refused_import.no_guest")), h("span.soft", {}, ` · ${[capital(platform), reference, formatTime(refused_at)].filter(Boolean).join(" · ")}`)),
    dishes && h("p", {}, dishes), h("p.bad", {}, reason), faults.get(id) && h("p.bad", { role: "alert" }, t("refused_import.failed", { reason: faults.get(id) })),
    isRemoving && h("p", {}, t("refused_import.remove_note")),
    h("div.row", { key: "buttons" }, isRemoving ? [button("refused_import.confirm", act("DELETE", ""), "danger"), button("dialog.cancel", choose(""))]
      : [button("refused_import.retry", act("POST", "/retry"), "main"), button("refused_import.remove", choose(id))]));
}
