// Words an error or a warning about a menu in the page's language.

/** @import { MenuFinding } from "kitchen-api" */

import { t, translate } from "../text.js";

/** @param {MenuFinding} finding */
export function describeFinding({ message: { key, values }, sheet, row, column }) {
  const place = [sheet && t("editor.sheet", { sheet }), row && t("editor.row", { row }), column && t("editor.column", { column })].filter(Boolean).join(", ");
  return [place, t(key, { ...values, ...values.field && { field: translate("field", values.field) } })].filter(Boolean).join(": ");
}
