// The tablet page for a person who does the work of a device. It shows the current task and sends the person's answers. The page polls its
// server (`brigade human`), and the person is considered present only while the page is polling. If the page is closed or hidden, or the
// tablet is off, the kitchen gives the person no tasks.
//
// The page makes no decisions; it only shows the server's latest response. An answer is valid only for the attempt that was on the screen.

import { keepAwake, maySleep } from "./page/alarm/awake.js";
import { drawHeadline, patch } from "./page/dom.js";
import { describeProblem, sayHeadline, t as text, translate } from "./page/text.js";
import { drawTicket } from "./page/ticket.js";

const at = id => document.getElementById(id);
const KEY = `brigade-tablet-token${location.pathname.slice(0, -1)}`, STALE_MS = 5_000, DRAW_MS = 200;

/** Time without the kitchen after which the tablet shows the alarm. The tablet can't recognize an election, so it waits far longer than one takes. */
const OUTAGE_MS = 15_000;

const LIGHTS = { kitchen: "good", broker: "warn", nobody: "bad", offline: "bad" };

let desk = null, readAt = 0, change = null, choosing = null, fault = "", sending = false, kitchenHeardAt = Infinity;

async function ask(path, body) {
  const headers = { authorization: `Bearer ${localStorage.getItem(KEY) ?? ""}` };
  const options = { headers, cache: "no-store", signal: AbortSignal.timeout(6_000) };
  if (body) Object.assign(options, { method: "POST", headers: { ...headers, "content-type": "application/json" }, body: JSON.stringify(body) });
  const answer = await fetch(`.${path}`, options);
  if (answer.status === 401) await askForToken();
  const json = await answer.json();
  if (!answer.ok) throw Object.assign(new Error(describeProblem(json)), { isProblem: true });
  return json;
}

/** Waits until the person has entered the token. Several requests can wait for the same dialog. */
function askForToken() {
  at("refused").textContent = localStorage.getItem(KEY) ? text("token.invalid") : "";
  if (!at("door").open) at("door").showModal();
  return new Promise(resolve => at("door").addEventListener("close", resolve, { once: true }));
}
at("door").addEventListener("close", () => localStorage.setItem(KEY, new FormData(at("door").querySelector("form")).get("token").trim()));
at("door").addEventListener("cancel", event => event.preventDefault());

function applyResponse(answer) {
  const before = desk?.task && `${desk.task.task}#${desk.task.att}`, now = answer.task && `${answer.task.task}#${answer.task.att}`;
  if (before !== now) { choosing = null; fault = ""; }
  if (answer.light === "kitchen" || desk?.light === "kitchen") kitchenHeardAt = performance.now();
  const isNew = change !== answer.change;
  [desk, readAt, change] = [answer, performance.now(), answer.change];
  if (isNew) draw();
}

/** Polls the server indefinitely. A hidden page does not poll, because the person can't see it. */
async function follow() {
  for (;;) {
    if (document.hidden) {
      change = null;
      await new Promise(resolve => document.addEventListener("visibilitychange", resolve, { once: true }));
    }
    try {
      applyResponse(await ask(change === null ? "/desk" : `/desk?after=${change}`));
    } catch {
      change = null;
      await new Promise(resolve => setTimeout(resolve, 500));
    }
  }
}

async function send(path, body) {
  if (sending) return;
  sending = true;
  try {
    fault = "";
    applyResponse(await ask(path, body));
  } catch (error) {
    fault = error.isProblem ? error.message : text("desk.not_sent");
  }
  sending = false;
  draw();
}

const answerTask = (what, more = {}) => send("/desk/word", { task: desk.task.task, att: desk.task.att, word: what, ...more });
const works = yes => { choosing = null; send("/desk/presence", { works: yes }); };

