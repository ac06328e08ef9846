// The connection to one replica: requests and the event stream. If that replica fails, the page switches to another one.
//
// The page is loaded from one replica, and gets the addresses of the others from /v1/cluster (store.js). They accept the page's requests,
// because its origin is the address of a member (crates/controller/src/http/middleware/origin.rs).

import { access, enter } from "./access.js";
import { throwNoResponse } from "./failure.js";
import { isNamed } from "./named.js";
import { moveTo, recallMembers, rememberMembers } from "./session.js";
import { headers, keptToken, request } from "./token.js";

/** The address from which the page was loaded, including the path prefix of a proxy. */
const home = location.origin + location.pathname.replace(/\/[^/]*$/, "");

/** The current replica and the state of the connection. `skew` is the kitchen's clock minus the browser's clock, in ms. */
export const link = { at: home, state: "connecting", since: performance.now(), moves: 0, skew: 0, onWrite() {} };

const PROBE_MS = 1_000;
const READ_MS = 5_000;
/** Time without any data after which the stream is considered dead. A replica sends something at least every ten seconds. */
const SILENCE_MS = 15_000;

let known = recallMembers();
let others = known.includes(location.origin) || isNamed(known) ? known : [];
/** The addresses to which the page has restricted itself. */
let permitted = null;
let stream = null;

/** Stores the addresses of the replicas, from the list of the cluster's members. `demoUrl` is set only in a demo. */
export function learn(members, demoUrl = "") {
  known = members.filter(m => m.api).map(m => (m.api.includes("://") ? m.api : `${location.protocol}//${m.api}`).replace(/\/$/, ""));
  others = isMember() ? known : [home];
  if (known.length) restrictConnections([...known, demoUrl]);
  if (!keptToken()) return;
  rememberMembers(known);
  // A screen runs for months, so it must be able to reach the replicas that join later.
  if (isNamed(known) && known.some(at => !permitted.includes(at))) location.reload();
  else if (permitted?.includes(location.origin) && known.some(at => !permitted.includes(at))) moveTo(link.at);
}

/** Lets the page connect only to the members until it is reloaded. The server's policy is public, so it does not name them. */
function restrictConnections(allowed) {
  if (permitted) return;
  permitted = allowed;
  const policy = { id: "member-policy", httpEquiv: "content-security-policy", content: `connect-src 'self' ${allowed.join(" ")}` };
  document.head.append(Object.assign(document.createElement("meta"), policy));
}

/** Returns the addresses of the replicas that the page may ask, even before it has read the list of members. */
export const listReplicas = () => [...new Set([link.at, ...others])];

/** Returns false if the address of the page is not the address of a member. The other replicas then reject the page's requests. */
export const isMember = () => known.length === 0 || known.includes(location.origin) || isNamed(known);

/** Sends a request. Throws an Error with a human-readable message, and with the problem document as `problem` if there is one. */
export async function ask(path, { at = link.at, ...options } = {}) {
  const answer = await request(at + path, options).catch(error => {
    // The token is no longer valid. When the page reconnects, it asks for a new one.
    if (error.status === 401) { access.in = false; leave(); }
    throw error;
  });
  const date = Date.parse(answer.headers.get("date") ?? "");
  if (date && Math.abs(date - Date.now() - link.skew) > 1_500) link.skew = date - Date.now();
  if (options.body) link.onWrite();
  // Fails if the connection was cut in the middle of the response. Such a response must not be treated as empty.
  const text = await answer.text().catch(throwNoResponse);
  return { json: text ? JSON.parse(text) : {}, index: Number(answer.headers.get("brigade-index")), node: Number(answer.headers.get("brigade-node")), version: answer.headers.get("etag")?.split('"')[1] };
}

/** Sends a request that may be repeated to one replica after another, until one accepts it. */
export async function askAny(path, options) {
  let failure;
  // The current replica is asked again at the end, because an election may have ended by then.
  for (const at of [link.at, ...others.filter(other => other !== link.at), link.at]) {
    try {
      return await ask(path, { ...options, at });
    } catch (error) {
      if (error.status < 500) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** Returns true if a replica is ready, false if it responds that it is not, and null if it does not respond. */
export async function isReady(at) {
  if (at !== home && !isMember()) return null;
  try {
    const { ok, status } = await fetch(`${at}/readyz`, { signal: AbortSignal.timeout(PROBE_MS), cache: "no-store" });
    // A proxy returns these statuses if the replica does not respond.
    return [502, 504].includes(status) ? null : ok;
  } catch {
    return null;
  }
}

/** Chooses a replica: the current one if it is ready, otherwise another ready one, otherwise any that responds, even if its data is old. */
async function choose() {
  let answering = null;
  for (const at of new Set([link.at, ...others, home])) {
    const ready = await isReady(at);
    if (ready) return { at, how: "" };
    if (ready === false) answering ??= at;
  }
  return { at: answering, how: "&consistency=stale" };
}

/** Once the page's own replica has been replaced, the others refuse its requests. The page then moves to one of them. */
async function leaveFormerMember() {
  for (const at of others.filter(other => other !== home)) {
    const responds = await fetch(`${at}/livez`, { mode: "no-cors", signal: AbortSignal.timeout(PROBE_MS), cache: "no-store" }).catch(() => null);
    if (responds && (await isReady(at)) === null) return moveTo(at);
  }
}

function setState(state) {
  if (link.state !== state) link.since = performance.now();
  link.state = state;
}

/** Closes the event stream, because the replica seems to be dead or cut off. `follow` then chooses a replica again. */
export const leave = () => stream?.abort();

/**
 * Follows the kitchen's events indefinitely. For each new connection, calls `startIndex()` to get the log index after which to continue. Calls
 * `handleEntry(entry)` for each log entry.
 */
export async function follow({ startIndex, handleEntry }) {
  for (;;) {
    const { at, how } = await choose();
    if (!at && keptToken() && !isNamed(known)) await leaveFormerMember();
    if (at) {
      if (at !== link.at) link.moves += 1;
      link.at = at;
      try {
        if (!access.in) setState("signing in");
        await enter(at, how === "");
        await read(`${at}/v1/events?after=${await startIndex()}${how}`, handleEntry);
      } catch {
        // Whatever the reason is, choose a replica again.
      }
    }
    setState("reconnecting");
    await new Promise(resolve => setTimeout(resolve, 250));
  }
}

/** Reads one event stream until it ends. An EventSource would not reveal the HTTP status, or that a replica has frozen. */
async function read(url, handleEntry) {
  stream = new AbortController();
  const opening = setTimeout(leave, READ_MS);
  const answer = await fetch(url, { signal: stream.signal, cache: "no-store", headers: headers({ accept: "text/event-stream" }) });
  clearTimeout(opening);
  if (!answer.ok) throw Object.assign(new Error(answer.statusText), { status: answer.status });
  setState("live");
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const silence = setTimeout(leave, SILENCE_MS);
    const { done, value } = await reader.read().finally(() => clearTimeout(silence));
    if (done) return;
    const messages = (rest + value).split("\n\n");
    rest = messages.pop();
    for (const message of messages) handleMessage(message, handleEntry);
  }
}

function handleMessage(message, handleEntry) {
  if (message.startsWith("event: gone")) throw new Error("this replica no longer has these events");
  if (message.startsWith("event: cut-off")) throw new Error("this replica is cut off from the others");
  const data = message.split("\n").find(line => line.startsWith("data:"));
  if (data && !message.startsWith("event: position")) handleEntry(JSON.parse(data.slice(5)));
}
