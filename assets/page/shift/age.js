// Judges a ticket's time: the age that it shows, and the colour for it.

/** @typedef {{ placed_at: string, promised_at: string, ended_at?: string | null, ready_at?: string | null, ready_at_p50?: string | null }} Times */

/** An open ticket turns amber once this share of its promised time has passed. */
const WARNING_SHARE = 0.75;
/** A ready order turns amber after this time on the counter. */
const WAITING_MS = 600_000;

/**
 * An order for a set time has no age, because it may have been placed days ago.
 * @param {Times} order
 * @param {number} now
 * @param {boolean} hasForecast False while the kitchen is stopped.
 * @returns {{ tone: "" | "warn" | "bad", ageMs: number | null, state: "late" | "will_be_late" | "due" }}
 */
export function judgeOpen({ placed_at, promised_at, ready_at, ready_at_p50 }, now, hasForecast) {
  const [placed, promised] = [placed_at, promised_at].map(Date.parse),
    ageMs = ready_at ? null : now - placed;
  if (now > promised) return { tone: "bad", ageMs, state: "late" };
  if (ageMs === null) return { tone: "", ageMs, state: "due" };
  if (hasForecast && Date.parse(ready_at_p50 ?? "") > promised) return { tone: "warn", ageMs, state: "will_be_late" };
  return { tone: ageMs >= WARNING_SHARE * (promised - placed) ? "warn" : "", ageMs, state: "due" };
}

/**
 * Returns how long a ready order has been on the counter.
 * @param {Times} order
 * @param {number} now
 */
export function judgeReady({ ended_at }, now) {
  const ageMs = ended_at ? now - Date.parse(ended_at) : 0;
  return { ageMs, hasWaited: ageMs >= WAITING_MS };
}
