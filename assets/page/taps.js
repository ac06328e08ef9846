// A button acts on the state for which it was drawn. A slow tablet can handle two taps between two frames, so the second would otherwise
// act on the state before the first: "left" would move the wrong topping.

/**
 * Returns the function that reports a change. A tap's change is drawn before the next event, and any other is only scheduled.
 * @param {() => void} draw
 * @param {() => void} scheduleDraw
 */
export function drawAfterTaps(draw, scheduleDraw) {
  let hasChanged = false;
  const forget = () => {
    hasChanged = false;
  };
  addEventListener("click", forget, { capture: true });
  addEventListener("click", () => hasChanged && draw());
  return () => {
    hasChanged = true;
    scheduleDraw();
  };
}
