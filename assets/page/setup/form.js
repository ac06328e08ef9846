// Connects the setup's forms to the kitchen.

import { ask } from "../link.js";
import { listeners } from "../store.js";

/**
 * @param {string} path
 * @param {string} [method]
 * @param {object} [body]
 * @returns {Promise<any>}
 */
export const send = async (path, method, body) =>
  (await ask(path, /** @type {any} */ ({ method, body, limitMs: 15_000 }))).json;

export const changed = () => listeners.changed();

const SETTINGS = "/v1/kitchen/settings";

/** Returns the settings, and the path at which only that version of them is replaced. */
export async function readSettings() {
  const { json, version } = await ask(SETTINGS);
  return { stored: /** @type {Record<string, any>} */ (json), path: `${SETTINGS}?version=${version}` };
}
