// Shows the cameras' photos. A plain link can't send the token, so each photo is fetched and embedded. A lost photo is only a note.
/** @import { PhotoList } from "kitchen-api" */

import { h } from "./dom.js";
import { ask, link } from "./link.js";
import { listeners } from "./store.js";
import { t } from "./text.js";
import { request } from "./token.js";

const RETRY_MS = 10_000,
  KEPT_MAX = 24,
  LISTED_MAX = 6;

/**
 * The photos of recent questions, by path. The source is null while a photo loads, and empty if it is lost.
 * @type {Map<string, { source: string | null, at: number }>}
 */
const kept = new Map();

/**
 * Returns the photo as a data URL, or an empty text if it is lost.
 * @param {string} path
 * @returns {Promise<string>}
 */
async function fetchPhoto(path) {
  const file = await request(`${link.at}${path}?consistency=stale`, { limitMs: 10_000 })
    .then(answer => answer.blob())
    .catch(() => null);
  const reader = new FileReader();
  if (!file) return "";
  return new Promise(resolve =>
    Object.assign(reader, { onloadend: () => resolve(String(reader.result ?? "")) }).readAsDataURL(file),
  );
}

/** @param {string} source */
const drawImage = source =>
  source ? h("img.photo", { src: source, alt: t("photo.title") }) : h("small.soft.no-photo", {}, t("photo.lost"));

/** @param {string} path */
export function drawPhoto(path) {
  const photo = kept.get(path) ?? { source: null, at: -Infinity };
  if (!photo.source && performance.now() - photo.at > RETRY_MS) {
    kept.set(path, Object.assign(photo, { at: performance.now() }));
    [...kept.keys()].slice(0, -KEPT_MAX).forEach(old => kept.delete(old));
    fetchPhoto(path).then(source => {
      photo.source = source;
      listeners.changed();
    });
  }
  return photo.source === null ? [] : [drawImage(photo.source)];
}

/**
 * Returns the latest photos of a pizza and of those that it replaces, each with its verdict.
 * @param {string} id
 * @param {string} [title]
 */
export async function drawRecord(id, title) {
  const { items } = /** @type {PhotoList} */ ((await ask(`/v1/pizzas/${id}/photos`)).json);
  return Promise.all(
    items
      .slice(-LISTED_MAX)
      .map(async ({ stage, verdict, path }) =>
        h(
          "figure",
          {},
          drawImage(await fetchPhoto(path)),
          h(
            "figcaption",
            { class: verdict === "FAIL" && "bad" },
            title && `${title} · `,
            t(`photo.stage.${stage}`),
            ": ",
            t(`photo.verdict.${verdict ?? "UNSURE"}`),
          ),
        ),
      ),
  );
}
