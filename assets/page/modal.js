// Opens a dialog that exists only until it is closed, so that it never shows anything from an earlier order.

import { h, patch } from "./dom.js";
import { drawSteadily } from "./steady.js";

/**
 * @param {string} id
 * @param {string} title
 */
export function openModal(id, title) {
  document.getElementById(id)?.remove();
  const dialog = Object.assign(document.createElement("dialog"), { id, onclose: () => dialog.remove() });
  dialog.setAttribute("aria-label", title);
  document.body.append(dialog);
  dialog.showModal();
  return {
    draw: (/** @type {unknown[]} */ ...content) => drawSteadily(() => patch(dialog, [h("h2", {}, title), ...content])),
    close: () => dialog.close(),
    isOpen: () => dialog.open,
  };
}
