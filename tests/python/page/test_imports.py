"""Head office's cards for the orders from platforms that the backend has refused."""

import re
import urllib.error

import pytest
from inspection import inspect
from pages import accept_conflicts, show, wait_until
from playwright.sync_api import expect

NOTE = "SEVERE NUT ALLERGY <img src=x onerror=alert(1)>"
REMARK = "Allergies: nuts"
ONIONS = {"plu": "onions", "name": "Onions", "quantity": 1}
GROUP = {"plu": "G", "name": "Hold the", "productType": 3, "quantity": 1, "subItems": [ONIONS]}
DELIVERECT = {
    "_id": "a1",
    "status": 1,
    "location": "centre",
    "note": NOTE,
    "items": [{"plu": "pesto", "name": "Pesto", "quantity": 1, "remark": REMARK, "subItems": [GROUP]}],
}
SQUARE = {
    "id": "s1",
    "location_id": "L",
    "state": "OPEN",
    "line_items": [{"name": "Pesto", "quantity": "1", "note": REMARK, "modifiers": [{"name": "Hold the: Onions"}]}],
    "fulfillments": [{"uid": "f", "state": "PROPOSED", "in_store_details": {"note": NOTE}}],
}
OPTIONS = {"Hold the": [{"order_option_name": "Onions", "quantity": 1}]}
TASTYIGNITER = {
    "order": {"order_id": 1, "processed": True, "order_time_is_asap": True, "comment": NOTE},
    "order_menus": [{"name": "Pesto", "quantity": 1, "comment": REMARK, "menu_options": OPTIONS}],
}


def send_refused(chain, platform, order):
    with pytest.raises(urllib.error.HTTPError):
        chain.call("POST", f"/v1/imports/{platform}", order)


def offer_pesto(chain):
    times = dict(prep_ms=2000, transfer_ms=400, bake_ms=8000, window_ms=3000, stale_ms=45000, finish_ms=1500)
    options = {"onions": {"title": "Onions"}}
    recipe = {"title": "Pesto", "allergens": ["nuts"], "options": options, "oven_program": "funghi-320", **times}
    chain.call("PUT", "/v1/configuration", {"recipes": {"pesto": recipe}})
    wait_until("the dish is offered", lambda: "pesto" in str(chain.call("GET", "/v1/menu?kitchen=kitchen1")["items"]))


def test_refused_order_of_each_platform_is_shown_whole(chain, page):
    offer_pesto(chain)
    send_refused(chain, "deliverect", {"items": [None, 7, {"subItems": "?", "menu_options": 3}], "fulfillments": 1})
    for platform, order in {"deliverect": DELIVERECT, "square": SQUARE, "tastyigniter": TASTYIGNITER}.items():
        send_refused(chain, platform, order)
    page.goto(chain.page_url)
    whole = re.compile(f"1 × Pesto.*Hold the.*Onions.*{REMARK}.*{re.escape(NOTE)}.*add or remove", re.DOTALL)
    expect(page.locator(".refused:has(form)")).to_contain_text([whole] * 3, use_inner_text=True)
    inspect(page, "office-import-question")
    show(page, "compare")
    expect(page.locator("#headline")).to_contain_text("4 guests are waiting")


def test_answers_on_card_place_order_and_can_be_corrected(chain, page):
    offer_pesto(chain)
    send_refused(chain, "deliverect", DELIVERECT)
    (refused,) = chain.call("GET", "/v1/refused-imports")["items"]
    page.goto(chain.page_url)
    card = page.locator(".refused")
    card.get_by_label("Does “Hold the” add or remove?").select_option("remove")
    card.get_by_role("button", name="Save and try again").click()
    expect(card.locator(".allergy-band")).to_contain_text("nuts")
    accept_conflicts(page)
    inspect(page, "office-import-conflict")
    card.get_by_role("button", name="Make it anyway").click()
    expect(card).to_have_count(0)
    expect(page.locator("tr:has(.allergy-band)")).to_contain_text("Pesto: contains nuts. Accepted by")
    order = chain.call("GET", f"/v1/orders/{refused['id']}")
    assert (order["note"], order["items"][0]["options"]) == (NOTE, [{"id": "onions", "quantity": 0, "part": "whole"}])

    answers = page.locator(".group-answers")
    answers.locator("summary").click()
    expect(answers.locator("select")).to_have_value("remove")
    answers.locator("select").select_option("note")
    inspect(page, "office-import-answers")
    answers.get_by_role("button").click()
    wait_until("the correction", lambda: chain.call("GET", "/v1/import-groups")["items"][0]["meaning"] == "note")
