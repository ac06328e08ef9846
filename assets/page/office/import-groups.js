// Asks what a platform's option group means, and lists the answers so that head office can correct them.

/** @import { ImportGroupView } from "backend-api" */

import { h } from "../dom.js";
import { capital, t } from "../text.js";
import { formatTime } from "../words.js";
import { page, readForm, send } from "./api.js";

const MEANINGS = ["add", "remove", "left", "right", "remove_left", "remove_right", "note", "allergy", "ignore"];

/** @type {Map<string, string>} Why an answer was not saved, by the key of its form. */
const faults = new Map();

/**
 * No meaning is preselected for a new group, because a wrong one adds a topping that the guest has removed.
 * @param {{ platform: string, name: string, meaning?: string }} group
 * @param {() => unknown} [onSaved]
 */
export function drawQuestion({ platform, name, meaning }, onSaved) {
  const key = JSON.stringify([platform, name, meaning]);
  const onsubmit = async (/** @type {SubmitEvent} */ event) => {
    const { fault } = await send("POST", "/v1/import-groups", {
      platform,
      name,
      meaning: readForm(event)("meaning") || null,
    });
    faults.set(key, fault);
    page.redraw();
    if (!fault) onSaved?.();
  };
  const options = MEANINGS.map(value =>
    h("option", { value, selected: value === meaning }, t(`import_group.${value}`)),
  );
  return h(
    "form.row.group-question",
    { key, onsubmit },
    h(
      "label.row",
      {},
      h("b", {}, t("import_group.question", { name })),
      h(
        "select",
        { name: "meaning", required: !meaning },
        h("option", { value: "" }, t(meaning ? "import_group.withdraw" : "import_group.choose")),
        options,
      ),
    ),
    h(
      "button",
      { type: "submit", class: !meaning && "main" },
      t(meaning ? "import_group.save" : "import_group.save_and_retry"),
    ),
    !meaning && h("p.soft", {}, t("import_group.scope", { platform: capital(platform) })),
    faults.get(key) && h("p.bad", { role: "alert" }, t("refused_import.failed", { reason: faults.get(key) })),
  );
}

/** @param {ImportGroupView[]} groups */
export const drawAnswers = groups =>
  groups.length > 0 &&
  h(
    "details.group-answers",
    { key: "answers" },
    h("summary", {}, t("import_group.title")),
    h("p.soft", {}, t("import_group.correction")),
    h("ul.questions", {}, groups.map(drawAnswer)),
  );

/** @param {ImportGroupView} group */
const drawAnswer = group =>
  h(
    "li.card",
    { key: `${group.platform}/${group.name}` },
    drawQuestion(group),
    h(
      "p.soft",
      {},
      [
        capital(group.platform),
        t(`import_group.${group.meaning}`),
        group.answered_by,
        formatTime(group.answered_at),
      ].join(" · "),
    ),
  );
