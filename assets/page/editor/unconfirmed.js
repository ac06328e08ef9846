// Asks the owner to confirm the allergens of dishes. A tick covers only the list beside it, and disappears when that list changes.

/** @import { Draft, Fields } from "./draft.js" */

import { h } from "../dom.js";
import { tick } from "../fields.js";
import { describeAsRead, isUnconfirmed } from "../statement.js";
import { t } from "../text.js";
import { listToppings, summarizeAllergens } from "./statements.js";

/** Number of dishes that are listed. The others follow once these are confirmed. */
const LISTED_MAX = 50;

/**
 * @param {Draft} draft
 * @param {(id: string) => void} correct Opens a dish's form.
 * @param {() => void} check Opens the preview.
 */
export function drawUnconfirmed(draft, correct, check) {
  const all = Object.entries(draft.menu.dishes).filter(([, dish]) => isUnconfirmed(dish));
  const describe = (/** @type {Fields} */ entry) => describeAsRead(entry) || t("menu.undeclared");
  const drawRow = (/** @type {[string, Fields]} */ [id, dish]) =>
    h(
      "li",
      { key: `${id} ${summarizeAllergens(draft.menu, dish)}` },
      tick(dish.title || id, false, () => {}, { name: "dish", value: id }),
      h(
        "div",
        {},
        h("b", {}, describe(dish)),
        h(
          "p.soft",
          {},
          listToppings(draft.menu, dish)
            .map(topping => `${topping.title || topping.id}: ${describe(topping)}`)
            .join(" · "),
        ),
      ),
      h("button", { type: "button", onclick: () => correct(id) }, t("unconfirmed.correct")),
    );
  const confirm = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const ids = new FormData(/** @type {HTMLFormElement} */ (event.target)).getAll("dish");
    for (const id of ids) draft.set(draft.menu.dishes[String(id)], "allergens_unconfirmed", undefined);
    if (ids.length > 0) return check();
    draft.fault = t("unconfirmed.none_ticked");
    return draft.host.changed();
  };
  return (
    all.length > 0 &&
    h(
      "form.card.unconfirmed",
      { key: "unconfirmed", "data-tone": "warn", onsubmit: confirm },
      h("h3", {}, t("unconfirmed.count", { count: all.length })),
      h("p", {}, t("unconfirmed.how")),
      h("ul.scroll", {}, all.slice(0, LISTED_MAX).map(drawRow)),
      h(
        "p.row",
        {},
        h("button.main", { type: "submit" }, t("unconfirmed.confirm")),
        all.length > LISTED_MAX && h("span.soft", {}, t("page.more", { count: all.length - LISTED_MAX })),
      ),
    )
  );
}
