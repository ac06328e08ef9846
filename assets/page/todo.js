// Everything that needs a person: the ovens to empty by hand, the kitchen's questions, and the orders that are ready to be handed out.

import { may } from "./access.js";
import { decide, nameDecision, handOut, holdAll, rejectReady, undoHandOut } from "./actions.js";
import { describeAllergy, hasConflict } from "./allergy.js";
import { drawAddendumButton } from "./allergy-actions.js";
import { describeRider, riders } from "./belt.js";
import { h } from "./dom.js";
import { findPrecaution, isLost, isOld, needsHands } from "./headline.js";
import { listItems, toDish } from "./items.js";
import { labelButton } from "./labels.js";
import { lazy } from "./lazy.js";
import { describeSlot, isInUse, readLane } from "./line.js";
import { aboutArticle } from "./menu.js";
import { drawRecipientsButton } from "./recipients.js";
import { ahead, canUndo, idPizzas, left, store } from "./store.js";
import { sayMessage, t } from "./text.js";
import { countLines, drawTicket } from "./ticket.js";
import { clock, formatTime, nameOrder } from "./words.js";

const drawPhoto = lazy(async () => (await import("./photos.js")).drawPhoto);

const isTwin = i => i.kind === "twin_devices";

/** Returns the open questions. Those that block a device come first. A copied configuration duplicates many devices at once, so only one is listed. */
const listQuestions = () => (store.incidents ?? []).filter((i, _, all) => !isTwin(i) || i === all.find(isTwin)).sort((a, b) => b.blocks_device - a.blocks_device);

/** Returns the question about an order's pizzas that are past their holding limit. It takes the place of the order's ticket. */
export const findHoldingQuestion = o => store.incidents?.find(i => i.kind === "holding_limit" && i.order === o.id);

/** The kinds of questions that stop a hand-out. */
const BLOCKING = ["holding_limit", "allergy_conflict"];

const listTickets = () => (store.handout ?? []).filter(o => !store.incidents?.some(i => BLOCKING.includes(i.kind) && i.order === o.id));

const holdButton = () => h("button.danger", { key: "hold", disabled: !may("/v1/kitchen/hold"), onclick: holdAll }, t("todo.hold"));

/** Returns the steps to take while no robot empties the ovens: the kitchen's precaution, then each pizza, the most urgent one first. */
export function listSteps() {
  const precaution = findPrecaution(), { variant } = precaution, isMeant = d => precaution.ovens?.split(", ").includes(d.id) ?? true;
  const pizzas = idPizzas(), ovens = (store.devices ?? []).filter(d => d.kind === "oven" && isMeant(d));
  const steps = ovens.flatMap(d => (d.conveyor ? listBeltSteps : listSlotSteps)(d, pizzas)).sort((a, b) => a.dueIn - b.dueIn);
  if (variant !== "locked") steps.unshift({ key: "robots", name: t("todo.robots"), offersHold: variant === "hold", shown: ["bad act", t(`todo.${variant}`), t(`todo.${variant}.note`, { robots: precaution.robots })] });
  return steps.map((step, n) => ({ ...step, name: `${n + 1}. ${step.name}` }));
}

export const checklist = () => (needsHands() ? listSteps() : []).map(({ key, name, offersHold, shown: [level, time, text] }) =>
  h("article.card.step", { key, class: level, "data-tone": "bad" }, h("h3", {}, name), offersHold ? holdButton() : h("span.count", {}, time), text));

/** Returns a step for each slot that is in use. A slot without a timer is the most urgent, because its pizza may be done already. */
const listSlotSteps = (d, pizzas) => d.lanes.filter(isInUse).map(l => {
  const { pizza } = readLane(l, pizzas);
  return { key: `${d.id}/${l.lane}`, name: d.id, dueIn: pizza?.baked_in_ms === undefined ? -1e9 : ahead(pizza, pizza.baked_in_ms), shown: describeSlot(l, pizza) };
});

