// Starts the page and redraws it: after a tap, and otherwise four to ten times a second, to update the countdowns.

import { access, who } from "./access.js";
import { alertStaff, drawAlertState, drawSilenceButton } from "./alarm/alerts.js";
import { keepAwake } from "./alarm/awake.js";
import { linked } from "./cluster.js";
import { data, readClock } from "./data.js";
import "./decimals.js";
import { drawHeadline, h, patch } from "./dom.js";
import { describeHeadline, isClosed, isLost, isOld, watchNodes } from "./headline.js";
import { ask, follow, link } from "./link.js";
import { redrawDialogs } from "./modal.js";
import { source } from "./reads.js";
import { beginSession } from "./session.js";
import { drawControls } from "./shift/controls.js";
import { useDemoWording } from "./stage/wording.js";
import { drawSteadily } from "./steady.js";
import { handleEntry, listeners, pump, startIndex, store } from "./store.js";
import { drawAfterTaps } from "./taps.js";
import { t } from "./text.js";
import { VIEWS, findView, listViews } from "./views.js";
import { header } from "./words.js";
import { followZone } from "./zone.js";

const DRAW_MS = 100;
/** The views for screens that stand in the kitchen all day. */
const KEPT_AWAKE = ["wall", "tablet", "counter"];

/** Figures for tests and troubleshooting: events, redraws, and the delay of the latest event according to the kitchen's clock. */
const counts = { link, store, draws: 0, behindMs: 0, drawMs: 0 };
Object.assign(globalThis, { brigade: counts });

let isScheduled = false,
  drawnAt = -Infinity,
  fault = "";

function scheduleDraw() {
  if (isScheduled) return;
  isScheduled = true;
  setTimeout(() => requestAnimationFrame(draw), Math.max(0, drawnAt + DRAW_MS - performance.now()));
}

/**
 * @param {string} id
 * @param {unknown[]} content
 */
const fill = (id, content) => patch(document.getElementById(id), content);

function draw() {
  isScheduled = false;
  drawnAt = performance.now();
  const view = findView();
  if (data.kitchen?.demo_url) useDemoWording();
  document.body.dataset.view = view;
  drawSteadily(() => {
    drawTop(view);
    if (access.isRefused) return clearViews();
    for (const [id, drawContent] of Object.entries(VIEWS[view])) fill(id, drawContent());
  });
  redrawDialogs();
  counts.draws += 1;
  counts.drawMs = performance.now() - drawnAt;
}

/** Empties the hidden views too, which keep what they have last shown. */
function clearViews() {
  for (const id of Object.values(VIEWS).flatMap(Object.keys)) fill(id, []);
}

/** @param {string} view */
function drawTop(view) {
  const notice =
    fault &&
    h("button.notice", { key: "fault", title: fault, onclick: () => location.reload() }, t("page.fault.short"));
  fill(
    "head",
    header(data.kitchen?.title ?? "Brigade", listViews(), view, [
      followZone(data.kitchen?.time_zone),
      drawAlertState(),
      notice || false,
      linked(),
      who(),
    ]),
  );
  drawHeadline(describeHeadline());
  fill("silence", [drawSilenceButton()]);
  fill("controls", drawControls());
  document.body.classList.toggle("lost", isLost());
  document.body.classList.toggle("closed", isClosed() && !isLost());
  document.body.classList.toggle("old", isOld() && !isLost());
}

await beginSession();
listeners.changed = drawAfterTaps(draw, scheduleDraw);
Object.assign(source, { ask, changed: scheduleDraw });
addEventListener("error", ({ message }) => {
  fault = message;
});
addEventListener("hashchange", () => {
  if (findView() !== "counter") data.edit = null;
  scheduleDraw();
  scrollTo(0, 0);
});
// A link to a fragment would change the view.
document.querySelector(".skip")?.addEventListener("click", event => {
  event.preventDefault();
  document.querySelector("main")?.focus();
});
scheduleDraw();
setInterval(scheduleDraw, 250);
setInterval(pump, 50);
watchNodes(() => {
  alertStaff();
  keepAwake(KEPT_AWAKE.includes(findView()));
});
follow({
  startIndex,
  handleEntry(/** @type {{ at: string }} */ entry) {
    handleEntry(entry);
    counts.behindMs = readClock() - Date.parse(entry.at);
    pump();
  },
});
