// Reads a part of the kitchen's history while it is on the screen. Such a read costs the replica more than others, so it is repeated rarely.

import { describeFailure } from "../failure.js";
import { ask, link } from "../link.js";
import { askDemo } from "../stage/api.js";
import { listeners } from "../store.js";
import { request } from "../token.js";

const RETRY_MS = 3_000;

/** @template Data */
export class Reading {
  /** @type {Data | null} */
  data = null;
  fault = "";
  #path = "";
  #dueAt = 0;

  /** @param {(data: Data) => number} findLifetime Returns for how long a result is kept, in ms. */
  constructor(findLifetime) {
    this.findLifetime = findLifetime;
  }

  /**
   * Returns the latest result for this path, and reads it again if that is due.
   * @param {string} path
   */
  get(path) {
    const isNew = path !== this.#path;
    if (isNew) Object.assign(this, { data: null, fault: "" });
    if (isNew || performance.now() >= this.#dueAt) this.#read(path);
    return this.data;
  }

  forget() {
    this.#path = "";
  }

  /** @param {string} path */
  async #read(path) {
    [this.#path, this.#dueAt] = [path, Infinity];
    const began = performance.now();
    const result = await read(path).then(
      data => ({ data, fault: "" }),
      error => ({ data: this.data, fault: describeFailure(error) }),
    );
    if (path !== this.#path) return;
    Object.assign(this, result);
    const lifetime = result.fault ? RETRY_MS : this.findLifetime(result.data);
    // A read that is repeated by itself takes at most a twentieth of the replica's time.
    this.#dueAt = performance.now() + (lifetime && Math.max(lifetime, 20 * (performance.now() - began)));
    listeners.changed();
  }
}

/** @param {string} path */
const readStale = path => `${path}${path.includes("?") ? "&" : "?"}consistency=stale`;

/**
 * @param {string} path
 * @returns {Promise<any>}
 */
export const read = async path =>
  path.startsWith("/demo/")
    ? askDemo(path.slice("/demo".length), "GET")
    : (await ask(readStale(path), /** @type {any} */ ({ limitMs: 20_000 }))).json;

/**
 * Saves a response as a file. A plain link can't send the token.
 * @param {string} path
 * @param {string} name
 */
export async function download(path, name) {
  const file = await (await request(link.at + path, { limitMs: 120_000 })).blob();
  Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: name }).click();
}
