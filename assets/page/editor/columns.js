// Shows a spreadsheet's first rows, and asks which has the headings and what each column means.

/** @import { MenuPreview, MenuReading } from "kitchen-api" */
/** @import { Draft, Upload } from "./draft.js" */

import { h } from "../dom.js";
import { field, selectInput } from "../fields.js";
import { ALLERGENS } from "../statement.js";
import { capital, t, translate } from "../text.js";

/** The headings that the server knows, each with the key of its text. */
const MEANINGS = {
  ignore: "editor.column_ignored",
  Name: "field.title",
  Kind: "field.kind",
  Category: "field.category",
  Price: "field.price",
  Size: "editor.size",
  Allergens: "field.allergens",
  "May contain": "editor.column_traces",
  Toppings: "field.options",
  Ingredients: "field.uses",
  Bake: "field.bake_ms",
  Available: "editor.column_available",
};

/**
 * @param {Draft} draft
 * @param {Upload} upload
 * @param {MenuPreview} preview
 */
export function drawColumns(draft, upload, { errors, reading }) {
  if (!reading?.first_rows.length) return false;
  const headings = [...new Set([...reading.headings, ...upload.columns.keys()])];
  const row = upload.headingRow ?? String(reading.heading_row);
  // Another layout can give other dishes, so the corrections end.
  const change = (/** @type {Partial<Upload>} */ answers) =>
    draft.checkFile({ ...upload, headingRow: row, corrections: undefined, ...answers });
  const draw = (/** @type {string} */ heading) =>
    field(
      heading,
      selectInput(
        upload.columns.get(heading) ?? "",
        listMeanings(heading, reading.unknown_headings.includes(heading)),
        meaning => change({ columns: new Map(upload.columns).set(heading, meaning) }),
        { name: "meaning" },
      ),
    );
  const rows = [
    ...reading.first_rows.map(own => [String(own.row), t("editor.row", { row: own.row })]),
    ["0", t("editor.no_heading_row")],
  ];
  const open =
    (errors.length > 0 && reading.entries.length === 0) ||
    upload.headingRow !== undefined ||
    reading.unknown_headings.length > 0;
  return h(
    "details",
    { key: "columns", open },
    h("summary", {}, t("editor.columns")),
    drawFirstRows(reading),
    field(
      t("editor.heading_row"),
      selectInput(row, rows, headingRow => change({ headingRow, columns: new Map() }), { name: "heading_row" }),
    ),
    h("div.fields", {}, headings.map(draw)),
  );
}

/** @param {MenuReading} reading */
const drawFirstRows = ({ first_rows, heading_row }) =>
  h(
    "div.scroll.first-rows",
    { tabindex: 0 },
    h(
      "table",
      { "aria-label": t("editor.first_rows") },
      h(
        "tbody",
        {},
        first_rows.map(({ row, cells }) =>
          h(
            "tr",
            {},
            h("th", { scope: "row" }, row),
            cells.map(text => h("td", {}, row === heading_row ? h("b", {}, text) : text)),
          ),
        ),
      ),
    ),
  );

/**
 * @param {string} heading
 * @param {boolean} isUnknown
 */
const listMeanings = (heading, isUnknown) => [
  ["", t(isUnknown ? "editor.column_unknown" : "editor.column_unassigned")],
  ...Object.entries(MEANINGS).map(([meaning, key]) => [meaning, t(key)]),
  [`Price: ${heading}`, t("editor.column_size_price")],
  ...ALLERGENS.map(tag => [tag, `${t("field.allergens")}: ${capital(translate("allergen", tag))}`]),
];
