// The platform orders that the backend has refused, each whole, with its question and the buttons to retry or remove it.

/** @import { EscalationView, RefusedImportView, RefusedOrder } from "backend-api" */
/** @import { Conflict } from "../allergy.js" */

import { describeConflicts, drawOverride, readConsent } from "../allergy.js";
import { h } from "../dom.js";
import { capital, t } from "../text.js";
import { drawBand } from "../ticket.js";
import { formatTime } from "../words.js";
import { page, read, readIfAllowed, send } from "./api.js";
import { drawQuestion } from "./import-groups.js";
import { drawMessage, nameGuest } from "./import-ticket.js";

const SHOWN_MAX = 20;
/** A platform can replace its message, and another card's answer can settle the question. */
const CONTENT_KEEP_MS = 10_000;

/** @type {Map<string, RefusedOrder & { conflicts?: Conflict[] | null, readAt: number }>} */
const contents = new Map();
/** @type {Map<string, string>} */
const faults = new Map();
/** The import whose removal must be confirmed, and the one that is being sent. */
const chosen = { removing: "", busy: "" };

/** @returns {Promise<RefusedImportView[]>} */
export const listImports = () => readIfAllowed("/v1/refused-imports");

export async function loadImports() {
  const items = await listImports();
  for (const [id, { reason }] of contents)
    if (!items.some(item => item.id === id && item.reason === reason)) contents.delete(id);
  for (const { id } of items
    .slice(0, SHOWN_MAX)
    .filter(item => Date.now() - (contents.get(item.id)?.readAt ?? 0) > CONTENT_KEEP_MS)) {
    await read(`/v1/refused-imports/${id}`).then(
      content => contents.set(id, { ...content, readAt: Date.now() }),
      () => {},
    );
  }
  return items;
}

/**
 * Once the last import is settled, the escalations about imports are marked as seen.
 * @param {string} id
 * @param {string} method
 * @param {string} path
 * @param {{ actor?: string }} fields
 */
async function settle(id, method, path, { actor, ...body }) {
  Object.assign(chosen, { removing: "", busy: id });
  page.redraw();
  faults.set(id, (await send(method, path, body, actor)).fault);
  // A refused retry may have found other conflicts.
  Object.assign(contents.get(id) ?? {}, { readAt: 0 });
  chosen.busy = "";
  if (faults.get(id) || (await listImports()).length > 0) return;
  /** @type {{ items: EscalationView[] }} */
  const { items } = await read("/v1/escalations?open=true&limit=100");
  for (const escalation of items.filter(isAboutImports))
    await send("POST", `/v1/escalations/${escalation.id}/acknowledgement`, {});
}

/** @param {RefusedImportView[]} imports */
export const drawImports = imports =>
  imports.length > 0 &&
  h(
    "section.questions",
    { key: "imports" },
    h("h2", {}, t("refused_import.title")),
    imports.slice(0, SHOWN_MAX).map(drawImport),
    imports.length > SHOWN_MAX && h("p.soft", {}, t("page.more", { count: imports.length - SHOWN_MAX })),
  );

/** @param {RefusedImportView} refused */
function drawImport({ id, platform, reference, reason, refused_at }) {
  const content = contents.get(id);
  const path = `/v1/refused-imports/${id}`;
  const isRemoving = chosen.removing === id;
  const conflicts = content?.conflicts ?? [];
  const hasQuestion = content?.unknown_group || conflicts.length > 0;
  const button = (/** @type {string} */ name, /** @type {() => unknown} */ onclick, kind = "") =>
    h("button", { key: name, "data-tap": reason, class: kind, disabled: chosen.busy === id, onclick }, t(name));
  const choose = (/** @type {string} */ removing) => () => {
    chosen.removing = removing;
    page.redraw();
  };
  // A failed request shows its message on the card, and the page's own reads report a lost connection.
  const act =
    (/** @type {string} */ method, /** @type {string} */ suffix, body = {}) =>
    () =>
      settle(id, method, path + suffix, body).catch(() => {});
  return h(
    "article.card.refused",
    { key: id, "data-tone": "bad" },
    h(
      "p",
      {},
      h("b", {}, nameGuest(content?.payload) || t("refused_import.no_guest")),
      h("span.soft", {}, ` · ${[capital(platform), reference, formatTime(refused_at)].filter(Boolean).join(" · ")}`),
    ),
    content && [drawBand(content.avoid_allergens ?? []), drawMessage(content.payload)],
    content?.unknown_group
      ? drawQuestion({ platform, name: content.unknown_group }, act("POST", "/retry"))
      : h("p.bad", {}, conflicts.length > 0 ? t("refused_import.conflict") : reason),
    conflicts.length > 0 && drawAcceptance(conflicts, consent => act("POST", "/retry", consent)()),
    faults.get(id) && h("p.bad", { role: "alert" }, t("refused_import.failed", { reason: faults.get(id) })),
    isRemoving && h("p", {}, t("refused_import.remove_note")),
    h(
      "div.row",
      { key: "buttons" },
      isRemoving
        ? [button("refused_import.confirm", act("DELETE", ""), "danger"), button("dialog.cancel", choose(""))]
        : [
            button("refused_import.retry", act("POST", "/retry"), hasQuestion ? "" : "main"),
            button("refused_import.remove", choose(id)),
          ],
    ),
  );
}

/**
 * @param {Conflict[]} conflicts
 * @param {(consent: object) => unknown} accept
 */
function drawAcceptance(conflicts, accept) {
  const onsubmit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    accept(readConsent(/** @type {HTMLFormElement} */ (event.target), conflicts));
  };
  return h(
    "form.acceptance",
    { key: "acceptance", onsubmit },
    drawOverride(describeConflicts({ items: [] }, conflicts)),
    h("button.danger", { key: "accept", type: "submit" }, t("refused_import.accept")),
  );
}

/**
 * The backend's other escalations must stay until a person has seen them.
 * @param {EscalationView} escalation
 */
export const isAboutImports = ({ detail, device }) =>
  Boolean(detail) && !["allergy", "database", "alerts"].includes(device);
