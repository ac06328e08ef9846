// Chooses the language, and creates elements. Values are always inserted as text.
import de from "./de.js";
import en from "./en.js";

export const texts = navigator.language.toLowerCase().startsWith("de") ? de : en;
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
export const whole = number => Math.round(number).toLocaleString(texts.language);
