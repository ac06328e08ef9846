// Changes of recipes and settings: their difference, their way from a group to all kitchens, and who runs which version.

/** @import { Difference, KitchenHealthView, KitchenSummary, PreviewView, RolloutView, StepPreviews } from "backend-api" */

import { h } from "../dom.js";
import { describeFinding } from "../editor/findings.js";
import { t, translate } from "../text.js";
import { formatPrice, formatTime, table } from "../words.js";
import { page, read, readForm, send } from "./api.js";
import { drawCells, linkKitchen } from "./lists.js";
import { confirmChange, finishUpgrades } from "./remote.js";
import { KitchenSearch } from "./search.js";
import { currencies, readTitles, titles } from "./titles.js";

const EXAMPLE = JSON.stringify({ recipes: {}, settings: { promise_ms: 1_500_000 } });
/** @type {Record<string, string>} */
const TONES = { scheduled: "busy", trial: "warn", released: "good" };

const SUBJECTS_MAX = 4;

const search = new KitchenSearch();
/** @type {{ started: number, fault: string, checked: { id: string, body: object, preview: PreviewView } | null }} */
const draft = { started: 0, fault: "", checked: null };
/** Why the last step of a rollout failed. */
let refusal = { id: "", fault: "" };
/** The step that waits for a confirmation, because kitchens would lose something by it. */
let doubt = { id: "", step: "", warnings: /** @type {string[]} */ ([]) };

export async function load() {
  /** @type {{ items: RolloutView[] }} */
  const rollouts = await read("/v1/rollouts");
  /** @type {[{ items: KitchenHealthView[] }, void]} */
  const [reports] = await Promise.all([read("/v1/kitchen-problems"), readTitles()]);
  const finishable = reports.items.filter(report => report.finishable_rules).length;
  return { rollouts: rollouts.items, finishable, kitchens: await search.load({ sort: "name" }) };
}

/** @param {Awaited<ReturnType<typeof load>>} data */
export const draw = ({ rollouts, kitchens, finishable }) => [
  h(
    "div.halves",
    { key: "halves" },
    h("section", {}, h("h2", {}, t("rollout.new")), drawForm(kitchens.groups)),
    h(
      "section.rollouts",
      {},
      h("h2", {}, t("view.changes")),
      rollouts.length > 0 ? rollouts.map(drawRollout) : h("p.soft", {}, t("rollout.none")),
    ),
  ),
  h("h2", {}, t("rollout.versions")),
  search.draw(kitchens, finishable > 0 && drawFinish(finishable)),
  h(
    "div.panel.scroll",
    { key: "versions", tabindex: 0 },
    table(["column.kitchen", "column.configuration", "column.software"], kitchens.items.map(drawVersions)),
  ),
];

/** @param {number} count Number of kitchens whose upgrade waits only for this. */
function drawFinish(count) {
  const title = t("remote.finish_all", { count });
  const onclick = () => confirmChange(title, t("remote.finish.note"), () => finishUpgrades({ all: true }));
  return h("button", { key: "finish", name: "finish", onclick }, title);
}

/**
 * Returns the dish or the setting that a difference is about, the name of the value, and the currency if that is a price.
 * @param {Difference} difference
 */
function describeField({ field, after }) {
  const [kind, id = "", ...rest] = field.split(".");
  if (kind === "settings") return { subject: translate("setting", id), value: rest.join(" ") };
  const subject = titles.get(id) || /** @type {{ title?: string } | null} */ (after)?.title || id;
  const isPrice = rest.join(".") === "price.amount";
  return { subject, value: isPrice ? t("rollout.price") : rest.join(" "), currency: isPrice && currencies.get(id) };
}

/** @param {Difference[]} differences */
function nameSubjects(differences) {
  const subjects = [...new Set(differences.map(difference => describeField(difference).subject))];
  return [...subjects.slice(0, SUBJECTS_MAX), ...(subjects.length > SUBJECTS_MAX ? ["…"] : [])].join(", ");
}

