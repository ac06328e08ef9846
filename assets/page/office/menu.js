// The menu for all kitchens, in the same editor that a kitchen's owner uses.

/** @import { OverviewPage, RolloutView } from "backend-api" */

import { h } from "../dom.js";
import { t } from "../text.js";
import { request } from "../token.js";
import { page, read, readIfAllowed } from "./api.js";

/** @type {((groups: string[], kitchens: OverviewPage["items"]) => unknown[]) | null} */
let editor = null;

export async function load() {
  const host = {
    request: (/** @type {string} */ path, /** @type {any} */ options) => request(`.${path}`, options),
    changed: () => page.redraw(),
    locateMenu: (/** @type {string} */ kitchen) => `/v1/kitchens/${encodeURIComponent(kitchen)}/menu`,
  };
  editor ??= (await import("../editor/view.js")).createEditor(host);
  /** @type {OverviewPage} */
  const { groups, items } = await read("/v1/overview?limit=20&sort=name");
  /** @type {RolloutView[]} */
  const rollouts = await readIfAllowed("/v1/rollouts");
  return {
    groups,
    kitchens: items,
    hasUnreleased: rollouts.some(({ state }) => ["trial", "scheduled"].includes(state)),
  };
}

/** @param {Awaited<ReturnType<typeof load>>} data */
export const draw = ({ groups, kitchens, hasUnreleased }) => [
  h("p.soft", {}, t("editor.for_all"), " ", h("a", { href: "#changes" }, t("view.changes"))),
  hasUnreleased && h("p.warn", { key: "unreleased" }, t("office.unreleased")),
  editor?.(groups, kitchens),
];
