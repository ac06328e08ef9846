// Holds what the server has said about each path that a view or a dialog is showing, and reads it again for as long as it is shown.
// A view draws from here instead of keeping a copy. store.js has the kitchen's lists, which every view needs.

import { reportFault } from "./failure.js";

const READ_MS = 1_000;
/** A path that nothing has shown for this long is dropped. */
const UNUSED_MS = 30_000;

/** The page's main module provides both. */
export const source = {
  /** @type {(path: string) => Promise<{ json: any }>} */
  ask: () => Promise.reject(new Error("the page has no server")),
  changed: () => {},
};

/** @type {Map<string, { json: any, dueAt: number, shownAt: number }>} */
const entries = new Map();

/**
 * Stores a response that is newer than any read that is under way.
 * @param {string} path
 * @param {unknown} json
 */
export function remember(path, json) {
  const entry = { json, dueAt: 0, shownAt: performance.now() };
  for (const [other, { shownAt }] of entries) if (entry.shownAt - shownAt > UNUSED_MS) entries.delete(other);
  entries.set(path, entry);
  return entry;
}

/**
 * Returns the latest response, or undefined until there is one. Call this at each draw.
 * @param {string} path
 * @param {number} [everyMs]
 */
export function follow(path, everyMs = READ_MS) {
  const entry = entries.get(path) ?? remember(path, undefined);
  entry.shownAt = performance.now();
  if (entry.shownAt >= entry.dueAt) read(path, entry, everyMs);
  return entry.json;
}

/**
 * A read that fails is tried again, and the headline reports a lost connection.
 * @param {string} path
 * @param {ReturnType<typeof remember>} entry
 * @param {number} everyMs
 */
async function read(path, entry, everyMs) {
  entry.dueAt = Infinity;
  const answer = await source.ask(path).catch(error => void reportFault(error));
  const pauseMs = answer ? everyMs : READ_MS;
  Object.assign(entry, answer && { json: answer.json }, { dueAt: performance.now() + pauseMs });
  source.changed();
  // A timer may fire a moment early.
  setTimeout(source.changed, pauseMs + 20);
}

/** @param {{ id: string }} order */
export const rememberOrder = order => remember(`/v1/orders/${order.id}`, order);

/**
 * Returns the present state of an order. `rememberOrder` must have been called when its view or dialog was opened.
 * @template {{ id: string }} Order
 * @param {Order} order
 * @returns {Order}
 */
export const followOrder = order => follow(`/v1/orders/${order.id}`) ?? order;

/** Drops everything, because the user's access has ended. */
export const forgetReads = () => entries.clear();
