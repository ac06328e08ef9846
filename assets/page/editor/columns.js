// Asks what a spreadsheet's columns mean, if Brigade has ignored them or found an error in them.

/** @import { MenuPreview } from "kitchen-api" */
/** @import { Draft, Upload } from "./draft.js" */

import { h } from "../dom.js";
import { field, selectInput } from "../fields.js";
import { capital, t, translate } from "../text.js";
import { ALLERGENS } from "./parts.js";

/** The headings that the server knows, each with the key of its text. */
const MEANINGS = { ignore: "editor.column_ignored", Name: "field.title", Kind: "field.kind", Category: "field.category", Price: "field.price", Size: "editor.size",
  Allergens: "field.allergens", "May contain": "editor.column_traces", Toppings: "field.options", Ingredients: "field.uses", Bake: "field.bake_ms" };
/** The errors that another meaning of the column can mend. */
const ABOUT_COLUMN = /^import\.(unclear_column|column_twice|bad_\w+|unknown_choice|not_for_kind|differs_by_size)$/;

/**
 * @param {Draft} draft
 * @param {Upload} upload
 * @param {MenuPreview} preview
 */
export function drawColumns(draft, upload, { errors, warnings }) {
  const named = [...errors, ...warnings].flatMap(({ message: { key, values }, column }) =>
    (values.headings ? values.headings.split("\n") : column && (ABOUT_COLUMN.test(key) || key === "warning.size_column") ? [column] : []));
  const headings = [...new Set([...upload.columns.keys(), ...named])];
  const assign = (/** @type {string} */ heading, /** @type {string} */ meaning) => draft.checkFile({ ...upload, columns: new Map(upload.columns).set(heading, meaning) });
  const draw = (/** @type {string} */ heading) => field(heading, selectInput(upload.columns.get(heading) ?? "", listMeanings(heading), meaning => assign(heading, meaning), { name: "meaning" }));
  return headings.length > 0 && h("details", { key: "columns", open: errors.length > 0 || upload.columns.size > 0 }, h("summary", {}, t("editor.columns")), h("div.fields", {}, headings.map(draw)));
}

/** @param {string} heading */
const listMeanings = heading => [["", t("editor.column_unassigned")], ...Object.entries(MEANINGS).map(([meaning, key]) => [meaning, t(key)]),
  [`Price: ${heading}`, t("editor.column_size_price")], ...ALLERGENS.map(tag => [tag, `${t("field.allergens")}: ${capital(translate("allergen", tag))}`])];
