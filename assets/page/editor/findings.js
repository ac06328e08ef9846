// Words an error or a warning about a menu in the page's language.

/** @import { MenuFinding } from "kitchen-api" */

import { t, translate } from "../text.js";

/** @param {MenuFinding} finding */
export function describeFinding({ message: { key, values }, ...place }) {
  return [describePlace(place), t(key, { ...values, ...(values.field && { field: translate("field", values.field) }) })]
    .filter(Boolean)
    .join(": ");
}

/** @param {Pick<MenuFinding, "sheet" | "row" | "column">} place */
export const describePlace = ({ sheet, row, column }) =>
  [sheet && t("editor.sheet", { sheet }), row && t("editor.row", { row }), column && t("editor.column", { column })]
    .filter(Boolean)
    .join(", ");
