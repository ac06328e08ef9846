// The dialog that confirms an operator's action. It says what will happen, and asks for a name and a reason for the audit log.

import { may } from "./access.js";
import { h, patch } from "./dom.js";
import { describeFailure } from "./failure.js";
import { ask } from "./link.js";
import { followPage } from "./modal.js";
import { drawSteadily } from "./steady.js";
import { store } from "./store.js";
import { t } from "./text.js";

const dialog = document.getElementById("dialog");
let asked = null, opened = 0;

/**
 * Asks for confirmation, then sends the chosen action. `facts` are lines shown above the choices; a function gives a line's present content. Choices that the role does not permit are hidden.
 *
 * A choice has `label`, `note`, `path`, `method`, `body` and `danger`. With `place`, the dialog also asks for a device's lane, and with `field`
 * for one more value. With `signed`, name and reason are required; `reason` suggests one. With `unsigned`, neither is asked for. `after` receives the response.
 * `explain` can return a better text for a problem than the general one.
 */
export function confirm(title, all, facts = [], close = t("dialog.cancel")) {
  const choices = all.filter(choice => may(choice.path, choice.method));
  // Create a new form each time the dialog opens, so that it does not still contain the reason for an earlier action.
  opened += 1;
  asked = { title, facts, choices, close: choices.length ? close : t("dialog.close"), chosen: choices.length === 1 ? choices[0] : null, busy: false, fault: "", owners: [], actor: localStorage.getItem("actor") };
  if (!dialog.open) dialog.showModal();
  followPage(dialog, draw);
  (dialog.querySelector("input:not(:disabled, [name=field][value])") ?? dialog.querySelector("button"))?.focus();
}

/** Adds figures to the open dialog once they have loaded. The dialog also works without them. */
export async function illustrate(loading) {
  const own = asked;
  own.figures = await loading.catch(() => []);
}

const draw = () => drawSteadily(drawForm);

function drawForm() {
  const { title, facts, choices, close, chosen, busy, fault, owners } = asked, label = chosen?.label ?? t("dialog.confirm");
  // With a single choice, the second half of a double tap could confirm. A hold always works.
  const isGuarded = choices.length === 1 && !chosen.path.endsWith("/hold");
  patch(dialog, [h("form", { key: opened, onsubmit: carryOut },
    h("h2", { id: "dialog-title" }, title),
    facts.map(fact => h("p.soft", {}, typeof fact === "function" ? fact() : fact)),
    asked.figures?.length > 0 && h("div.photos", { key: "photos" }, asked.figures),
    choices.length > 1 ? h("fieldset", {}, h("legend", {}, t("dialog.choose")), choices.map(radio)) : choices.map(c => c.note && h("p", {}, c.note)),
    /\/(hold|maintenance)$/.test(chosen?.path) && h("p.warn", { key: "lock-out" }, t("hold.no_lock_out")),
    chosen?.place && h("label.field", { key: "place" }, t("dialog.place"), h("select", { name: "place", required: true }, lanes())),
    chosen?.field && h("label.field", { key: chosen.field.name }, chosen.field.label, h("input", { name: "field", required: true, ...chosen.field.input })),
    choices.length > 0 && !chosen?.unsigned && signature(),
    owners.length > 0 && askForOverride(owners),
    fault && h("p.bad", { role: "alert" }, fault),
    h("div.row", { key: "buttons" },
      choices.length > 0 && h("button", { type: "submit", disabled: busy, "data-tap": isGuarded && label, class: chosen?.danger || owners.length ? "danger" : "main" }, owners.length ? t("override.submit") : label),
      h("button", { type: "button", onclick: () => dialog.close() }, close)))]);
}

const radio = choice => h("label.choice", { key: choice.path + choice.label },
  h("input", { type: "radio", name: "choice", required: true, onchange: () => { Object.assign(asked, { chosen: choice, owners: [] }); draw(); } }),
  h("span", {}, h("b", {}, choice.label), choice.note && ` · ${choice.note}`));

function signature() {
  const { choices, chosen, owners } = asked, required = Boolean(chosen?.signed || owners.length), hint = required ? "" : t("dialog.optional");
  // On a shared tablet, a suggested name would let the next person pass as the owner of a hold.
  const name = choices.some(choice => /\/(hold|resume)$/.test(choice.path)) ? "" : asked.actor;
  const field = (key, maxlength, value) => h("label.field", { key }, t(`dialog.${key}`), h("input", { name: key, required, maxlength, value, placeholder: hint, autocomplete: "off" }));
  return [field("actor", 100, name), field("reason", 200, chosen?.reason)];
}

/** The second step of ending other people's holds: the operator must confirm each owner. */
const askForOverride = owners => h("fieldset", { key: "override" }, h("legend", {}, t("override.title")),
  h("p.bad", { role: "alert" }, t("override.warning")),
  owners.map(owner => h("label.choice", { key: owner }, h("input", { type: "checkbox", name: "override", value: owner, required: true }), h("span", {}, t("override.owner", { owner })))));

const lanes = () => (store.devices ?? []).flatMap(d => d.lanes.map(l => h("option", { value: `${d.id}/${l.lane}` }, d.lanes.length > 1 ? `${d.id}/${l.lane}` : d.id)));

/** Returns the name under which this screen holds and resumes if its user gives none. Screens often share a token. */
export function nameScreen() {
  const code = crypto.getRandomValues(new Uint16Array(1))[0].toString(16).toUpperCase().padStart(4, "0");
  const name = localStorage.getItem("screen") ?? t("hold.screen", { code });
  localStorage.setItem("screen", name);
  return name;
}

function readBody(form, chosen) {
  const body = chosen.unsigned ? chosen.body : { ...chosen.body, actor: form.get("actor").trim(), reason: form.get("reason").trim() };
  if (form.has("override")) body.override = form.getAll("override");
  if (chosen.field) body[chosen.field.name] = chosen.field.read(form.get("field"));
  if (chosen.place) {
    const [device, lane] = form.get("place").split("/");
    body.place = { device, lane: Number(lane) };
  }
  return body;
}

async function carryOut(event) {
  event.preventDefault();
  const { chosen } = asked;
  if (!chosen || asked.busy) return;
  const body = readBody(new FormData(event.target), chosen);
  if (body.actor) localStorage.setItem("actor", body.actor);
  else if (/\/(hold|maintenance|resume)$/.test(chosen.path)) body.actor = nameScreen();
  Object.assign(asked, { busy: true, fault: "" });
  draw();
  try {
    const { json } = await ask(chosen.path, { body, method: chosen.method, limitMs: 10_000 });
    await chosen.after?.(json);
    dialog.close();
  } catch (error) {
    asked.owners = error.problem?.owners ?? [];
    if (!asked.owners.length) asked.fault = (error.problem && chosen.explain?.(error.problem)) || describeFailure(error);
  }
  asked.busy = false;
  draw();
}
