// The main backend's page. It shows the view that the address names, and reads that view's data every two seconds.

import "./decimals.js";
import { drawHeadline, h, patch } from "./dom.js";
import { redrawDialogs } from "./modal.js";
import { ask, page, read } from "./office/api.js";
import * as compare from "./office/compare.js";
import { listImports } from "./office/imports.js";
import * as kitchen from "./office/kitchen.js";
import * as menu from "./office/menu.js";
import * as counter from "./office/ordering.js";
import * as kitchens from "./office/overview.js";
import * as changes from "./office/rollouts.js";
import { source } from "./reads.js";
import { drawSteadily } from "./steady.js";
import { describeProblem, t } from "./text.js";
import { askForToken, closeTokenDialog, describeRefusal, signOutButton } from "./token.js";
import { formatTime, header } from "./words.js";

const at = id => document.getElementById(id);
const VIEWS = { kitchens, kitchen, compare, menu, changes, counter };

/** `chain` has the totals for the headline. `shown` is the view that `data` or `fault` belongs to. */
let chain = null, shown = null, lostAt = null, wake = () => {};

/** Reads an address such as `#kitchen/main-street`. */
function findRoute() {
  const [name, id = ""] = location.hash.slice(1).split("/");
  return Object.hasOwn(VIEWS, name) ? { name, id, key: `${name}/${id}` } : { name: "kitchens", id: "", key: "kitchens/" };
}

function draw() {
  drawSteadily(drawView);
  redrawDialogs();
}

function drawView() {
  const { name, key } = findRoute(), current = chain && shown?.key === key ? shown : null;
  patch(at("head"), header("Brigade", ["kitchens", "compare", "menu", "changes", "counter"], name === "kitchen" ? "kitchens" : name, chain && signOutButton()));
  drawHeadline(headline(name, current));
  patch(at("main"), current ? [h("div", { key }, current.fault ? h("p.bad", { role: "alert" }, current.fault) : VIEWS[name].draw(current.data))] : []);
}

function headline(name, current) {
  if (lostAt) return ["warning", t("headline.old", { time: formatTime(lostAt) })];
  if (!chain) return ["", t("page.loading")];
  return name === "kitchen" && current?.data ? kitchen.headline(current.data) : kitchens.headline(chain, current?.data?.escalations, chain.waiting);
}

/** A refusal concerns only this view, such as a kitchen outside the token's group. */
async function load({ name, id, key }) {
  try {
    return { key, data: await VIEWS[name].load(id) };
  } catch (error) {
    if (![400, 403, 404, 422].includes(error.status)) throw error;
    return { key, fault: error.status === 403 ? describeProblem(error.problem) : t("office.not_found") };
  }
}

Object.assign(page, { redraw: draw, reload: () => wake() });
Object.assign(source, { ask, changed: draw });
addEventListener("hashchange", () => { draw(); wake(); });
for (draw(); ; draw()) {
  const woken = new Promise(resolve => { wake = resolve; });
  try {
    // The first read checks the token, so that a wrong one counts as a single failed login.
    const totals = await read("/v1/overview?limit=3");
    shown = await load(findRoute());
    chain = { ...totals, waiting: (shown.data?.imports ?? await listImports()).length };
    lostAt = null;
    closeTokenDialog();
  } catch (error) {
    if (![401, 403].includes(error.status)) lostAt ??= Date.now();
    else {
      chain = null;
      draw();
      await askForToken(t("backend.token_hint"), describeRefusal());
      continue;
    }
  }
  draw();
  await Promise.race([woken, new Promise(resolve => setTimeout(resolve, 2_000))]);
}
