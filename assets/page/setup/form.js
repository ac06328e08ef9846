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
