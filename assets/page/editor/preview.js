// Shows what saving would change, and asks for confirmation if something looks wrong.

/** @import { MenuDifference, MenuPreview } from "kitchen-api" */
/** @import { Draft, Menu, Upload } from "./draft.js" */

import { h } from "../dom.js";
import { field, selectInput, textInput, tick } from "../fields.js";
import { t, translate } from "../text.js";
import { listAllergens, table } from "../words.js";
import { drawDishes, listDetails } from "./additions.js";
import { drawColumns } from "./columns.js";
import { drawLaw } from "./coverage.js";
import { describeFinding } from "./findings.js";
import { drawReading, translateList } from "./reading.js";

/** Number of new dishes, and of removed ones, that are listed. */
const LISTED_MAX = 200;
/** Each preview gets its own form, so that a confirmation never carries over to another. */
const keys = new WeakMap();
let previews = 0;

/**
 * @param {Draft} draft
 * @param {MenuPreview} preview
 * @param {string[]} groups
 */
export function drawPreview(draft, preview, groups) {
  const { errors, warnings, added, removed, changes, more_changes } = preview,
    canSave = errors.length === 0 && added.length + removed.length + changes.length > 0;
  const { upload } = draft;
  const faults = [
    ...new Set(
      errors.map(error =>
        error.message.key === "import.no_currency" ? t("editor.ask_currency") : describeFinding(error),
      ),
    ),
  ];
  const doubts = [
    ...(draft.conflicts.length > 0 && !draft.upload
      ? [t("editor.conflicts", { names: draft.conflicts.join(", ") })]
      : []),
    ...warnings
      .filter(({ message }) => !message.key.startsWith("warning.unread") || !preview.reading?.entries.length)
      .filter(({ message }) => message.key !== "warning.law_missing")
      .map(describeFinding),
  ];
  const section = (/** @type {string} */ key, /** @type {number} */ count, /** @type {() => unknown} */ draw) =>
    count > 0 && h("section", { key }, h("h3", {}, t(key, { count })), draw());
  const menu = /** @type {Menu} */ (preview.menu),
    details = listDetails(menu, added);
  const more = (/** @type {number} */ count) => count > 0 && h("p.soft", {}, t("page.more", { count }));
  const save = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    draft.save(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("group") ?? ""));
  };
  if (!keys.has(preview)) keys.set(preview, previews++);
  return h(
    "form.panel.menu-preview",
    { key: `preview ${keys.get(preview)}`, onsubmit: save, inert: draft.isBusy },
    h("h2", {}, draft.upload ? t("editor.preview_file", { name: draft.upload.file.name }) : t("editor.preview")),
    draft.upload && drawFileOptions(draft, draft.upload, preview),
    upload &&
      (upload.law || /** @type {{ needs_law?: boolean } | undefined} */ (preview.reading)?.needs_law) &&
      drawLaw(upload.law, law => draft.checkFile({ ...upload, law })),
    section("editor.errors", faults.length, () =>
      h(
        "ul.findings.bad",
        { role: "list" },
        faults.map(text => h("li", {}, text)),
      ),
    ),
    draft.upload && drawColumns(draft, draft.upload, preview),
    draft.upload && preview.reading && drawReading(draft, draft.upload, preview.reading),
    section("editor.warnings", doubts.length, () =>
      h(
        "ul.findings.doubts",
        {},
        doubts.map(text => h("li", {}, text)),
      ),
    ),
    section("editor.changes", changes.length, () => [
      scroll(table(["editor.dishes", "column.field", "column.before", "column.after"], changes.map(drawChange))),
      more(more_changes),
    ]),
    section("editor.removed", removed.length, () => [
      h("p", {}, removed.slice(0, LISTED_MAX).join(", ")),
      more(removed.length - LISTED_MAX),
    ]),
    section("editor.added", added.length, () => [
      scroll(drawDishes(menu, added.slice(0, LISTED_MAX))),
      more(added.length - LISTED_MAX),
    ]),
    details.length > 0 &&
      h(
        "details",
        { key: "details" },
        h("summary", {}, t("editor.details", { count: details.length })),
        scroll(table(["column.field", "column.after", "editor.dishes"], details.slice(0, LISTED_MAX))),
        more(details.length - LISTED_MAX),
      ),
    errors.length === 0 && !canSave && h("p", { key: "same" }, t("rollout.no_difference")),
    h(
      "div.actions",
      { key: "actions" },
      canSave && doubts.length > 0 && tick(t("editor.confirm"), false, () => {}, { name: "confirm", required: true }),
      canSave &&
        groups.length > 0 &&
        selectInput(
          "",
          [["", t("rollout.no_group")], ...groups.map(group => [group, t("editor.try_in", { group })])],
          () => {},
          { name: "group", "aria-label": t("rollout.group") },
        ),
      canSave && h("button.main", { type: "submit", disabled: draft.isBusy }, t("editor.save")),
      h(
        "button",
        {
          type: "button",
          onclick: () => {
            Object.assign(draft, { preview: null, upload: null, fault: "" });
            draft.host.changed();
          },
        },
        t("editor.back"),
      ),
    ),
  );
}

/** @param {unknown} content */
const scroll = content => h("div.scroll", { tabindex: 0 }, content);

/**
 * @param {Draft} draft
 * @param {Upload} upload
 * @param {MenuPreview} preview
 */
function drawFileOptions(draft, upload, preview) {
  const asksCurrency = upload.currency || preview.errors.some(error => error.message.key === "import.no_currency");
  const locations = (preview.reading?.locations ?? []).map(name => [name, name]);
  return h(
    "div.row",
    { key: "file" },
    tick(t("editor.keep"), upload.keep, keep => draft.checkFile({ ...upload, keep }), { name: "keep" }),
    locations.length > 1 &&
      field(
        t("editor.location"),
        selectInput(
          upload.location ?? "",
          [["", "–"], ...locations],
          location => draft.checkFile({ ...upload, location, corrections: undefined }),
          { name: "location" },
        ),
      ),
    asksCurrency &&
      field(
        t("editor.currency"),
        textInput(upload.currency, currency => currency.length === 3 && draft.checkFile({ ...upload, currency }), {
          name: "currency",
          maxlength: 3,
          size: 4,
        }),
      ),
  );
}

/** @param {MenuDifference} change */
function drawChange({ dishes, part, field, before, after }) {
  const show = (/** @type {string} */ value) =>
    !value
      ? "–"
      : field === "allergens" || field.endsWith("free_of")
        ? listAllergens(value.split(", "))
        : field === "allergen_details"
          ? translateList(value)
          : field === "allergens_unconfirmed"
            ? t("editor.reading_open")
            : field.startsWith("gates.")
              ? translate("gate", value)
              : field === "kind" || field === "allergen_law"
                ? translate(field === "kind" ? "kind" : "law", value)
                : value;
  return h(
    "tr",
    {},
    h("td", {}, dishes),
    h("td", {}, [part, translate("field", field)].filter(Boolean).join(": ")),
    h("td.soft", {}, show(before)),
    h("td", {}, h("b", {}, show(after))),
  );
}
