import assert from "node:assert/strict";
import { test } from "node:test";

import { judgeOpen, judgeReady } from "../../../../assets/page/shift/age.js";

const MINUTE = 60_000;
const at = minute => new Date(minute * MINUTE).toISOString();
const ORDER = { placed_at: at(0), promised_at: at(20) };

test("a ticket turns amber, and then red", () => {
  assert.deepEqual(
    [14, 15, 21].map(minute => judgeOpen(ORDER, minute * MINUTE, true).tone),
    ["", "warn", "bad"],
  );
});

test("a late forecast counts only while the kitchen cooks", () => {
  const order = { ...ORDER, ready_at_p50: at(25) };
  assert.deepEqual(
    [true, false].map(cooks => judgeOpen(order, MINUTE, cooks).state),
    ["will_be_late", "due"],
  );
});

test("an order for a set time has no age", () => {
  assert.deepEqual(judgeOpen({ ...ORDER, ready_at: at(20) }, 19 * MINUTE, true), {
    tone: "",
    ageMs: null,
    state: "due",
  });
});

test("a ready order counts its time on the counter", () => {
  assert.deepEqual(judgeReady({ ...ORDER, ended_at: at(5) }, 15 * MINUTE), { ageMs: 10 * MINUTE, hasWaited: true });
});
