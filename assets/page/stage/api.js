// The control API of `brigade demo`. It runs outside the kitchen, so it responds while the nodes are down.

import { data } from "../data.js";
import { throwNoResponse } from "../failure.js";

/**
 * @typedef {{ node: number, fault: string, successor: number | null, first_fenced_ms: number | null, leased_ms: number | null, all_fenced_ms: number | null }} Failover
 * @typedef {object} Stage
 * @property {number} speed
 * @property {{ id: number, fault: string | null, back_in_ms: number | null }[]} nodes
 * @property {boolean} can_cut
 * @property {Record<string, string | null>} robots The fault of each simulated robot.
 * @property {number} leaders_killed
 * @property {number} pizzas_made
 * @property {{ lost: number, made_twice: number, burnt: number } | null} tally
 * @property {number | null} longest_pause_ms
 * @property {number | null} standstill_ms
 * @property {Failover[]} failovers The latest one first.
 */

/**
 * @param {string} path
 * @param {"GET" | "POST"} method
 */
export async function askDemo(path, method) {
  const answer = await fetch(`${data.kitchen?.demo_url}/demo${path}`, {
    method,
    signal: AbortSignal.timeout(5_000),
  }).catch(throwNoResponse);
  const json = await answer.json().catch(throwNoResponse);
  if (!answer.ok) throw Object.assign(new Error(json.detail), { problem: json, status: answer.status });
  return json;
}
