// The user's token, and the dialog that asks for it. A token that is typed in lasts for this browser tab; one from a sign-in link is kept.

import { h, patch } from "./dom.js";
import { throwNoResponse } from "./failure.js";
import { forgetReads } from "./reads.js";
import { t } from "./text.js";

// A proxy can serve several kitchens below different paths. Each has its own token.
const KEY = `brigade-token${location.pathname.slice(0, -1)}`;
const dialog = document.getElementById("door");

// The demo prints an address that contains the token. Remove it from the address bar and the history.
if (location.hash.startsWith("#token=")) {
  sessionStorage.setItem(KEY, location.hash.slice("#token=".length));
  history.replaceState(null, "", location.pathname + location.search);
}

/** Returns the token that this browser keeps, or null. */
export const keptToken = () => localStorage.getItem(KEY);

export function keepToken(token) {
  sessionStorage.removeItem(KEY);
  localStorage.setItem(KEY, token);
}

export const findToken = () => sessionStorage.getItem(KEY) ?? keptToken();

/** Returns the headers for a request, with the token if there is one. */
export function headers(more = {}) {
  const token = findToken();
  return token ? { ...more, authorization: `Bearer ${token}` } : more;
}

/** Returns the message for a token that was refused. It is empty if the user has not entered one yet. */
export const describeRefusal = () => (findToken() ? t("token.invalid") : "");

/** The start of the keys under which the counter keeps its half-taken orders. */
export const DRAFTS = `brigade-draft${location.pathname}`;

function forgetGuests() {
  forgetReads();
  for (const key of Object.keys(sessionStorage)) if (key.startsWith(DRAFTS)) sessionStorage.removeItem(key);
}

/** Shows the dialog, and waits until the user has entered a token. */
export function askForToken(hint, fault) {
  // The access may have been ended, so no dialog keeps what it has shown.
  for (const other of document.querySelectorAll("dialog:not(#door)")) { other.close(); patch(other, []); }
  forgetGuests();
  return new Promise(resolve => {
    const take = event => {
      event.preventDefault();
      localStorage.removeItem(KEY);
      sessionStorage.setItem(KEY, new FormData(event.target).get("token").trim());
      resolve();
    };
    patch(dialog, [h("form", { onsubmit: take },
      h("h2", { id: "door-title" }, t("token.title")), h("p.soft", {}, hint),
      h("label.field", {}, t("token.label"), h("input", { name: "token", type: "password", required: true, autocomplete: "off", pattern: "\\s*[!-~]+\\s*" })),
      fault && h("p.bad", { role: "alert" }, fault),
      h("div.row", {}, h("button.main", { type: "submit" }, t("token.sign_in"))))]);
    if (!dialog.open) dialog.showModal();
    dialog.querySelector("input").select();
  });
}

/** Asks before a sign-in link replaces the sign-in of `name`. Resolves with true if it may. */
export const askToReplace = name => new Promise(resolve => {
  const answer = isReplaced => () => { dialog.close(); resolve(isReplaced); };
  patch(dialog, [h("div", {}, h("h2", { id: "door-title" }, t("token.replace_title")), h("p", {}, t("token.replace_note", { name })),
    h("div.row", {}, h("button.main", { onclick: answer(false) }, t("token.keep", { name })), h("button", { onclick: answer(true) }, t("token.replace"))))]);
  dialog.showModal();
});

export const closeTokenDialog = () => dialog.close();

// Escape must not close the dialog, because the page shows nothing without a token.
dialog.addEventListener("cancel", event => event.preventDefault());

export const signOutButton = () => h("button.quiet", { key: "out", onclick() { forgetGuests(); sessionStorage.removeItem(KEY); localStorage.removeItem(KEY); location.reload(); } }, t("token.sign_out"));

export const drawOrderId = () => `counter-${Array.from(crypto.getRandomValues(new Uint8Array(8)), byte => byte.toString(16).padStart(2, "0")).join("")}`;

/** Sends a request with the token. Throws an Error with the `status` and the `problem` document if the request is refused. */
export async function request(url, { body, method = "POST", limitMs = 5_000, more = {}, actor = "" } = {}) {
  const options = { signal: AbortSignal.timeout(limitMs), cache: "no-store", headers: headers() };
  const isFile = body instanceof Blob, type = isFile ? "application/octet-stream" : "application/json";
  // A header takes bytes, and the API reads them as UTF-8.
  const signature = actor && { "brigade-actor": String.fromCharCode(...new TextEncoder().encode(actor)) };
  if (body) Object.assign(options, { method, headers: headers({ ...more, ...signature, "content-type": type }), body: isFile ? body : JSON.stringify(body) });
  const answer = await fetch(url, options).catch(throwNoResponse);
  if (answer.ok) return answer;
  const problem = await answer.json().catch(() => ({}));
  throw Object.assign(new Error(problem.detail || problem.title || answer.statusText), { problem, status: answer.status });
}
