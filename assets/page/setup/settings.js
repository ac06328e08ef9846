// The form for the kitchen's settings.

import { isSame } from "../addendum.js";
import { h } from "../dom.js";
import { UNITS, amountsInput, field, numberInput, selectInput, textInput, tick, timeInput } from "../fields.js";
import { Form } from "../form.js";
import { t } from "../text.js";
import { changed, readSettings, send } from "./form.js";

/** The API omits these settings while they have their defaults. */
const OMITTED = {
  overdue_ms: 7_200_000,
  preheat_ms: 2_700_000,
  robot_cleaning_ms: 0,
  oven_cleaning_ms: 0,
  multi_door_ovens: [],
  guarded_cell: false,
  label_printer: "",
};

/** @type {Record<string, Record<string, "s" | "min" | "h" | "">>} The numbers in each group, with their units of time. */
const GROUPS = {
  orders: {
    promise_ms: "min",
    admit_late_ms: "min",
    overdue_ms: "min",
    pizzas_per_order_max: "",
    open_pizzas_max: "",
    remakes_max: "",
  },
  cleaning: { robot_cleaning_ms: "h", oven_cleaning_ms: "h" },
  devices: {
    preheat_ms: "min",
    failures_max: "",
    failure_window_ms: "min",
    quarantine_ms: "min",
    verdict_wait_ms: "s",
    uncertain_ms: "s",
    return_after_ms: "min",
    overtake_ms: "min",
    burn_price: "",
  },
  technical: {
    archive_orders_max: "",
    food_safety_records_max: "",
    lease_ms: "s",
    orphan_ms: "s",
    election_max_ms: "s",
    start_within_ms: "s",
    stuck_grace_ms: "s",
  },
};

/**
 * @param {string} name
 * @param {any} value
 */
function describeSetting(name, value) {
  const unit = Object.values(GROUPS).find(group => name in group)?.[name];
  const text = unit ? `${value / UNITS[unit]} ${t(`unit.${unit}`)}` : JSON.stringify(value).replaceAll('"', "");
  return `${t(`setting.${name}`)}: ${text}`;
}

const form = new Form(
  "settings.title",
  {
    read: async () => ({ ...(await readSettings()), changes: /** @type {Record<string, unknown>} */ ({}) }),
    write: ({ path, stored, changes }) => send(path, "PUT", { ...stored, ...changes }),
    merge({ stored, changes }, present) {
      /** @type {Record<string, unknown>} */
      const before = { ...OMITTED, ...stored };
      const others = Object.entries({ ...OMITTED, ...present.stored }).filter(
        ([name, now]) => !isSame(now, before[name]),
      );
      return { data: { ...present, changes }, changes: others.map(([name, now]) => describeSetting(name, now)) };
    },
  },
  changed,
);

export const drawSettings = () =>
  form.draw(({ stored, changes }) => {
    /** @type {Record<string, any>} */
    const values = { ...OMITTED, ...stored, ...changes };
    const setter = (/** @type {string} */ name) => (/** @type {unknown} */ value) => {
      changes[name] = value ?? stored[name];
      form.noteEdit();
    };
    const draw = (/** @type {string} */ group) =>
      Object.entries(GROUPS[group]).map(([name, unit]) =>
        field(
          t(`setting.${name}`),
          unit
            ? timeInput(values[name], unit, setter(name), { name, required: true })
            : numberInput(values[name], setter(name), { name, required: true }),
        ),
      );
    const policies = ["priced", "strict", "shelf", "off"].map(policy => [policy, t(`policy.${policy}`)]);
    return [
      ["orders", "cleaning"].map(group =>
        h("fieldset", {}, h("legend", {}, t(`settings.${group}`)), h("div.fields", {}, draw(group))),
      ),
      field(
        t("setting.label_printer"),
        textInput(values.label_printer, text => setter("label_printer")(text.trim()), {
          name: "label_printer",
          placeholder: "192.168.1.50",
        }),
      ),
      h(
        "details",
        {},
        h("summary", {}, t("settings.devices")),
        h(
          "div.fields",
          {},
          draw("devices"),
          field(t("setting.n_minus_one"), selectInput(values.n_minus_one, policies, setter("n_minus_one"))),
          ["multi_door_ovens", ...(values.one_door_ovens ? ["one_door_ovens"] : [])].map(name =>
            field(
              t(`setting.${name}`),
              textInput(values[name].join(", "), text => setter(name)(text.split(/[\s,]+/).filter(Boolean)), {
                name,
                placeholder: "oven1, oven2",
              }),
            ),
          ),
          field(t("setting.shelves"), amountsInput(values.shelves, setter("shelves"), { placeholder: "shelf1 4" })),
        ),
        tick(t("setting.adopt_at_once"), values.adopt_at_once, setter("adopt_at_once")),
        tick(t("setting.guarded_cell"), values.guarded_cell, setter("guarded_cell")),
      ),
      h(
        "details",
        {},
        h("summary", {}, t("settings.technical")),
        h("p.warn", {}, t("settings.technical_note")),
        h("div.fields", {}, draw("technical")),
      ),
    ];
  });
