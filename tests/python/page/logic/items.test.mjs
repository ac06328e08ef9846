import assert from "node:assert/strict";
import { test } from "node:test";

import { listAvoided } from "../../../../assets/page/items.js";

test("a dish for someone else stays exempt once the allergic guest's dish is removed", () => {
  const order = { items: ["pesto"], allergy: { avoid: ["nuts"], avoid_by_item: [[]] } };
  assert.deepEqual(listAvoided(order), [[]]);
});

test("an allergy without lists for the dishes covers each of them", () => {
  assert.deepEqual(listAvoided({ items: ["roma", "pesto"], allergy: { avoid: ["nuts"] } }), [["nuts"], ["nuts"]]);
});
