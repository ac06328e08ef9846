// Starts the page and redraws it: at most ten times a second, and at least four times a second, to update the countdowns.

import { access, may, who } from "./access.js";
import { aboutKitchen, aboutZones } from "./actions.js";
import { alarm, uncontrolledSince, watch } from "./alarm.js";
import { rate } from "./chart.js";
import { cluster, linked } from "./cluster.js";
import { h, patch } from "./dom.js";
import { line, summary } from "./line.js";
import { follow, link } from "./link.js";
import { menu } from "./menu.js";
import { ended, incidents, later, orders, ready, undoable } from "./orders.js";
import { handleEntry, listeners, pump, sample, startIndex, store } from "./store.js";
import { wall } from "./wall.js";
import { plain } from "./words.js";

const at = id => document.getElementById(id);
const DRAW_MS = 100;
const OLD_MS = 5_000;

/** Figures for tests and troubleshooting: events, redraws, and the delay of the latest event according to the kitchen's clock. */
const counts = (globalThis.brigade = { link, store, draws: 0, behindMs: 0, drawMs: 0 });

let waits = false;
let drawn = -Infinity;

/** Schedules a redraw, unless one is already scheduled. */
function changed() {
  if (waits) return;
  waits = true;
  setTimeout(() => requestAnimationFrame(draw), Math.max(0, drawn + DRAW_MS - performance.now()));
}

function draw() {
  waits = false;
  drawn = performance.now();
  patch(at("head"), head());
  fault();
  if (view() === "wall") patch(at("wall"), wall());
  else drawPage();
  counts.draws += 1;
  counts.drawMs = performance.now() - drawn;
}

function drawPage() {
  const questions = incidents();
  at("people").hidden = questions.length === 0 && !isTablet();
  patch(at("incidents"), questions.length ? questions : [h("p.soft", {}, "No open questions.")]);
  patch(at("ready"), ready());
  patch(at("undo"), undoable());
  patch(at("menu"), menu());
  if (!isTablet()) {
    patch(at("line"), line());
    patch(at("orders"), orders());
    patch(at("later"), later());
    patch(at("rate"), rate());
    patch(at("cluster"), cluster());
    patch(at("ended"), ended());
  }
}

/** Returns the view: full page, tablet, or wall screen. `?view=wall` is for screens that can't open an address with a #. */
const view = () => (["#tablet", "#wall"].includes(location.hash) ? location.hash.slice(1) : location.hash === "" && new URLSearchParams(location.search).get("view") === "wall" ? "wall" : "whole");
const isTablet = () => view() === "tablet";

const VIEWS = [["whole", "#whole", "Full page"], ["tablet", "#tablet", "Tablet"], ["wall", "#wall", "Wall"]];

function head() {
  const k = store.kitchen;
  if (!k) return [h("h1", {}, "Brigade"), linked()];
  const zones = [...new Set((store.devices ?? []).map(d => d.zone))].filter(Boolean).sort(), held = k.held_zones.includes("");
  const state = { NORMAL: "good", OUT_OF_ORDER: "bad" }[k.state] ?? "warn", lost = uncontrolledSince();
  const standing = lost ? h("span.pill.bad", { key: "state" }, "nobody in control") : h("span.pill", { key: "state", class: state }, plain(k.status).replace("(", " ("));
  const owners = zone => (k.holds ?? []).filter(hold => hold.zone === zone).map(hold => ` by ${hold.owner}`).join(" and");
  return [h("h1", { title: k.kitchen }, k.title ?? k.kitchen), standing, held && h("span.pill.bad", {}, `held${owners("")}`),
    ...k.held_zones.filter(Boolean).map(zone => h("span.pill.bad", {}, `${zone} held${owners(zone)}`)), h("span", {}, summary()), linked(), who(),
    h("nav.row", { "aria-label": "Kitchen" },
      may("/v1/kitchen/hold") && h("button.danger", { onclick: () => aboutKitchen("hold") }, "Hold all"),
      may("/v1/kitchen/resume") && held && h("button", { onclick: () => aboutKitchen("resume") }, "Resume all"),
      may("/v1/kitchen/hold") && zones.length > 0 && h("button", { onclick: () => aboutZones(zones) }, "Zones"),
      may("/v1/kitchen/drain") && h("button", { onclick: () => aboutKitchen(k.draining ? "undrain" : "drain") }, k.draining ? "Accept new orders" : "Stop new orders"),
      ...VIEWS.filter(([name]) => name !== view()).map(([name, href, text]) => h("a", { key: name, href }, text)))].filter(Boolean);
}

/** Shows a warning if the page is out of date, or the alarm if no replica controls the kitchen. */
function fault() {
  const old = performance.now() - store.readAt, lost = access.in && uncontrolledSince();
  document.body.classList.toggle("lost", Boolean(lost));
  if (lost) {
    const said = alarm(lost);
    at("fault").hidden = false;
    if (at("fault").textContent !== said) at("fault").textContent = said;
    return;
  }
  // No warning is needed while the token dialog is open.
  at("fault").hidden = old < OLD_MS || !access.in;
  document.body.classList.toggle("old", old >= OLD_MS || !access.in);
  // The text contains the time of day instead of a duration: screen readers read it aloud, so it must not change every second.
  const when = new Date(Date.now() - old).toLocaleTimeString(), text = `No connection since ${when}. This page shows old data. It will reconnect automatically.`;
  if (old >= OLD_MS && at("fault").textContent !== text) at("fault").textContent = text;
}

function switchView() {
  for (const name of ["tablet", "wall"]) document.body.classList.toggle(name, view() === name);
  changed();
}

listeners.changed = changed;
addEventListener("hashchange", () => { switchView(); scrollTo(0, 0); });
switchView();
setInterval(changed, 250);
setInterval(pump, 50);
setInterval(sample, 5_000);
watch();
follow({ startIndex, handleEntry: entry => { handleEntry(entry); counts.behindMs = Date.now() + link.skew - Date.parse(entry.at); pump(); } });
