// The user's token and its permissions. The token is stored only for this browser tab. The page reads the role's permissions from the kitchen,
// and uses them only to hide or disable buttons: the kitchen itself checks every request.

import { h, patch } from "./dom.js";

export const access = { in: false, open: false, name: null, role: null, rules: [] };

// A proxy can serve several kitchens below different paths. Each has its own token.
const KEY = `brigade-token${location.pathname.slice(0, -1)}`, LIMIT_MS = 5_000;
const dialog = document.getElementById("door");
let entered = null;

/** Returns the headers for a request, with the token if there is one. */
export function headers(more = {}) {
  const token = sessionStorage.getItem(KEY);
  return token ? { ...more, authorization: `Bearer ${token}` } : more;
}

/** Returns true if the role permits this request. The path may contain a query string. */
export const may = (path, method = "POST") => access.rules.some(rule => rule.test(`${method} ${path.split("?")[0]}`));

/** Records that the kitchen no longer accepts the token. */
export const refused = () => { access.in = false; };

/** Waits until the kitchen grants access, and asks the user for a token if one is needed. Throws an Error if the replica does not respond. */
export async function enter(at) {
  for (let fault = ""; ; ) {
    const answer = await fetch(`${at}/v1/access`, { headers: headers(), cache: "no-store", signal: AbortSignal.timeout(LIMIT_MS) });
    const json = await answer.json().catch(() => ({}));
    if (answer.ok) {
      const rules = json.may.map(rule => new RegExp(`^${rule.replaceAll("{id}", "[^/]+")}$`));
      Object.assign(access, json, { rules, in: true });
      if (may("/v1/events", "GET")) return dialog.close();
      fault = `Tokens with the role ${json.role} are for programs and can't open this page. Use another token.`;
    } else if (answer.status === 401) {
      fault = sessionStorage.getItem(KEY) ? "This token is not valid, or has expired. Check it, or ask an admin for a new one." : "";
    } else if (answer.status === 429) {
      fault = "Too many attempts. Wait a minute, then try again.";
    } else {
      throw new Error(json.detail || answer.statusText);
    }
    access.in = false;
    await askForToken(fault);
  }
}

/** Shows the token dialog, and waits until the user has entered a token. */
function askForToken(fault) {
  return new Promise(resolve => {
    entered = resolve;
    patch(dialog, [h("form", { onsubmit: take },
      h("h2", { id: "door-title" }, "Enter your access token"),
      h("p.soft", {}, "An admin can create one with: brigade ctl tokens add. The token is stored until you close this browser tab."),
      h("label.field", {}, "Token", h("input", { name: "token", type: "password", required: true, autocomplete: "off" })),
      fault && h("p.bad", { role: "alert" }, fault),
      h("div.row", {}, h("button.main", { type: "submit" }, "Sign in")))]);
    if (!dialog.open) dialog.showModal();
    dialog.querySelector("input").select();
  });
}

function take(event) {
  event.preventDefault();
  sessionStorage.setItem(KEY, new FormData(event.target).get("token").trim());
  entered?.();
}

// Escape must not close the dialog, because the page shows nothing without a token.
dialog.addEventListener("cancel", event => event.preventDefault());

/** Signs out: forgets the token and reloads the page. */
function leave() {
  sessionStorage.removeItem(KEY);
  location.reload();
}

/** Returns the token's name and role, and a button to sign out. */
export const who = () => access.in && !access.open && h("span", {}, h("b", {}, access.name), h("span.soft", {}, ` ${access.role} `), h("button.quiet", { onclick: leave }, "Sign out"));
