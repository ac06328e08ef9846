import assert from "node:assert/strict";
import { test } from "node:test";

import { ACKNOWLEDGED_MS, Annunciator } from "../../../../assets/page/alarm/annunciator.js";

/** Returns the seconds at which there is a sound. */
function listen(annunciator, cause, questions, from, to) {
  const seconds = Array.from({ length: to - from }, (_, n) => from + n);
  return seconds.filter(second => annunciator.update(cause, questions, second * 1_000));
}

test("an alarm repeats until it is acknowledged, and returns if it still stands", () => {
  const annunciator = new Annunciator(),
    again = 10 + ACKNOWLEDGED_MS / 1_000;
  assert.deepEqual(listen(annunciator, "jam", [], 0, 10), [0, 3, 6, 9]);
  annunciator.acknowledge(10_000);
  assert.deepEqual(listen(annunciator, "jam", [], 10, again + 1), [again]);
});

test("an acknowledgement covers neither another cause nor the same one after it has ended", () => {
  const annunciator = new Annunciator();
  for (const [second, cause] of ["jam", "no control", null, "no control"].entries()) {
    assert.equal(annunciator.update(cause, [], second * 1_000)?.sound, cause ? "alarm" : undefined);
    annunciator.acknowledge(second * 1_000);
  }
});

test("a question chimes more often if it blocks a device", () => {
  assert.deepEqual(listen(new Annunciator(), null, [{ id: 1, blocksDevice: true }], 0, 130), [0, 60, 120]);
  assert.deepEqual(listen(new Annunciator(), null, [{ id: 1, blocksDevice: false }], 0, 301), [0, 300]);
});
