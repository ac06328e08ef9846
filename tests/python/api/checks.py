"""Additional checks for Schemathesis, which distinguish business refusals from faults. run.py loads this file.

The APIs also use status 503 for business refusals, and the problem type gives the reason. So every 5xx response must have a problem type that
can occur in a healthy system. A request that matches the API's description must never be refused because of its format.
"""

import json
import re

import schemathesis

PREFIX = "urn:brigade:problem:"

# Refusals that can occur while all processes are running: the kitchen is draining or can't make pizzas, a new replica is still catching up, the
# backend has no suitable kitchen, or there are too many event streams.
BUSINESS = {"kitchen-draining", "kitchen-out-of-order", "catching-up", "no-kitchen", "too-many-streams"}

# Refusals that can occur while there is no leader. On a busy machine, this sometimes happens for a short time.
TEMPORARY = {"no-leader", "no-quorum", "outcome-unknown", "time-limit"}
SEEN = {"responses": 0, "temporary": 0}

# Refusals because of the request's format. There are other types for unknown IDs, and for requests that the current state does not permit.
FORM = {"malformed-json", "bad-id", "bad-query", "unsupported-media-type", "unknown-field", "too-large", "missing-idempotency-key"}

# Operations that may return `invalid` for a request that matches the schema, and the rule that the schema can't express.
RULES = {
    "decide_incident": "a place is required for on_device, and not permitted otherwise",
    "place_order": "the settings limit the number of pizzas in an order",
    "place_order_by_key": "the settings limit the number of pizzas in an order",
    "change_order": "the settings limit the number of pizzas in an order",
    "quote_order": "ready_at must be in the next 30 days, and excludes promise_ms",
    "mark_sold_out": "until must be within the next year",
    "add_delivery": "the resulting level is limited",
    "register_kitchen": "urls are required in poll mode",
    "put_webhook": "a kitchen has at most 16 webhooks",
    "add_invitation": "only an admin can have a root token",
    "import_order": "the body must have the platform's format",
    "export_order": "the order must have been imported",
    "exchange": "the numbers of the outcomes start at `first` and have no gaps",
    "put_exchange_answer": "as_of must not be in the future, and v must be 1",
    "put_settings": "the names of zones and shelves must not be empty",
    "hold_kitchen": "the length of a zone's name is limited in bytes, not in characters",
    "resume_kitchen": "the length of a zone's name is limited in bytes, not in characters",
    "hold_device": "a device has at most 8 holds",
    "maintain_device": "a device has at most 8 holds",
    "resume_device": "the length of an owner's name is limited",
    "retire_device": "the length of an owner's name is limited",
    "join_cluster": "addresses must have the form host:port",
    "replace_replica": "addresses must have the form host:port",
    "set_address": "addresses must have the form host:port",
    "put_recipe": "the lengths of title and program are limited in bytes, not in characters",
}

# The lengths of a recipe's texts and parameters are limited in bytes, not in characters. A range's two ends depend on each other, and
# so do a price and its discounts. The kinds of allergens are counted across several lists.
RECIPE_RULES = "a size that costs less than nothing|bytes|min <= max|kinds of 1 to"
# An allergen has several accepted spellings, so the schemas don't list them.
ALLERGEN_RULES = "unknown allergen"
# A printer's address has several forms, so its schema limits only the length.
CONFIGURATION_RULES = f"{RECIPE_RULES}|label_printer is not an address"
# The size of an order is counted across its items. Its time depends on the clock, and a staff note must not be blank.
EDIT_RULES = "but must have 1 to|bytes in JSON|listed twice|avoid_by_item has|days ahead|in the past|mutually exclusive|staff_note must have"
ROLLOUT_RULES = "it is in the past|it needs a group|must be after the start|no kitchen is in the group"

