// Reads and writes the main backend's API for the views of head office.

import { explainFailure } from "../failure.js";
import { describeProblem } from "../text.js";
import { request } from "../token.js";

/** `redraw` shows the page's present state, and `reload` also reads the data again. The page's main loop provides both. */
export const page = { redraw: () => {}, reload: () => {} };

/**
 * @param {string} path
 * @param {object} [options] See `request`.
 */
export async function ask(path, options) {
  const answer = await request(`.${path}`, options);
  return { json: answer.status === 204 ? {} : await answer.json() };
}

/**
 * @template T
 * @param {string} path
 * @returns {Promise<T>}
 */
export const read = async path => (await ask(path)).json;

/**
 * Sends a change. Returns the response, or a message that says why the change failed.
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {object} body
 * @param {string} [actor]
 * @returns {Promise<{ json?: T, fault: string }>}
 */
export async function send(method, path, body, actor) {
  try {
    return { ...(await ask(path, { method, body, actor, limitMs: 15_000 })), fault: "" };
  } catch (error) {
    const { problem } = /** @type {{ problem?: { type: string, status: number, detail: string } }} */ (error);
    if (!problem) return { fault: explainFailure(error) };
    const needsDetail = problem.status === 409 && !problem.type.endsWith(":allergen-conflict");
    return { fault: needsDetail ? problem.detail : describeProblem(problem) };
  } finally {
    page.reload();
  }
}

/**
 * Returns a function that calls a kitchen's own API through the backend. It throws the kitchen's refusal as `request` does.
 * @param {string} kitchen
 */
export const relayTo =
  kitchen =>
  async (/** @type {string} */ path, method = "GET", /** @type {object | undefined} */ body = undefined) => {
    const call = { method: "POST", body: { method, path, body }, limitMs: 15_000 };
    const { json } = await ask(`/v1/kitchens/${encodeURIComponent(kitchen)}/requests`, call);
    if (json.status >= 300) throw Object.assign(new Error(json.body.detail), { problem: json.body });
    return json.body;
  };

/**
 * Stops the browser from submitting a form, and returns a function that reads its fields.
 * @param {SubmitEvent} event
 */
export function readForm(event) {
  event.preventDefault();
  const fields = new FormData(/** @type {HTMLFormElement} */ (event.target));
  return (/** @type {string} */ name) => String(fields.get(name) ?? "").trim();
}

/**
 * Reads a list that a token for one group of kitchens may not see. It is then empty.
 * @template T
 * @param {string} path
 * @returns {Promise<T[]>}
 */
export const readIfAllowed = path =>
  read(path).then(
    ({ items }) => items,
    error => (error.status === 403 ? [] : Promise.reject(error)),
  );
