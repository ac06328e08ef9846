import assert from "node:assert/strict";
import { test } from "node:test";

import { listUnknown, restate, setState } from "../../../../assets/page/editor/coverage.js";
import { mergeMenus, takeDishes } from "../../../../assets/page/editor/merge.js";
import { toDocument, toDraft } from "../../../../assets/page/editor/statements.js";
import { describeStatement } from "../../../../assets/page/statement.js";

const EMPTY = { sizes: {}, options: {}, dishes: {} };
const BEYOND_US = ["gluten", "molluscs", "celery", "mustard", "lupin", "sulphites"];
const build = (dishes, options = {}) => ({ sizes: {}, options, dishes });

test("a list covers only its law, and an empty one nothing", () => {
  assert.deepEqual(listUnknown({ allergens: ["milk"] }, "eu"), []);
  assert.deepEqual(listUnknown({ allergens: ["milk"] }, "us"), BEYOND_US);
  assert.deepEqual(listUnknown({ allergens: ["legumes"] }, "eu"), ["peanuts", "soy", "lupin"]);
  assert.equal(listUnknown({ allergens: [] }, "eu").length, 14);
  const traces = { bake_ms: 1, allergens: ["nuts"], allergen_details: { may_contain: { nuts: [] } } };
  assert.equal(listUnknown(traces, "eu").length, 13);
});

test("adding or removing an allergen makes no other one free", () => {
  assert.deepEqual(restate({}, "eu", parts => setState(parts, "milk", "contains")).free_of, []);
  const removed = restate({ allergens: ["milk", "nuts"] }, "eu", parts => setState(parts, "nuts", "unknown"));
  assert.deepEqual(listUnknown(removed, "eu"), ["nuts"]);
});

test("an untouched menu is sent back as it came", () => {
  const dishes = {
    a: { options: { pesto: {}, basil: {} } },
    b: { options: { pesto: {}, basil: {} }, option_free_of: { pesto: ["fish"], basil: [] } },
  };
  const menu = build(dishes, { pesto: { allergens: ["nuts"] }, basil: {} });
  assert.deepEqual(toDocument(toDraft(menu), menu), menu);
});

test("a topping that states nothing stays unknown on another dish", () => {
  const menu = build({ a: { options: { basil: {} } }, b: {} }, { basil: { allergens: [] } });
  const draft = toDraft(menu);
  draft.dishes.b.options = { basil: {} };
  assert.deepEqual(toDocument(draft, menu).dishes.b.option_free_of, { basil: [] });
});

test("a merge keeps both people's answers, and the cautious one where they differ", () => {
  const [base, mine, theirs] = [
    { allergens: [], free_of: ["soy"] },
    { allergens: [], free_of: ["fish", "nuts", "soy"] },
    { allergens: ["nuts"], free_of: ["eggs"] },
  ].map(a => build({ a }));
  assert.deepEqual(mergeMenus(base, mine, theirs).menu.dishes.a, { allergens: ["nuts"], free_of: ["eggs", "fish"] });
});

test("a dish from a kitchen keeps its own statement", () => {
  const a = { allergen_law: "us", option_allergen_details: { pesto: { may_contain: { nuts: [] } } } };
  const b = { allergen_law: "eu", allergens_unconfirmed: true };
  const menus = Object.entries({ a, b }).map(([id, dish]) =>
    build({ [id]: { ...dish, options: { pesto: {} } } }, { pesto: { allergens: ["nuts"] } }),
  );
  for (const pair of [menus, menus.toReversed()]) {
    const [own, other] = pair.map(toDraft);
    takeDishes(own, other);
    const { dishes } = toDocument(own, EMPTY);
    assert.deepEqual(dishes.a.option_allergen_details, a.option_allergen_details);
    assert.deepEqual([dishes.b.option_allergen_details, dishes.b.allergens_unconfirmed], [undefined, true]);
    assert.deepEqual([dishes.a.option_free_of.pesto.length, dishes.b.option_free_of.pesto.length], [7, 13]);
  }
});

test("unknown allergens never read as none", () => {
  const describe = (entry, relevant) =>
    describeStatement({ ...entry, allergens_unknown: listUnknown(entry, "us") }, relevant);
  assert.equal(describe({}, []), "not known");
  assert.equal(describe({ allergens: ["milk"], free_of: [] }, []), "milk; others not known");
  assert.equal(describe({ allergens: ["milk"] }, ["molluscs", "nuts"]), "milk; not known: molluscs");
});