/** @param {Partial<typeof draft>} change */
function update(change) {
  Object.assign(draft, change);
  page.redraw();
}

/** @param {string[]} groups */
function drawForm(groups) {
  const field = (/** @type {string} */ name, /** @type {unknown} */ input) =>
    h("label.field", {}, t(`rollout.${name}`), input);
  const time = (/** @type {string} */ name) => field(name, h("input", { name, type: "datetime-local" }));
  const { checked, fault } = draft;
  // Any edit discards the preview, so that only a change whose difference was shown can start.
  return h(
    "form.panel",
    { key: draft.started, onsubmit: check, oninput: () => update({ checked: null, fault: "" }) },
    field(
      "change",
      h("textarea", { name: "change", required: true, rows: 6, spellcheck: "false", placeholder: EXAMPLE }),
    ),
    field(
      "group",
      h(
        "select",
        { name: "group" },
        groups.map(group => h("option", { key: group, value: group }, group)),
        h("option", { key: "", value: "" }, t("rollout.no_group")),
      ),
    ),
    h("div.pairs", {}, time("start_at"), time("release_at")),
    fault && h("p.bad", { role: "alert" }, fault),
    checked &&
      h(
        "div.preview",
        { key: "preview" },
        drawDifferences(checked.preview.differences),
        checked.preview.warnings.map(warning => h("p.warn", {}, warning)),
      ),
    checked &&
      checked.preview.warnings.length > 0 &&
      h(
        "label.row",
        { key: `confirm ${checked.id}` },
        h("input", {
          type: "checkbox",
          name: "confirm",
          required: true,
          oninput: (/** @type {Event} */ event) => event.stopPropagation(),
        }),
        t("editor.confirm"),
      ),
    checked
      ? h(
          "button.main",
          { key: "start", type: "button", name: "start", onclick: start },
          t("rollout.start", { count: checked.preview.kitchens }),
        )
      : h("button", { key: "check", type: "submit" }, t("rollout.check")),
  );
}

/** @param {SubmitEvent} event */
async function check(event) {
  const get = readForm(event),
    time = (/** @type {string} */ name) => (get(name) ? new Date(get(name)).toISOString() : null);
  let change;
  try {
    change = JSON.parse(get("change"));
  } catch (error) {
    return update({ fault: `${t("office.not_json")} ${/** @type {Error} */ (error).message}` });
  }
  const body = { ...change, group: get("group") || null, start_at: time("start_at"), release_at: time("release_at") };
  /** @type {{ json?: PreviewView, fault: string }} */
  const { json: preview, fault } = await send("POST", "/v1/rollout-previews", body);
  // The ID is kept with the preview, so that a second click can't start a second rollout.
  const id = `change-${new Date().toISOString().replace(/[-:]/g, "").replace(/[T.]/g, "-").slice(0, -1)}`;
  return update({ fault, checked: preview ? { id, body, preview } : null });
}

/** @param {{ target: HTMLButtonElement }} click */
async function start({ target }) {
  if (!draft.checked || !target.form?.reportValidity()) return;
  const { fault } = await send("PUT", `/v1/rollouts/${draft.checked.id}`, draft.checked.body);
  update(fault ? { fault } : { fault, checked: null, started: draft.started + 1 });
}

/** @param {Difference[]} differences */
function drawDifferences(differences) {
  if (differences.length === 0) return h("p.soft", {}, t("rollout.no_difference"));
  const rows = differences.map(difference => {
    const { subject, value, currency } = describeField(difference);
    const format = (/** @type {unknown} */ it) => (currency ? formatPrice(it, currency) : JSON.stringify(it));
    const show = (/** @type {unknown} */ it, /** @type {string} */ absent) =>
      it === null ? h("span.soft", {}, t(absent)) : format(it);
    const name = h("span", { title: difference.field }, [subject, value].filter(Boolean).join(": "));
    return h(
      "tr",
      {},
      drawCells([name, show(difference.before, "rollout.own"), show(difference.after, "rollout.removed")]),
    );
  });
  return h("div.scroll", { tabindex: 0 }, table(["column.field", "column.before", "column.after"], rows));
}

