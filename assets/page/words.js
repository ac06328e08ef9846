// Formats numbers and states for people.

/** Formats a duration: "0:07", "3:20" or "1:02:05", with a minus sign if it is negative. */
export function clock(ms) {
  const s = Math.abs(Math.round(ms / 1000)), two = n => String(n).padStart(2, "0");
  const text = s < 3600 ? `${Math.floor(s / 60)}:${two(s % 60)}` : `${Math.floor(s / 3600)}:${two(Math.floor(s / 60) % 60)}:${two(s % 60)}`;
  return ms <= -500 ? `−${text}` : text;
}

/** Formats a countdown. The last ten seconds are shown with tenths, so that it is obvious that time is running out. */
export const countdown = ms => (ms < 10_000 ? `${(Math.max(0, ms) / 1000).toFixed(1)} s` : clock(ms));

/** Converts "IN_PROGRESS" to "in progress". */
export const plain = word => String(word).toLowerCase().replaceAll("_", " ");

/** Returns the text with a capital first letter. */
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

export const amount = (n, one, many = `${one}s`) => `${n} ${n === 1 ? one : many}`;

const TONES = { good: "NORMAL IDLE READY COLLECTED PACKED leader", busy: "BUSY BAKING LOADING UNLOADING PREPPING FINISHING IN_PROGRESS",
  warn: "DEGRADED DRAINING HELD SUSPENDED SUSPECT PENDING MAINTENANCE UNCERTAIN candidate learner RETURNED",
  bad: "OUT_OF_ORDER LOST STUCK UNCONTROLLED QUARANTINED FAILED DISCARDED stopped" };
const TONE = new Map(Object.entries(TONES).flatMap(([tone, words]) => words.split(" ").map(word => [word, tone])));

/** Returns the colour class of a state: good, busy, warn or bad. Waiting states have none. The page also shows each state in words. */
export const tone = state => TONE.get(state) ?? "";

/** Describes a hold: its owner, start and reason. */
export const heldBy = hold => `held by ${hold.owner} since ${new Date(hold.since).toLocaleString([], { dateStyle: "short", timeStyle: "short" })}${hold.reason && ` (${hold.reason})`}`;

/** Returns a pizza's size, options and note. */
export const describeWishes = p => [p.extras, p.note && `“${p.note}”`].filter(Boolean).join(" · ");

/** Returns a line for each pizza with allergens, options or a note, and one for the order's note. A guest's text always comes last. */
export function listWishes(o) {
  const describe = p => [p.recipe, p.allergens?.length && `allergens: ${p.allergens.join(", ")}`, describeWishes(p)].filter(Boolean);
  return [...o.pizzas.map(describe).filter(parts => parts.length > 1).map(parts => parts.join(" · ")), o.note && `Note: “${o.note}”`].filter(Boolean);
}

/** Returns the name by which staff call out an order. */
export const nameOrder = o => [o.display_number, o.guest_name].filter(Boolean).join(" · ") || o.id;
