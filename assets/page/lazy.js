// Loads a view's modules when the view is first shown.

import { h } from "./dom.js";
import { explainFailure } from "./failure.js";
import { isReady, link } from "./link.js";
import { moveTo } from "./session.js";
import { listeners } from "./store.js";
import { t } from "./text.js";
import { keptToken } from "./token.js";

const RELOADED = "brigade-reloaded";
/** A file that stays missing must not reload the page over and over. */
const RELOAD_MS = 20_000;
const PROBE_MS = 1_000;

let probeAt = 0;

/**
 * Returns a function that draws a view. It draws nothing until `load` has returned the real function.
 * @template {unknown[]} Arguments
 * @param {() => Promise<(...all: Arguments) => unknown[]>} load
 * @returns {(...all: Arguments) => unknown[]}
 */
export function lazy(load) {
  /** @type {((...all: Arguments) => unknown[]) | null} */
  let draw = null;
  return (...all) => {
    if (!draw) {
      draw = () => [];
      load()
        .catch(error => (isNotFetched(error) ? offerOtherReplica : showFault(error)))
        .then(loaded => {
          draw = loaded;
          listeners.changed();
        });
    }
    return draw(...all);
  };
}

/** The replica that served the page is down, and a browser loads modules only from there. */
function offerOtherReplica() {
  reloadOncePossible();
  const move = () =>
    keptToken() || link.at === location.origin ? moveTo(link.at) : location.assign(`${link.at}/${location.hash}`);
  return [h("p.row.bad", { role: "alert" }, t("page.not_loaded"), h("button", { onclick: move }, t("page.reload")))];
}

/** A browser never asks for a failed module again. A typed token would not follow the page to another replica, so that needs a tap. */
async function reloadOncePossible() {
  if (Date.now() < Math.max(probeAt, Number(sessionStorage.getItem(RELOADED)) + RELOAD_MS)) return;
  probeAt = Date.now() + PROBE_MS;
  const isHomeReady = await isReady(new URL(".", location.href).href.slice(0, -1));
  if (!isHomeReady && !(keptToken() && link.state === "live" && link.at !== location.origin)) return;
  sessionStorage.setItem(RELOADED, String(Date.now()));
  if (isHomeReady) location.reload();
  else moveTo(link.at);
}

/**
 * Browsers have no error type for a module that did not arrive. A missing style sheet gives an event.
 * @param {unknown} error
 */
const isNotFetched = error =>
  error instanceof Event || /dynamically imported module|module script/i.test(String(error));

/** @param {unknown} error */
function showFault(error) {
  const text = explainFailure(error);
  return () => [h("p.bad", { role: "alert" }, text)];
}
