// Shows a comparison. The server chooses the line (crates/simulate/src/compare/verdict.rs); this file only puts the verdict into words.
import { drawChart } from "./chart.js";
import { STAGES, byId, element, minutes, noun, percent, say, whole } from "./dom.js";
import { locale } from "./page/text.js";

const GAINS = {
  throughput: line => line.pizzas_per_hour.mean,
  on_time: line => line.on_time_percent.mean,
  wait: line => line.wait_minutes.mean,
  limit: line => line.limit_per_hour,
};

export function showAnswer(level, headline, reasons) {
  byId("answer").dataset.level = level;
  byId("headline").textContent = headline;
  byId("reasons").textContent = reasons.join(" ");
}

export function showResult(comparison, picture, planned) {
  const { lines, verdict, goal } = comparison;
  showAnswer(verdict.is_enough ? "good" : "warn", writeHeadline(comparison), [...listReasons(comparison), ...describePlanned(comparison, planned)]);
  byId("lines").replaceChildren(...lines.map((_, n) => buildRow(comparison, n)));
  byId("note").textContent = [say("goal", { share: percent(goal.on_time_percent) }), lines[0].runs > 1 ? say("runs", { count: lines[0].runs }) : ""].join(" ");
  URL.revokeObjectURL(byId("download").href);
  byId("download").href = URL.createObjectURL(new Blob([picture], { type: "image/svg+xml" }));
  Object.assign(byId("result"), { hidden: false, className: "" });
  drawChart(comparison);
}

function writeHeadline({ lines, verdict }) {
  const [today, chosen] = [lines[0], lines[verdict.choice]];
  const gains = verdict.gains.map(gain => say(`gain.${gain}`, { then: whole(GAINS[gain](chosen)), now: whole(GAINS[gain](today)) })).join(", ");
  const values = { gains, share: percent(whole(chosen.on_time_percent.mean)), line: describeLine(chosen.line), purchase: describePurchase(today.line, chosen.line) };
  return say(verdict.advice === "keep" && !verdict.is_enough ? "no_help" : verdict.advice, values);
}

function listReasons({ lines, verdict, goal }) {
  const chosen = lines[verdict.choice];
  const reasons = [];
  if (chosen.price) reasons.push(say("price", { amount: whole(chosen.price) }));
  if (verdict.savings) reasons.push(say("savings", { amount: whole(verdict.savings) }));
  if (verdict.payback_days) reasons.push(say("payback", { count: Math.round(verdict.payback_days) }));
  if (verdict.useless.length) reasons.push(say("useless", { noun: join(verdict.useless.map(stage => noun(stage, 1)), "disjunction") }));
  if (verdict.at_least) reasons.push(say("at_least", { rate: whole(goal.pizzas_per_hour), line: describeLine(verdict.at_least) }));
  else if (!verdict.is_enough) reasons.push(say("not_enough", { noun: noun(chosen.bottleneck) }));
  return reasons;
}

/** Returns a sentence about the line on the sliders, unless the headline already covers that line. */
function describePlanned({ lines, verdict }, planned) {
  const n = lines.findIndex(({ line }) => STAGES.every(stage => line[stage] === planned[stage]));
  if (n <= 0 || n === verdict.choice) return [];
  const { line, on_time_percent, wait_minutes } = lines[n];
  return [say("idea", { change: describeChange(lines[0].line, line), share: percent(whole(on_time_percent.mean)), wait: minutes(whole(wait_minutes.mean)) })];
}

const join = (parts, type) => new Intl.ListFormat(locale, { type }).format(parts);

const countDevices = (stage, count) => `${count} ${noun(stage, count)}`;

const describeLine = line => join(STAGES.map(stage => countDevices(stage, line[stage])));

function describePurchase(today, line) {
  const grown = STAGES.filter(stage => line[stage] > today[stage]);
  return join(grown.map(stage => {
    const count = line[stage] - today[stage], ordinal = say("ordinals").split(" ")[line[stage] - 2];
    return say(count === 1 && ordinal ? "nth" : "more", { count, ordinal, noun: noun(stage, count) });
  }));
}

function describeChange(today, line) {
  const describe = stage => (line[stage] > today[stage] ? "+" : "−") + countDevices(stage, Math.abs(line[stage] - today[stage]));
  return STAGES.filter(stage => line[stage] !== today[stage]).map(describe).join(", ") || say("today");
}

function buildRow({ lines, verdict }, n) {
  const [summary, isChosen] = [lines[n], n === verdict.choice];
  const notes = [summary.line.name, summary.price ? say("costs", { amount: whole(summary.price) }) : "", summary.burnt >= 0.5 ? say("burnt", { count: whole(summary.burnt) }) : ""];
  const name = element("div", { class: "name" },
    element("b", {}, describeChange(lines[0].line, summary.line)),
    element("span", { class: "soft" }, notes.filter(Boolean).join(" · ")),
    isChosen ? element("strong", { class: "good" }, ` ✓ ${say("best")}`) : "");
  const highest = of => Math.max(1, ...lines.map(of));
  const limit = summary.limit_per_hour;
  return element("li", { class: `series${n}${isChosen ? " chosen" : ""}` }, name,
    buildMeasure(summary.on_time_percent, 100, percent, say("on_time")),
    buildMeasure(summary.wait_minutes, highest(line => line.wait_minutes.max), minutes, say("wait")),
    buildMeasure({ mean: limit, min: limit, max: limit }, highest(line => line.limit_per_hour), String, say("limit")));
}

/** Returns a figure with a bar for its mean, and a thin line for its range over all runs. */
function buildMeasure({ mean, min, max }, full, format, label) {
  const [bar, range] = [element("div", { class: "bar" }), element("div", { class: "range" })];
  const share = value => `${(100 * value) / full}%`;
  bar.style.width = share(mean);
  Object.assign(range.style, { left: share(min), width: share(max - min) });
  const spread = whole(min) === whole(max) ? "" : ` (${whole(min)}–${whole(max)})`;
  const text = element("div", {}, element("b", {}, format(whole(mean))), " ", element("span", { class: "soft" }, label + spread));
  return element("div", { class: "measure" }, text, element("div", { class: "track" }, bar, range));
}
