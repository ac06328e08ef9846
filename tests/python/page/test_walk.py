"""The list of places that need hands, in kitchens whose robots have neither sensors nor `home`."""

import contextlib
import re

import pytest
from inspection import TABLET, inspect
from pages import IS_LIVE, show, submit_dialog, wait_for, wait_until
from plain_kitchen import PlainKitchen
from playwright.sync_api import expect

# The page counts two taps within this time as one.
DOUBLE_TAP_MS = 500
REACH_IN = re.compile("take it out|take out|by hand|move it out|then move|remove it", re.IGNORECASE)


@pytest.fixture
def start_plain(program, tmp_path):
    with contextlib.ExitStack() as stack:

        def start(is_clear=True, **slots_by_oven):
            kitchen = PlainKitchen(program, tmp_path, **slots_by_oven)
            stack.callback(kitchen.switch_off)
            kitchen.switch_on()
            if is_clear:
                kitchen.give_all_clear()
            return kitchen

        yield start


def open_kitchen(new_page, kitchen):
    page = new_page(*TABLET)
    page.goto(f"{kitchen.url}/#whole")
    wait_for(page, IS_LIVE)
    return page


def tap(page, name):
    """Taps the only button of that name, and waits until the page accepts the next tap."""
    button = page.locator("#todo").get_by_role("button", name=name)
    button.click()
    tapped_at = page.evaluate("performance.now()")
    expect(button).to_have_count(0)
    expect(page.locator("dialog[open]")).to_have_count(0)
    wait_for(page, f"performance.now() > {tapped_at + DOUBLE_TAP_MS}")


def jam_beside_good_pizza(kitchen):
    """The unloader jams at the first pizza, while the second one is in the other slot."""
    fault = kitchen.folder / "unloader.unload"
    fault.touch()
    try:
        kitchen.put("orders/two", {"items": ["margherita"] * 2})
        wait_until("both are loaded", lambda: all(it.get("content") for it in kitchen.get("devices/oven1")["lanes"]))
    finally:
        fault.write_text("jam")
    wait_until("the unloader jams", lambda: not fault.exists())


def test_power_cut_gives_one_list_with_arms_first_and_one_tap_per_place(start_plain, new_page):
    kitchen = start_plain(oven1=1, oven2=1)
    kitchen.order_with_fault("first", "unloader", "unload", "hang")
    # The question about the loader's gripper is older than that about the unloader's arm.
    kitchen.order_with_fault("second", "loader", "load", "jam")
    wait_until("staff are asked", lambda: kitchen.get("incidents?open=true")["items"])
    kitchen.switch_off()
    kitchen.switch_on()

    page = open_kitchen(new_page, kitchen)
    places = ["1. oven2loader has stopped", "2. oven1unloader has stopped", "3. loaderSomething was left", "will move"]
    expect(page.locator("#incidents .question")).to_contain_text(places)
    for view in ["tablet", "whole"]:
        show(page, view)
        inspect(page, f"walk-{view}", sizes=[TABLET], schemes=["light"])
    for name in ["All done at oven2", "All done at oven1", "It is empty now", "Everyone is clear"]:
        tap(page, name)
    kitchen.wait_until_ready("first")
    kitchen.wait_until_ready("second")
    expect(page.locator("#todo .card")).to_have_count(0)


def test_new_arms_wait_for_one_tap_and_setup_asks_once_about_guard(start_plain, new_page):
    kitchen = start_plain(is_clear=False, oven1=1)
    kitchen.put("orders/first", {"items": ["margherita"]})
    page = open_kitchen(new_page, kitchen)
    expect(page.locator("#headline")).to_contain_text("loader, unloader will move")
    assert kitchen.get("orders/first")["status"] == "ACCEPTED"
    tap(page, "Everyone is clear, and nothing is parked")
    kitchen.wait_until_ready("first")
    show(page, "setup")
    step = page.locator(".first-steps [data-id=guard]:visible")
    step.get_by_role("button", name="No, people can reach").click()
    submit_dialog(page)
    expect(step).to_contain_text("✓")
    expect(step.get_by_role("button")).to_have_count(0)
    assert "guarded_cell" not in kitchen.get("kitchen/settings")


def test_jam_takes_four_taps_and_no_dialog(start_plain, new_page):
    kitchen = start_plain(oven1=2)
    jam_beside_good_pizza(kitchen)
    page = open_kitchen(new_page, kitchen)
    expect(page.locator("#incidents h3")).to_have_text(["1. oven1", "2. unloader"])
    expect(page.locator("#checklist .step").first).to_contain_text("Hold the robots")
    for name in ["Hold the robots", "All done at oven1", "It is empty now", "Resume all"]:
        tap(page, name)
    kitchen.wait_until_ready("two")
    expect(page.locator("#todo .card")).to_have_count(0)


def test_guarded_cell_asks_for_hands_only_after_claim(start_plain, new_page):
    kitchen = start_plain(oven1=2)
    kitchen.put("kitchen/settings", kitchen.get("kitchen/settings") | {"guarded_cell": True})
    jam_beside_good_pizza(kitchen)
    page = open_kitchen(new_page, kitchen)
    expect(page.locator("#incidents .question")).to_contain_text(["Keep away", "Keep away"])
    wait_for(page, "brigade.store.headline.messages.some(({ key }) => key === 'headline.burns_in')")
    for view in ["wall", "tablet", "whole"]:
        show(page, view)
        assert not REACH_IN.search(page.inner_text("body")), view
    expect(page.locator("#todo button")).to_have_text(["I will do it"])
    tap(page, "I will do it")
    expect(page.locator("#todo")).to_contain_text("take it out")
    expect(page.locator("#todo")).not_to_contain_text("Keep away")
