"""Checks the views of head office with 1,000 kitchens. Two are real, and the others send copies of their report."""

import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request

import design
from browser import Browser

KITCHENS = 1000
REFRESH_BYTES_MAX = 100_000
TOWNS = {"Berlin": (52.52, 13.4), "München": (48.14, 11.58), "Lisboa": (38.72, -9.14), "Porto": (41.15, -8.61)}
HOSTILE_NAME = "<img src=x onerror=alert(1)> & Söhne"


class Api:
    def __init__(self, url, token):
        self.url, self.token = url.rstrip("/"), token

    def call(self, method, path, body=None, token=None):
        headers = {"authorization": f"Bearer {token or self.token}", "content-type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        with urllib.request.urlopen(
            urllib.request.Request(self.url + path, data, headers, method=method), timeout=30
        ) as response:
            return json.load(response)


def add_kitchen(api, number, report):
    town, (lat, lon) = list(TOWNS.items())[number % len(TOWNS)]
    name = HOSTILE_NAME if number == 7 else f"{town} {number}"
    profile = {
        "name": name,
        "place": {"lat": lat, "lon": lon},
        "area": {"radius_m": 4000},
        "groups": [town.lower().replace("ü", "ue")],
    }
    token = api.call("PUT", f"/v1/kitchens/k{number}", profile)["token"]
    counts = {
        "pizzas_packed": 900 + number,
        "pizzas_discarded": number % 41,
        "promises_kept": 400,
        "promises_broken": number % 53,
    }
    later = {**report, "statistics": counts}
    if number == 500:
        sentence = {"key": "from.a.later.release", "values": {}, "text": "The oven is full of cats."}
        later["overview"] = {**report["overview"], "level": "alarm", "messages": [sentence], "questions": [sentence]}
        # These hours never close, so the test passes at any time of day.
        week = [[{"opens": 360, "closes": 900}, {"opens": 900, "closes": 1800}]] * 7
        later["hours"] = {
            "week": week,
            "exceptions": [],
            "last_order_ms": 1800000,
            "zone": {"name": "UTC", "offsets": []},
        }
    for sent in [{**report, "statistics": {}}, later]:
        api.call(
            "POST",
            f"/v1/kitchens/k{number}/exchange",
            {"v": 1, "series": "s", "as_of": 1, "first": 1, "report": sent},
            token,
        )


def text_of(selector):
    return f"(document.querySelector({json.dumps(selector)})?.textContent ?? '')"


def fill(browser, selector, value):
    browser.wait_for(selector, f"document.querySelector({json.dumps(selector)}) !== null")
    event = "for (const type of ['input', 'change']) e.dispatchEvent(new Event(type, { bubbles: true }))"
    browser.run(f"(e => {{ e.value = {json.dumps(value)}; {event}; }})(document.querySelector({json.dumps(selector)}))")


def choose_file(browser, content):
    browser.run(f"""{{
        const chosen = new DataTransfer();
        chosen.items.add(new File([{json.dumps(content)}], "area.geojson"));
        document.querySelector("input[type=file]").files = chosen.files;
    }}""")


def measure_refresh(browser):
    """Returns the size of all responses from one read of the headline to the next."""
    browser.run("performance.clearResourceTimings()")
    entries = "performance.getEntriesByType('resource').map(e => [e.name, e.decodedBodySize])"
    browser.wait_for("two refreshes", f"{entries}.filter(([name]) => name.endsWith('overview?limit=3')).length >= 2")
    reads = browser.run(entries)
    first, second = [n for n, (name, _) in enumerate(reads) if name.endswith("overview?limit=3")][:2]
    return sum(size for _, size in reads[first:second])


def check_overview(browser, folder):
    browser.wait_for("all kitchens", f"{text_of('.range')}.endsWith('of {KITCHENS}')")
    assert "full of cats" in browser.run(text_of(".card")), "the kitchen with an alarm comes first"
    size = measure_refresh(browser)
    print(f"head office: the overview of {KITCHENS} kitchens loads {size} bytes per refresh")
    assert 0 < size < REFRESH_BYTES_MAX
    design.inspect(browser, folder, "office")
    browser.click("button[name=next]")
    browser.wait_for("the second page", f"{text_of('.range')}.startsWith('25')")
    fill(browser, "input[type=search]", "SÖHNE")
    browser.wait_for("the name as text", f"{text_of('.card a')} === {json.dumps(HOSTILE_NAME)}")


