"""The fields of an order that are about allergens. Robots and ovens are shared, so any dish may have traces."""

from collections.abc import Iterable, Sequence
from typing import TypedDict


class OptionalConflictFields(TypedDict, total=False):
    options: list[str]


class Conflict(OptionalConflictFields):
    """A dish, with its added toppings, and an avoided allergen. `cause` is `contains`, `may_contain` or `unknown`."""

    recipe: str
    allergen: str
    cause: str


class OptionalAcceptanceFields(TypedDict, total=False):
    words: list[str]


class Acceptance(OptionalAcceptanceFields):
    """A decision to serve dishes despite their conflicts."""

    conflicts: list[Conflict]
    actor: str
    reason: str
    at: str


class OptionalAllergyFields(TypedDict, total=False):
    avoid_by_item: list[list[str]]
    unread: list[str]
    received: list[Conflict]


class Allergy(OptionalAllergyFields):
    """A guest's allergy. The order can't be handed out while `conflicts` or `unread` has an entry."""

    avoid: list[str]
    conflicts: list[Conflict]
    accepted: list[Acceptance]


class AllergenDetails(TypedDict, total=False):
    """The kinds of each allergen, such as `{"gluten": ["wheat"]}`. An empty list means any kind."""

    contains: dict[str, list[str]]
    may_contain: dict[str, list[str]]


class Line(TypedDict, total=False):
    """The name and the allergens of an item. If `allergens_unconfirmed` is true, show "ask staff" instead of them."""

    title: str
    allergens: list[str]
    allergen_details: AllergenDetails
    allergens_unconfirmed: bool


class ItemAllergens(TypedDict):
    """An item's unknown allergens, and the allergens that its guest avoids."""

    allergens_unknown: list[str]
    avoid_allergens: list[str]


def build_allergy_fields(
    avoid: Iterable[str], accept: bool, by_item: Sequence[Sequence[str]] = (), shown: Sequence[Conflict] = ()
) -> dict[str, object]:
    """Returns the fields of a request. Unused ones are omitted, because earlier releases reject them."""
    names = [avoid] if isinstance(avoid, str) else list(avoid)
    fields = {
        "avoid_allergens": names,
        "avoid_by_item": by_item,
        "accept_allergen_conflicts": accept,
        "accepted_conflicts": shown,
    }
    return {name: value for name, value in fields.items() if value}
