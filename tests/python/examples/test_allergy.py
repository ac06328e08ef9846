"""Tests a guest's allergy in the Python package's HTTP client."""

from brigade import Allergy, ApiError
from support import Case

DETAILS = {"contains": {"gluten": ["wheat"]}, "may_contain": {"nuts": []}}
CONFLICT = {"recipe": "brownie", "allergen": "nuts", "cause": "may_contain"}


class Allergies(Case):
    def setUp(self):
        self.open_kitchen()
        brownie = {"kind": "side", "title": "Brownie", "allergens": ["gluten", "nuts"], "allergen_details": DETAILS}
        self.kitchen.request("PUT", "/v1/recipes/brownie", brownie)

    def test_conflict_is_refused_until_accepted(self):
        for avoid in (["nuts"], {"nuts"}, "nuts"):
            with self.assertRaisesRegex(ApiError, "409 allergen-conflict"):
                self.kitchen.place_order("a", ["brownie"], avoid_allergens=avoid)
        order = self.kitchen.place_order("a", ["brownie"], avoid_allergens=["nuts"], accept_allergen_conflicts=True)
        self.assertEqual(set(order["allergy"]), Allergy.__required_keys__)
        self.assertEqual(order["allergy"]["accepted"][0]["conflicts"], [CONFLICT])
        self.assertEqual(order["lines"][0]["allergen_details"], DETAILS)

    def test_late_allergy_keeps_note_and_stops_hand_out(self):
        self.assertNotIn("allergy", self.kitchen.place_order("a", ["brownie"]))
        self.assertEqual(self.kitchen.wait_for_order("a", 60)["status"], "READY")
        self.kitchen.edit_order("a", avoid_allergens=["fish"], note="severe")
        order = self.kitchen.edit_order("a", avoid_allergens=["nuts"])
        self.assertEqual(order["note"], "severe")
        self.assertEqual(order["allergy"], {"avoid": ["fish", "nuts"], "conflicts": [CONFLICT], "accepted": []})
        self.assertRaisesRegex(ApiError, "409", self.kitchen.collect_order, "a")

    def test_note_is_confirmed_at_hand_out(self):
        self.kitchen.place_order("a", ["brownie"], note="senza noci")
        notes = self.kitchen.wait_for_order("a", 60)["unread_notes"]
        self.assertRaisesRegex(ApiError, "409", self.kitchen.collect_order, "a")
        self.assertEqual(self.kitchen.collect_order("a", read_notes=notes)["status"], "COLLECTED")

    def test_added_item_with_conflict_is_refused_until_accepted(self):
        self.kitchen.place_order("a", ["margherita"], avoid_allergens=["nuts"], accept_allergen_conflicts=True)
        items = ["margherita", "brownie"]
        self.assertRaisesRegex(ApiError, "409 allergen-conflict", self.kitchen.edit_order, "a", items=items)
        self.assertEqual(self.kitchen.edit_order("a", items=items, accept_allergen_conflicts=True)["items"], items)

    def test_unknown_allergen_and_text_as_flag_are_refused(self):
        with self.assertRaisesRegex(ApiError, "unknown allergen"):
            self.kitchen.place_order("a", ["brownie"], avoid_allergens=["kiwi"])
        with self.assertRaisesRegex(ApiError, "accept_allergen_conflicts"):
            self.kitchen.place_order("a", ["brownie"], avoid_allergens=["nuts"], accept_allergen_conflicts="no")
