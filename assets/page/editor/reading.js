// Shows the allergens of an import beside the text that Brigade has not read. The owner confirms them, corrects them, or reverses the marks.

/** @import { MenuReading } from "kitchen-api" */
/** @import { Draft, Upload } from "./draft.js" */

import { h } from "../dom.js";
import { tick } from "../fields.js";
import { ALLERGENS } from "../statement.js";
import { t, translate } from "../text.js";
import { table } from "../words.js";
import { describePlace } from "./findings.js";

/**
 * @param {Draft} draft
 * @param {Upload} upload
 * @param {MenuReading} reading
 */
export function drawReading(draft, upload, { entries, unread, more_unread, has_marks }) {
  const needsCheck = unread.length > 0 || Boolean(upload.isConfirmed) || entries.some(entry => entry.is_unconfirmed);
  const reverse =
    (has_marks || Boolean(upload.isFreeFrom)) &&
    tick(
      t("editor.reading_free_from"),
      Boolean(upload.isFreeFrom),
      isFreeFrom => draft.checkFile({ ...upload, isFreeFrom }),
      { name: "free_from" },
    );
  if (entries.length === 0 || !(needsCheck || has_marks)) return reverse;
  return h(
    "section.reading",
    { key: "reading" },
    unread.length > 0 &&
      h(
        "div.unread",
        {},
        h("h3", {}, t("editor.unread")),
        h("p.soft", {}, t("editor.unread_hint")),
        h(
          "ul.findings.doubts.scroll",
          { tabindex: 0 },
          unread.map(own =>
            h(
              "li",
              {},
              h("small", {}, [describePlace(own), own.name].filter(Boolean).join(" · ")),
              h("q", {}, own.text),
            ),
          ),
        ),
        more_unread > 0 && h("p", {}, t("warning.unread_more", { number: more_unread })),
      ),
    h(
      "div",
      {},
      h("h3", {}, t("editor.reading")),
      h("p.soft", {}, t("editor.reading_hint")),
      reverse,
      table(
        ["field.title", "field.allergens"],
        entries.map(entry => drawEntry(draft, upload, entry)),
      ),
      needsCheck &&
        tick(
          t("editor.reading_confirm"),
          Boolean(upload.isConfirmed),
          isConfirmed => draft.checkFile(upload, isConfirmed),
          { name: "confirm_allergens" },
        ),
    ),
  );
}

/**
 * @param {Draft} draft
 * @param {Upload} upload
 * @param {MenuReading["entries"][number]} entry
 */
function drawEntry(draft, upload, { key, name, allergens, is_unconfirmed }) {
  const typed = upload.corrections?.get(key);
  const text = typed !== undefined && draft.preview?.errors.length ? typed : translateList(allergens);
  const onchange = (/** @type {{ target: HTMLTextAreaElement }} */ { target }) =>
    draft.checkFile({ ...upload, corrections: new Map(upload.corrections).set(key, target.value) });
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    /** @type {HTMLElement} */ (event.target).blur();
  };
  return h(
    "tr",
    { key },
    h("td", {}, name, is_unconfirmed && h("small.warn", {}, t("editor.reading_open"))),
    h(
      "td",
      {},
      h(
        "textarea",
        {
          rows: 1 + Math.floor(text.length / 24),
          "aria-label": `${name}: ${t("field.allergens")}`,
          placeholder: t("grid.unknown"),
          onchange,
          onkeydown,
        },
        text,
      ),
    ),
  );
}

/**
 * Words a cell in the page's language. The server reads the result too.
 * @param {string} cell
 */
export const translateList = cell =>
  cell.startsWith("[")
    ? cell
    : cell.replace(/\([^)]*\)|other: [^,;]*|may contain|\w+/g, part =>
        part === "may contain"
          ? t("editor.reading_traces")
          : part === "unknown"
            ? t("editor.reading_unknown")
            : ALLERGENS.includes(part)
              ? translate("allergen", part)
              : part,
      );
