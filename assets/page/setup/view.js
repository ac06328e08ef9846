// The setup: stock, opening hours and settings, what is sold out, and the state of the devices and nodes.

import { may } from "../access.js";
import { cluster } from "../cluster.js";
import { h } from "../dom.js";
import { line } from "../line.js";
import { menu } from "../menu.js";
import { t } from "../text.js";
import { drawChecklist } from "./checklist.js";
import { changed, send } from "./form.js";
import { createHours } from "./hours.js";
import { drawSafeguards } from "./safeguards.js";
import { drawSettings } from "./settings.js";
import { drawStock } from "./stock.js";

const drawHours = createHours(send, changed);

/** @type {Record<string, () => unknown[]>} */
const PARTS = {
  stock: () => [
    ...drawChecklist(false),
    h(
      "div.setup",
      { key: "forms" },
      h("div", {}, drawStock()),
      h(
        "div",
        {},
        may("/v1/kitchen/hours", "PUT") && drawHours(),
        may("/v1/kitchen/settings", "PUT") && drawSettings(),
      ),
    ),
  ],
  menu: () => [drawSection("menu", "menu.title", menu())],
  devices: () => [drawSection("line", "line.title", line()), drawSection("cluster", "cluster.title", cluster())],
};

/**
 * @param {string} id
 * @param {string} title
 * @param {unknown[]} content
 */
const drawSection = (id, title, content) =>
  h(
    "section",
    { key: id, "aria-labelledby": `${id}-title` },
    h("h2", { id: `${id}-title` }, t(title)),
    h("div", { id, class: id !== "line" && "panel scroll", tabindex: id !== "line" && 0 }, content),
  );

/** An address such as `#setup/alerts` shows only that safeguard. */
export function drawSetup() {
  const names = Object.keys(PARTS).filter(name => name !== "stock" || may("/v1/ingredients/counts"));
  const current = names.find(name => location.hash === `#setup/${name}`) ?? names[0];
  const safeguard = drawSafeguards().find(panel => `#${/** @type {any} */ (panel).props.id}` === location.hash);
  return [
    h(
      "nav.parts",
      { key: "parts", "aria-label": t("view.setup") },
      names.map(name =>
        h("a", { href: `#setup/${name}`, "aria-current": name === current && "page" }, t(`setup_part.${name}`)),
      ),
    ),
    ...(safeguard ? [...drawChecklist(false), h("div.setup", { key: "part" }, safeguard)] : PARTS[current]()),
  ];
}
