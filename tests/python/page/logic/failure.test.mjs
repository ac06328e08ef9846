import assert from "node:assert/strict";
import { test } from "node:test";

import { NoResponse, explainFailure } from "../../../../assets/page/failure.js";

test("only a programming error is reported, and it is not shown as a missing response", () => {
  const reported = [],
    bug = new TypeError("x is not a function");
  globalThis.reportError = error => reported.push(error);
  for (const error of [new NoResponse(), new DOMException("", "TimeoutError"), { status: 503, problem: {} }]) {
    assert.match(explainFailure(error), /^No response/);
  }
  assert.match(explainFailure({ status: 422, problem: { status: 422, detail: "items: empty" } }), /items: empty/);
  assert.match(explainFailure(bug), /page has a fault.*x is not a function/);
  assert.deepEqual(reported, [bug]);
});
