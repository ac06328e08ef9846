// The actions with which head office runs a kitchen from afar. Each opens a dialog that reads its data from the kitchen itself.

/** @import { KitchenHealthView, KitchenView } from "backend-api" */
/** @import { KitchenReport, MenuView } from "kitchen-api" */

import { h } from "../dom.js";
import { describeFailure } from "../failure.js";
import { openModal } from "../modal.js";
import { t } from "../text.js";
import { compareNames, formatPrice } from "../words.js";
import { ask, page, relayTo } from "./api.js";

const REREAD_MS = 5_000;

/** @typedef {ReturnType<typeof relayTo>} Send */
/** @typedef {(change: () => Promise<unknown>) => () => Promise<void>} Act Makes the handler for a button. */

/**
 * @param {KitchenView} kitchen
 * @param {KitchenHealthView | undefined} health
 */
export function drawRemoteActions({ id, name, status }, health) {
  const send = relayTo(id);
  const button = (/** @type {string} */ action, /** @type {(title: string) => unknown} */ open) =>
    h(
      "button",
      {
        key: action,
        name: action,
        disabled: !health?.reachable,
        onclick: () => open(`${name}: ${t(`remote.${action}`)}`),
      },
      t(`remote.${action}`),
    );
  const confirm = (/** @type {string} */ action, /** @type {() => Promise<unknown>} */ change) =>
    button(action, title => confirmChange(title, t(`remote.${action}.note`), change));
  const pause = status === "DRAINING" ? "undrain" : "drain";
  return h(
    "div.row",
    { key: "remote" },
    confirm(pause, () => send(`/v1/kitchen/${pause}`, "POST", {})),
    button("sold_out", title => openDialog(title, () => send("/v1/menu"), drawMenu.bind(null, send))),
    button("hours", title => openHours(title, send)),
    button("report", title => openDialog(title, () => send("/v1/report"), drawReport)),
    health?.finishable_rules ? confirm("finish", () => finishUpgrades({ kitchen: id })) : null,
  );
}

/** @param {object} body Says which kitchens are meant. */
export const finishUpgrades = body => ask("/v1/kitchen-upgrades/finish", { method: "POST", body });

/**
 * @param {string} title
 * @param {string} note
 * @param {() => Promise<unknown>} change
 */
export function confirmChange(title, note, change) {
  /** @type {ReturnType<typeof openModal>} */
  const modal = openDialog(
    title,
    async () => note,
    (text, act) => [
      h("p", {}, text),
      h("button.main", { "data-tap": title, onclick: act(() => change().then(modal.close)) }, t("dialog.confirm")),
    ],
  );
}

/**
 * Reads the data at the start, after each change, and from time to time.
 * @template T
 * @param {string} title
 * @param {() => Promise<T>} load
 * @param {(data: T, act: Act) => unknown} drawData
 */
function openDialog(title, load, drawData) {
  const modal = openModal("remote", title);
  /** @type {{ data: T | null, fault: string, isBusy: boolean }} */
  const state = { data: null, fault: "", isBusy: false };
  let readAt = performance.now();
  const draw = () =>
    modal.draw(
      h("div", { key: "data", inert: state.isBusy }, state.data ? drawData(state.data, act) : null),
      state.isBusy && h("p.soft", { key: "busy" }, t("page.loading")),
      state.fault ? h("p.bad", { key: "fault", role: "alert" }, state.fault) : false,
      drawClose(modal),
    );
  /** @type {Act} */
  const act = change => async () => {
    Object.assign(state, { fault: "", isBusy: true });
    readAt = performance.now();
    draw();
    try {
      await change();
      state.data = await load();
    } catch (error) {
      state.fault = describeFailure(error);
    }
    state.isBusy = false;
    draw();
    page.reload();
  };
  modal.follow(async () => {
    if (state.isBusy || performance.now() < readAt + REREAD_MS) return;
    const own = (readAt = performance.now());
    const data = await load().catch(() => null);
    if (!data || state.isBusy || own !== readAt) return;
    Object.assign(state, { data, fault: state.data ? state.fault : "" });
    draw();
  });
  act(async () => {})();
  return modal;
}

/** @param {ReturnType<typeof openModal>} modal */
const drawClose = modal => h("div.row", { key: "close" }, h("button.end", { onclick: modal.close }, t("dialog.close")));

/**
 * @param {string} title
 * @param {Send} send
 */
async function openHours(title, send) {
  const { createHours } = await import("../setup/hours.js");
  const modal = openModal("remote-hours", title);
  const drawForm = createHours(send, () => page.redraw());
  modal.follow(() => modal.draw(drawForm(), drawClose(modal)));
}

/**
 * A dish that lacks an ingredient or an oven has no button, because only the kitchen can change that.
 * @param {Send} send
 * @param {MenuView} menu
 * @param {Act} act
 */
function drawMenu(send, { items }, act) {
  const dishes = items.toSorted((one, other) => compareNames(one.title || one.recipe, other.title || other.recipe));
  const drawDish = (/** @type {MenuView["items"][number]} */ { recipe, title, sold_out }) => {
    const action = sold_out ? "available" : "sold-out";
    const onclick = act(() => send(`/v1/menu/${action}`, "POST", { kind: "recipe", id: recipe }));
    const isOwnMark = !sold_out || (sold_out.marked && sold_out.kind === "recipe");
    return h(
      "tr",
      { key: recipe },
      h("th", { scope: "row" }, title || recipe),
      h("td.bad", {}, sold_out ? t("remote.is_sold_out") : ""),
      h(
        "td",
        {},
        isOwnMark && h("button", { "data-tap": action, onclick }, t(sold_out ? "remote.offer" : "remote.mark")),
      ),
    );
  };
  return h("table", {}, h("tbody", {}, dishes.map(drawDish)));
}

/** @param {KitchenReport} report */
function drawReport({ totals, currency }) {
  const figures = {
    orders: totals.orders,
    cancelled: totals.cancelled_orders,
    late: totals.late_orders,
    wasted: totals.wasted_pizzas,
    sales: currency ? formatPrice(totals.value ?? 0, currency) : "–",
  };
  const rows = Object.entries(figures).map(([name, value]) =>
    h("tr", {}, h("th", { scope: "row" }, t(`remote.figure.${name}`)), h("td", {}, String(value))),
  );
  return h("table", {}, h("tbody", {}, rows));
}

/**
 * Hands a ready order out, or writes its pizzas off.
 * @param {{ id: string, kitchen?: string | null }} order
 * @param {"collect" | "write_off"} action
 */
export async function settleOrder({ id, kitchen }, action) {
  const send = relayTo(kitchen ?? "");
  const read = (/** @type {string} */ own) => send(`/v1/orders/${encodeURIComponent(own)}`);
  // The kitchen's counter may have an order with the same ID.
  const found = await read(id);
  const order = found.source === "local" ? await read(`${id}:via-hq`) : found;
  if (action === "collect") return send(`/v1/orders/${encodeURIComponent(order.id)}/collection`, "POST", {});
  const word = { actor: t("remote.actor"), reason: t("remote.not_collected") };
  for (const pizza of order.pizzas) await send(`/v1/pizzas/${pizza.id}/write-off`, "POST", word);
}
