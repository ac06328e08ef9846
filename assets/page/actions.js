// The operator's actions, and the dialog that confirms them. The dialog says what will happen, and asks for the operator's name and a reason.

import { may } from "./access.js";
import { ask } from "./link.js";
import { h, patch } from "./dom.js";
import { store } from "./store.js";
import { capital, heldBy, listWishes, nameOrder, plain } from "./words.js";

const dialog = document.getElementById("dialog");
const NO_LOCK_OUT = "Hold and maintenance are not lock-out/tag-out: isolate and lock a machine before you reach into it. The emergency stop is hard-wired and independent of this page.";
let asked = null;
let opened = 0;

/**
 * Asks for confirmation, then sends the chosen action. `all` lists the choices: [{ label, note, path, method, body, place, field, danger }]. For a choice with
 * `place`, the dialog also asks for a device's lane, and with `field` for one more value.
 * `facts` are lines shown above the choices. Choices that the role does not permit are hidden.
 */
export function confirm(title, all, facts = []) {
  const choices = all.filter(choice => may(choice.path, choice.method));
  // Create a new form each time the dialog opens, so that it does not still contain the reason for an earlier action.
  opened += 1;
  asked = { title, facts, choices, chosen: choices.length === 1 ? choices[0] : null, busy: false, fault: "", owners: [] };
  draw();
  dialog.showModal();
  dialog.querySelector("input:not(:disabled)")?.focus();
}

function draw() {
  const { title, facts, choices, chosen, busy, fault, owners } = asked;
  const choose = choice => h("label.choice", { key: choice.path + choice.label },
    h("input", { type: "radio", name: "choice", required: true, onchange: () => { Object.assign(asked, { chosen: choice, owners: [] }); draw(); } }),
    h("span", {}, h("b", {}, choice.label), choice.note && ` · ${choice.note}`));
  patch(dialog, [h("form", { key: opened, onsubmit: carryOut },
    h("h2", { id: "dialog-title" }, title),
    facts.map(fact => h("p.soft", {}, fact)),
    choices.length > 1 ? h("fieldset", {}, h("legend", {}, "Choose an action"), choices.map(choose)) : choices.map(c => c.note && h("p", {}, capital(c.note), ".")),
    /\/(hold|maintenance)$/.test(chosen?.path) && h("p.warn", { key: "lock-out" }, NO_LOCK_OUT),
    chosen?.place && h("label.field", { key: "place" }, "Where is the pizza?", h("select", { name: "place", required: true }, lanes())),
    chosen?.field && h("label.field", { key: chosen.field.name }, chosen.field.label, h("input", { name: "field", required: true, ...chosen.field.input })),
    choices.length > 0 && h("label.field", { key: "actor" }, "Your name", h("input", { name: "actor", required: true, maxlength: 100, autocomplete: "off", value: suggestName(choices) })),
    choices.length > 0 && h("label.field", { key: "reason" }, "Reason", h("input", { name: "reason", required: true, maxlength: 200, autocomplete: "off" })),
    owners.length > 0 && askForOverride(owners),
    fault && h("p.bad", { role: "alert" }, fault),
    h("div.row", { key: "buttons" }, choices.length > 0 && h("button", { type: "submit", disabled: busy, class: chosen?.danger || owners.length ? "danger" : "main" }, owners.length ? `Override and ${chosen.label.toLowerCase()}` : chosen?.label ?? "Confirm"),
      h("button", { type: "button", onclick: () => dialog.close() }, "Back")))]);
}

/** Returns the last name used here, except for resuming: on a shared tablet, the next person would pass as the owner of the hold. */
const suggestName = choices => (choices.some(choice => choice.path.endsWith("/resume")) ? "" : localStorage.getItem("actor") ?? "");

