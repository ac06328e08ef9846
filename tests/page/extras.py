"""Checks the features that depend on the browser: alerts, installation, downloads and QR codes. Also checks a hold's countdown."""

import json
import pathlib
import subprocess
import time

# Records notifications and tones, because a headless browser has neither a screen nor a speaker.
SPY = """globalThis.alerts = { notes: [], tones: 0 };
globalThis.Notification = class { static permission = "granted"; static requestPermission() {} constructor(_, { body }) { alerts.notes.push(body); } };
{ const start = OscillatorNode.prototype.start; OscillatorNode.prototype.start = function (at) { alerts.tones++; start.call(this, at); }; }"""


def check_installable(browser):
    errors = browser.call("Page.getInstallabilityErrors")["installabilityErrors"]
    assert not errors, errors


def check_downloads(browser, folder):
    """Downloads the statistics. Each file must report at least one packed pizza."""
    directory = pathlib.Path(folder, "downloads").resolve()
    directory.mkdir(exist_ok=True)
    for file in directory.iterdir():
        file.unlink()
    browser.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(directory))
    browser.wait_for("the buttons", "document.querySelectorAll('#history button').length === 3")
    for n in range(3):
        browser.run(f"document.querySelectorAll('#history button')[{n}].click()")
        until = time.monotonic() + 20
        while len(list(directory.glob("*.csv"))) <= n:
            assert time.monotonic() < until, "the download did not finish"
            time.sleep(0.1)
    for file in directory.glob("*.csv"):
        head, *rows = (line.split(",") for line in file.read_text().splitlines())
        assert sum(int(row[head.index("packed")]) for row in rows) > 0, file


def check_alerts_and_hold(browser, kitchen, folder):
    """Stops the kitchen while a robot is working. The page must alert staff, and count down to the loss of the robot's pizza."""
    browser.run(SPY)
    browser.run("[...document.querySelectorAll('#head button')].find(b => /sound/i.test(b.textContent)).click()")
    recipe = {key: value for key, value in kitchen.get("/v1/recipes/margherita").items() if key not in ("id", "version")}
    kitchen.put("/v1/recipes/slow", recipe | {"title": "Calzone", "prep_ms": 60_000})
    kitchen.put("/v1/orders/slow", {"items": ["slow"]})
    browser.wait_for("a robot is working", "brigade.store.open.some(o => o.id === 'slow' && o.pizzas[0].state === 'PREPPING')")
    tones = browser.run("alerts.tones")
    kitchen.ask("/v1/kitchen/hold", {"actor": "Maria"})
    browser.wait_for("the alert", f"alerts.tones > {tones} && alerts.notes.some(note => note.startsWith('Stopped by admin: Maria.'))")
    countdown = r"document.body.textContent.match(/\d+:\d\duntil the pizza is lost/)?.[0]"
    browser.wait_for("the countdown", countdown)
    browser.wait_for("the countdown runs", f"{countdown} !== {json.dumps(browser.run(countdown))}")
    browser.shoot(f"{folder}/hold-countdown.png")
    check_second_stop(browser, kitchen)
    kitchen.ask("/v1/kitchen/resume", {"actor": "Maria"})
    kitchen.ask("/v1/orders/slow/cancellation", {})


def check_second_stop(browser, kitchen):
    """Another person's stop must cause an alert, even though the page has not seen the kitchen running since the last one."""
    kitchen.ask("/v1/kitchen/hold", {"actor": "Bob"})
    browser.wait_for("the second alert", "alerts.notes.some(note => note.includes('Bob'))")
    kitchen.ask("/v1/kitchen/resume", {"actor": "Bob"})


def scan_code(screenshot):
    """Returns the text of the QR code in a screenshot."""
    return subprocess.run(["zbarimg", "--quiet", "--raw", screenshot], capture_output=True, text=True, check=True).stdout.strip()
