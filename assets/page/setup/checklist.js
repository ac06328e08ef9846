// The checklist of a new kitchen. The kitchen ticks each item, and each item links to the place where it is done.

/** @import { Checklist } from "kitchen-api" */

import { may } from "../access.js";
import { tapOnce } from "../actions.js";
import { confirm } from "../dialog.js";
import { h } from "../dom.js";
import { store } from "../store.js";
import { t } from "../text.js";
import { readSettings, send } from "./form.js";

/** @type {Record<string, string>} */
const PLACES = {
  menu: "menu",
  allergens: "menu/allergens",
  devices: "people",
  hours: "setup",
  people: "people",
  nodes: "people",
  backups: "setup/backups",
  alerts: "setup/alerts",
  pizza: "counter",
};
const HIDDEN = "checklist-hidden";

/** @type {{ checklist?: Checklist, kitchen?: { demo_url?: string } }} */
const data = /** @type {any} */ (store);

/**
 * A wrong "yes" would end the all-clear, so each answer is confirmed.
 * @param {boolean} isGuarded
 */
function drawGuardAnswer(isGuarded) {
  const label = t(isGuarded ? "checklist.guard.yes" : "checklist.guard.no");
  const answer = async () => {
    const { stored, path } = await readSettings();
    const body = { ...stored, guarded_cell: isGuarded, guard_declared: true };
    const after = async () => (data.checklist = await send("/v1/checklist"));
    const note = isGuarded && t("checklist.guard.yes.note");
    const choice = { label, note, path, method: "PUT", body, unsigned: true, danger: isGuarded, after };
    confirm(t("checklist.guard"), [choice], [t("checklist.guard.note")]);
  };
  return h("button", { key: label, onclick: () => tapOnce(label, answer) }, label);
}

/**
 * The first screen shows the list while the kitchen is new. The view with the settings shows it until every item is done.
 * @param {boolean} isFirstScreen
 */
export function drawChecklist(isFirstScreen) {
  const { items = [], is_new = false } = data.checklist ?? {},
    done = items.filter(item => item.is_done).length;
  const isWanted =
    !isFirstScreen || (is_new && data.kitchen && !data.kitchen.demo_url && !localStorage.getItem(HIDDEN));
  if (done === items.length || !isWanted || !may("/v1/menu/document", "PUT")) return [];
  return [
    h(
      "div.panel.first-steps",
      { key: "checklist" },
      h(
        "div.row",
        {},
        h("h2", {}, t("checklist.title", { done, of: items.length })),
        isFirstScreen &&
          h("button.quiet.end", { onclick: () => localStorage.setItem(HIDDEN, "yes") }, t("checklist.hide")),
      ),
      h(
        "ol",
        {},
        items.map(({ id, is_done }) =>
          h(
            "li",
            { key: id, "data-id": id, "data-done": is_done },
            h(
              "span.tick-mark",
              { role: "img", "aria-label": t(is_done ? "checklist.done" : "checklist.open") },
              is_done && "✓",
            ),
            h(
              "span",
              {},
              h("a", { href: `#${PLACES[id] ?? "setup"}` }, t(`checklist.${id}`)),
              h("small.soft", {}, t(`checklist.${id}.note`)),
              id === "guard" && !is_done && h("span.row", {}, [true, false].map(drawGuardAnswer)),
            ),
          ),
        ),
      ),
    ),
  ];
}
