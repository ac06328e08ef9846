// The titles and currencies of the chain's dishes, which orders and rollouts name only by their IDs.

/** @import { MenuView } from "backend-api" */

import { read } from "./api.js";

/** The backend must merge the menu from all kitchens. */
const KEEP_MS = 60_000;

/** @type {Map<string, string | undefined>} A title stays when its dish leaves the menu, because orders still name it. */
export const titles = new Map();
/** @type {Map<string, string | undefined>} */
export const currencies = new Map();
let readAt = 0;

export async function readTitles() {
  if (Date.now() - readAt < KEEP_MS) return;
  /** @type {MenuView} */
  const { items, sold_out } = await read("/v1/menu");
  for (const { recipe, title, price } of [...items, ...sold_out]) {
    titles.set(recipe, title);
    currencies.set(recipe, price?.currency);
  }
  readAt = titles.size > 0 ? Date.now() : 0;
}
