// The operator's actions. Stopping the kitchen and reporting work by hand act at once. All others are confirmed in a dialog.

import { access } from "./access.js";
import { decideConflict } from "./allergy-actions.js";
import { confirm, illustrate, nameScreen } from "./dialog.js";
import { describeFailure } from "./failure.js";
import { listItems } from "./items.js";
import { ask, askAny } from "./link.js";
import { followOrder, rememberOrder } from "./reads.js";
import { drawPizzaTicket, toReadingTicket, toTicket } from "./shift/ticket-data.js";
import { findOrder, left, nameDish, store } from "./store.js";
import { capital, t, texts, translate } from "./text.js";
import { drawTicket } from "./ticket.js";
import { clock, formatTime, nameOrder } from "./words.js";

/** Returns a choice for the dialog. Its texts are `action.NAME` and `action.NAME.note`. */
export const choice = (name, path, more = {}) => ({ label: t(`action.${name}`), note: t(`action.${name}.note`), path, ...more });

export const post = (path, body = {}) => ask(path, { body, limitMs: 10_000 });

export const describeHold = hold => t("hold.by", { owner: hold.owner, time: formatTime(hold.since) }) + (hold.reason && `: ${hold.reason}`);

const describeZoneHolds = () => (store.kitchen.holds ?? []).map(hold => `${hold.zone || t("hold.kitchen")} · ${describeHold(hold)}`);

/** Returns the time for which a device can stay on hold before its pizza is lost, in ms. Returns null if it has no task. */
export function findHoldLimit(d) {
  const limits = d.lanes.map(l => l.times_out_in_ms).filter(ms => ms !== undefined);
  return d.kind.startsWith("robot") && limits.length ? left(Math.min(...limits), "devices") : null;
}

/** Stops the kitchen, and only then asks who did it and why. A hold for urgent work asks nothing. */
export async function holdAll(isUrgent = false) {
  try {
    await askAny("/v1/kitchen/hold", { body: { actor: nameScreen() }, limitMs: 1_500 });
  } catch (error) {
    return confirm(t("hold.failed"), [], [t("hold.failed.note"), describeFailure(error)]);
  }
  if (isUrgent) return;
  const own = access.open ? nameScreen() : `${access.name}: ${nameScreen()}`;
  const input = { type: "number", min: 1, max: 720, value: 5 };
  const field = { name: "back_in_ms", label: t("hold.back_in"), input, read: minutes => minutes * 60_000 };
  const sign = choice("sign_hold", "/v1/kitchen/hold", { signed: true, body: { override: [own] }, field });
  confirm(t("hold.done", { time: formatTime(Date.now()) }), [sign], [], t("hold.later"));
}

export function aboutKitchen(action) {
  const only = choice(`kitchen_${action}`, `/v1/kitchen/${action}`);
  confirm(only.label, [only], describeZoneHolds());
}

export function aboutZones(zones) {
  const offer = (action, zone) => ({ label: t(`zone.${action}`, { zone }), path: `/v1/kitchen/${action}`, body: { zone }, danger: action === "hold" });
  confirm(t("zone.title"), zones.flatMap(zone => [store.kitchen.held_zones.includes(zone) && offer("resume", zone), offer("hold", zone)]).filter(Boolean), describeZoneHolds());
}

/** The API's reason codes, by the text that explains them. */
const REASONS = { nothing: "nothing-to-do nothing-waits nothing-bakes", working: "working told baking under-way entry-taken next", unknown: "unknown", unavailable: "unavailable held",
  resting: "resting", person: "incident belt-blocked lane-taken", verdict: "verdict", pizza: "reserved awaits-prep awaits-bake", ingredient: "no-ingredient",
  oven: "no-oven no-slot slots-taken spacing just-in-time", robot: "no-exit exit-taken awaits-robot", together: "together", risk: "burn-risk n-1" };

