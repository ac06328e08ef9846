// The admin's view: invites people, screens, devices and control computers, and ends their access.

/** @import { InvitationView, InvitedView, TokenView } from "kitchen-api" */

import { may } from "./access.js";
import { confirm } from "./dialog.js";
import { h, patch } from "./dom.js";
import { describeFailure } from "./failure.js";
import { ask, isMember } from "./link.js";
import { drawCode } from "./qr.js";
import { follow } from "./reads.js";
import { store } from "./store.js";
import { HOUR, formatHour, formatInZone, t } from "./text.js";

const DAY_AND_HOUR = { ...HOUR, day: "numeric", month: "short" };
/** The choices in the form, and what each requests. */
const ROLES = {
  operator: { role: "operator" },
  viewer: { role: "viewer" },
  admin: { role: "admin" },
  owner: { role: "admin", root: true },
};

/** @param {string} path */
const list = path => (may(path, "GET") ? (follow(`${path}?consistency=stale`)?.items ?? []) : []);

/**
 * Adds an invitation, and shows its code in a dialog.
 * @param {string} title
 * @param {object} body
 * @param {(invited: InvitedView) => unknown[]} describe
 */
async function invite(title, body, describe) {
  const options = {
    body,
    more: { "idempotency-key": `page-${crypto.getRandomValues(new Uint32Array(1))[0].toString(16)}` },
  };
  const content = await ask("/v1/invitations", /** @type {any} */ (options)).then(
    ({ json }) => [...describe(json), h("p.soft", {}, t("people.once", { time: formatHour(json.invitation.ends_at) }))],
    error => [h("p.bad", { role: "alert" }, describeFailure(error))],
  );
  const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("invitation"));
  const close = h("div.row", {}, h("button.main", { onclick: () => dialog.close() }, t("dialog.close")));
  patch(dialog, [h("div", {}, h("h2", { id: "invitation-title" }, title), content, close)]);
  dialog.showModal();
}

/** @param {InvitedView} invited */
const describeLink = invited => [
  h("p", {}, t("people.scan")),
  drawCode(invited, t("people.qr")),
  h("code.copy", {}, invited.code),
];

/** @param {SubmitEvent} event */
function addPerson(event) {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target),
    values = new FormData(form),
    name = String(values.get("name")).trim();
  const choice = ROLES[/** @type {keyof typeof ROLES} */ (values.get("role"))];
  // Behind a proxy, the replicas' own addresses can't be reached.
  const base = isMember() ? undefined : new URL("./", location.href).href;
  form.reset();
  return invite(name, { kind: "person", name, ...choice, base }, describeLink);
}

const personForm = () =>
  h(
    "form.row",
    { onsubmit: addPerson },
    h(
      "label.field",
      {},
      t("people.name"),
      h("input", { name: "name", required: true, maxlength: 48, pattern: "[^:]*[^:\\s][^:]*", autocomplete: "off" }),
    ),
    h(
      "label.field",
      {},
      t("people.role"),
      h(
        "select",
        { name: "role" },
        Object.keys(ROLES).map(role => h("option", { value: role }, t(`people.role.${role}`))),
      ),
    ),
    h("button.main", { type: "submit" }, t("people.add")),
  );

/**
 * @param {"device" | "node"} kind
 * @param {string} command
 */
function machineButton(kind, command) {
  /** @param {InvitedView} invited */
  const describe = ({ code }) => [h("p", {}, t(`people.${kind}_hint`)), h("code.copy", {}, `${command} ${code}`)];
  return h(
    "button",
    { key: kind, onclick: () => invite(t(`people.${kind}`), { kind }, describe) },
    t(`people.${kind}`),
  );
}

/**
 * Returns a button that asks for confirmation, and then sends a request to `path`.
 * @param {string} name
 * @param {string} path
 * @param {"end" | "cancel_link" | "keep"} action
 */
function changeButton(name, path, action = "end") {
  const label = t(`people.${action}`);
  const choice = {
    label,
    note: t(`people.${action}_note`, { name }),
    path,
    method: action === "keep" ? "POST" : "DELETE",
    danger: action !== "keep",
  };
  return (
    may(path, choice.method) &&
    h(
      "button.quiet.end",
      { key: action, onclick: () => confirm(name, [choice]), "aria-label": `${label}: ${name}` },
      label,
    )
  );
}

/** @param {TokenView} token */
function tokenRow({ id, name, role, root, suspended, added_at, added_by }) {
  const path = `/v1/tokens/${encodeURIComponent(id)}`;
  return h(
    "li.row",
    { key: id },
    h("b", {}, name),
    h("span.soft", {}, t(`people.role.${root ? "owner" : role}`)),
    h("small.soft", {}, t("people.added", { name: added_by, time: formatInZone(added_at, DAY_AND_HOUR) })),
    suspended && h("span.bad", {}, t("people.suspended")),
    suspended && changeButton(name, `${path}/keep`, "keep"),
    changeButton(name, path),
  );
}

/** @param {InvitationView} link */
function linkRow({ id, kind, name, added_by, ends_at }) {
  const title = name ?? t(`people.link.${kind}`);
  return h(
    "li.row",
    { key: id },
    h("b", {}, title),
    h("span.soft", {}, t("people.link_by", { name: added_by, time: formatInZone(ends_at, DAY_AND_HOUR) })),
    changeButton(title, `/v1/invitations/${encodeURIComponent(id)}`, "cancel_link"),
  );
}

/** @param {{ id: string }} device */
const deviceRow = ({ id }) =>
  h("li.row", { key: id }, h("b", {}, id), changeButton(id, `/v1/devices/${encodeURIComponent(id)}/pairing`));

const trust = () => [
  h("p", {}, t("trust.why")),
  h("p", {}, h("a", { href: "./ca.pem", download: "brigade-ca.crt" }, t("trust.download"))),
  h("p", {}, t("trust.check")),
  h(
    "ul",
    {},
    ["android", "apple", "windows", "linux"].map(system =>
      h("li", {}, h("b", {}, `${t(`trust.${system}`)}: `), t(`trust.${system}_steps`)),
    ),
  ),
];

/**
 * @param {string} title
 * @param {...unknown} content
 */
const panel = (title, ...content) => h("div.panel", { key: title }, h("h2", {}, t(title)), content);

export function people() {
  /** @type {[TokenView[], InvitationView[]]} */
  const [tokens, links] = [list("/v1/tokens"), list("/v1/invitations")];
  /** @type {{ id: string, state: string }[]} */
  const devices = /** @type {any} */ (store).devices ?? [];
  const mayInvite = may("/v1/invitations"),
    lacksRoot = h("p.soft", {}, t("people.needs_root"));
  // The nodes' own tokens end when those nodes leave.
  const holders = tokens.filter(token => token.added_by !== "enrolment");
  const unused = links.filter(link => link.open);
  return [
    panel("people.title", mayInvite ? personForm() : lacksRoot, h("ul", {}, holders.map(tokenRow))),
    unused.length > 0 && panel("people.links", h("ul", {}, unused.map(linkRow))),
    panel(
      "people.machines",
      mayInvite &&
        h("div.row", {}, machineButton("device", "brigade robot --join"), machineButton("node", "brigade join")),
      h("ul", {}, devices.filter(device => device.state !== "RETIRED").map(deviceRow)),
    ),
    location.protocol.startsWith("https") && panel("trust.title", trust()),
  ].filter(Boolean);
}
