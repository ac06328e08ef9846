// Opens a dialog that exists only until it is closed, so that it never shows anything from an earlier order.

import { h, patch } from "./dom.js";
import { drawSteadily } from "./steady.js";

/** @type {Map<HTMLDialogElement, () => void>} */
const followers = new Map();

/**
 * Draws an open dialog now, and again with each draw of the page.
 * @param {HTMLDialogElement} dialog
 * @param {() => void} draw
 */
export function followPage(dialog, draw) {
  followers.set(dialog, draw);
  draw();
}

export function redrawDialogs() {
  for (const [dialog, draw] of followers) {
    if (dialog.open) draw();
    else followers.delete(dialog);
  }
}

/**
 * @param {string} id
 * @param {string} title
 */
export function openModal(id, title) {
  const earlier = /** @type {HTMLDialogElement | null} */ (document.getElementById(id));
  earlier?.close();
  earlier?.remove();
  const dialog = Object.assign(document.createElement("dialog"), { id, onclose: () => dialog.remove() });
  dialog.setAttribute("aria-label", title);
  document.body.append(dialog);
  dialog.showModal();
  return {
    draw: (/** @type {unknown[]} */ ...content) => drawSteadily(() => patch(dialog, [h("h2", {}, title), ...content])),
    follow: (/** @type {() => void} */ draw) => followPage(dialog, draw),
    close: () => dialog.close(),
    isOpen: () => dialog.open,
  };
}
