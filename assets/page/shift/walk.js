// One walk through the line: the places that need hands, in a safe order, with one tap for each.

/** @import { IncidentView } from "kitchen-api" */

import { access, may } from "../access.js";
import { drawSubject, nameDecision, post, tapOnce } from "../actions.js";
import { data } from "../data.js";
import { nameScreen } from "../dialog.js";
import { h } from "../dom.js";
import { findPrecaution, isLost, isOld, needsHands } from "../headline.js";
import { sayMessage, t } from "../text.js";
import { drawWalkHoldButton, isHeldForWalk } from "./controls.js";

/** @typedef {IncidentView} Task */

/** A tap for another task must not confirm that these robots are out. Staff were not asked to move them, or they report otherwise. */
const APART = ["question.robot_awaits_homing", "question.robot_awaits_hands", "question.robot_disagrees"];

/** @param {Task} incident */
export const isOnWalk = ({ station, message }) => Boolean(station) && !APART.includes(message.key);

/**
 * Arms come first, because they are in front of everything else. Grippers come before ovens, so that a robot can help sooner.
 * @param {Task} task
 */
const rank = ({ kind, station }) =>
  kind === "robot_in_the_way" ? 0 : data.devices?.some(it => it.id === station && it.kind.startsWith("robot")) ? 1 : 2;

/** @param {string} reason */
const sign = reason => ({ actor: access.name || t("allergy.staff"), reason });

/**
 * Another tablet or a sensor may have closed a question in the meantime.
 * @param {Task[]} tasks
 * @param {"claim" | "decision"} route
 * @param {(task: Task) => object} describe
 */
async function postEach(tasks, route, describe) {
  for (const task of tasks)
    await post(`/v1/incidents/${task.id}/${route}`, describe(task)).catch(error => {
      if (!error.problem?.type?.endsWith(":unknown-incident")) throw error;
    });
}

export function drawWalk() {
  const tasks = (data.incidents ?? []).filter(isOnWalk).sort((a, b) => rank(a) - rank(b));
  const places = [...new Set(tasks.map(({ station }) => station))].map(at => tasks.filter(it => it.station === at));
  const isNumbered = places.length > 1;
  return [
    drawPrecaution(tasks),
    ...places.map((here, n) => drawPlace(here, isNumbered ? `${n + 1}. ${here[0].station}` : "")),
    tasks.length === 0 && isHeldForWalk() && drawResume(),
  ];
}

/**
 * One tap prepares the whole walk.
 * @param {Task[]} tasks
 */
function drawPrecaution(tasks) {
  const unclaimed = tasks.filter(task => task.needs_claim);
  const label = t("walk.claim");
  if (unclaimed.length > 0)
    return drawStep(
      "claim",
      may(`/v1/incidents/${unclaimed[0].id}/claim`) &&
        h(
          "button.main",
          {
            "data-tap": unclaimed.map(({ id }) => id).join(),
            onclick: () => tapOnce(label, () => postEach(unclaimed, "claim", () => sign(label))),
          },
          label,
        ),
    );
  // The steps of a rescue begin with the same button.
  if (needsHands() && findPrecaution().variant === "hold") return false;
  return tasks.some(({ message }) => message.values.variant === "hold") && drawStep("hold", drawWalkHoldButton());
}

function drawResume() {
  const label = t("action.kitchen_resume");
  const resume = () => tapOnce(label, () => post("/v1/kitchen/resume", { actor: nameScreen() }));
  return drawStep("resume", h("button.main", { "data-tap": "resume", onclick: resume }, label));
}

/**
 * @param {string} name
 * @param {unknown} button
 */
const drawStep = (name, button) =>
  h(
    "article.card.walk",
    { key: name, "data-tone": "bad" },
    h("p.text", {}, t(`walk.${name}.note`)),
    h("div.row", {}, button),
  );

/**
 * @param {Task[]} tasks All that is to do at one place.
 * @param {string} title
 */
function drawPlace(tasks, title) {
  const [first] = tasks;
  const label = tasks.length > 1 ? t("walk.done", first) : nameDecision(first, first.decisions[0]);
  // The arm's answer lets other robots in, so it comes last.
  const answer = () =>
    postEach([...tasks].reverse(), "decision", ({ decisions: [decision] }) => ({ decision, ...sign(label) }));
  return h(
    "article.card.question",
    { key: tasks.map(({ id }) => id).join(), "data-tone": "bad", "data-id": first.id },
    title && h("h3", {}, title),
    tasks.map(task => [
      h("p.text", { role: "alert" }, sayMessage(task.message, isOld() || isLost())),
      task.message.values.words && h("p.said", {}, t("headline.said", { ...task.message.values, variant: "" })),
      h("div", {}, drawSubject(task)),
    ]),
    !tasks.some(task => task.needs_claim) &&
      may(`/v1/incidents/${first.id}/decision`) &&
      h("div.row", {}, h("button.main", { "data-tap": label, onclick: () => tapOnce(label, answer) }, label)),
  );
}
