// The sizes, toppings and note of the selected line, as buttons for a finger. Nothing moves when one is pressed.

/** @import { OptionOffer } from "kitchen-api" */
/** @import { Conflicts } from "./conflicts.js" */

import { h } from "../dom.js";
import { describeStatement, stateTopping } from "../statement.js";
import { t } from "../text.js";
import { describeChoice, formatPrice } from "../words.js";
import { nameOffer } from "./dishes.js";
import { drawMark } from "./guard.js";
import { Line } from "./line.js";

/**
 * @typedef {(edit: () => unknown) => () => void} On Returns a handler that makes an edit, and redraws the page.
 * @typedef {{ text: string, isChosen: boolean, choose: () => unknown, isDisabled?: boolean }} Segment
 */

/**
 * @param {Line} line
 * @param {Conflicts} conflicts
 * @param {() => void} changed
 */
export function drawWishes(line, conflicts, changed) {
  /** @type {On} */
  const on = edit => () => {
    edit();
    changed();
  };
  return h(
    "section.panel.choices",
    { key: `line ${line.key}`, "aria-labelledby": "choices-title" },
    h(
      "div.row",
      {},
      h("h3", { id: "choices-title" }, nameOffer(line.offer)),
      line.sizes.length > 0 && drawSegments("sizes", t("counter.size"), listSizes(line), on),
      h("button.end.done", { onclick: on(() => (Line.selected = null)) }, t("decision.resolved")),
    ),
    line.options.length > 0 && [
      h(
        "div.topping-grid",
        {},
        line.options.map(([id, option]) => drawTopping(line, id, option, conflicts, on)),
      ),
      drawPortion(line, on),
    ],
    h("input", {
      "aria-label": t("counter.item_note"),
      placeholder: t("counter.item_note"),
      maxlength: 3000,
      value: line.note,
      oninput: (/** @type {{ target: HTMLInputElement }} */ { target }) => on(() => (line.note = target.value))(),
    }),
  );
}

/**
 * @param {string} name
 * @param {string} label
 * @param {Segment[]} segments
 * @param {On} on
 */
const drawSegments = (name, label, segments, on) =>
  h(
    "div.segments",
    { key: name, class: name, role: "group", "aria-label": label },
    segments.map(({ text, isChosen, choose, isDisabled }) =>
      h("button", { "aria-pressed": String(isChosen), disabled: Boolean(isDisabled), onclick: on(choose) }, text),
    ),
  );

/**
 * @param {Line} line
 * @returns {Segment[]}
 */
function listSizes(line) {
  const { price } = line.offer;
  const sizes = line.sizes.map(([id, size]) => ({
    id,
    text: [size.title || id, price && size.surcharge && `+${formatPrice(size.surcharge, price.currency)}`]
      .filter(Boolean)
      .join(" "),
    isDisabled: Boolean(size.sold_out),
  }));
  return [...(line.usualSize ? [] : [{ id: "", text: t("counter.regular") }]), ...sizes].map(size => ({
    ...size,
    isChosen: size.id === line.size,
    choose: () => (line.size = size.id),
  }));
}

/**
 * A topping that is sold out, or that the dish always has, can only be left out.
 * @param {OptionOffer} option
 */
const countMax = option => (option.sold_out ? 0 : (option.quantity_max ?? 0));

/**
 * @param {Line} line
 * @param {string} id
 * @param {OptionOffer} option
 * @param {Conflicts} conflicts
 * @param {On} on
 */
function drawTopping(line, id, option, conflicts, on) {
  const { offer, choices } = line,
    name = option.title || id,
    choice = choices.get(id);
  const price = option.sold_out
    ? t("menu.sold_out")
    : offer.price && option.surcharge
      ? formatPrice(option.surcharge, offer.price.currency)
      : "";
  const allergens = describeStatement(stateTopping(offer, id), []);
  const toggle = () => {
    if (!choices.delete(id)) choices.set(id, { quantity: Math.min(1, countMax(option)), part: "whole" });
    line.lastTopping = [...choices.keys()].at(-1) ?? "";
  };
  return h(
    "button.topping",
    { key: id, "data-id": id, "aria-pressed": String(Boolean(choice)), onclick: on(toggle) },
    h("span", {}, choice ? describeChoice(name, choice) : name),
    h("small", {}, price, price && allergens && " · ", allergens && h("span.declared", {}, allergens)),
    drawMark(conflicts.find(offer.recipe, id)),
  );
}

/**
 * Returns the buttons that put the last topping on one half, double it or leave it out.
 * @param {Line} line
 * @param {On} on
 */
function drawPortion({ offer, choices, lastTopping }, on) {
  const choice = choices.get(lastTopping),
    option = offer.options?.[lastTopping];
  if (!choice || !option) return h("p.portion.soft", { key: "hint" }, t("counter.portion_hint"));
  const name = option.title || lastTopping;
  const parts = ["whole", "left", "right"].map(part => ({
    text: t(`counter.${part}`),
    isChosen: part === choice.part,
    choose: () => (choice.part = part),
  }));
  const amounts = [...Array.from({ length: countMax(option) }, (_, n) => n + 1), 0].map(quantity => ({
    text: quantity > 0 ? `${quantity} ×` : t("counter.none"),
    isChosen: quantity === choice.quantity,
    choose: () => (choice.quantity = quantity),
  }));
  return h(
    "div.portion.row",
    { key: "portion" },
    h("b", {}, name),
    !offer.kind && drawSegments("parts", `${name}: ${t("counter.part")}`, parts, on),
    drawSegments("amounts", name, amounts, on),
  );
}
