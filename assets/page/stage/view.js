// The demo's stage: the live picture, in which a click strikes a node or a robot, beside the score.

/** @import { DeviceView } from "kitchen-api" */
/** @import { Stage } from "./api.js" */

import { data } from "../data.js";
import { h, loadStyles } from "../dom.js";
import { explainFailure, reportFault } from "../failure.js";
import { ask } from "../link.js";
import { drawPicture } from "../picture/scene.js";
import { listeners, nameDish } from "../store.js";
import { t } from "../text.js";
import { drawOrderId } from "../token.js";
import { askDemo } from "./api.js";
import { drawFailovers, drawScore } from "./score.js";

await loadStyles("stage.css");

// A browser loads modules only from the node that served the page, and the visitor is about to kill that one.
Promise.allSettled([
  import("../counter/form.js"),
  import("../editor/view.js"),
  import("../report/view.js"),
  import("../setup/view.js"),
]);

const POLL_MS = 250;

/** @type {Stage | null} */
let stage = null;
let news = "";
/** What a click does. */
const tools = { node: "kill", robot: "jam" };

async function follow() {
  for (;;) {
    if (document.body.dataset.view === "demo")
      stage = (await askDemo("/stage", "GET").catch(error => void reportFault(error))) ?? null;
    await new Promise(resolve => setTimeout(resolve, POLL_MS));
  }
}

follow();

/** @param {() => Promise<string | void>} work Returns the news. */
async function act(work) {
  news =
    (await work().catch(error =>
      error.problem?.type?.endsWith(":not-recovered") ? t("demo.not_recovered") : explainFailure(error),
    )) ?? "";
  listeners.changed();
}

/** @param {string} path */
const post = path => act(async () => void (await askDemo(path, "POST")));

/** The page's own data may be older than the last election. */
async function killLeader() {
  const { leader } = (await ask("/v1/cluster")).json;
  if (leader === null) return t("cluster.nobody");
  await askDemo(`/nodes/${leader}/kill`, "POST");
  return "";
}

async function orderPizza() {
  const offers = data.menu?.items.filter(offer => !offer.sold_out && !offer.kind) ?? [],
    offer = offers.at(Math.floor(Math.random() * offers.length));
  if (!offer) return t("counter.nothing_found");
  await ask(
    `/v1/orders/${drawOrderId()}`,
    /** @type {object} */ ({
      method: "PUT",
      body: { items: [offer.recipe], guest_name: t("demo.guest"), priority: 1 },
    }),
  );
  return t("demo.order.done", { dish: nameDish(offer.recipe) });
}

/**
 * A click on a node that is down brings it back.
 * @param {number} node
 */
function findNodeButton(node) {
  const { fault, back_in_ms } = stage?.nodes.find(({ id }) => id === node) ?? {};
  if (!fault) return { label: t(`demo.tool.${tools.node}`), onclick: () => post(`/nodes/${node}/${tools.node}`) };
  return {
    badge: `${t(`demo.state.${fault}`)} · ${Math.ceil((back_in_ms ?? 0) / 1_000)} s`,
    label: t("demo.restore"),
    onclick: () => post(`/nodes/${node}/restore`),
  };
}

/** @param {DeviceView} device */
function findDeviceButton({ id }) {
  if (!stage || !Object.hasOwn(stage.robots, id)) return null;
  const fault = stage.robots[id];
  return {
    badge: fault ? t(`demo.state.${fault}`) : undefined,
    label: t(`demo.tool.${tools.robot}`),
    onclick: () => post(`/robots/${id}/${tools.robot}`),
  };
}

/**
 * @param {keyof typeof tools} target
 * @param {string[]} choices
 */
function drawTools(target, choices) {
  const choose = (/** @type {string} */ choice) => {
    tools[target] = choice;
    listeners.changed();
  };
  return h(
    "div.tools",
    { role: "group", "aria-labelledby": `${target}-tools` },
    h("span", { id: `${target}-tools` }, t(`demo.click.${target}`)),
    h(
      "div.segments",
      {},
      choices.map(choice =>
        h(
          "button",
          { key: choice, "aria-pressed": String(choice === tools[target]), onclick: () => choose(choice) },
          t(`demo.tool.${choice}`),
        ),
      ),
    ),
  );
}

export const drawStage = () => [
  h("h2.unseen", { key: "title" }, t("view.demo")),
  h(
    "div.picture",
    { key: "picture", id: "stage-picture" },
    drawPicture("stage-picture", { findNodeButton, findDeviceButton }),
  ),
  drawScore(stage),
  h(
    "div.panel.levers",
    { key: "levers" },
    h("p", {}, h("b", {}, "Brigade "), t("demo.about")),
    h("button.danger", { onclick: () => act(killLeader) }, t("demo.kill")),
    drawTools("node", ["kill", "freeze", ...(stage?.can_cut === false ? [] : ["cut"])]),
    drawTools("robot", ["jam", "unplug"]),
    h("button", { onclick: () => post("/power-cut") }, t("demo.power_cut")),
    h("button.order-pizza", { onclick: () => act(orderPizza) }, t("demo.order")),
    h(
      "p.soft.news",
      { role: "status" },
      data.incidents?.length ? h("a", { href: "#whole" }, t("demo.question")) : news,
    ),
  ),
  drawFailovers(stage),
];
