"""Tests the page "What if" in a real Chromium: planner.py PROGRAM FOLDER [AXE_JS].

The test stores screenshots in FOLDER. If AXE_JS, the path of axe.min.js, is given, it also checks accessibility.
"""

import json
import os
import subprocess
import sys

from browser import Browser

HEADLINE = "document.getElementById('headline')?.textContent"


def write_orders(path):
    """Writes a busy Friday, a quiet Saturday, and a Sunday with a recipe that is not on the menu."""
    recipes = ["margherita", "funghi", "diavola"]
    minutes = [*range(0, 40, 8), *range(40, 100, 2), *range(100, 150, 8)]
    times = [f"24T{18 + minute // 60}:{minute % 60:02}" for minute in minutes] + ["25T18:00", "25T18:30"]
    orders = [{"id": at, "items": [recipes[n % 3]] * 2, "placed_at": f"2020-07-{at}:00Z"} for n, at in enumerate(times)]
    orders.append({"id": "<img src=x>", "items": ["hawaii"], "placed_at": "2020-07-26T18:00:00Z"})
    with open(path, "w") as file:
        json.dump({"items": orders}, file)


def change(browser, values, expected):
    """Sets fields of the form, and waits until the answer contains `expected`."""
    for name, value in values.items():
        browser.run(f"""{{ const field = document.getElementById("{name}"); field.value = "{value}";
            for (const kind of ["input", "change"]) field.dispatchEvent(new Event(kind, {{ bubbles: true }})); }}""")
    browser.wait_for(expected, f"document.getElementById('answer').textContent.includes({json.dumps(expected)})", 120)


def check_layouts(browser, prefix, axe):
    for width, height in [(1280, 800), (390, 844)]:
        for scheme in ["light", "dark"]:
            browser.size(width, height)
            browser.colours(scheme)
            browser.wait_for_redraw()
            assert browser.run("document.documentElement.scrollWidth <= innerWidth"), f"the page is wider than {width}"
            browser.shoot(f"{prefix}-{width}-{scheme}.png")
            if axe:
                browser.run(axe)
                findings = browser.run("axe.run({ preload: false }).then(r => r.violations.map(v => [v.id, v.nodes.map(n => n.html)]))")
                assert findings == [], findings


def check_page(browser, server, folder, axe):
    url = server.stdout.readline().split()[1]
    browser.open(url)
    browser.wait_for("the answer for last Friday", f"{HEADLINE}?.startsWith('Buy the third oven')", 120)
    change(browser, {"planned-oven": 4, "price-oven": 9000, "price-late": 5}, "It pays off after")
    assert browser.run("document.querySelectorAll('#lines li').length") == 5
    assert "Your idea (+2 ovens)" in browser.run("document.getElementById('reasons').textContent")
    check_layouts(browser, f"{folder}/planner-en", axe)
    change(browser, {"day": "2020-07-26"}, "order <img src=x> contains hawaii")
    change(browser, {"day": "2020-07-25"}, "Buy nothing")
    browser.call("Emulation.setUserAgentOverride", userAgent="test", acceptLanguage="de-DE")
    browser.open(url)
    browser.wait_for("the answer in German", f"{HEADLINE}?.startsWith('Kaufen Sie den dritten Ofen')", 120)
    browser.run("document.querySelectorAll('details').forEach(details => details.open = true)")
    check_layouts(browser, f"{folder}/planner-de", axe)
    server.terminate()
    assert server.wait() == 0
    change(browser, {"demand": 120}, "Der Planer antwortet nicht")
    assert browser.faults == [], browser.faults


def main(program, folder, axe_path=None):
    os.makedirs(folder, exist_ok=True)
    write_orders(f"{folder}/orders.json")
    command = [program, "simulate", "--replay", f"{folder}/orders.json", "--line", "2/2/1", "--serve", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server, Browser() as browser:
        try:
            browser.call("Emulation.setUserAgentOverride", userAgent="test", acceptLanguage="en-US")
            check_page(browser, server, folder, axe_path and open(axe_path).read())
        finally:
            server.kill()
    print("The page \"What if\" works.")


if __name__ == "__main__":
    main(*sys.argv[1:])