/** Returns the buttons to show, each as [key, text, class, action]. */
function buttons() {
  const t = desk.task;
  if (!t) return desk.works ? [] : [["s", text("desk.ready"), "good large", () => works(true)]];
  if (t.stops) return [["d", text("desk.stopped"), "danger large", () => answerTask("stopped")]];
  if (t.state === "WAITING") return desk.works ? [["s", text("desk.start"), "good large", () => answerTask("start")]] : [["s", text("desk.ready"), "good large", () => works(true)]];
  if (choosing) return [...t.reasons.map((r, n) => [String(n + 1), translate("desk.reason", r.code), "danger", () => answerTask("failed", { code: r.code })]), ["b", text("desk.back"), "", () => { choosing = null; draw(); }]];
  const failed = ["f", text("desk.failed"), "danger", () => { choosing = true; draw(); }];
  if (t.act === "inspect") return [["1", text("decision.good"), "good", () => answerTask("done", { verdict: "PASS" })], ["2", text("decision.bad"), "danger", () => answerTask("done", { verdict: "FAIL" })], ["3", text("desk.unsure"), "", () => answerTask("done", { verdict: "UNSURE" })], failed];
  return [["d", text("desk.done"), "good large", () => answerTask("done")], failed];
}

/** Returns the text of a message from the server. */
const say = message => (message ? text(message.key, { ...message.values, task: translate("desk.task", message.values.task), stage: translate("step", message.values.stage) }) : "");

/** Returns the level and the sentences of the kitchen's headline. */
function readKitchenHeadline() {
  if (isKitchenLost()) return ["alarm", text("desk.no_kitchen"), text("headline.look")];
  if (isStale() || desk.light === "nobody") return ["warning", translate("desk.light", isStale() ? "offline" : "nobody")];
  if (desk.light === "broker") return ["warning", text("desk.no_kitchen")];
  return desk.headline ? [desk.headline.level, ...sayHeadline(desk.headline)] : ["", ""];
}

/** Returns the person's instruction, the state that sets its colour, and a note. */
function readInstruction() {
  const t = desk.task;
  if (t?.stops) return [text("desk.stop"), "stop", text("desk.stop.note")];
  if (desk.held) return [text("desk.hold"), "held", text("desk.hold.note")];
  if (t && t.state === "WAITING" && !desk.works) return [text("desk.paused"), "away", text("desk.paused.note")];
  if (t) return [translate("desk.task", t.act), t.state === "WAITING" ? "waiting" : "running", choosing ? text("desk.why") : ""];
  if (desk.unanswered) return [text("desk.paused"), "away", text("desk.unanswered")];
  if (!desk.works) return [text("desk.paused"), "away", text("desk.paused.note")];
  return [text("desk.idle"), "idle", text("desk.idle.note")];
}

function draw() {
  if (!desk) return;
  const t = desk.task, [what, state, note] = readInstruction();
  document.body.dataset.state = state;
  at("who").textContent = `${desk.device} · ${translate("desk.station", desk.station)}`;
  set("what", what); set("note", note);
  patch(at("pizza"), t ? [drawTicket({ ...t.ticket, number: t.ticket.number?.replace(/^\d+$/, "#$&") })] : []);
  set("partial", t && !t.is_ticket_whole ? text("ticket.partial") : "");
  set("from", say(t?.from)); set("to", say(t?.to));
  at("way").classList.toggle("none", !t || !(t.from || t.to));
  set("last", say(desk.last));
  drawHeadline(readKitchenHeadline());
  const light = isStale() ? "offline" : desk.light;
  at("light").className = `pill ${LIGHTS[light]}`; set("light", translate("desk.light", light));
  const notice = fault || (maySleep() && desk.works ? text("page.may_sleep") : "");
  at("fault").hidden = !notice; set("fault", notice);
  at("presence").hidden = !desk.works; set("presence", text("desk.pause"));
  document.title = t ? what : `${desk.device}: ${what}`;
  drawHands(); drawButtons(buttons()); tick();
}

