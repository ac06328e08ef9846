"""Checks what every page must offer: no accessibility findings, a layout that fits and stays in place, and complete translations."""

import os
import time

SIZES = [(1280, 800), (390, 844), (1920, 1080)]
AXE = "axe.run().then(result => result.violations.map(v => `${v.id}: ${v.nodes[0].html.slice(0, 150)} ${v.nodes[0].failureSummary}`))"

findings = []


def inspect(browser, folder, name):
    """Takes screenshots in all sizes and colour schemes, and adds the findings of axe-core. AXE_CORE is the path of its script."""
    with open(os.environ["AXE_CORE"], encoding="utf-8") as file:
        browser.run(file.read() + "; scrollTo(0, 0)")
    for width, height in SIZES:
        browser.size(width, height)
        for scheme in ["dark", "light"]:
            browser.colours(scheme)
            time.sleep(0.3)
            browser.shoot(f"{folder}/{name}-{width}-{scheme}.png")
            # The layout does not change above 1280 pixels.
            found = browser.run(AXE) if width <= 1280 else []
            found += ["wider than the screen"] * (browser.run("document.documentElement.scrollWidth") > width)
            findings.extend(f"{name}, {width} px, {scheme}: {finding}" for finding in found)
    browser.size(1600, 1400)


def check_stable_layout(browser, seconds=15):
    """While the kitchen works, no section, device or button for the whole kitchen may move."""
    tops = "[...document.querySelectorAll('main > section, .device, #controls button')].map(e => e.getBoundingClientRect().top).join()"
    seen, events, until = set(), browser.run("brigade.store.events"), time.monotonic() + seconds
    while time.monotonic() < until:
        seen.add(browser.run(tops))
        time.sleep(0.1)
    events = browser.run("brigade.store.events") - events
    print(f"layout: {len(seen) - 1} moves during {events} events")
    assert len(seen) == 1 and events > 20, seen


def check_german(browser, folder):
    """Switches to German and back. No key of a missing text may be visible."""
    for button, text in [("Deutsch", "Die Linie"), ("English", "The line")]:
        browser.run(f"[...document.querySelectorAll('#head button')].find(b => b.textContent === '{button}').click()")
        browser.wait_for(text, f"document.body?.textContent.includes('{text}') && document.querySelector('.order') !== null")
        assert not browser.run(r"document.body.innerText.match(/\b[a-z]+\.[a-z_]{3,}\b|undefined|NaN/)")
        browser.shoot(f"{folder}/{button.lower()}.png")
