// The views of the kitchen's page, and the address of each.

import { access, may } from "./access.js";
import { aboutDevice } from "./actions.js";
import { data, hasRules } from "./data.js";
import { lazy } from "./lazy.js";
import { ask, link } from "./link.js";
import { people } from "./people.js";
import { follow } from "./reads.js";
import { drawFindButtons } from "./shift/find.js";
import { drawQuestions } from "./shift/questions.js";
import { drawSteps } from "./shift/rescue.js";
import { drawLater, drawOpen, drawReady, drawSummary, drawUndo } from "./shift/tickets.js";
import { listeners } from "./store.js";
import { request } from "./token.js";
import { wall } from "./wall.js";

const changed = () => listeners.changed();
const readConflicts = async (/** @type {unknown} */ avoid) =>
  (await ask(`/v1/menu/conflicts?avoid=${avoid}`)).json.items;

/** A kitchen refuses these conditions until it has finished its upgrade. */
const askCounter = (/** @type {string} */ path, /** @type {{ at?: string, body?: object }} */ options = {}) =>
  ask(
    path,
    options.body && !hasRules(12)
      ? { ...options, body: { ...options.body, expected_total: undefined, previous: undefined } }
      : options,
  );

const counter = lazy(async () => {
  const own = new (await import("./counter/form.js")).Counter(askCounter, changed, { readConflicts });
  return () => own.draw(data.menu, follow("/v1/kitchen/hours?consistency=stale", 5_000), data.edit);
});
const picture = lazy(async () => (await import("./picture/scene.js")).drawPicture);
const editor = lazy(async () =>
  (await import("./editor/view.js")).createEditor({
    request: (path, options) => request(link.at + path, options),
    changed,
  }),
);
const setup = lazy(async () => (await import("./setup/view.js")).drawSetup);
const report = lazy(async () => (await import("./report/view.js")).drawReport);
const checklist = lazy(async () => (await import("./setup/checklist.js")).drawChecklist);
const stage = lazy(async () => (await import("./stage/view.js")).drawStage);

const SHIFT = {
  checklist: drawSteps,
  incidents: drawQuestions,
  summary: drawSummary,
  undo: drawUndo,
  finding: drawFindButtons,
  ready: drawReady,
  orders: drawOpen,
  later: drawLater,
};

/**
 * For each view, the IDs of its elements, and the functions that return their content.
 * @type {Record<string, Record<string, () => unknown[]>>}
 */
export const VIEWS = {
  demo: { stage },
  whole: {
    ...SHIFT,
    "first-steps": () => (data.checklist?.is_new ? checklist(true) : []),
    picture: () => picture("picture", { findDeviceButton: device => ({ onclick: () => aboutDevice(device) }) }),
  },
  counter: { counter: () => (access.in && !may("/v1/orders") ? [] : counter()) },
  tablet: SHIFT,
  wall: { wall: () => wall(picture) },
  report: { report: () => (access.in ? report() : []) },
  menu: { editor: () => (access.in && may("/v1/menu/document", "PUT") ? editor() : []) },
  setup: { setup: () => (access.in ? setup() : []) },
  people: { people },
};

/** Returns the views that the navigation offers. */
export function listViews() {
  /** @type {Record<string, boolean>} */
  const permitted = {
    demo: Boolean(data.kitchen?.demo_url),
    report: may("/v1/report", "GET"),
    counter: may("/v1/orders"),
    menu: may("/v1/menu/document", "PUT"),
    people: !access.open && may("/v1/tokens", "GET"),
  };
  return Object.keys(VIEWS).filter(name => permitted[name] ?? true);
}

/** Returns the current view. `?view=wall` is for screens that can't open an address with a #. */
export function findView() {
  if (location.hash === "#line-title") history.replaceState(null, "", "#setup/devices");
  const named =
    [location.hash.slice(1).split("/")[0], new URLSearchParams(location.search).get("view")].find(
      name => name && Object.hasOwn(VIEWS, name),
    ) ?? "demo";
  return named === "demo" && !data.kitchen?.demo_url ? "whole" : named;
}
