// Starts the page and redraws it: at most ten times a second, and at least four times a second, to update the countdowns.

import { access, may, who } from "./access.js";
import { aboutKitchen, aboutZones, holdAll } from "./actions.js";
import { cluster, linked } from "./cluster.js";
import { demo } from "./demo.js";
import { drawHeadline, h, patch } from "./dom.js";
import { alertButton, headline, isClosed, isLost, isOld, watch } from "./headline.js";
import { history } from "./history.js";
import { lazy } from "./lazy.js";
import { line } from "./line.js";
import { ask, follow, link } from "./link.js";
import { menu } from "./menu.js";
import { ended, later, orders } from "./orders.js";
import { people } from "./people.js";
import { beginSession } from "./session.js";
import { handleEntry, listeners, pump, startIndex, store } from "./store.js";
import { t } from "./text.js";
import { checklist, count, questions, tickets, undoable } from "./todo.js";
import { request } from "./token.js";
import { wall } from "./wall.js";
import { header } from "./words.js";

const at = id => document.getElementById(id);
const DRAW_MS = 100;

/** Figures for tests and troubleshooting: events, redraws, and the delay of the latest event according to the kitchen's clock. */
const counts = (globalThis.brigade = { link, store, draws: 0, behindMs: 0, drawMs: 0 });

const counter = lazy(async () => (await import("./counter/form.js")).createCounter(ask, changed, async avoid => (await ask(`/v1/menu/conflicts?avoid=${avoid}`)).json.items));
const picture = lazy(async () => (await import("./picture/scene.js")).drawPicture);
const editor = lazy(async () => (await import("./editor/view.js")).createEditor({ request: (path, options) => request(link.at + path, options), changed }));
const setup = lazy(async () => (await import("./setup/view.js")).drawSetup);
const report = lazy(async () => (await import("./report/view.js")).drawReport);
const firstSteps = lazy(async () => (await import("./setup/checklist.js")).drawChecklist);
const summary = () => (store.kitchen ? [t("orders.summary", store.kitchen)] : []);
const TABLET = { checklist, incidents: questions, ready: tickets, undo: undoable, menu };

/** For each view, the IDs of its elements, and the functions that return their content. */
const VIEWS = {
  whole: { ...TABLET, "first-steps": () => (store.checklist?.is_new ? firstSteps(true) : []), count, picture: () => picture("picture"), line, summary, orders, later, history, cluster, ended },
  counter: { counter: () => counter(store.menu, store.edit) }, tablet: TABLET, wall: { wall: () => wall(picture) },
  report: { report: () => (access.in ? report() : []) },
  menu: { editor: () => (access.in ? editor() : []) }, setup: { setup: () => (access.in ? setup() : []) }, people: { people },
};

/** Returns the current view. `?view=wall` is for screens that can't open an address with a #. */
const view = () => [location.hash.slice(1).split("/")[0], new URLSearchParams(location.search).get("view")].find(name => Object.hasOwn(VIEWS, name)) ?? "whole";

let waits = false, drawn = -Infinity;

/** Schedules a redraw, unless one is already scheduled. */
function changed() {
  if (waits) return;
  waits = true;
  setTimeout(() => requestAnimationFrame(draw), Math.max(0, drawn + DRAW_MS - performance.now()));
}

function draw() {
  waits = false;
  drawn = performance.now();
  document.body.dataset.view = view();
  drawTop();
  for (const [id, content] of Object.entries(VIEWS[view()])) patch(at(id), content());
  at("nothing").hidden = Boolean(at("todo").querySelector(".card"));
  counts.draws += 1;
  counts.drawMs = performance.now() - drawn;
}

function drawTop() {
  const permitted = { report: may("/v1/report", "GET"), counter: may("/v1/orders"), menu: may("/v1/menu/document", "PUT"), setup: may("/v1/ingredients/counts"), people: !access.open && may("/v1/tokens", "GET") };
  const views = Object.keys(VIEWS).filter(name => permitted[name] ?? true);
  patch(at("head"), header(store.kitchen?.title ?? "Brigade", views, view(), [linked(), who(), alertButton()]));
  drawHeadline(headline());
  patch(at("controls"), store.kitchen && may("/v1/kitchen/hold") && !isLost() ? controls(store.kitchen) : []);
  at("demo").hidden = !store.kitchen?.demo_url;
  if (store.kitchen?.demo_url) patch(at("demo"), demo());
  document.body.classList.toggle("lost", isLost());
  document.body.classList.toggle("closed", isClosed() && !isLost());
  document.body.classList.toggle("old", isOld() && !isLost());
}

/** Returns the buttons for the whole kitchen. "Hold all" comes last, so that it is always in the same place. */
function controls(k) {
  const zones = [...new Set((store.devices ?? []).map(d => d.zone))].filter(Boolean).sort();
  const button = action => h("button", { key: action, class: action === "resume" && "main", onclick: () => aboutKitchen(action) }, t(`action.kitchen_${action}`));
  return [zones.length > 0 && h("button", { key: "zones", onclick: () => aboutZones(zones) }, t("zone.title")),
    button(k.held_zones.includes("") ? "resume" : k.draining ? "undrain" : "drain"),
    h("button.danger", { key: "hold", onclick: holdAll }, t("hold.all"))].filter(Boolean);
}

await beginSession();
listeners.changed = changed;
addEventListener("hashchange", () => { if (view() !== "counter") store.edit = null; changed(); if (location.hash !== "#line-title") scrollTo(0, 0); });
changed();
setInterval(changed, 250);
setInterval(pump, 50);
watch();
follow({ startIndex, handleEntry: entry => { handleEntry(entry); counts.behindMs = Date.now() + link.skew - Date.parse(entry.at); pump(); } });
