// The page "What if": sends the form's question to `brigade simulate --serve`, and shows the answer.
import { byId, element, say } from "./dom.js";
import { buildForm, readQuestion } from "./form.js";
import { showAnswer, showResult } from "./result.js";

/** Controller of the running request. Aborting it also cancels the simulation. */
let running;

async function start() {
  showBusy();
  try {
    buildForm(await (await fetch("./setup")).json(), compare);
  } catch {
    return showError({ error: "unreachable" });
  }
  compare();
}

async function compare() {
  running?.abort();
  const { signal } = (running = new AbortController());
  showBusy();
  const question = readQuestion();
  const last = await ask(question, signal).catch(() => ({ error: "unreachable" }));
  if (signal.aborted) return;
  if (!last.comparison) return showError(last);
  byId("progress").hidden = true;
  showResult(last.comparison, last.picture, question.planned);
  byId("notes").replaceChildren(...last.notes.map(note => element("li", {}, note)));
}

/** Shows the progress messages, and returns the last message. */
async function ask(question, signal) {
  const headers = { "content-type": "application/json" };
  const response = await fetch("./compare", { method: "POST", headers, body: JSON.stringify(question), signal });
  if (!response.ok) return { error: "failed", detail: await response.text() };
  for await (const line of readLines(response)) {
    const message = JSON.parse(line);
    if (message.progress === undefined) return message;
    byId("progress").value = message.progress;
  }
  return { error: "unreachable" };
}

async function* readLines(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop();
    yield* lines;
  }
}

function showBusy() {
  showAnswer("busy", say("busy"), []);
  Object.assign(byId("progress"), { hidden: false, value: 0 });
  byId("retry").hidden = true;
  byId("result").classList.add("stale");
}

function showError({ error, detail }) {
  showAnswer("bad", say(error), error === "failed" ? [detail] : []);
  byId("progress").hidden = byId("result").hidden = true;
  byId("retry").hidden = error !== "unreachable";
}

document.title = `${say("title")} · Brigade`;
byId("progress").setAttribute("aria-label", say("busy"));
byId("retry").addEventListener("click", () => (byId("form").hidden ? start() : compare()));
start();
