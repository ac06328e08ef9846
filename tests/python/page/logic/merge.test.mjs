import assert from "node:assert/strict";
import { test } from "node:test";

import { mergeMenus } from "../../../../assets/page/editor/merge.js";

const build = changes => ({
  sizes: {},
  options: {},
  dishes: { roma: { title: "Roma", bake_ms: 90_000, allergens: ["gluten", "milk"], ...changes } },
});

test("changes to different fields are both kept", () => {
  const { menu, conflicts } = mergeMenus(build(), build({ title: "Romana" }), build({ bake_ms: 80_000 }));
  assert.deepEqual([menu.dishes.roma.title, menu.dishes.roma.bake_ms, conflicts], ["Romana", 80_000, []]);
});

test("a change to the same field keeps mine, and names the dish", () => {
  const { menu, conflicts } = mergeMenus(build(), build({ bake_ms: 70_000 }), build({ bake_ms: 80_000 }));
  assert.deepEqual([menu.dishes.roma.bake_ms, conflicts], [70_000, ["Roma"]]);
});

test("an allergen that either person has added stays", () => {
  const { menu } = mergeMenus(
    build(),
    build({ allergens: ["gluten", "milk", "nuts"] }),
    build({ allergens: ["fish", "gluten"] }),
  );
  assert.deepEqual(menu.dishes.roma.allergens, ["fish", "gluten", "nuts"]);
});
