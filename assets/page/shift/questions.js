// The kitchen's open questions, each with the buttons that answer it.

/** @import { IncidentView } from "kitchen-api" */
/** @import { Order } from "../data.js" */

import { may } from "../access.js";
import { decide, drawSubject, nameDecision } from "../actions.js";
import { drawAddendumButton } from "../allergy-actions.js";
import { data } from "../data.js";
import { h } from "../dom.js";
import { isLost, isOld } from "../headline.js";
import { drawPizzaLabelButton } from "../labels.js";
import { lazy } from "../lazy.js";
import { aboutArticle } from "../menu.js";
import { drawRecipientsButton } from "../recipients.js";
import { findOrder, left } from "../store.js";
import { sayMessage, t } from "../text.js";
import { clock, formatTime } from "../words.js";
import { drawWalkHoldButton } from "./controls.js";
import { drawWalk, isOnWalk } from "./walk.js";

const drawPhoto = lazy(async () => (await import("../photos.js")).drawPhoto);

/** The kinds of questions that stop a hand-out. Such a question takes the place of its order's ticket. */
const BLOCKING = ["holding_limit", "allergy_conflict", "allergy_unread"];
/** A guest may be about to eat, and a pizza in a cook's hands is cooling down. */
const URGENT = ["allergen_served", "pizza_taken_out"];

/** @param {Order} order */
export const isBlocked = order =>
  Boolean(data.incidents?.some(({ kind, order: id }) => BLOCKING.includes(kind) && id === order.id));

/**
 * A blocked device may leave pizzas in the oven.
 * @param {IncidentView} incident
 */
const rank = ({ kind, blocks_device }) =>
  URGENT.includes(kind) ? URGENT.indexOf(kind) : URGENT.length + Number(!blocks_device);

/** A copied configuration duplicates many devices at once, so only one such question is shown. */
export function drawQuestions() {
  const all = data.incidents ?? [],
    twin = all.find(({ kind }) => kind === "twin_devices");
  const single = all
    .filter(it => (it.kind !== "twin_devices" || it === twin) && !isOnWalk(it))
    .sort((a, b) => rank(a) - rank(b));
  const urgent = single.filter(({ kind }) => URGENT.includes(kind));
  return [...urgent.map(drawQuestion), ...drawWalk(), ...single.slice(urgent.length).map(drawQuestion)];
}

/** @param {IncidentView & { words?: string[] }} incident */
function drawQuestion(incident) {
  const { id, kind, message, ingredient, decides_itself_in_ms: leftMs } = incident;
  const order = BLOCKING.includes(kind) && findOrder(incident.order);
  const drawDecision = (/** @type {string} */ decision) =>
    h(
      "button",
      {
        key: decision,
        "data-tap": `${id} ${message.values.variant}`,
        class: kind === "allergy_conflict" && decision === "hand_out" ? "bad" : "main",
        onclick: () => decide(incident, decision),
      },
      nameDecision(incident, decision),
    );
  return h(
    "article.card.question",
    { key: id, "data-tone": "bad", "data-id": id },
    incident.photo && h("div.evidence", { key: "photo" }, drawPhoto(incident.photo.path)),
    h("p.text", { role: "alert" }, sayMessage(message, isOld() || isLost())),
    message.values.words && h("p.said", { key: "said" }, t("headline.said", { ...message.values, variant: "" })),
    incident.words?.map(text => h("q.guest-words", {}, text)),
    h("div", { key: "subject" }, drawSubject(incident), order && drawAddendumButton(order)),
    h(
      "div.row",
      { key: "buttons" },
      message.values.variant === "hold" && drawWalkHoldButton(),
      ingredient &&
        !incident.device &&
        may("/v1/menu/available") &&
        h("button.main", { key: "stock", onclick: () => aboutArticle("ingredient", ingredient) }, t("todo.stock")),
      kind === "allergen_added" && drawRecipientsButton(incident.recipes ?? []),
      kind === "pizza_taken_out" && drawPizzaLabelButton(incident.pizza),
      may(`/v1/incidents/${id}/decision`) && incident.decisions.map(drawDecision),
      h(
        "small.soft",
        {},
        typeof leftMs !== "number" || kind.startsWith("allerg")
          ? t("todo.since", { time: formatTime(incident.raised_at) })
          : t("todo.automatic", { time: clock(left(leftMs, "incidents")) }),
      ),
    ),
  );
}