/** @param {RolloutView} rollout */
function drawRollout(rollout) {
  const { id, state, group, version, progress, held, differences } = rollout;
  const nextAt = state === "scheduled" ? rollout.start_at : state === "trial" && rollout.release_at;
  const button = (/** @type {keyof StepPreviews} */ step, /** @type {boolean} */ disabled) =>
    h("button", { key: step, name: step, disabled, onclick: () => checkStep(id, step) }, t(`rollout.${step}`));
  return h(
    "article.card",
    { key: id, "data-tone": TONES[state] },
    h(
      "div.row",
      {},
      h("b", {}, t(`rollout.${state}`, { group })),
      h("span.soft.end", {}, `${id} · ${rollout.added_by} · ${formatTime(rollout.changed_at)}`),
    ),
    h("p", {}, nameSubjects(differences)),
    version > 0 && h("p", {}, t("rollout.progress", { version, ...progress })),
    nextAt &&
      h("p", {}, t(state === "trial" ? "rollout.released_at" : "rollout.starts_at", { time: formatTime(nextAt) })),
    progress.behind
      .filter(kitchen => kitchen.rejection)
      .map(kitchen => h("p.bad", {}, linkKitchen(kitchen.id, kitchen.name), `: ${kitchen.rejection}`)),
    h(
      "details",
      { key: "details" },
      h("summary", {}, t("rollout.differences", { count: differences.length })),
      drawDifferences(differences),
    ),
    refusal.id === id && refusal.fault && h("p.bad", { role: "alert" }, refusal.fault),
    doubt.id === id &&
      h(
        "div.doubts",
        { key: "doubt", role: "alert" },
        doubt.warnings.map(warning => h("p.warn", {}, warning)),
        h(
          "p.row",
          {},
          h(
            "button.main",
            { name: "anyway", onclick: () => takeStep(id, doubt.step) },
            `${t("rollout.anyway")}: ${t(`rollout.${doubt.step}`)}`,
          ),
          h(
            "button",
            {
              onclick: () => {
                doubt = { ...doubt, id: "" };
                page.redraw();
              },
            },
            t("editor.back"),
          ),
        ),
      ),
    state !== "rolled_back" &&
      doubt.id !== id &&
      h("div.row", { key: "steps" }, state === "trial" && button("release", Boolean(held)), button("rollback", false)),
  );
}

/**
 * Takes a step at once only if no kitchen loses anything by it.
 * @param {string} id
 * @param {keyof StepPreviews} step
 */
async function checkStep(id, step) {
  /** @type {StepPreviews | null} */
  const previews = await read(`/v1/rollouts/${id}/previews`).catch(() => null);
  if (previews?.[step].length === 0) return takeStep(id, step);
  if (previews) doubt = { id, step, warnings: previews[step].map(describeFinding) };
  refusal = { id, fault: previews ? "" : t("dialog.no_response") };
  return page.redraw();
}

/**
 * @param {string} id
 * @param {string} step
 */
async function takeStep(id, step) {
  doubt = { ...doubt, id: "" };
  refusal = { id, fault: (await send("POST", `/v1/rollouts/${id}/${step}`, {})).fault };
  page.redraw();
}

/** @param {KitchenSummary} kitchen */
function drawVersions(kitchen) {
  const { id, name, status, configuration, configuration_wanted, configuration_rejected } = kitchen;
  const note = configuration_rejected
    ? t("office.rejected")
    : configuration < configuration_wanted && t("rollout.awaits", { version: configuration_wanted });
  const software = kitchen.rules
    ? t("backend.version", kitchen)
    : status === "UNKNOWN"
      ? translate("kitchen", status)
      : t("backend.old_version");
  return h(
    "tr",
    { key: id },
    drawCells([linkKitchen(id, name), [String(configuration), note && h("span.warn", {}, ` · ${note}`)], software]),
  );
}