/** Returns what a device is doing or waiting for. Returns nothing if the kitchen does not respond at once. */
async function explainDevice(id) {
  const { json } = await ask(`/v1/devices/${encodeURIComponent(id)}/explanation?consistency=stale`, { limitMs: 300 }).catch(() => ({}));
  const key = Object.keys(REASONS).find(key => REASONS[key].split(" ").includes(json?.items[0]?.reason));
  return key && t(`why.${key}`);
}

export const hasWork = d => d.lanes.some(lane => lane.attempts.length > 0 || (d.kind === "oven" && lane.content));

/** Offers the actions that are possible in the device's state. The kitchen checks this again. */
export async function aboutDevice(d) {
  const stands = (...standings) => standings.includes(d.standing), limit = findHoldLimit(d), why = await explainDevice(d.id);
  const fits = { adopt: stands("PENDING", "RETIRED"), release: d.quarantine, resume: d.held || stands("DRAINING", "MAINTENANCE"), hold: !stands("RETIRED"),
    drain: stands("ADOPTED"), cleaning: d.cleaning_due_in_ms !== undefined, maintenance: stands("ADOPTED", "DRAINING", "MAINTENANCE"), retire: !stands("RETIRED") };
  const choices = Object.keys(fits).filter(action => fits[action]).map(action => choice(action, `/v1/devices/${d.id}/${action}`, { danger: action === "retire", signed: action === "cleaning", reason: action === "cleaning" && t("decision.cleaned") }));
  // A device that is lost, or has a fault, would never finish its work.
  if (fits.maintenance && ["BUSY", "DRAINING"].includes(d.state) && hasWork(d))
    Object.assign(choices.find(({ path }) => path.endsWith("/maintenance")), { path: `/v1/devices/${d.id}/drain`, note: t("action.maintenance.drain") });
  const facts = [t("device.facts", { ...d, state: capital(translate("state", d.state)) }), why, d.temperature_c !== undefined && t("device.temperature", d), limit !== null && t("hold.limit", { time: clock(limit) }),
    d.cleaning_due_in_ms > 0 && t("device.cleaning_at", { time: formatTime(Date.now() + d.cleaning_due_in_ms) }), ...d.holds.map(describeHold), d.errors.length > 0 && t("device.errors", { errors: d.errors.join(", ") })];
  confirm(d.id, choices, facts.filter(Boolean));
}

function listWishes(o) {
  rememberOrder(o);
  return [() => drawTicket({ ...toTicket(followOrder(o)), number: "" })];
}

export const titleOrder = o => t("orders.one", { order: nameOrder(o) });

export const cancelOrder = o => confirm(titleOrder(o), [choice("cancel_order", `/v1/orders/${o.id}/cancellation`, { danger: true })], listWishes(o), t("dialog.close"));

export const eraseGuest = o => confirm(titleOrder(o), [choice("erase_guest", `/v1/orders/${o.id}/erasure`, { danger: true })]);

let tappedAt = -Infinity;

/** Acts without a dialog. The next button moves under the finger, so a double tap counts once. */
export function tapOnce(title, send) {
  if (performance.now() - tappedAt < 500) return;
  tappedAt = performance.now();
  send().catch(error => confirm(title, [], [describeFailure(error)]));
}

const tap = (title, path, body) => tapOnce(title, () => post(path, body));

export const undoHandOut = o => tap(titleOrder(o), `/v1/orders/${o.id}/collection/undo`);

/** Opens an order in the counter's basket. */
export function editOrder(order) {
  rememberOrder(order);
  const back = location.hash === "#tablet" ? "tablet" : "whole";
  store.edit = { order, close() { if (location.hash === "#counter") location.hash = back; } };
  location.hash = "counter";
}

export const showTimeline = o => import("./report/timeline.js").then(({ openTimeline }) => openTimeline(o.id, nameOrder(o)), () => confirm(titleOrder(o), [], [t("page.not_loaded")]));

const titlePizza = (p, o) => `${nameDish(p.recipe)} · ${titleOrder(o)}`;

