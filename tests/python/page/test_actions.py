"""What staff do on the kitchen's page: holds, decisions, the menu and changes to orders."""

import re
import time

import pytest
from inspection import inspect
from pages import choose, confirm_dialog, fill_dialog, open_order, shoot, show, submit_dialog, wait_for, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe


def test_new_orders_are_stopped(kitchen, visit):
    page = visit(kitchen)
    page.get_by_role("button", name="Stop new orders").click()
    confirm_dialog(page, reason="closing time")
    assert kitchen.get("/v1/kitchen")["draining"]
    expect(page.get_by_role("button", name="Accept new orders")).to_be_visible()


def test_device_is_held(kitchen, visit):
    page = visit(kitchen, "setup/devices")
    page.locator(".device-name").first.click()
    expect(fill_dialog(page, "Hold", "looks odd")).to_contain_text("not lock-out/tag-out")
    shoot(page, "hold-dialog")
    submit_dialog(page)
    expect(page.locator(".device .state").first).to_have_text("held")


def test_hold_of_another_person_needs_second_confirmation(kitchen, visit):
    kitchen.ask("/v1/devices/robot4/hold", {"actor": "bob", "reason": "cleaning the gripper"})
    page = visit(kitchen, "setup/devices")
    expect(page.locator(".device[data-id=robot4] .state")).to_have_text("held")
    page.evaluate("localStorage.setItem('actor', 'bob')")
    page.locator(".device[data-id=robot4] .device-name").click()
    expect(page.locator("#dialog")).to_contain_text("held by admin: bob")
    assert page.input_value("[name=actor]") == "", "the dialog must not suggest the owner's name"
    fill_dialog(page, "Resume", "Bob has gone home").locator("[type=submit]").click()
    expect(page.locator("[name=override]")).to_be_visible()
    shoot(page, "override-dialog")
    assert kitchen.get("/v1/devices/robot4")["held"]
    assert not page.locator("#dialog form").evaluate("form => form.checkValidity()")
    page.locator("[name=override]").check()
    submit_dialog(page)
    record = kitchen.get("/v1/audit?object=devices/robot4")["items"][0]
    assert (record["outcome"], record["overrides"], record["reason"]) == ("done", ["admin: bob"], "Bob has gone home")


def test_hand_out_card_shows_toppings_and_note_as_text(kitchen, visit):
    options = [{"id": "anchovies", "part": "left"}]
    item = {"recipe": "funghi", "size": "large", "options": options, "note": "<img src=x>"}
    kitchen.put("/v1/orders/wishes", {"items": [item], "note": "ring twice", "priority": 100})
    lines = ["1 × Funghi, Large", "Anchovies (left half)", "Note: <img src=x>"]
    ticket = visit(kitchen, "tablet").locator("#ready .ticket", has_text="ring twice")
    expect(ticket.locator(".ticket-dish > *")).to_have_text(lines)


@pytest.mark.parametrize(
    ("entry", "choice", "value", "shown"),
    [("option/anchovies", "for a while", "30", "sold out until"), ("ingredient/dough", "delivery", "9000000", " left")],
)
def test_stock_is_changed(kitchen, visit, entry, choice, value, shown):
    page = visit(kitchen, "setup/menu")
    page.locator(f"#menu [data-id='{entry}']").click()
    fill_dialog(page, choice).locator("[name=field]").fill(value)
    submit_dialog(page)
    expect(page.locator("#menu")).to_contain_text(shown)


def test_duplicate_devices_share_one_question(kitchen, visit):
    page, twin = visit(kitchen), kitchen.twin()
    try:
        expect(page.locator("#headline")).to_contain_text("no device is working")
        expect(page.locator(".question", has_text="duplicate names")).to_have_count(1)
        inspect(page, "question")
    finally:
        twin.kill()
        twin.wait()
    show(page, "tablet")
    number = page.locator(".question").first.get_attribute("data-id")
    assert page.evaluate(f"brigade.store.incidents.find(incident => incident.id === {number}).blocks_device")
    # A twin that disturbs a transfer also raises questions about places, which come first.
    number = page.locator(".question", has_text="duplicate names").get_attribute("data-id")
    question = page.locator(f".question[data-id='{number}']")
    # The headline grows in these seconds. The page ignores a tap on a button that has just moved, but never a key.
    question.locator("button").first.press("Enter")
    confirm_dialog(page, reason="I looked")
    expect(question).to_have_count(0)


