// Shows a comparison. The server chooses the line (src/simulate/compare/verdict.rs); this file only puts the verdict into words.
import { drawChart } from "./chart.js";
import { STAGES, byId, element, texts, whole } from "./dom.js";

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
  byId("note").textContent = [texts.goal(goal.on_time_percent), lines[0].runs > 1 ? texts.runs(lines[0].runs) : ""].join(" ");
  URL.revokeObjectURL(byId("download").href);
  byId("download").href = URL.createObjectURL(new Blob([picture], { type: "image/svg+xml" }));
  Object.assign(byId("result"), { hidden: false, className: "" });
  drawChart(comparison);
}

function writeHeadline({ lines, verdict }) {
  const [today, chosen] = [lines[0], lines[verdict.choice]];
  const gains = verdict.gains.map(gain => texts.gains[gain](whole(GAINS[gain](chosen)), whole(GAINS[gain](today)))).join(", ");
  const onTime = whole(chosen.on_time_percent.mean);
  if (verdict.advice === "buy") return texts.buy(describePurchase(today.line, chosen.line), gains);
  if (verdict.advice === "switch") return texts.switchTo(describeLine(chosen.line), gains);
  if (verdict.advice === "shrink") return texts.shrink(describeLine(chosen.line), onTime);
  return verdict.is_enough ? texts.keep(onTime) : texts.nothingHelps(onTime);
}

function listReasons({ lines, verdict, goal }) {
  const chosen = lines[verdict.choice];
  const reasons = [];
  if (chosen.price) reasons.push(texts.price(whole(chosen.price)));
  if (verdict.savings) reasons.push(texts.savings(whole(verdict.savings)));
  if (verdict.payback_days) reasons.push(texts.payback(whole(verdict.payback_days)));
  if (verdict.useless.length) reasons.push(texts.useless(verdict.useless));
  if (verdict.at_least) reasons.push(texts.atLeast(whole(goal.pizzas_per_hour), describeLine(verdict.at_least)));
  else if (!verdict.is_enough) reasons.push(texts.notEnough(chosen.bottleneck));
  return reasons;
}

/** Returns a sentence about the line on the sliders, unless the headline already covers that line. */
function describePlanned({ lines, verdict }, planned) {
  const n = lines.findIndex(({ line }) => STAGES.every(stage => line[stage] === planned[stage]));
  if (n <= 0 || n === verdict.choice) return [];
  const { line, on_time_percent, wait_minutes } = lines[n];
  return [texts.yourIdea(describeChange(lines[0].line, line), whole(on_time_percent.mean), whole(wait_minutes.mean))];
}

const join = parts => new Intl.ListFormat(texts.language).format(parts);

const describeLine = line => join(STAGES.map(stage => texts.devices(stage, line[stage])));

function describePurchase(today, line) {
  const grown = STAGES.filter(stage => line[stage] > today[stage]);
  return join(grown.map(stage => texts.purchase(stage, line[stage] - today[stage], line[stage])));
}

function describeChange(today, line) {
  const describe = stage => (line[stage] > today[stage] ? "+" : "−") + texts.devices(stage, Math.abs(line[stage] - today[stage]));
  return STAGES.filter(stage => line[stage] !== today[stage]).map(describe).join(", ") || texts.today;
}

function buildRow({ lines, verdict }, n) {
  const [summary, isChosen] = [lines[n], n === verdict.choice];
  const notes = [summary.line.name, summary.price ? texts.costs(whole(summary.price)) : "", summary.burnt >= 0.5 ? texts.burnt(whole(summary.burnt)) : ""];
  const name = element("div", { class: "name" },
    element("b", {}, describeChange(lines[0].line, summary.line)),
    element("span", { class: "soft" }, notes.filter(Boolean).join(" · ")),
    isChosen ? element("strong", { class: "good" }, ` ✓ ${texts.best}`) : "");
  const highest = of => Math.max(1, ...lines.map(of));
  const limit = summary.limit_per_hour;
  return element("li", { class: `series${n}${isChosen ? " chosen" : ""}` }, name,
    buildMeasure(summary.on_time_percent, 100, texts.percent, texts.onTime),
    buildMeasure(summary.wait_minutes, highest(line => line.wait_minutes.max), texts.minutes, texts.wait),
    buildMeasure({ mean: limit, min: limit, max: limit }, highest(line => line.limit_per_hour), String, texts.limit));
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