/** Returns one step for a conveyor that is in use. Its pizzas all arrive at the same exit, so only the first one has a countdown. */
function listBeltSteps(d, pizzas) {
  const [first] = riders(d, pizzas), shown = first ? describeRider(first) : ["bad act", t("line.look"), t("line.no_timer")];
  return d.lanes.some(isInUse) ? [{ key: d.id, name: d.id, dueIn: first ? first.arrives : -1e9, shown }] : [];
}

/** Counts the cards, because not all of them may fit. */
export function count() {
  const part = (key, items) => items?.length > 0 && t(key, { count: items.length });
  return [[part("todo.questions", listQuestions()), part("todo.ready", listTickets())].filter(Boolean).join(", ")];
}

export const questions = () => listQuestions().map(i => h("article.card.question", { key: i.id, "data-tone": "bad", "data-id": i.id },
  i.photo && h("div.evidence", { key: "photo" }, drawPhoto(i.photo.path)),
  h("p.text", { role: "alert" }, sayMessage(i.message, isOld() || isLost())), describeHeldOrder(i),
  h("div.row", {}, i.message.values.variant === "hold" && holdButton(), i.ingredient && !i.device && h("button.main", { key: "stock", onclick: () => aboutArticle("ingredient", i.ingredient) }, t("todo.stock")),
    i.kind === "allergen_added" && drawRecipientsButton(i.recipes ?? []),
    i.decisions.map(d => h("button", { key: d, class: i.kind === "allergy_conflict" && d === "hand_out" ? "bad" : "main", disabled: !may(`/v1/incidents/${i.id}/decision`), onclick: () => decide(i, d) }, nameDecision(i, d))),
    h("small.soft", {}, i.decides_itself_in_ms === undefined || i.kind === "allergy_conflict" ? t("todo.since", { time: formatTime(i.raised_at) }) : t("todo.automatic", { time: clock(left(i.decides_itself_in_ms, "incidents")) })))));

export const toTicket = o => ({ number: nameOrder(o), dishes: listItems(o).map(toDish), note: o.note, ...describeAllergy(o) });

/** Returns the ticket of the order whose hand-out a question stops. */
function describeHeldOrder(i) {
  const o = BLOCKING.includes(i.kind) && [store.handout, store.open, store.later].flat().find(known => known?.id === i.order);
  return o && h("div", { key: "order" }, drawTicket(toTicket(o)), drawAddendumButton(o));
}

/** Returns the number of columns that a ticket fills. It grows wider before it grows higher, so that the page below it stays in place. */
function countColumns(ticket) {
  const lines = countLines(ticket, 28);
  return lines <= 5 ? 1 : lines <= 14 ? 2 : 4;
}

/** A ticket has a conflict only while its question is missing. The kitchen then refuses the hand-out, and asks again. */
export const tickets = () => listTickets().map(o => h("article.card.ticket", { key: o.id, "data-tone": hasConflict(o) ? "bad" : "good", style: { "--span": countColumns(toTicket(o)) } },
  h("button.handout", { disabled: !may(`/v1/orders/${o.id}/collection`), onclick: () => handOut(o) },
    drawTicket(toTicket(o)), o.reference && h("small.reference", {}, o.reference),
    hasConflict(o) ? h("b.bad", {}, t("allergy.ask_again")) : h("small.good.one-line", {}, t("todo.hand_out"), h("span.soft", {}, ` · ${formatTime(o.ended_at)}`))),
  h("div.row", {}, drawAddendumButton(o, countColumns(toTicket(o)) === 1), o.pizzas.length > 0 && labelButton(o),
    o.pizzas.length > 0 && may(`/v1/pizzas/${o.pizzas[0].id}/remake`) && h("button.quiet.reject", { onclick: () => rejectReady(o), title: t("todo.reject"), "aria-label": t("todo.reject") }, "…"))));

export const undoable = () => (store.collected ?? []).filter(o => canUndo(o) && may(`/v1/orders/${o.id}/collection/undo`))
  .map(o => h("button.quiet", { key: o.id, onclick: () => undoHandOut(o) }, t("todo.undo", { order: nameOrder(o) })));
