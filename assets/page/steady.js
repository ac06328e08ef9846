// Ignores a tap on a button that has just appeared, moved, changed or been uncovered, because the finger was aimed at what was there before.
// A button takes part with the attribute `data-tap`, whose value says what it acts on. A button that stops the robots never does.

/** A person needs about this long to notice a change, and to hold back their finger. */
const SETTLE_MS = 600;
const SHIFT_PX = 8;

/** @typedef {{ x: number, y: number, subject: string | null, isCovered: boolean }} Spot */

/** @type {WeakMap<Element, number>} */
const settledAt = new WeakMap();
/** @type {Map<Element, Spot> | null} The buttons after the last draw. Scrolling moves them all, as the person intends. */
let drawn = null;
let pressedAt = 0;

function locateButtons() {
  const locate = (/** @type {Element} */ button) => {
    const { x, y, width, height } = button.getBoundingClientRect();
    // Outside the window, there is no element.
    const top = document.elementFromPoint(x + width / 2, y + height / 2);
    const isCovered = top !== null && !button.contains(top);
    return /** @type {const} */ ([button, { x, y, subject: button.getAttribute("data-tap"), isCovered }]);
  };
  return new Map([...document.querySelectorAll("[data-tap]")].map(locate));
}

/**
 * Draws the page, and notes which buttons that has disturbed.
 * @param {() => void} draw
 */
export function drawSteadily(draw) {
  const before = drawn ?? locateButtons();
  draw();
  drawn = locateButtons();
  for (const [button, { x, y, subject, isCovered }] of drawn) {
    const old = settledAt.has(button) && before.get(button);
    const isSteady = old && old.subject === subject && Math.hypot(x - old.x, y - old.y) <= SHIFT_PX;
    if (!isSteady || (old.isCovered && !isCovered)) disturb(button);
  }
}

// A dialog covers every button, and may close between two draws, or just after a scroll.
new MutationObserver(changes => {
  if (changes.some(({ target }) => target instanceof HTMLDialogElement && !target.open))
    for (const button of document.querySelectorAll("[data-tap]")) disturb(button);
}).observe(document.body, { subtree: true, attributeFilter: ["open"] });

/** @param {Element} button */
function disturb(button) {
  const until = performance.now() + SETTLE_MS;
  settledAt.set(button, until);
  button.setAttribute("aria-disabled", "true");
  // A timer may fire a moment early.
  setTimeout(() => settledAt.get(button) === until && button.removeAttribute("aria-disabled"), SETTLE_MS + 20);
}

/**
 * A key acts on the button that has the focus, wherever that is.
 * @param {MouseEvent} event
 */
function refuseHastyTap(event) {
  const button = event.target instanceof Element && event.target.closest("[data-tap]");
  if (!button || event.detail === 0 || pressedAt >= (settledAt.get(button) ?? Infinity)) return;
  event.preventDefault();
  event.stopImmediatePropagation();
  button.animate({ opacity: [0.3, 1] }, SETTLE_MS);
}

const FIRST = { capture: true };
addEventListener("click", refuseHastyTap, FIRST);
addEventListener(
  "pointerdown",
  ({ timeStamp }) => {
    pressedAt = timeStamp;
  },
  FIRST,
);
addEventListener(
  "scroll",
  () => {
    drawn = null;
  },
  FIRST,
);
