// Builds the form, and reads the question from it.
import { STAGES, byId, element, noun, percent, say } from "./dom.js";
import { capital, locale } from "./page/text.js";

const PRICES = [...STAGES, "late"];

/** Fills the form from the response to GET /setup. Calls `onChange` when a new value is committed. */
export function buildForm(setup, onChange) {
  buildDays(setup);
  const demand = { min: 10, max: 300, step: setup.demand_percent % 10 ? 1 : 10, value: setup.demand_percent };
  byId("orders").append(slider("demand", say("demand"), demand, percent));
  for (const stage of STAGES) {
    const counts = { min: 1, max: setup.devices_max, value: setup.today[stage] };
    byId("planned").append(slider(`planned-${stage}`, capital(noun(stage)), counts, String));
    byId("today").append(numberField(`today-${stage}`, capital(noun(stage)), { ...counts, required: "" }));
    fitSlider(stage, setup.devices_max);
    byId(`today-${stage}`).addEventListener("change", () => fitSlider(stage, setup.devices_max));
  }
  for (const name of PRICES) {
    byId("prices").append(numberField(`price-${name}`, capital(noun(name, 1)), { min: 0, max: 1e12, step: "any", value: setup.prices[name] ?? "" }));
  }
  const form = byId("form");
  form.addEventListener("change", () => form.reportValidity() && onChange());
  form.addEventListener("submit", event => event.preventDefault());
  form.hidden = false;
}

/** Returns the body for POST /compare. */
export function readQuestion() {
  const read = (group, names) => Object.fromEntries(names.map(name => [name, readNumber(`${group}-${name}`)]));
  return {
    day: byId("day").value || null,
    demand_percent: readNumber("demand"),
    today: read("today", STAGES),
    planned: read("planned", STAGES),
    prices: read("price", PRICES),
  };
}

const readNumber = id => (byId(id).value === "" ? null : Number(byId(id).value));

function buildDays({ days, day }) {
  const format = new Intl.DateTimeFormat(locale, { weekday: "short", day: "numeric", month: "short", timeZone: "UTC" });
  byId("day").append(...days.map(one => element("option", { value: one.day }, say("day_option", { date: format.format(new Date(one.day)), count: one.orders }))));
  byId("day").value = day;
  byId("days").hidden = day === null;
  byId("invented").hidden = day !== null;
}

/** Resets a stage's slider to today's number of devices, with room for about twice as many. */
function fitSlider(stage, devicesMax) {
  const [today, planned] = [byId(`today-${stage}`), byId(`planned-${stage}`)];
  if (!today.validity.valid) return;
  planned.max = Math.min(devicesMax, 2 * today.valueAsNumber + 3);
  planned.value = today.value;
  planned.dispatchEvent(new Event("input"));
}

function slider(id, label, attributes, format) {
  const input = element("input", { id, type: "range", ...attributes });
  input.value = attributes.value;
  const value = element("span", { class: "value", "aria-hidden": "true" }, format(input.value));
  input.addEventListener("input", () => (value.textContent = format(input.value)));
  return element("div", { class: "control" }, element("label", { for: id }, label), value, input);
}

function numberField(id, label, attributes) {
  return element("div", { class: "control" }, element("label", { for: id }, label), element("input", { id, type: "number", ...attributes }));
}
