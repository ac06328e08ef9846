// The form for the opening hours, in a kitchen and at head office.

/** @import { HoursView, KitchenView } from "kitchen-api" */

import { isSame } from "../addendum.js";
import { h } from "../dom.js";
import { field, textInput, tick, timeInput } from "../fields.js";
import { Form } from "../form.js";
import { locale, t } from "../text.js";
import { minutes } from "../words.js";

/** @typedef {{ key: string, periods: string[][] }} Day A weekday or a date, with the opening and closing time of each period. */

const PATH = "/v1/kitchen/hours",
  WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"],
  PERIODS_MAX = 6;
const WEEKDAY = new Intl.DateTimeFormat(locale, { weekday: "long", timeZone: "UTC" });

/**
 * A time input has no 24:00, so midnight is 00:00 at both ends of the day.
 * @param {string} key
 * @param {string[]} periods
 * @returns {Day}
 */
const readDay = (key, periods) => ({
  key,
  periods: periods.map(period => period.replace("24:00", "00:00").split("-")),
});

/** @param {Day[]} days */
const writeDays = days =>
  Object.fromEntries(
    days.map(({ key, periods }) => [
      key,
      periods.map(([opens, closes]) => `${opens}-${closes === "00:00" ? "24:00" : closes}`),
    ]),
  );

/** @typedef {(path: string, method?: string, body?: object) => Promise<any>} Send Calls the kitchen's API. */
/** @typedef {Form<Awaited<ReturnType<typeof readHours>>>} HoursForm */

/** @typedef {{ isAlwaysOpen: boolean, lastOrderMs: number, weekly: Day[], exceptions: Day[] }} Fields */
/** @typedef {Record<string, any>} Parts The values that can be changed one by one: each weekday, each date and the two other fields. */

/** @param {Parts} parts */
const toFields = ({ isAlwaysOpen, lastOrderMs, ...days }) => ({
  isAlwaysOpen,
  lastOrderMs,
  weekly: WEEKDAYS.map(day => readDay(day, days[day] ?? [])),
  exceptions: Object.keys(days)
    .filter(key => !WEEKDAYS.includes(key) && days[key])
    .sort()
    .map(date => readDay(date, days[date])),
});

/**
 * @param {Fields} fields
 * @returns {Parts}
 */
const toParts = ({ isAlwaysOpen, lastOrderMs, weekly, exceptions }) => ({
  isAlwaysOpen,
  lastOrderMs,
  ...writeDays([...weekly, ...exceptions]),
});

/** @param {Send} send */
async function readHours(send) {
  /** @type {[HoursView, KitchenView]} */
  const [{ hours, orders_outside, version }, { time_zone }] = [await send(PATH), await send("/v1/kitchen")];
  const weekly = hours?.weekly ?? Object.fromEntries(WEEKDAYS.map(day => [day, ["11:00-22:00"]]));
  const fields = toFields({
    isAlwaysOpen: !hours,
    lastOrderMs: hours?.last_order_ms ?? 0,
    ...weekly,
    ...hours?.exceptions,
  });
  const path = version ? `${PATH}?version=${version}` : PATH;
  return { ...fields, read: toParts(fields), path, zone: time_zone, outside: orders_outside?.length ?? 0 };
}

/** The first of January 2024 was a Monday. */
const nameWeekday = (/** @type {number} */ n) => WEEKDAY.format(Date.UTC(2024, 0, 1 + n));

/**
 * @param {string} key
 * @param {any} value
 */
function describePart(key, value) {
  if (key === "isAlwaysOpen") return t(value ? "hours.always_open" : "hours.not_always_open");
  if (key === "lastOrderMs") return `${t("hours.last_order")}: ${minutes(value)}`;
  const name = WEEKDAYS.includes(key) ? nameWeekday(WEEKDAYS.indexOf(key)) : key;
  return `${name}: ${value ? value.join(", ") || t("hours.closed") : t("hours.as_usual")}`;
}

/**
 * Returns the function that draws the form.
 * @param {Send} send
 * @param {() => void} changed
 */
