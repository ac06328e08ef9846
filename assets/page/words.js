// Formats times, prices and orders for people. A time of day is always "19:04", and a countdown is always "3:20".

import { h } from "./dom.js";
import { DAY, HOUR, formatInZone, locale, otherLanguage, t, translate } from "./text.js";

/** Formats a duration: "0:07", "3:20" or "1:02:05". A negative duration is shown as "0:00". */
export function clock(ms) {
  const s = Math.max(0, Math.round(ms / 1000)), two = n => String(n).padStart(2, "0");
  return s < 3600 ? `${Math.floor(s / 60)}:${two(s % 60)}` : `${Math.floor(s / 3600)}:${two(Math.floor(s / 60) % 60)}:${two(s % 60)}`;
}

export const minutes = ms => t("time.minutes", { count: Math.ceil(Math.abs(ms) / 60_000) });

/** Formats a time of day, with the date if it is more than 12 hours away. */
export const formatTime = time => formatInZone(time, Math.abs(new Date(time) - Date.now()) < 43_200_000 ? HOUR : DAY);

const MINOR_DIGITS = { 0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF", 3: "BHD IQD JOD KWD LYD OMR TND", 4: "CLF UYW" };

/** Returns the decimal places of a currency's minor unit according to ISO 4217. Browsers use other numbers for some currencies. */
export const countMinorDigits = currency => Number(Object.keys(MINOR_DIGITS).find(digits => MINOR_DIGITS[digits].split(" ").includes(currency)) ?? 2);

const priceFormats = new Map();

/** Formats an amount that is given in the currency's minor unit. */
export function formatPrice(amount, currency) {
  const digits = countMinorDigits(currency);
  // XXX is the code for no currency.
  const style = currency === "XXX" ? { minimumFractionDigits: digits } : { style: "currency", currency };
  if (!priceFormats.has(currency)) priceFormats.set(currency, new Intl.NumberFormat(locale, { ...style, maximumFractionDigits: digits }));
  return priceFormats.get(currency).format(amount / 10 ** digits);
}

/** Returns a text without capitals and accents, for searching. */
export const fold = text => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

/** A keyboard without "ü" gives "Muller" or "Mueller". */
const spell = text => [fold(text), fold(text.normalize("NFD").replaceAll("\u0308", "e"))].map(own => own.replaceAll("ß", "ss"));

/** Returns true if the texts contain each word of a search. */
export function matches(search, ...texts) {
  if (!search) return true;
  const all = spell(texts.join(" ")).join(" ");
  return search.split(/\s+/).every(word => spell(word).some(own => all.includes(own)));
}

/** Returns an order's total, or an empty text if it has none. */
export const formatTotal = price => (price ? formatPrice(price.amount, price.currency) : "");

export const compareNames = new Intl.Collator(locale, { numeric: true }).compare;

const TONES = { good: "NORMAL READY COLLECTED PACKED", busy: "BUSY PREPPING PREPPED UNLOADING UNLOADED SHELVED FINISHING FINISHED IN_PROGRESS",
  warn: "DEGRADED DRAINING DRAINED STOPPING HELD PREHEATING SUSPENDED SUSPECT PENDING MAINTENANCE LOADING BAKING BAKED RETURNED WAITING",
  bad: "OUT_OF_ORDER UNREACHABLE LOST STUCK UNCONTROLLED QUARANTINED FAILED DISCARDED UNCERTAIN" };
const TONE = new Map(Object.entries(TONES).flatMap(([tone, words]) => words.split(" ").map(word => [word, tone])));

/** Returns the colour class of a state: good, busy, warn or bad. Idle states have none. The page also shows each state in words. */
export const tone = state => TONE.get(state) ?? "";

export const listAllergens = tags => [...new Set(tags)].filter(Boolean).map(tag => translate("allergen", tag)).join(", ");

/** Returns the number that staff call out: the shop's own, or else the kitchen's daily number. */
const findNumber = o => o.display_number ?? o.daily_number?.toString();

export const nameOrder = o => (o.guest_name ? [findNumber(o), o.guest_name].filter(Boolean).join(" · ") : nameBriefly(o));

/** Returns an order's shortest name. A bare number would read as a count. */
export const nameBriefly = o => findNumber(o)?.replace(/^\d+$/, "#$&") ?? o.guest_name ?? o.id;

/** Returns where an order goes, such as "Table 4". Empty if it does not say. */
export const nameDestination = o => [o.destination && translate("label.destination", o.destination), o.table].filter(Boolean).join(" ");

/** Returns an option as it was chosen, such as "2 × Olives (left half)". */
export function describeChoice(name, { quantity = 1, part = "whole" }) {
  const amount = quantity === 0 ? t("item.without", { name }) : quantity === 1 ? name : `${quantity} × ${name}`;
  return part === "whole" ? amount : t(`item.${part}`, { name: amount });
}

/** Returns a table. `heads` are keys of texts. */
export const table = (heads, rows) => h("table", {}, h("thead", {}, h("tr", {}, heads.map(key => h("th", { scope: "col" }, t(key))))), h("tbody", {}, rows));

/** Returns the header of a page. `views` lists the fragments of its views, and `status` has elements for the right side. */
export const header = (title, views, current, status) => [
  h("img.mark", { src: "./icon.svg", alt: "" }), h("h1", {}, title),
  h("nav", {}, views.map(view => h("a", { key: view, href: `#${view}`, "aria-current": view === current && "page" }, t(`view.${view}`)))),
  h("div.row.end", {}, status, h("button.quiet", { key: "language", onclick: otherLanguage.choose }, otherLanguage.name))];