/** The second step of ending other people's holds: the operator must confirm each owner. */
const askForOverride = owners => h("fieldset", { key: "override" }, h("legend", {}, "Override"),
  h("p.bad", { role: "alert" }, "Another person stopped this, and may be working at a machine. Ask them to resume it. An override is recorded with your name and reason."),
  owners.map(owner => h("label.choice", { key: owner }, h("input", { type: "checkbox", name: "override", value: owner, required: true }),
    h("span", {}, "End the hold of ", h("b", {}, owner), ". I have checked that nobody is in danger."))));

const describeZoneHolds = () => (store.kitchen.holds ?? []).map(hold => `${hold.zone || "The kitchen"} is ${heldBy(hold)}`);

const lanes = () => (store.devices ?? []).flatMap(d => d.lanes.map(l => h("option", { value: `${d.id}/${l.lane}` }, `${d.id}, lane ${l.lane}`)));

async function carryOut(event) {
  event.preventDefault();
  const form = new FormData(event.target), { chosen } = asked;
  if (!chosen || asked.busy) return;
  const body = { ...chosen.body, actor: form.get("actor").trim(), reason: form.get("reason").trim() };
  localStorage.setItem("actor", body.actor);
  if (form.has("override")) body.override = form.getAll("override");
  if (chosen.field) body[chosen.field.name] = chosen.field.read(form.get("field"));
  if (chosen.place) {
    const at = form.get("place").lastIndexOf("/");
    body.place = { device: form.get("place").slice(0, at), lane: Number(form.get("place").slice(at + 1)) };
  }
  Object.assign(asked, { busy: true, fault: "" });
  draw();
  try {
    await ask(chosen.path, { body, method: chosen.method, limitMs: 10_000 });
    dialog.close();
  } catch (error) {
    asked.owners = error.problem?.owners ?? [];
    // All these actions can safely be sent again: the second request is rejected or changes nothing.
    if (!asked.owners.length) asked.fault = error.problem ? capital(error.message) : "No response. Check whether the action took effect. If not, try again.";
  }
  asked.busy = false;
  draw();
}

/** Offers the actions that are possible in the device's state. The kitchen checks this again. */
export function aboutDevice(d) {
  const id = encodeURIComponent(d.id), stands = (...standings) => standings.includes(d.standing);
  const all = [
    [stands("PENDING", "RETIRED"), "Adopt", "add it to this kitchen, so that it gets work", `/v1/devices/${id}/adopt`],
    [d.quarantine, "Release", "end its quarantine, after a self-test and one trial task", `/v1/devices/${id}/release`],
    [d.held || stands("DRAINING", "MAINTENANCE"), "Resume", "let it continue, unless another person holds it", `/v1/devices/${id}/resume`],
    [!stands("RETIRED"), "Hold", "stop it where it is, until you resume it", `/v1/devices/${id}/hold`],
    [stands("ADOPTED"), "Drain", "let it finish its current work, and give it no new tasks", `/v1/devices/${id}/drain`],
    [stands("ADOPTED", "DRAINING", "MAINTENANCE"), "Maintenance", "take it out of service for a technician", `/v1/devices/${id}/maintenance`],
    [!stands("RETIRED"), "Retire", "remove it from this kitchen", `/v1/devices/${id}/retire`, true],
  ];
  const facts = [`${capital(plain(d.state))} · ${d.model}, firmware ${d.firmware} · ${d.successes_total} tasks done, ${d.failures_total} failed`];
  if (store.why.get(d.id) && d.state !== "BUSY") facts.push(capital(store.why.get(d.id).text));
  facts.push(...(d.holds ?? []).map(hold => capital(heldBy(hold))));
  if (d.errors.length) facts.push(`Errors: ${d.errors.join(", ")}`);
  confirm(`Device ${d.id}`, all.filter(([fits]) => fits).map(([, label, note, path, danger]) => ({ label, note, path, danger })), facts);
}