export const changePizza = (p, o) => confirm(titlePizza(p, o), [
  choice(o.items.length > 1 ? "cancel_pizza" : "cancel_last_pizza", `/v1/pizzas/${p.id}/cancellation`, { danger: true })], [drawPizzaTicket(p.id, o)], t("dialog.close"));

/** Reports a bad pizza, so that it is made again. The new pizza has a new ID, so repeating the request has no further effect. */
export function remake(p, o) {
  confirm(titlePizza(p, o), [choice("remake", `/v1/pizzas/${p.id}/remake`, { danger: true, signed: true })], [drawPizzaTicket(p.id, o)]);
  showPhotos([p.id]);
}

function showPhotos(pizzas, titles = []) {
  const draw = ({ drawRecord }) => Promise.all(pizzas.map((id, n) => drawRecord(id, titles[n])));
  if (store.devices?.some(d => d.kind === "camera")) illustrate(import("./photos.js").then(draw).then(records => records.flat()));
}

/** Offers to remake or write off each pizza of an order that is ready. */
export function rejectReady(o) {
  const offer = (action, p, n) => ({ ...choice(action.replace("-", "_"), `/v1/pizzas/${p.id}/${action}`, { danger: true, signed: true }),
    label: `${n + 1}. ${listItems(o)[n].title}: ${t(`action.${action.replace("-", "_")}`)}` });
  confirm(titleOrder(o), o.pizzas.flatMap((p, n) => [offer("remake", p, n), offer("write-off", p, n)]), listWishes(o), t("dialog.close"));
  showPhotos(o.pizzas.map(p => p.id), listItems(o).map((item, n) => `${n + 1}. ${item.title}`));
}

/** Offers to take the item at position `at` out of an order. */
export const removeSide = (o, at) => confirm(titleOrder(o), [{ label: t("orders.remove_dish", { dish: listItems(o)[at].title }), method: "PUT",
  path: `/v1/orders/${o.id}/items`, body: { items: o.items.filter((_, n) => n !== at), previous_items: o.items } }], listWishes(o), t("dialog.close"));

/** Returns the ticket of the pizza or the order that a question is about. */
export function drawSubject(incident) {
  if (incident.pizza) return drawPizzaTicket(incident.pizza);
  const order = findOrder(incident.order);
  return order && drawTicket(incident.kind === "allergy_unread" ? toReadingTicket(order) : toTicket(order));
}

export function decide(incident, decision) {
  if (incident.kind === "allergy_conflict") return decideConflict(incident, decision);
  const label = nameDecision(incident, decision), danger = decision === "take_over";
  // Nobody sees a remembered name without a dialog, so it could be another person's.
  // The food-safety record needs the name of the person who has packed a pizza.
  const isPacked = incident.kind === "pizza_taken_out" && decision === "good";
  if (["all_clear", "allergy_unread", "pizza_taken_out", "remove_from_counter"].includes(incident.kind) && !isPacked) return tap(label, `/v1/incidents/${incident.id}/decision`, { decision, actor: access.name || t("allergy.staff"), reason: label });
  const only = { label, note: danger && t("decision.take_over.note"), danger, signed: true, reason: label, path: `/v1/incidents/${incident.id}/decision`, body: { decision }, place: decision === "on_device" };
  // These incidents need an engineer, who needs the kitchen's full text.
  const isTechnical = ["another_cluster", "obeys_another_controller", "ignores_instructions", "twin_devices"].includes(incident.kind);
  confirm(t(incident.message.key, incident.message.values), [only], [isTechnical && incident.question, drawSubject(incident) && (() => drawSubject(incident))].filter(Boolean));
  if (incident.photo) showPhotos([incident.pizza]);
}

export const transfer = node => confirm(t("cluster.replica", { node }), [choice("transfer", "/v1/cluster/transfer", { body: { to: node } })]);

/** Some questions have their own words for a decision, so that the button says what the person confirms. */
export const nameDecision = (incident, decision) => (texts[`decision.${incident.kind}.${decision}`] ?? translate(incident.kind === "allergy_conflict" ? "allergy.decision" : "decision", decision));
