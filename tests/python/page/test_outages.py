"""What the kitchen's pages say and do while replicas or devices fail."""

import re

from inspection import TABLET, inspect
from pages import IS_BAKING, IS_LIVE, confirm_dialog, shoot, show, wait_for, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe

IS_LOST = "document.body.classList.contains('lost')"
CHECKLIST_IS_COMPLETE = """['Robots', ...document.getElementById('headline').textContent.match(/oven\\d/g) ?? []]
    .every(name => document.getElementById('checklist').textContent.includes(name))"""
# Records the first instruction to use hands that the page draws, however briefly.
WATCH_FOR_HANDS = """void new MutationObserver(() => {
    globalThis.hands ??= document.body.textContent.match(/.{0,80}(by hand|take it out).{0,80}/)?.[0];
}).observe(document.body, { subtree: true, childList: true, characterData: true })"""


def expect_headline(page, pattern):
    expect(page.locator("#headline")).to_contain_text(re.compile(pattern))


def expect_robots_first(page, view):
    expect(page.locator(".tile" if view == "wall" else ".step").first).to_have_text(re.compile(r"^1\. Robots"))


def test_page_continues_without_reload_after_its_replica_is_killed(busy_kitchen, visit):
    busy_kitchen.wait_for_own_order()
    page = visit(busy_kitchen)
    origin = page.evaluate("location.origin")
    (killed,) = (node for node, api in busy_kitchen.apis.items() if api == origin)
    wait_for(page, f"brigade.store.ready.size === 3 && {IS_BAKING}")
    page.evaluate("globalThis.mark = 'not reloaded'")
    page.evaluate(WATCH_FOR_HANDS)
    busy_kitchen.kill(f"node{killed}.toml")
    wait_for(page, f"brigade.link.moves > 0 && {IS_LIVE}")
    expect(page.locator("body")).to_contain_text(re.compile(f"Node [^{killed}] is in charge"))
    wait_for(page, f"brigade.store.events > {page.evaluate('brigade.store.events')} + 5")
    assert page.evaluate("[globalThis.mark, location.origin]") == ["not reloaded", origin]
    assert page.evaluate("globalThis.hands") is None, "a failover must not send staff to the ovens"
    expect_headline(page, "node is down")
    inspect(page, "after-failover")

    page.get_by_role("button", name="Stop new orders").click()
    confirm_dialog(page, reason="closing time")
    assert busy_kitchen.get("/v1/kitchen")["draining"]


def test_page_leaves_replica_that_is_frozen(kitchen, visit):
    page = visit(kitchen)
    wait_for(page, "brigade.store.ready.size === 3")
    page.evaluate("brigade.link.moves = 0")
    with kitchen.stopped(page.evaluate("brigade.store.cluster.seen_by")):
        wait_for(page, f"brigade.link.moves > 0 && {IS_LIVE}")


def test_every_view_lists_ovens_to_empty_without_majority(busy_kitchen, visit):
    page = visit(busy_kitchen)
    wait_for(page, IS_BAKING)
    with busy_kitchen.stopped(2), busy_kitchen.stopped(3):
        for view in ["whole", "wall", "tablet"]:
            show(page, view)
            expect_headline(page, "can't tell whether the kitchen.*by hand")
            expect(page.locator("#banner")).to_have_attribute("data-level", "alarm")
            expect_robots_first(page, view)
            wait_for(page, IS_LOST if view == "wall" else f"{IS_LOST} && {CHECKLIST_IS_COMPLETE}")
            assert not re.search("robot is coming|until done", page.inner_text("body")), view
            shoot(page, f"nobody-{view}")
    wait_for(page, f"!{IS_LOST} && {IS_LIVE}")


def test_silent_devices_raise_alarm(busy_kitchen, visit):
    page = visit(busy_kitchen)
    wait_for(page, IS_BAKING)
    # The kitchen suspects the brokers for as long as the longest window on the menu.
    copy_recipe(busy_kitchen, "long-window", window_ms=60_000)
    with busy_kitchen.suspended("brigade device"):
        expect_headline(page, "No robot or oven responds.*by hand")
        wait_for(page, CHECKLIST_IS_COMPLETE)
        shoot(page, "silent-devices")
    wait_for(page, f"!{IS_LOST}")


def test_staff_hold_moving_robots_before_they_empty_an_oven(start_kitchen, visit):
    kitchen = start_kitchen(orders=10)
    page = visit(kitchen, width=1280, height=800)
    wait_for(page, IS_BAKING)
    for robot in kitchen.get("/v1/devices?kind=robot.after_oven")["items"]:
        kitchen.ask(f"/v1/devices/{robot['id']}/hold", {})
    expect_headline(page, r"^Hold the robots.*by hand.*\(\d+.*\) in oven\d.* burns in.*No robot can take")
    for view in ["whole", "wall", "tablet"]:
        show(page, view)
        expect_robots_first(page, view)
        shoot(page, f"stalled-{view}")
    page.locator(".step button").first.click()
    expect(page.locator("body")).to_contain_text("no robot is sent there", ignore_case=True)
    shoot(page, "stalled-held")


def test_pizza_that_is_taken_out_has_its_ticket_and_label(kitchen, visit):
    kitchen.wait_for_own_order()
    copy_recipe(kitchen, "slow", title="Slow", allergens=["gluten"], bake_ms=20_000, window_ms=60_000)
    kitchen.put("/v1/orders/two", {"items": ["slow"] * 2, "avoid_by_item": [["nuts"], []]})
    page = visit(kitchen, width=1280, height=800)
    wait_until("both bake", lambda: {p["state"] for p in kitchen.get("/v1/orders/two")["pizzas"]} == {"BAKING"})
    for robot in kitchen.get("/v1/devices?kind=robot.after_oven")["items"]:
        kitchen.ask(f"/v1/devices/{robot['id']}/hold", {})
    step = page.locator(".step:has(.allergy-band)")
    expect(step).to_contain_text(re.compile("1 × Slow.*ALLERGY: nuts"))
    expect(page.locator(".step .for-others")).to_have_text("NOT for the guest who avoids nuts")
    inspect(page, "rescue-tickets", sizes=(TABLET,), schemes=("light",))
    step.get_by_role("button", name="Label").click()
    expect(page.locator("#labels[open] img")).to_have_count(1)
    page.keyboard.press("Escape")
    show(page, "wall")
    expect(page.locator(".tile-pizza").first).to_contain_text("Slow")
    assert "nuts" not in page.inner_text("#wall"), "guests can see the wall"
    shoot(page, "rescue-wall")


def test_checklist_has_one_step_for_whole_belt(start_kitchen, visit, pytestconfig):
    line = pytestconfig.rootpath / "../../../crates/line-file/lines/conveyor.toml"
    kitchen = start_kitchen(orders=5, options=["--line", line])
    page = visit(kitchen, width=1280, height=800)
    expect(page.locator("#picture .pizza.riding").nth(1)).to_be_attached()
    with kitchen.stopped(2), kitchen.stopped(3):
        wait_for(page, IS_LOST)
        expect(page.locator("#checklist .step")).to_contain_text(["Robots", "take it off the belt"])
        assert page.locator("#checklist .step").count() == 2
        shoot(page, "nobody-conveyor")
