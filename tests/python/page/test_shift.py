"""The buttons that matter during a shift, and the alarm's sound. CI runs this file (`make test-views`)."""

import re

import pytest
from kitchen import Kitchen
from pages import IS_LIVE, choose, confirm_dialog, find_launch_options, open_page, shoot, show, wait_for, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe

DOUBLE_TAP_MS = 500
# Counts the notes that a running audio device has played to their end.
LISTEN = """globalThis.heard = { square: 0, sine: 0 };
    const start = OscillatorNode.prototype.start;
    OscillatorNode.prototype.start = function (at) {
        this.onended = () => heard[this.type]++;
        start.call(this, at);
    };"""
ALARM_NOTES = 6


@pytest.fixture(scope="module")
def kitchen(program):
    with Kitchen(program, orders=0, speed=20) as kitchen:
        kitchen.wait_for_own_order()
        yield kitchen


def read_status(kitchen, order):
    return kitchen.get(f"/v1/orders/{order}")["status"]


def test_large_pizza_with_two_toppings_takes_six_taps(kitchen, visit):
    page = visit(kitchen, "counter", width=1280, height=800)
    page.locator(".dish", has_text="Funghi").click()
    choose(page, "sizes", "Large")
    page.click(".topping[data-id=cheese]")
    page.click(".topping[data-id=anchovies]")
    choose(page, "parts", "left")
    shoot(page, "six-taps")
    page.click(".counter .main")
    expect(page.locator(".receipt")).to_be_visible()
    (item,) = kitchen.get("/v1/orders?limit=1")["items"][0]["items"]
    parts = {option["id"]: option.get("part", "whole") for option in item["options"]}
    assert (item["recipe"], item["size"], parts) == ("funghi", "large", {"cheese": "whole", "anchovies": "left"})


def test_taps_that_a_slow_tablet_handles_at_once_build_on_each_other(kitchen, visit):
    page = visit(kitchen, "counter", width=1280, height=800)
    page.locator(".dish", has_text="Funghi").click()
    page.click(".topping[data-id=cheese]")
    expect(page.locator(".parts")).to_be_visible()
    left, more = ".parts button:nth-child(2)", ".cart .step-count:nth-of-type(2)"
    taps = [".topping[data-id=anchovies]", left, more, more]
    page.evaluate("taps => taps.forEach(tap => document.querySelector(tap).click())", taps)
    page.route("**/v1/orders/counter-*", lambda route: route.abort())
    with page.expect_request(lambda request: request.method == "PUT") as sent:
        page.click(".counter .main")
    (item,) = sent.value.post_data_json["items"]
    parts = {option["id"]: option["part"] for option in item["options"]}
    assert (item["quantity"], parts) == (3, {"cheese": "whole", "anchovies": "left"})


def test_order_is_handed_out_and_that_is_undone(kitchen, visit):
    kitchen.put("/v1/orders/zoe", {"items": ["margherita"], "guest_name": "Zoë"})
    page = visit(kitchen)
    ticket = page.locator("#ready .ticket", has_text="Zoë")
    ticket.locator(".handout").click()
    wait_until("the order is handed out", lambda: read_status(kitchen, "zoe") == "COLLECTED")
    expect(ticket).to_have_count(0)
    wait_for(page, f"performance.now() > {page.evaluate('performance.now()') + DOUBLE_TAP_MS}")
    page.locator("#undo button", has_text="Zoë").click()
    expect(ticket).to_be_visible()
    assert read_status(kitchen, "zoe") == "READY"


def test_question_is_decided(kitchen, visit):
    copy_recipe(kitchen, "brief", holding_ms=1_000)
    kitchen.put("/v1/orders/brief", {"items": ["brief"]})
    page = visit(kitchen, "tablet")
    page.locator(".question", has_text="waited too long").get_by_role("button", name="Hand out").click()
    confirm_dialog(page)
    assert read_status(kitchen, "brief") == "COLLECTED"


def list_holds(kitchen):
    return [(re.sub("[0-9A-F]{4}", "X", hold["owner"]), hold["reason"]) for hold in kitchen.get("/v1/kitchen")["holds"]]


@pytest.mark.parametrize(("name", "owner"), [(" ", "admin: screen X"), ("Maria", "admin: Maria"), ("admin", "admin")])
def test_one_press_stops_kitchen_and_name_follows(kitchen, visit, name, owner):
    page = visit(kitchen, "tablet")
    page.locator("#controls .danger").click()
    expect(page.locator("#dialog")).to_be_visible()
    assert kitchen.get("/v1/kitchen")["held_zones"] == [""]
    expect(page.locator("#headline")).to_contain_text("Stopped by")
    confirm_dialog(page, reason="strange noise", actor=name)
    assert list_holds(kitchen) == [(owner, "strange noise")]
    page.get_by_role("button", name="Resume all").click()
    confirm_dialog(page, actor=name)
    expect(page.locator("#headline")).not_to_contain_text("Stopped by")


