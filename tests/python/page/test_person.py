"""The tablet of a person who does a robot's work."""

import re

import pytest
from pages import shoot, wait_for, wait_for_redraw, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe


@pytest.fixture
def kitchen(start_kitchen):
    # The tablet has no key, so it needs an open kitchen.
    return start_kitchen(orders=0, speed=20, closed=False)


@pytest.fixture
def tablet(kitchen, new_page):
    with kitchen.person("ann") as address:
        page = new_page(1280, 800)
        page.goto(address)
        expect(page.locator("#light")).to_have_text("Connected")
        expect(page.locator("#headline")).to_contain_text(re.compile("All well|late"))
        yield page


def expect_state(tablet, state):
    expect(tablet.locator("body")).to_have_attribute("data-state", re.compile(state))


def check_height(tablet, name):
    assert tablet.evaluate("document.documentElement.scrollHeight <= innerHeight"), f"{name} is too high for the screen"
    for scheme in ["dark", "light"]:
        tablet.emulate_media(color_scheme=scheme)
        wait_for_redraw(tablet)
        shoot(tablet, f"person-{name}-{scheme}")


def take_over(kitchen, tablet):
    """Replaces all after-oven robots, and orders a pizza with longer steps, because a test is slower than a person."""
    wait_until("the robots are done", lambda: kitchen.get("/v1/orders/table-0")["status"] == "READY")
    for robot in kitchen.get("/v1/devices?kind=robot.after_oven")["items"]:
        if robot["id"] != "ann":
            kitchen.ask(f"/v1/devices/{robot['id']}/drain", {"actor": "test", "reason": "a person is here"})
    tablet.keyboard.press("s")
    wait_until("the person is ready", lambda: kitchen.get("/v1/devices/ann")["mode"] == "AUTOMATIC")
    copy_recipe(kitchen, "patient", window_ms=600_000, transfer_ms=10_000, finish_ms=20_000)
    kitchen.put("/v1/orders/by-hand", {"items": ["patient"]})
    expect_state(tablet, "waiting")


@pytest.mark.parametrize("way", ["buttons", "keys"])
def test_person_finishes_pizza(kitchen, tablet, way):
    def press(key):
        tablet.keyboard.press(key) if way == "keys" else tablet.click("#buttons .good")

    check_height(tablet, "away")
    take_over(kitchen, tablet)
    while kitchen.get("/v1/orders/by-hand")["status"] != "READY":
        if tablet.get_attribute("body", "data-state") == "waiting":
            task = tablet.evaluate("brigade.desk.task.task")
            press("s")
            expect_state(tablet, "running")
            press("d")
            wait_for(tablet, f"brigade.desk.task?.task !== '{task}'")
        wait_for_redraw(tablet)
    assert kitchen.get("/v1/devices/ann")["successes_total"] >= 2


def test_task_survives_reload_and_offers_reasons_for_failure(kitchen, tablet):
    take_over(kitchen, tablet)
    check_height(tablet, "waiting")
    task = tablet.evaluate("brigade.desk.task.task")
    tablet.reload()
    wait_for(tablet, f"globalThis.brigade?.desk?.task?.task === '{task}'")
    tablet.keyboard.press("s")
    expect_state(tablet, "running")
    check_height(tablet, "running")
    tablet.keyboard.press("f")
    expect(tablet.locator("#buttons button").nth(2)).to_be_visible()
    check_height(tablet, "failed")
    tablet.keyboard.press("b")
    expect(tablet.locator("#buttons .good")).to_be_visible()


def test_closed_page_gets_no_more_work(kitchen, tablet):
    tablet.keyboard.press("s")
    wait_until("the person is ready", lambda: kitchen.get("/v1/devices/ann")["mode"] == "AUTOMATIC")
    tablet.goto("about:blank")
    wait_until("the person is away", lambda: kitchen.get("/v1/devices/ann")["mode"] == "MANUAL")


def test_outage_warns_first_and_then_names_robots_before_ovens(kitchen, tablet):
    headline = "document.getElementById('headline').textContent"
    watch = f"new MutationObserver(() => seen.push({headline}))"
    tablet.evaluate(f"globalThis.seen = []; {watch}.observe(document.body, {{ subtree: true, childList: true }})")
    with kitchen.stopped(2), kitchen.stopped(3):
        expect(tablet.locator("#headline")).to_contain_text(re.compile("Look at the robots.*by hand"))
        shoot(tablet, "nobody-person")
    assert {"The kitchen does not respond to this tablet.", "No connection"} & set(tablet.evaluate("seen"))