def check_kitchen(browser, api, folder):
    browser.run("location.hash = 'kitchen/k500'")
    for selector, text in [("#headline", "cats"), (".questions", "cats"), (".hours", "Monday06:00")]:
        browser.wait_for(selector, f"{text_of(selector)}.includes('{text}')")
    browser.shoot(f"{folder}/office-question.png")
    browser.run("location.hash = 'kitchen/kitchen1'")
    browser.wait_for("the devices", f"{text_of('.title h2')} === 'kitchen1' && {text_of('.devices')} !== ''")
    for name, value in {"lat": "52.52", "lon": "13.4", "groups": "pilot"}.items():
        fill(browser, f"input[name={name}]", value)
    corners = [[13.36, 52.5], [13.45, 52.49], [13.47, 52.54], [13.4, 52.56], [13.35, 52.53], [13.36, 52.5]]
    for ring, outcome in [([corner[::-1] for corner in corners], "longitude first"), (corners, "Saved")]:
        choose_file(browser, json.dumps({"type": "Polygon", "coordinates": [ring]}))
        browser.click("form .main")
        browser.wait_for(outcome, f"{text_of('main [role=status]')}.includes({json.dumps(outcome)})")
    browser.wait_for("the drawing", "document.querySelector('path.area') !== null")
    assert api.call("GET", "/v1/kitchens/kitchen1")["groups"] == ["pilot"]
    design.inspect(browser, folder, "office-kitchen")


def check_comparison(browser, folder):
    browser.run("location.hash = 'compare'")
    browser.wait_for("the busiest kitchen", f"{text_of('.figures tbody a')}.endsWith(' {KITCHENS - 3}')")
    fill(browser, ".search select", "berlin")
    browser.click("button[name=waste]")
    browser.wait_for("the most wasteful kitchen", f"{text_of('.figures tbody a')}.endsWith(' 40')")
    design.inspect(browser, folder, "office-compare")


def check_rollout(browser, api, folder):
    """A real kitchen's own recipe returns after a rollback, although the backend never knew it."""

    def read_price(kitchen):
        return api.call("GET", f"/v1/kitchens/{kitchen}")["report"]["menu"]["funghi"].get("price")

    def wait_for_price(kitchen, price):
        deadline = time.monotonic() + 60
        while read_price(kitchen) != price:
            assert time.monotonic() < deadline, f"{kitchen} never reported {price}"
            time.sleep(0.1)

    own, new = read_price("kitchen1"), {"amount": 1234, "currency": "EUR"}
    times = {"prep_ms": 2000, "transfer_ms": 400, "bake_ms": 0, "window_ms": 3000, "stale_ms": 45000, "finish_ms": 1500}
    recipe = {"title": "Funghi", "oven_program": "funghi-320", "price": new, **times}
    browser.run("location.hash = 'changes'")
    fill(browser, "select[name=group]", "pilot")
    for bake_ms, selector, outcome in [(0, "[role=alert]", "recipes.funghi.bake_ms"), (8000, ".preview", "1234")]:
        fill(browser, "textarea", json.dumps({"recipes": {"funghi": {**recipe, "bake_ms": bake_ms}}}))
        browser.click("form button[type=submit]")
        browser.wait_for(outcome, f"{text_of(selector)}.includes({json.dumps(outcome)})")
    browser.shoot(f"{folder}/office-preview.png")
    browser.click("button[name=start]")
    wait_for_price("kitchen1", new)
    assert read_price("kitchen2") == own
    browser.wait_for("the trial", f"{text_of('.rollouts .card')}.includes('Running: 1')")
    design.inspect(browser, folder, "office-changes")
    browser.click("button[name=release]:enabled")
    wait_for_price("kitchen2", new)
    browser.click("button[name=rollback]")
    for kitchen in ["kitchen1", "kitchen2"]:
        wait_for_price(kitchen, own)


def check_head_office(program, folder):
    command = [program, "demo", "--random-ports", "--kitchens", "2", "--orders", "20", "--speed", "20"]
    environment = {**os.environ, "BRIGADE_BACKEND_UNREACHABLE_MS": "600000"}
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=environment) as demo, Browser() as browser:
        try:
            address = next(filter(None, (re.search(r"Open (\S+) in your browser", line) for line in demo.stderr)))[1]
            api = Api(*address.split("#token="))
            browser.open(address)
            browser.wait_for("both kitchens", "document.querySelectorAll('.card[data-tone=good]').length === 2")
            browser.wait_for("an order", "document.querySelector('tbody tr') !== null")
            report = api.call("GET", "/v1/kitchens/kitchen1")["report"]
            report["overview"].update(
                level="ok", messages=[{"key": "headline.ok", "values": {}, "text": ""}], next_order_at=None
            )
            for number in range(KITCHENS - 2):
                add_kitchen(api, number, report)
            check_overview(browser, folder)
            check_kitchen(browser, api, folder)
            check_comparison(browser, folder)
            check_rollout(browser, api, folder)
            assert not browser.faults, set(browser.faults)
        finally:
            demo.send_signal(signal.SIGINT)
            demo.communicate(timeout=30)


if __name__ == "__main__":
    check_head_office(*sys.argv[1:])
    assert not design.findings, design.findings