# Operations that may refuse a request that matches the schema only for these reasons, which involve several fields or the server's state.
REASONS = {
    "connect_backend": "the code is incomplete or mistyped",
    "change_configuration": "does not store the key",
    "put_hours": "overlaps|is not a period|use a date",
    "set_restarts": "set its opening hours first",
    "finish_kitchen_upgrades": "give exactly one of|has no kitchen",
    "show_menu": "give both lat and lon",
    "list_menu_conflicts": ALLERGEN_RULES,
    "show_report": "week can't be combined",
    "edit_order": f"{EDIT_RULES}|{ALLERGEN_RULES}",
    "show_label": "language is unknown",
    "take_turn": "is not a member",
    "answer_import_group": "use one line of",
    "retry_refused_import": "the platform's",
    "release_rollout": ROLLOUT_RULES,
    "add_token": "no kitchen is in the group",
    "change_kitchen": "needs a place|it is not GeoJSON|it contains no polygon",
    "put_configuration": f"{CONFIGURATION_RULES}|only a single kitchen has its own prices",
    "put_kitchen_configuration": f"{CONFIGURATION_RULES}|would have prices in|needs its own surcharge",
    "put_menu": f"{RECIPE_RULES}|{ROLLOUT_RULES}|only the main backend accepts group",
    **dict.fromkeys(["add_rollout", "preview_rollout"], f"{CONFIGURATION_RULES}|{ROLLOUT_RULES}"),
}

# Longer polls would take too much of the test's time, and exceed the response timeout.
LONGEST_POLL_S = 3

# Operations that require recipes from the menu. Otherwise, they are refused before anything else is tested.
ORDERING = {"place_order", "place_order_by_key", "quote_order"}


@schemathesis.hook
def before_call(ctx, case, kwargs):
    """Replaces the recipes in most valid orders with an existing one, and limits the duration of polls."""
    if str((case.query or {}).get("wait", "")).isdigit():
        case.query["wait"] = min(int(case.query["wait"]), LONGEST_POLL_S)
    valid = case.meta is not None and case.meta.generation.mode.is_positive
    if valid and name_of(case) in ORDERING and isinstance(case.body, dict) and len(case.body.get("items", [])) % 4 != 3:
        case.body = {**case.body, "items": ["margherita" for _ in case.body["items"]]}


def name_of(case):
    return case.operation.definition.raw.get("operationId")


def type_of(response):
    if not (response.headers.get("content-type") or [""])[0].startswith("application/problem+json"):
        return None
    return json.loads(response.content)["type"].removeprefix(PREFIX)


@schemathesis.check
def server_errors_are_business_refusals(ctx, response, case):
    """Checks that every 5xx response has a reason that can occur in a healthy system."""
    SEEN["responses"] += 1
    if response.status_code < 500:
        return
    word = type_of(response)
    SEEN["temporary"] += word in TEMPORARY
    assert word in BUSINESS | TEMPORARY, f"{response.status_code}: {response.content[:300]}"
    assert SEEN["temporary"] <= 20 + SEEN["responses"] / 50, f"there was no leader for too many requests ({word}): {SEEN}"


@schemathesis.check
def valid_requests_are_not_refused_for_format(ctx, response, case):
    """Checks that a request that matches the description is never refused because of its format."""
    if case.meta is None or not case.meta.generation.mode.is_positive or response.status_code < 400:
        return
    name = name_of(case)
    word = type_of(response)
    if name == "follow_events" and b"limit is only allowed for polls" in response.content:
        return
    if re.search(rb"unknown event|base is too long|must be before `to`|size is invalid|dpi is|page is", response.content):
        return
    # The schemas do not express these rules, which apply to all IDs and texts.
    if re.search(r'"\.\.?" is no|are not valid IDs|control character|a note has|is listed twice|the quantity of', response.content.decode().replace('\\"', '"')):
        return
    if name in REASONS and re.search(REASONS[name], response.text):
        return
    assert response.status_code != 400 and word not in FORM, f"{word}: {response.content[:300]}"
    assert word != "invalid" or name in RULES, f"invalid: {response.content[:300]}"
