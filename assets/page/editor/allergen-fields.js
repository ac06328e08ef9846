// The fields for the allergens of a dish or a topping. Editing them never confirms a dish.

/** @import { Parts } from "./coverage.js" */
/** @import { Draft, Fields } from "./draft.js" */

import { h } from "../dom.js";
import { selectInput, textInput, tick } from "../fields.js";
import { ALLERGENS, isUnconfirmed, splitStatement } from "../statement.js";
import { capital, t, translate } from "../text.js";
import { listAllergens } from "../words.js";
import { findLaw, listUnknown, restate, setState, settle } from "./coverage.js";

/** @typedef {(change: (parts: Parts) => void) => void} Edit */

const LISTS = /** @type {const} */ (["contained", "possible"]);

/**
 * Returns a box for each known allergen, a field for any others, and a row for the details of each declared one.
 * @param {Draft} draft
 * @param {Fields} entry
 */
export function drawAllergens(draft, entry) {
  const read = () => /** @type {string[]} */ (entry.allergens ?? []);
  const law = findLaw(draft.menu);
  const unknown = listUnknown(entry, law);
  /** @type {Edit} */
  const edit = change => {
    for (const [name, value] of Object.entries(restate(entry, law, change))) draft.set(entry, name, value);
  };
  const store = (/** @type {string[]} */ tags) =>
    edit(parts => {
      for (const tag of read().filter(old => !tags.includes(old))) setState(parts, tag, "unknown");
      for (const tag of tags.filter(added => !read().includes(added))) setState(parts, tag, "contains");
    });
  const others = textInput(
    read()
      .filter(tag => !ALLERGENS.includes(tag))
      .join(", "),
    () => {},
    {
      name: "other_allergens",
      pattern: "[\\w.:,\\- ]*",
      "aria-label": t("editor.other_allergens"),
      placeholder: t("editor.other_allergens"),
      oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => {
        const ticked = [...(target.closest(".ticks")?.querySelectorAll(":checked") ?? [])].map(
          box => /** @type {HTMLInputElement} */ (box).value,
        );
        store([
          ...ticked,
          ...target.value
            .toLowerCase()
            .split(/[\s,]+/)
            .filter(Boolean),
        ]);
      },
    },
  );
  const box = (/** @type {string} */ tag) =>
    tick(
      capital(translate("allergen", tag)),
      read().includes(tag),
      has => store(has ? [...read(), tag] : read().filter(other => other !== tag)),
      { value: tag },
    );
  return h(
    "fieldset",
    {},
    h("legend", {}, t("field.allergens")),
    isUnconfirmed(entry) && h("p.warn", { key: "unconfirmed" }, t("unconfirmed.dish")),
    h("div.ticks", { key: "ticks" }, ALLERGENS.map(box), others),
    unknown.length > 0 &&
      h(
        "p.row.unknown",
        { key: "unknown" },
        h("span.warn", {}, t("label.unknown", { names: listAllergens(unknown) })),
        h(
          "button",
          { type: "button", onclick: () => edit(parts => settle(parts, ALLERGENS)) },
          t("editor.free_of_others"),
        ),
      ),
    h(
      "div",
      { key: "details" },
      read().map(tag => drawDetails(tag, splitStatement(entry), edit)),
    ),
  );
}

/**
 * An allergen can be in both lists: a dish with almonds may contain other nuts.
 * @param {string} tag
 * @param {Omit<Parts, "free">} shown
 * @param {Edit} edit
 */
function drawDetails(tag, shown, edit) {
  const name = capital(translate("allergen", tag));
  const lists = LISTS.filter(list => shown[list].has(tag));
  const level = lists.length > 1 ? "both" : lists[0];
  const setLevel = (/** @type {string} */ wanted) =>
    edit(parts => {
      const kinds = parts.contained.get(tag) ?? parts.possible.get(tag) ?? [];
      for (const list of LISTS) {
        if (wanted !== list && wanted !== "both") parts[list].delete(tag);
        else if (!parts[list].has(tag)) parts[list].set(tag, wanted === "both" ? [] : kinds);
      }
    });
  const drawKinds = (/** @type {typeof LISTS[number]} */ list) =>
    textInput(shown[list].get(tag)?.join(", "), text => edit(parts => parts[list].set(tag, parseKinds(text))), {
      key: list,
      "aria-label": `${name}: ${t(`editor.kinds_${list}`)}`,
      placeholder: t(`editor.kinds_${list}`),
    });
  return h(
    "div.row.allergen-details",
    { key: tag },
    h("b", {}, name),
    selectInput(
      level,
      [...LISTS, "both"].map(own => [own, t(`editor.level_${own}`)]),
      setLevel,
      { "aria-label": `${name}: ${t("editor.level")}` },
    ),
    lists.map(drawKinds),
  );
}

/** @param {string} text */
const parseKinds = text =>
  [
    ...new Set(
      text
        .split(/[,;]/)
        .map(kind => kind.trim())
        .filter(Boolean),
    ),
  ].sort();