export function aboutKitchen(what) {
  const one = {
    hold: { label: "Hold the kitchen", note: "every device stops where it is. Pizzas in the ovens keep baking, and burn if they are not taken out in time", path: "/v1/kitchen/hold", danger: true },
    resume: { label: "Resume the kitchen", note: "every device continues, unless another hold covers it", path: "/v1/kitchen/resume" },
    drain: { label: "Stop new orders", note: "orders that were already accepted are finished", path: "/v1/kitchen/drain" },
    undrain: { label: "Accept new orders", note: "customers can order again", path: "/v1/kitchen/undrain" },
  }[what];
  confirm(one.label, [one], describeZoneHolds());
}

export function aboutZones(zones) {
  const held = zone => store.kitchen.held_zones.includes(zone);
  confirm("Hold or resume a zone", zones.flatMap(zone => [
    held(zone) && { label: `Resume ${zone}`, note: "its devices continue", path: "/v1/kitchen/resume", body: { zone } },
    { label: `Hold ${zone}`, note: "its devices stop where they are", path: "/v1/kitchen/hold", body: { zone }, danger: true }]).filter(Boolean), describeZoneHolds());
}

const listRecipes = o => o.items.map(item => item.recipe ?? item).join(", ");

export const cancelOrder = o => confirm(`Cancel order ${nameOrder(o)}`, [{ label: "Cancel the order", note: `${listRecipes(o)}. Pizzas that were already started are thrown away`, path: `/v1/orders/${encodeURIComponent(o.id)}/cancellation`, danger: true }]);

export const handOut = o => confirm(`Hand out order ${nameOrder(o)}`, [{ label: "Mark as handed out", note: listRecipes(o), path: `/v1/orders/${encodeURIComponent(o.id)}/collection` }], listWishes(o));

export const undoHandOut = o => confirm(`Order ${nameOrder(o)}`, [{ label: "Undo the hand-out", note: "the order is ready again", path: `/v1/orders/${encodeURIComponent(o.id)}/collection/undo` }]);

/** Returns one choice for each available recipe. It sets the order's items to `kept` plus that recipe. */
const offerRecipes = (o, kept, verb) => (store.menu?.items ?? []).filter(offer => o.scheduled || !offer.sold_out).map(({ recipe }) =>
  ({ label: `${verb} ${recipe}`, method: "PUT", path: `/v1/orders/${encodeURIComponent(o.id)}/items`, body: { items: [...kept, recipe], previous_items: o.items } }));

export const addPizza = o => confirm(`Add a pizza to order ${nameOrder(o)}`, offerRecipes(o, o.items, "Add"));

export const changePizza = (p, o) => confirm(`${capital(p.recipe)} of order ${nameOrder(o)}`, [
  { label: "Cancel this pizza", note: o.items.length > 1 ? "the rest of the order is still made" : "this cancels the order", path: `/v1/pizzas/${p.id}/cancellation`, danger: true },
  ...(p.state === "QUEUED" ? offerRecipes(o, o.items.filter((_, n) => o.pizzas[n] !== p), "Replace with a plain") : [])], listWishes(o));

/** Reports a bad pizza, so that it is made again. The new pizza has a new ID, so repeating the request has no further effect. */
export const remake = (p, order) => confirm(`Pizza ${p.id} of order ${order.id}`, [{ label: "Make it again", note: `this ${p.recipe} is thrown away, wherever it is, and a new one is made`, path: `/v1/pizzas/${p.id}/remake`, danger: true }], [`${capital(p.recipe)}, ${plain(p.state)}`]);

export function decide(incident, decision) {
  const label = capital(plain(decision));
  const danger = decision === "take_over", note = danger && "every device obeys this cluster from now on. If the other cluster is cooking, its pizzas are lost";
  confirm(`Question ${incident.id}`, [{ label, note, danger, path: `/v1/incidents/${incident.id}/decision`, body: { decision }, place: decision === "on_device" }], [incident.question]);
}

export const transfer = node => confirm(`Put replica ${node} in charge`, [{ label: `Put replica ${node} in charge`, note: "devices finish their tasks; new tasks wait for a moment", path: "/v1/cluster/transfer", body: { to: node } }]);
