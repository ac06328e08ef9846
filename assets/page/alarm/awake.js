// Keeps a screen from going to sleep. Browsers allow that only over HTTPS or on the same machine, and only while the page is visible.

/** @type {WakeLockSentinel | null} */
let lock = null;
let isAsking = false,
  isRefused = false;

/** Returns true if the browser has refused to keep the screen awake. */
export const maySleep = () => isRefused;

/**
 * Call this regularly, because the browser ends the lock whenever the page is hidden.
 * @param {boolean} isWanted
 */
export async function keepAwake(isWanted) {
  if (!isWanted) {
    isRefused = false;
    if (lock && !lock.released) await lock.release();
  } else if (!isAsking && !document.hidden && (!lock || lock.released)) {
    isAsking = true;
    lock = (await navigator.wakeLock?.request("screen").catch(() => null)) ?? null;
    [isAsking, isRefused] = [false, !lock];
  }
}
