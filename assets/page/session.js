// Keeps a person or a screen signed in. A sign-in link is exchanged for a lasting token, which follows the page to other replicas.

import { t } from "./text.js";
import { askToReplace, findToken, keepToken, keptToken } from "./token.js";

const MEMBERS_KEY = `brigade-members${location.pathname.slice(0, -1)}`;
const TRIES = 20;
const RETRY_MS = 500;
/** Longer than a replica waits for the leader. */
const TIMEOUT_MS = 10_000;

/** `fault` says why the sign-in link did not work. */
export const session = { fault: "" };

/**
 * Returns the value of a fragment such as `#code=…`, and removes it from the address bar and the history.
 * @param {string} name
 */
function takeFromAddress(name) {
  if (!location.hash.startsWith(`#${name}=`)) return null;
  const value = location.hash.slice(name.length + 2);
  history.replaceState(null, "", location.pathname + location.search);
  return value;
}

/**
 * Sends a request until it gets a definite answer. A follower may not know a new code or token for a moment.
 * @param {string} path
 * @param {string} bearer
 * @param {object} [body]
 */
async function insist(path, bearer, body) {
  const headers = { authorization: `Bearer ${bearer}`, "content-type": "application/json" };
  for (let tries = 1; ; tries += 1) {
    const options = { headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const answer = await fetch(path, body ? { ...options, method: "POST", body: JSON.stringify(body) } : options).catch(
      () => null,
    );
    const isTransient = !answer || answer.status >= 500 || (answer.status === 401 && tries < 3);
    if (!isTransient || tries === TRIES) return answer;
    await new Promise(resolve => setTimeout(resolve, RETRY_MS));
  }
}

/** @param {string} code */
async function redeem(code) {
  const key = Array.from(crypto.getRandomValues(new Uint8Array(32)), byte => byte.toString(16).padStart(2, "0")).join(
    "",
  );
  const answer = await insist("./v1/enrolment/person", code, { key });
  if (!answer?.ok) {
    session.fault = t(answer && answer.status < 500 ? "token.link_refused" : "token.link_failed");
    return;
  }
  const { token } = await answer.json();
  keepToken(token);
  const rights = await (await insist("./v1/access", token))?.json();
  if (rights?.role === "viewer") location.hash = "wall";
}

/** Returns false if the browser has a valid sign-in, and the person wants to keep it. */
async function mayReplace() {
  const token = findToken();
  const answer = token ? await insist("./v1/access", token) : null;
  const name = answer?.ok && (await answer.json()).name;
  return !name || askToReplace(name);
}

/** Stores the page's files, so that it can be reloaded while its replica is down. This needs a trusted certificate. */
async function storeFiles() {
  await navigator.serviceWorker.register("./offline.js");
  const loaded = performance.getEntriesByType("resource").map(entry => entry.name);
  const files = loaded.filter(url => url.startsWith(location.origin) && /\.(js|css|json|svg)$/.test(url));
  await (await caches.open("brigade")).addAll([...new Set(["./", ...files])]);
}

/** Uses a sign-in link, or the token that the page has brought from another replica. */
export async function beginSession() {
  // A link that is opened in a tab that already shows the page changes only the fragment.
  addEventListener("hashchange", () => location.hash.startsWith("#code=") && location.reload());
  const [code, token] = [takeFromAddress("code"), takeFromAddress("keep")];
  if (code && (await mayReplace())) await redeem(code);
  if (token) keepToken(token);
  // Without the stored files, the page still survives a failover as long as it is not reloaded.
  if (keptToken()) storeFiles().catch(() => {});
}

/**
 * Returns the addresses of the replicas from the last visit.
 * @returns {string[]}
 */
export const recallMembers = () => (keptToken() ? JSON.parse(localStorage.getItem(MEMBERS_KEY) ?? "[]") : []);

/** @param {string[]} members */
export const rememberMembers = members => localStorage.setItem(MEMBERS_KEY, JSON.stringify(members));

/**
 * Loads the page from a replica, in the same view and with the same token.
 * @param {string} at
 */
export function moveTo(at) {
  const view = location.hash.slice(1) || new URLSearchParams(location.search).get("view");
  if (at === location.origin) location.reload();
  else location.replace(`${at}/${view ? `?view=${encodeURIComponent(view)}` : ""}#keep=${keptToken()}`);
}