def test_name_and_resume_on_one_screen_leave_hold_of_another(kitchen, visit):
    first, second = visit(kitchen, "tablet"), visit(kitchen, "tablet")
    for page in first, second:
        page.locator("#controls .danger").click()
        expect(page.locator("#dialog")).to_be_visible()
    confirm_dialog(first, reason="strange noise", actor="Maria")
    assert list_holds(kitchen) == [("admin: screen X", ""), ("admin: Maria", "strange noise")]
    second.get_by_role("button", name="Later").click()
    second.get_by_role("button", name="Resume all").click()
    confirm_dialog(second, actor="")
    assert list_holds(kitchen) == [("admin: Maria", "strange noise")]
    assert kitchen.ask("/v1/kitchen/resume", {"actor": "Maria"})["held_zones"] == []


def test_maintenance_of_baking_oven_leads_through_drain(kitchen, visit):
    page = visit(kitchen, "setup/devices")
    copy_recipe(kitchen, "slow", bake_ms=20_000)
    kitchen.put("/v1/orders/slow", {"items": ["slow"]})

    def find_baking_pizza():
        return next((it for it in kitchen.get("/v1/orders/slow")["pizzas"] if it["state"] == "BAKING"), None)

    pizza = wait_until("the bake", find_baking_pizza)
    oven = page.locator(".device[data-id^=oven]", has=page.locator(f"[title='{pizza['id']}']")).get_attribute("data-id")
    card = page.locator(f".device[data-id={oven}]")
    for choice, state in ("finish its work first", "drained"), ("Take it out", "service"):
        card.locator(".device-name").click()
        confirm_dialog(page, choice)
        expect(card.locator(".state")).to_have_text(state)
    # A simulated camera may reject any pizza.
    assert {it["reason"] for it in kitchen.get("/v1/orders/slow")["discarded"]} <= {"JUDGED_BAD"}
    kitchen.ask(f"/v1/devices/{oven}/resume", {"actor": "ann"})


def test_fault_of_page_is_not_shown_as_missing_response(kitchen, browser):
    with browser.new_context(service_workers="block") as context:
        page = open_page(context, [])
        page.goto(f"{kitchen.apis[1]}/#token={kitchen.token}")
        wait_for(page, IS_LIVE)
        show(page, "counter")
        page.locator(".dish", has_text="Funghi").click()
        page.route("**/v1/orders/counter-*", lambda route: route.abort())
        page.click(".counter .main")
        expect(page.locator(".basket [role=alert]")).to_contain_text("not confirmed")
        guard = "(await import('./page/counter/guard.js')).Guard.prototype"
        page.evaluate("async () => { " + guard + ".readFields = () => ({ unsendable: 1n }) }")
        page.click(".counter .main")
        expect(page.locator(".basket [role=alert]")).to_contain_text(re.compile("page has a fault.*TypeError"))


def test_alarm_says_that_it_is_blocked_and_then_sounds_until_it_is_silenced(kitchen, browser_type):
    policy = ["--autoplay-policy=document-user-activation-required"]
    with browser_type.launch(args=policy, **find_launch_options()) as browser:
        page = open_page(browser.new_context(), [])
        page.add_init_script(LISTEN)
        session = page.context.new_cdp_session(page)

        def read(expression):
            """Playwright's own calls count as a touch, and would lift the block."""
            return session.send("Runtime.evaluate", {"expression": expression})["result"].get("value")

        page.goto(f"{kitchen.apis[1]}/?view=wall#token={kitchen.token}")
        wait_until("the page is live", lambda: read("Boolean(globalThis.brigade?.store.headline)"))
        with kitchen.stopped(1), kitchen.stopped(2), kitchen.stopped(3):
            wait_until("the alarm is on", lambda: read("Boolean(document.querySelector('.silence'))"))
            assert read("document.querySelector('.sound').checkVisibility()")
            assert read("document.querySelector('.sound').textContent") == "Sound is blocked: tap here"
            assert read("heard.square") == 0
            page.click(".sound")
            wait_until("the alarm has repeated", lambda: read("heard.square") >= 3 * ALARM_NOTES)
            page.click(".silence")
            expect(page.locator(".silence")).to_have_count(0)
            expect(page.locator("#banner")).to_have_attribute("data-level", "alarm")
