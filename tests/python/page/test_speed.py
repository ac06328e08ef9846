"""Measures the pages. Only `make bench-page` runs this file, because the results depend on the machine."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from pages import IS_LIVE, shoot, wait_for
from playwright.sync_api import expect

pytestmark = pytest.mark.speed

FIRST_PAINT_MS_MAX = 300
BEHIND_MS_MAX = 1_000
UPDATES_PER_S = 60
FRAMES_PER_S_MIN = 30
SPAN_S = 10

FIRST_PAINT = "performance.getEntriesByName('first-contentful-paint')[0]?.startTime"
LOADED_BYTES = """performance.getEntries()
    .filter(e => e.entryType === 'navigation' || /\\.(js|css|json|svg)$/.test(e.name))
    .reduce((sum, e) => sum + e.transferSize, 0)"""
COUNT_FRAMES = """ms => new Promise(done => {
    const begun = performance.now();
    let frames = 0;
    const count = now => now - begun < ms ? (frames++, requestAnimationFrame(count)) : done(frames);
    requestAnimationFrame(count);
})"""


def test_first_paint_is_quick(busy_kitchen, visit):
    paints = []
    for _ in range(5):
        page = visit(busy_kitchen)
        wait_for(page, f"{IS_LIVE} && {FIRST_PAINT}")
        paints.append(page.evaluate(FIRST_PAINT))
        size = page.evaluate(LOADED_BYTES)
        page.close()
    print(f"first paint: {min(paints):.0f} ms at best, {statistics.median(paints):.0f} ms median; {size} bytes")
    assert min(paints) < FIRST_PAINT_MS_MAX


def test_page_keeps_up_with_updates(busy_kitchen, visit):
    page, device = visit(busy_kitchen), busy_kitchen.get("/v1/devices?kind=camera")["items"][0]["id"]
    counts, behind, end = "[brigade.store.events, brigade.draws]", [], time.monotonic() + SPAN_S

    def change_continuously():
        while time.monotonic() < end:
            for action in ["hold", "resume"]:
                busy_kitchen.ask(f"/v1/devices/{device}/{action}", {"actor": "ann", "reason": "a test"})
                time.sleep(0.02)

    before = page.evaluate(counts)
    with ThreadPoolExecutor(6) as pool:
        writers = [pool.submit(change_continuously) for _ in range(6)]
        while time.monotonic() < end:
            behind.append(page.evaluate("brigade.behindMs"))
            time.sleep(0.1)
        events, draws = ((now - then) / SPAN_S for now, then in zip(page.evaluate(counts), before, strict=True))
    assert [writer.exception() for writer in writers] == [None] * 6
    print(f"{events:.0f} updates/s, {draws:.1f} redraws/s, {statistics.median(behind):.0f} ms behind at the median")
    assert events > UPDATES_PER_S and draws < 11 and statistics.median(behind) < BEHIND_MS_MAX


def test_picture_of_large_line_is_smooth(start_kitchen, visit, tmp_path):
    kinds = ["robot.before_oven"] * 15 + ["oven"] * 20 + ["robot.after_oven"] * 15
    devices = "".join(f"[[device]]\nid = '{kind.split('.')[0]}{n}'\nkind = '{kind}'\n" for n, kind in enumerate(kinds))
    line = tmp_path / "line.toml"
    line.write_text(f"kitchen = 'demo'\nbrokers = ['mqtt://127.0.0.1:1883']\n{devices}")
    page = visit(start_kitchen(closed=False, options=["--line", line]), "wall", width=1920, height=1080)
    expect(page.locator(".pizza[data-at^=oven]").nth(2)).to_be_attached()
    frames = page.evaluate(COUNT_FRAMES, SPAN_S * 1000) / SPAN_S
    shoot(page, "picture-large")
    print(f"picture: {frames:.0f} frames/s with {len(kinds)} devices")
    assert frames >= FRAMES_PER_S_MIN


MEASURE_TAPS = """window.taps = [];
addEventListener("click", ({ timeStamp }) => requestAnimationFrame(() => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => taps.push(performance.now() - timeStamp);
    port2.postMessage(null);
}), true)"""
TAP_MS_MAX = 100


def test_taps_are_quick_in_large_kitchen_on_slow_tablet(start_kitchen, visit):
    kitchen = start_kitchen(orders=0, speed=1)
    kitchen.put("/v1/kitchen/settings", kitchen.get("/v1/kitchen/settings") | {"open_pizzas_max": 1000})
    recipe = {key: value for key, value in kitchen.get("/v1/recipes/margherita").items() if key != "version"}
    for n in range(400):
        kitchen.put(f"/v1/recipes/dish{n}", recipe | {"title": f"Dish {n}", "category": f"Group {n % 8}"})
        kitchen.put(f"/v1/orders/o{n}", {"items": [f"dish{n}"], "guest_name": f"Guest {n}", "promise_ms": 10**7})
    kitchen.ask("/v1/kitchen/hold", {})
    page = visit(kitchen, "counter", width=1024, height=768)
    page.evaluate(MEASURE_TAPS)
    page.context.new_cdp_session(page).send("Emulation.setCPUThrottlingRate", {"rate": 4})
    rounds = [
        ("counter", [".dish >> nth=0", ".topping >> nth=0", ".choices .done", ".step-count >> nth=1"]),
        ("counter", [".categories button >> nth=2", ".categories button >> nth=0", ".basket .quiet >> nth=0"]),
        ("whole", [".ticket.order .face >> nth=0", "#order .correct", "#correction [type=button]", "#order .close"]),
    ]
    times = {}
    for view, selectors in rounds * 5:
        page.evaluate("view => { location.hash = view }", view)
        for selector in selectors:
            page.click(selector)
            wait_for(page, "taps.length > 0")
            times.setdefault(selector, []).append(page.evaluate("taps.splice(0)[0]"))
    medians = {selector: round(statistics.median(own)) for selector, own in times.items()}
    print(f"from a tap to its frame, in ms: {medians}")
    assert max(medians.values()) < TAP_MS_MAX
