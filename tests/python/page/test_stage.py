"""The demo's stage: its faults, its score and the steps of a failover."""

import re
import signal
from functools import partial

from inspection import inspect
from kitchen import request
from pages import wait_for, wait_until
from playwright.sync_api import expect


def click(page, name, tool=None):
    if tool:
        page.get_by_role("button", name=tool, exact=True).click()
    page.click(f".hotspot[data-name='{name}']")


def wait_until_whole(page):
    expect(page.locator("#stage .badge")).to_have_count(0)
    expect(page.locator("#stage .replica:is([data-tone=good], [data-tone=busy])")).to_have_count(3)


def strike_leader(kitchen, page, tool):
    """Returns None if the node had handed over by itself just before, which a busy machine can cause."""
    demo = f"{page.evaluate('brigade.store.kitchen.demo_url')}/demo"
    for node in kitchen.apis:
        request(f"{demo}/nodes/{node}/restore", method="POST")
    wait_until_whole(page)
    leader = kitchen.in_charge()
    with page.expect_response(re.compile(f"/demo/nodes/{leader}/")):
        click(page, f"Node {leader}", tool)
    latest = request(f"{demo}/stage")["failovers"][:1]
    return leader if latest and tool.lower().startswith(latest[0]["fault"]) else None


def test_visitor_strikes_leaders_reaches_limit_and_loses_no_order(start_kitchen, visit):
    kitchen = start_kitchen(orders=0, speed=20)
    kitchen.wait_for_own_order()
    page = visit(kitchen, "", width=1280, height=800)
    wait_for(page, "brigade.store.kitchen")
    for tool, word in [("Kill", "is killed"), ("Freeze", "freezes"), ("Cut off", "is cut off")]:
        leader = wait_until("the leader is struck", partial(strike_leader, kitchen, page, tool))
        steps = page.locator(".steps").first
        expect(steps).to_contain_text(f"Node {leader}, the leader, {word}")
        expect(steps).to_contain_text(re.compile(r"\d ms A device hears (a|the) new leader"))
        expect(steps).to_contain_text(re.compile(r"\d ms All devices refuse"))

    wait_until_whole(page)
    for node in (1, 2):
        click(page, f"Node {node}", "Kill")
    expect(page.locator(".failovers")).to_contain_text("This is the limit")
    expect(page.locator("[data-score=pause] .bad")).to_be_visible()
    wait_until_whole(page)
    expect(page.locator("[data-score=pause] .bad")).to_have_count(0)
    expect(page.locator("[data-score=lost] dd")).to_have_text("0")
    inspect(page, "stage", sizes=[(1280, 800)], schemes=["light"])

    kitchen.process.send_signal(signal.SIGINT)
    score = r"Leaders killed: [1-9]\. Pizzas made: \d+\. Orders lost: 0\..* Longest pause: \d+\.\d\d s"
    assert re.search(score, kitchen.process.stderr.read())


def test_robots_recover_from_jam_and_power_cut(start_kitchen, visit):
    kitchen = start_kitchen(orders=12, speed=20)
    page = visit(kitchen, "demo")
    click(page, "robot4", "Jam")
    click(page, "robot1", "Unplug")
    expect(page.locator("#stage .badge")).to_have_text(["robot1 unplugged", "robot4 jams"])
    expect(page.locator("[data-station=robot1]")).to_have_attribute("data-tone", "bad")
    expect(page.locator("#stage .badge")).to_have_count(0)
    expect(page.locator("#stage .station[data-tone=bad]")).to_have_count(0)


def test_kitchen_cooks_again_after_visitor_cuts_power(start_kitchen, visit):
    kitchen = start_kitchen(orders=4, speed=20)
    page = visit(kitchen, "demo", width=1280, height=800)
    wait_until_whole(page)
    page.get_by_role("button", name="Cut the power").click()
    expect(page.locator("#stage .badge", has_text="dead")).to_have_count(3)
    wait_until_whole(page)
    kitchen.in_charge()
    kitchen.put("/v1/orders/after", {"items": ["margherita"]})
    wait_until("the order is ready", lambda: kitchen.get("/v1/orders/after")["status"] == "READY")
    expect(page.locator("#stage .station[data-tone=bad]")).to_have_count(0)
    expect(page.locator("[data-score=lost] dd")).to_have_text("0")