export function createHours(send, changed) {
  /** @type {HoursForm} */
  const form = new Form(
    "office.hours",
    {
      read: () => readHours(send),
      write: ({ path, isAlwaysOpen, weekly, exceptions, lastOrderMs }) =>
        isAlwaysOpen
          ? send(path, "DELETE", {})
          : send(path, "PUT", {
              weekly: writeDays(weekly),
              exceptions: writeDays(exceptions),
              last_order_ms: lastOrderMs,
            }),
      merge(typed, present) {
        const listChanges = (/** @type {Parts} */ parts) =>
          Object.keys({ ...typed.read, ...parts })
            .filter(key => !isSame(parts[key], typed.read[key]))
            .map(key => /** @type {const} */ ([key, parts[key]]));
        const fields = toFields({ ...present.read, ...Object.fromEntries(listChanges(toParts(typed))) });
        return {
          data: { ...present, ...fields },
          changes: listChanges(present.read).map(part => describePart(...part)),
        };
      },
    },
    changed,
  );
  return () => drawHours(form);
}

/**
 * @param {HoursForm} form
 * @param {string} text
 * @param {string} label
 * @param {() => unknown} change Adds or removes fields.
 */
const button = (form, text, label, change) =>
  h(
    "button.quiet",
    {
      type: "button",
      "aria-label": label,
      title: label,
      onclick: () => {
        change();
        form.noteEdit(true);
      },
    },
    text,
  );

/**
 * @param {HoursForm} form
 * @param {Day} day
 * @param {string} name
 */
function drawPeriods(form, { periods }, name) {
  const time = (/** @type {string[]} */ period, /** @type {number} */ end) =>
    textInput(
      period[end],
      value => {
        period[end] = value;
        form.noteEdit();
      },
      { type: "time", required: true, "aria-label": `${name}: ${t(end ? "hours.closes" : "hours.opens")}` },
    );
  return h(
    "td",
    {},
    h(
      "div.row",
      {},
      periods.length === 0 && h("span.soft", {}, t("hours.closed")),
      periods.map((period, n) =>
        h(
          "span.period",
          {},
          time(period, 0),
          "–",
          time(period, 1),
          button(form, "×", `${name}: ${t("hours.remove_period")}`, () => periods.splice(n, 1)),
        ),
      ),
      periods.length < PERIODS_MAX &&
        button(form, "+", `${name}: ${t("hours.add_period")}`, () =>
          periods.push(periods.length > 0 ? ["", ""] : ["11:00", "22:00"]),
        ),
    ),
  );
}

/**
 * @param {HoursForm} form
 * @param {Day} day
 * @param {Day[]} all
 */
function drawException(form, day, all) {
  const setDate = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    target.setCustomValidity(
      all.some(other => other !== day && other.key === target.value) ? t("hours.date_twice") : "",
    );
    day.key = target.value;
    form.noteEdit();
  };
  return h(
    "tr",
    {},
    h(
      "td",
      {},
      h(
        "span.period",
        {},
        h("input", { type: "date", required: true, value: day.key, "aria-label": t("counter.date"), oninput: setDate }),
        button(form, "×", t("hours.remove_date"), () => all.splice(all.indexOf(day), 1)),
      ),
    ),
    drawPeriods(form, day, day.key),
  );
}

/** @param {HoursForm} form */
const drawHours = form =>
  form.draw(data => [
    tick(
      t("hours.always_open"),
      data.isAlwaysOpen,
      isAlwaysOpen => {
        data.isAlwaysOpen = isAlwaysOpen;
        form.noteEdit();
      },
      { name: "always" },
    ),
    data.outside > 0 && h("p.warn", {}, t("hours.outside", { count: data.outside })),
    !data.isAlwaysOpen && [
      h("p.soft", {}, t("hours.zone", { zone: data.zone })),
      h(
        "div.scroll",
        {},
        h(
          "table",
          {},
          h(
            "tbody",
            {},
            data.weekly.map((day, n) => {
              const name = nameWeekday(n);
              return h("tr", {}, h("th", { scope: "row" }, name), drawPeriods(form, day, name));
            }),
            data.exceptions.map(day => drawException(form, day, data.exceptions)),
          ),
        ),
      ),
      h(
        "p",
        {},
        button(form, t("hours.add_date"), t("hours.add_date"), () => data.exceptions.push({ key: "", periods: [] })),
      ),
      h(
        "div.fields",
        {},
        field(
          t("hours.last_order"),
          timeInput(
            data.lastOrderMs,
            "min",
            ms => {
              data.lastOrderMs = ms ?? 0;
              form.noteEdit();
            },
            { name: "last_order_ms", max: 720 },
          ),
        ),
      ),
    ],
  ]);