function set(id, value) { if (at(id).textContent !== value) at(id).textContent = value; }

/** Shows whether the person is holding a pizza, according to the kitchen. Between tasks, the person can correct this. */
function drawHands() {
  const is = at("hands"), held = desk.hands ? text("desk.holding") : "";
  if (is.dataset.text === held + Boolean(desk.task)) return;
  is.dataset.text = held + Boolean(desk.task);
  is.replaceChildren(held);
  if (!desk.hands || desk.task) return;
  const button = Object.assign(document.createElement("button"), { type: "button", textContent: text("desk.hands") });
  button.onclick = () => { if (button.dataset.sure) send("/desk/hands", {}); button.dataset.sure = "yes"; button.textContent = text("desk.hands.sure"); };
  is.append(button);
}

/** Draws the buttons. Unchanged buttons stay in place and keep the focus. If there is only one new button, it gets the focus. */
function drawButtons(wanted) {
  const place = at("buttons"), now = JSON.stringify([wanted.map(b => b.slice(0, 3)), desk.task?.task, desk.task?.att]);
  place.wanted = wanted;
  for (const button of place.children) button.disabled = sending || isStale();
  if (place.dataset.now === now) return;
  place.dataset.now = now;
  place.replaceChildren(...wanted.map(([key, label, kind], n) => {
    const button = Object.assign(document.createElement("button"), { type: "button", className: kind, textContent: label, disabled: isStale() });
    button.append(Object.assign(document.createElement("small"), { textContent: text("desk.key", { key: key.toUpperCase() }) }));
    button.onclick = () => place.wanted[n]?.[3]();
    return button;
  }));
  // "Done" does not get the focus. Otherwise, someone who holds down Enter to start a task could also end it.
  if (wanted.length === 1) place.firstChild.focus({ preventScroll: true });
}

const isStale = () => performance.now() - readAt > STALE_MS;
const isKitchenLost = () => !isStale() && desk.light !== "kitchen" && performance.now() - kitchenHeardAt > OUTAGE_MS;

/** Shows the time left until a waiting task expires, or until a running task is considered failed. */
function tick() {
  if (!desk) return;
  const t = desk.task;
  const left = t?.ends_in_ms == null ? null : Math.max(0, t.ends_in_ms - (performance.now() - readAt));
  if (left === null || !["waiting", "running"].includes(document.body.dataset.state)) return set("clock", "");
  const s = Math.ceil(left / 1_000), late = left < 5_000;
  set("clock", text(t.state === "WAITING" ? "desk.start_within" : "desk.left", { count: s }));
  at("clock").classList.toggle("late", late); at("left").classList.toggle("late", late);
  const key = `${t.task}#${t.att}${t.state}`;
  if (tick.key !== key) [tick.key, tick.whole] = [key, Math.max(1, left)];
  at("left").style.setProperty("--share", (left / tick.whole).toFixed(3));
}

addEventListener("keydown", event => {
  if (event.repeat || event.ctrlKey || event.altKey || event.metaKey || at("door").open || !desk) return;
  const key = event.key.toLowerCase();
  if (key === "p" && desk.works) return works(false);
  const button = [...at("buttons").children][at("buttons").wanted?.findIndex(b => b[0] === key) ?? -1];
  if (button && !button.disabled) { event.preventDefault(); button.click(); }
});
at("presence").onclick = () => works(false);

let wasStale = false, wasLost = false;
setInterval(() => {
  if (desk && (wasStale !== isStale() || wasLost !== isKitchenLost())) {
    [wasStale, wasLost] = [isStale(), isKitchenLost()];
    draw();
  }
  tick();
}, DRAW_MS);
// If the screen turns off, the person is considered away. Browsers allow a wake lock only over HTTPS, or if the server runs on the tablet itself.
setInterval(keepAwake, 1_000, true);
addEventListener("click", () => keepAwake(true));
globalThis.brigade = { get desk() { return desk; } };
follow();
