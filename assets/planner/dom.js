// Creates elements, and formats texts and numbers. Values are always inserted as text.
import { locale, t } from "./page/text.js";

export const STAGES = ["prep", "oven", "finish"];

export const byId = id => document.getElementById(id);

export const element = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);

export const shape = (name, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

/** Formats a number without decimals. */
export const whole = number => Math.round(number).toLocaleString(locale);

/** Returns one of the planner's texts. */
export const say = (key, values) => t(`planner.${key}`, values);

export const percent = number => say("percent", { number });
export const minutes = number => say("minutes", { number });

/** Returns the name of a stage's devices, in the singular if `count` is 1. */
export const noun = (stage, count) => say(stage, { count });
