"""Checks that every page has no accessibility violations, a stable layout that fits the screen, and complete translations."""

import os
import time

SIZES = [(1280, 800), (390, 844), (1920, 1080)]
AXE = "axe.run().then(result => result.violations.map(v => `${v.id}: ${v.nodes[0].html.slice(0, 150)} ${v.nodes[0].failureSummary}`))"

findings = []


def visit(browser, sizes):
    """Shows the page in each size and colour scheme. Yields the width and the scheme."""
    for width, height in sizes:
        browser.size(width, height)
        for scheme in ["dark", "light"]:
            browser.colours(scheme)
            browser.wait_for_redraw()
            yield width, scheme


def inspect(browser, folder, name):
    """Takes screenshots in all sizes and colour schemes, and records axe-core's findings. AXE_CORE is the path of the axe-core script."""
    browser.run("scrollTo(0, 0)")
    for width, scheme in visit(browser, SIZES):
        browser.wait_for("current data", "!document.body.classList.contains('old')")
        browser.shoot(f"{folder}/{name}-{width}-{scheme}.png")
        if browser.run("document.documentElement.scrollWidth") > width:
            findings.append(f"{name}, {width} px, {scheme}: wider than the screen")
        if browser.run("(e => e && e.scrollHeight - e.clientHeight > 1)(document.querySelector('.banner > p'))"):
            findings.append(f"{name}, {width} px, {scheme}: the headline is cut off")
    # axe-core blocks the page for seconds, so it runs after the screenshots. The layout does not change above 1280 pixels.
    with open(os.environ["AXE_CORE"], encoding="utf-8") as file:
        browser.run(file.read())
    for width, scheme in visit(browser, SIZES[:2]):
        findings.extend(f"{name}, {width} px, {scheme}: {finding}" for finding in browser.run(AXE))
    browser.size(1600, 1400)


def check_stable_layout(browser, seconds=15):
    """Checks that no section, device or kitchen-wide button moves on the page while the kitchen is cooking."""
    tops = "[...document.querySelectorAll('main > section, .device, #controls button')].map(e => e.getBoundingClientRect().top).join()"
    seen, events, until = set(), browser.run("brigade.store.events"), time.monotonic() + seconds
    while time.monotonic() < until:
        seen.add(browser.run(tops))
        time.sleep(0.1)
    events = browser.run("brigade.store.events") - events
    print(f"layout: {len(seen) - 1} moves during {events} events")
    assert len(seen) == 1 and events > 20, seen


def check_german(browser, folder):
    """Switches to German and back. The page must not show a raw key in place of a missing translation."""
    for button, text in [("Deutsch", "Die Linie"), ("English", "The line")]:
        browser.run(f"[...document.querySelectorAll('#head button')].find(b => b.textContent === '{button}').click()")
        browser.wait_for(text, f"document.body?.textContent.includes('{text}') && document.querySelector('.order') !== null")
        assert not browser.run(r"document.body.innerText.match(/\b[a-z]+\.[a-z_]{3,}\b|undefined|NaN/)")
        browser.shoot(f"{folder}/{button.lower()}.png")
