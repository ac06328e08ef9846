// Loads the texts of the user's language. English and German are complete. English fills the gaps of an added language.

const load = name => fetch(new URL(`../text/${name}.json`, import.meta.url)).then(answer => answer.ok ? answer.json() : Promise.reject(new Error(name)));
const added = await load("added").catch(() => ({}));
// A language without a name has only the texts for guests.
const isGuest = document.body.classList.contains("guest");
const offered = Object.entries(added).map(([code, own]) => [code, own["language.name"]]).filter(([, name]) => name || isGuest);
const LANGUAGES = { en: "English", de: "Deutsch", ...Object.fromEntries(offered) };
const wanted = [localStorage.getItem("language") ?? "", ...navigator.languages];
const language = wanted.map(tag => tag.split("-")[0]).find(code => Object.hasOwn(LANGUAGES, code)) ?? "en";
export const texts = { ...await load(language === "de" ? "de" : "en"), ...added[language] };

/** Locale for numbers and dates. */
export const locale = navigator.languages.find(tag => tag.startsWith(language)) ?? language;

/** The time zone in which the page shows times. Without a name, it is the browser's. */
export const zone = { name: undefined };

export const HOUR = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
export const DAY = { ...HOUR, weekday: "short", day: "numeric", month: "short" };
const formats = new Map();

/** Formats a time in the page's zone. `options` must be a constant. */
export function formatInZone(time, options) {
  if (!formats.has(options) || formats.get(options).name !== zone.name) formats.set(options, { name: zone.name, format: new Intl.DateTimeFormat(locale, { ...options, timeZone: zone.name }) });
  return formats.get(options).format.format(new Date(time));
}

export const formatHour = time => formatInZone(time, HOUR);

/** Returns a text with its placeholders filled in. If `values.count` is 1, a text with the suffix `.one` takes precedence, as does the wording that `values.variant` names. */
export function t(key, values = {}) {
  const variant = values.variant && (texts[`${key}.${values.variant}`] || texts[`variant.${values.variant}`]);
  const text = variant || (Number(values.count) === 1 && texts[`${key}.one`]) || texts[key] || key;
  return text.replace(/{(\w+)}/g, (_, name) => name === "allergen" ? String(values.allergen).replace(/[^, ]+/g, tag => texts[`allergen.${tag}`] ?? tag) : values[name]);
}

/** Translates a value from the API, such as a state. A value from a newer release is shown as it is. */
export const translate = (group, value) => texts[`${group}.${value}`] ?? String(value).toLowerCase().replaceAll("_", " ");

export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

/** Problem types that occur when the page acts on outdated data. */
const CHANGED = /^(not-(now|ready|on-menu)|\w+-(state|ended|changed)|unknown-(?!field|route).*|no-such-.*|nothing-to-remake)$/;

/** Returns the text for an RFC 9457 problem document. The API's English details appear only in a text that has `{detail}`. */
export function describeProblem({ type = "", status, detail, opens_at = "" }) {
  const name = type.split(":").at(-1);
  if (opens_at) return `${t(`problem.${name}`)} ${t("counter.opens", { time: formatInZone(opens_at, DAY) })}`;
  if (`problem.${name}` in texts) return t(`problem.${name}`, { detail });
  return t(CHANGED.test(name) ? "problem.changed" : status >= 500 || status === 409 || status === 429 ? "problem.unavailable" : "problem.other", { detail });
}

/** Returns the text of a message from the API. An old message loses its variant, because robots may since have been sent to the station. */
export const sayMessage = ({ key, values }, isOld = false) => t(key, isOld ? { ...values, variant: "" } : values);

/** Returns the sentences of a headline from the API, most important first. */
export const sayHeadline = ({ messages, next_order_at }, isOld = false) =>
  messages.map(m => sayMessage({ key: m.key, values: { ...m.values, time: next_order_at && formatHour(next_order_at) } }, isOld));

const codes = Object.keys(LANGUAGES), next = codes[(codes.indexOf(language) + 1) % codes.length];

/** The next language, and the function that switches to it. */
export const otherLanguage = { name: LANGUAGES[next], choose() { localStorage.setItem("language", next); location.reload(); } };

document.documentElement.lang = language;
for (const element of document.querySelectorAll("[data-text]")) element.textContent = t(element.dataset.text);
