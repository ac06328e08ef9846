"""Layout, language and keyboard on the kitchen's page."""

import re

import pytest
from inspection import find_missing_values, inspect
from pages import IS_BAKING, IS_LIVE, shoot, wait_for, wait_for_redraw
from playwright.sync_api import expect

# On a 10-inch tablet with 1280 x 800 pixels, letters of this size can be read from a distance of two metres.
WALL_PX_MIN = 34
READ_POSITIONS = """[...document.querySelectorAll('#work, #picture, #controls button')]
    .map(e => e.getBoundingClientRect().top).join()"""
MEASURE_WALL = """() => {
    const find = selector => [...document.querySelectorAll(selector)];
    return {
        font: Math.min(...find(".wall-next b, .wall-ready li").map(e => parseFloat(getComputedStyle(e).fontSize))),
        cut: Math.max(...find("#wall, #headline, #wall .picture, .wall-orders")
            .map(e => e.scrollHeight - e.clientHeight)),
        wide: document.documentElement.scrollWidth - innerWidth,
        buttons: find("button:not(.notice)").filter(button => button.offsetParent).length,
    };
}"""


def test_busy_page_fits_every_screen(busy_kitchen, visit):
    page = visit(busy_kitchen)
    expect(page.locator("#headline")).to_contain_text(re.compile("Order 2 (will be|is) late"))
    wait_for(page, IS_BAKING)
    inspect(page, "busy")


def test_nothing_moves_while_kitchen_cooks(busy_kitchen, visit):
    page = visit(busy_kitchen)
    expect(page.locator("#picture .pizza[data-at^=oven]").first).to_be_attached()
    seen, enough = set(), page.evaluate("brigade.store.events") + 300
    while page.evaluate("brigade.store.events") < enough:
        seen.add(page.evaluate(READ_POSITIONS))
        wait_for_redraw(page)
    assert len(seen) == 1, seen


def test_button_switches_language(busy_kitchen, visit):
    page = visit(busy_kitchen)
    for button, title in [("Deutsch", "Bestellungen"), ("English", "Orders")]:
        page.get_by_role("button", name=button).click()
        expect(page.locator("#orders-title")).to_have_text(title)
        expect(page.locator(".order").first).to_be_visible()
        assert find_missing_values(page) == []
        shoot(page, button.lower())


def test_keyboard_focus_survives_redraws_and_dialog(busy_kitchen, visit):
    page, focused = visit(busy_kitchen, "line-title"), "document.activeElement.closest('.device').dataset.id"
    expect(page.locator(".device").first).to_be_visible()
    page.locator(".device-name").first.focus()
    page.keyboard.press("Tab")
    device = page.evaluate(focused)
    wait_for(page, f"brigade.draws > {page.evaluate('brigade.draws')} + 5")
    assert page.evaluate(focused) == device
    shoot(page, "focus")
    page.keyboard.press("Enter")
    expect(page.locator("#dialog")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator("#dialog")).to_be_hidden()
    assert page.evaluate(focused) == device


@pytest.mark.parametrize("address", ["#wall", "?view=wall"])
def test_wall_fits_tablet_with_large_text_and_no_buttons(busy_kitchen, visit, address):
    page = visit(busy_kitchen, width=1280, height=800)
    page.goto(f"{page.evaluate('location.origin')}/{address}")
    wait_for(page, f"{IS_LIVE} && brigade.store.open && brigade.store.handout && brigade.store.headline")
    expect(page.locator("#wall .station").first).to_be_visible()
    wait_for_redraw(page)
    wall = page.evaluate(MEASURE_WALL)
    assert wall["font"] >= WALL_PX_MIN and wall["cut"] <= 1 and wall["wide"] <= 0 and wall["buttons"] == 0, wall


def test_picture_is_above_fold_and_follows_failover(start_kitchen, visit):
    kitchen = start_kitchen(orders=12, closed=False)
    kitchen.wait_for_own_order()
    page = visit(kitchen, width=1280, height=800)
    expect(page.locator("#picture .pizza[data-at^=oven]").first).to_be_attached()
    box = page.locator("#picture").bounding_box()
    assert box["y"] + box["height"] <= 800
    leader = kitchen.in_charge()
    kitchen.kill(f"node{leader}.toml")
    expect(page.locator("#picture .replica[data-leads]:not([data-leads=false])")).not_to_contain_text(str(leader))
    page.evaluate("location.hash = 'wall'")
    inspect(page, "picture-wall")


def test_picture_stands_still_without_data(kitchen, visit):
    page = visit(kitchen)
    expect(page.locator("#picture .scene:not(.stale)")).to_be_attached()
    with kitchen.stopped(1), kitchen.stopped(2), kitchen.stopped(3):
        expect(page.locator("#picture .scene.stale")).to_be_attached()


@pytest.mark.parametrize(("line", "part"), [("one-arm", "pass"), ("topping-line", "oven1"), ("two-cells", "oven2")])
def test_picture_shows_ready_made_line(start_kitchen, visit, line, part):
    page = visit(start_kitchen(closed=False, options=["--line", line]), width=1280, height=800)
    wait_for(page, f"document.querySelector('.pizza[data-at={part}]')")
    inspect(page, line)