def test_pizza_that_is_reported_as_bad_is_made_again(kitchen, visit):
    copy_recipe(kitchen, "slow", prep_ms=600_000)
    pizza = kitchen.put("/v1/orders/slow", {"items": ["slow"]})["pizzas"][0]["id"]
    wait_until("a robot has started", lambda: kitchen.get(f"/v1/pizzas/{pizza}")["state"] == "PREPPING")
    page = visit(kitchen)
    wait_for(page, "brigade.store.open?.length === 1 && brigade.store.open[0].id === 'slow'")
    expect(page.locator(".ticket.order")).to_have_count(1)
    open_order(page).locator(f".item[data-id='{pizza}'] .remake").click()
    confirm_dialog(page, reason="wrong topping")
    word = kitchen.get(f"/v1/pizzas/{pizza}")["word"]
    assert (word["reason"], word["actor"]) == ("wrong topping", "admin: ann")
    expect(page.locator(".ticket.order", has_text=re.compile("Made again: .*judged bad"))).to_be_visible()


def test_card_about_pizza_of_ended_order_shows_its_ticket_and_takes_one_tap(kitchen, visit):
    items = ["margherita", {"recipe": "funghi", "size": "large"}]
    kitchen.put("/v1/orders/left", {"items": items, "avoid_by_item": [[], ["nuts"]], "priority": 100})
    wait_until("the order is ready", lambda: kitchen.get("/v1/orders/left")["status"] == "READY")
    pizza = kitchen.get("/v1/orders/left")["pizzas"][1]["id"]
    kitchen.ask(f"/v1/pizzas/{pizza}/remake", {"actor": "ann", "reason": "dropped"})
    wait_until("it is ready again", lambda: kitchen.get("/v1/orders/left")["status"] == "READY")
    kitchen.ask("/v1/orders/left/collection", {})
    page = visit(kitchen, "tablet")
    card = page.locator(".question", has_text="Throw away")
    ticket = re.compile(r"^#\d+1 × Funghi, LargeALLERGY: nuts")
    expect(card.locator(".pizza-ticket")).to_have_text(ticket)
    inspect(page, "pizza-card")
    card.locator("button.main").click()
    expect(card).to_have_count(0)


def test_late_allergy_is_limited_to_one_dish_and_survives_change(kitchen, visit):
    def list_avoided():
        return [own["avoid_allergens"] or None for own in kitchen.get("/v1/orders/later")["item_allergens"]]

    tomorrow = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime(time.time() + 86_400))
    kitchen.put("/v1/orders/later", {"items": ["margherita", "funghi"], "ready_at": tomorrow})
    page = visit(kitchen)
    open_order(page, "#later").locator(".add-allergy").click()
    page.click("#addendum [value=milk]")
    page.locator("#addendum .others").last.click()
    page.click("#addendum .main")
    expect(page.locator("#later .conflict")).to_have_text("Margherita: contains milk")
    assert list_avoided() == [["milk"], None]
    open_order(page, "#later").locator(".edit").click()
    page.locator(".dish", has_text="Diavola").click()
    page.locator(".cart .others").last.click()
    page.click(".changing .main")
    expect(page.locator("#later .for-others")).to_have_count(2)
    assert list_avoided() == [["milk"], None, None]


def test_order_for_later_is_changed(kitchen, visit):
    tomorrow = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime(time.time() + 86_400))
    order = {"items": ["funghi"], "ready_at": tomorrow, "display_number": "42", "guest_name": "<b>Zoë</b>"}
    kitchen.put("/v1/orders/later", order)
    page = visit(kitchen)
    open_order(page, "#later").locator(".edit").click()
    page.locator(".changing .wishes").click()
    choose(page, "sizes", "Large")
    page.click(".topping[data-id=anchovies]")
    page.locator(".dish", has_text="Diavola").click()
    page.fill(".changing [name=staff_note]", "no garlic")
    page.fill(".changing [name=time]", "23:59")
    inspect(page, "order-change")
    page.click(".changing .main")
    expect(page.locator("#later")).to_contain_text(re.compile("42 · <b>Zoë.*Funghi.*Diavola"))
    changed = kitchen.get("/v1/orders/later")
    first = changed["items"][0]
    assert (first["size"], first["options"][0]["id"], changed["staff_notes"]) == ("large", "anchovies", ["no garlic"])
    assert changed["ready_at"][14:16] == "59"

    open_order(page, "#later").locator(".remove").first.click()
    confirm_dialog(page, reason="the guest called")
    expect(page.locator("#later")).to_contain_text(re.compile("^(?!.*Funghi).*Diavola"))
    shoot(page, "order-changes")


def test_basket_does_not_overwrite_note_from_elsewhere(kitchen, visit):
    tomorrow = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime(time.time() + 86_400))
    kitchen.put("/v1/orders/later", {"items": ["funghi"], "ready_at": tomorrow})
    page = visit(kitchen)
    open_order(page, "#later").locator(".edit").click()
    page.fill(".changing [name=staff_note]", "ring twice")
    kitchen.ask("/v1/orders/later", {"note": "NUT ALLERGY"}, "PATCH")
    page.click(".changing .main")
    expect(page.locator(".changing .warn[role=alert]")).to_contain_text("Someone else")
    assert kitchen.get("/v1/orders/later")["note"] == "NUT ALLERGY"
