// Shows and reads times in the kitchen's time zone, wherever the browser is.

import { h } from "./dom.js";
import { t, zone } from "./text.js";

const DAY_MS = 86_400_000;
const page = /** @type {{ name: string | undefined }} */ (zone);

/**
 * Returns a time on the page's clock, such as `2026-07-28T19:04:00`.
 * @param {number} ms
 * @param {string | undefined} timeZone
 */
export const toLocal = (ms, timeZone = page.name) => new Date(ms).toLocaleString("sv", { timeZone }).replace(" ", "T");

/** @param {number} ms */
const findOffset = ms => Date.parse(`${toLocal(ms)}Z`) - ms;

/**
 * Reads the values of a date input and a time input. Of a time that occurs twice, it returns the first.
 * @param {unknown} date
 * @param {unknown} time
 */
export function fromLocal(date, time) {
  const local = Date.parse(`${date}T${time}Z`);
  if (Number.isNaN(local)) return new Date(NaN);
  const [before, after] = [local - DAY_MS, local + DAY_MS].map(ms => local - findOffset(ms));
  return new Date([before, after].find(ms => ms + findOffset(ms) === local) ?? before);
}

/**
 * Adopts the kitchen's zone, and returns a note if the browser's clock differs. UTC is the default of a kitchen that names no zone, so the
 * browser's zone is then the better guess.
 * @param {string | undefined} name
 */
export function followZone(name) {
  if (name !== followed.name) Object.assign(followed, { name, isForeign: adopt(name) });
  return followed.isForeign && h("span.soft", { key: "zone" }, t("report.zone", { zone: name }));
}

/** @type {{ name: string | undefined, isForeign: boolean }} */
const followed = { name: undefined, isForeign: false };

/** @param {string | undefined} name */
function adopt(name) {
  const now = Date.now();
  page.name = undefined;
  const own = toLocal(now);
  try {
    const isForeign = name !== "UTC" && toLocal(now, name) !== own;
    page.name = name === "UTC" ? undefined : name;
    return isForeign;
  } catch {
    // The browser does not know this zone.
    return false;
  }
}
