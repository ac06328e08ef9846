"""The features that depend on the browser: installation, notifications and sound."""

import re

from pages import find_launch_options, shoot, wait_for
from playwright.sync_api import expect
from recipes import copy_recipe

# Records notifications and tones, because a headless browser has neither a screen nor a speaker.
SPY = """() => {
    globalThis.alerts = { notes: [], tones: 0 };
    globalThis.Notification = class {
        static permission = "granted";
        static requestPermission() {}
        constructor(_, { body }) { alerts.notes.push(body); }
    };
    const start = OscillatorNode.prototype.start;
    OscillatorNode.prototype.start = function (at) { alerts.tones++; start.call(this, at); };
}"""


def test_page_can_be_installed(kitchen, browser_type, tmp_path):
    # Chromium installs nothing from a private window, which the other tests use.
    with browser_type.launch_persistent_context(tmp_path, **find_launch_options()) as context:
        page = context.new_page()
        page.goto(kitchen.apis[1])
        assert context.new_cdp_session(page).send("Page.getInstallabilityErrors")["installabilityErrors"] == []


def test_each_stop_alerts_staff_and_page_counts_down(kitchen, visit):
    page = visit(kitchen)
    page.evaluate(SPY)
    page.click("#headline")
    expect(page.locator("#head .sound")).to_have_text("Sound: on")
    copy_recipe(kitchen, "slow", title="Calzone", prep_ms=600_000)
    kitchen.put("/v1/orders/slow", {"items": ["slow"]})
    wait_for(page, "brigade.store.open?.some(order => order.id === 'slow' && order.pizzas[0].state === 'PREPPING')")
    tones = page.evaluate("alerts.tones")
    kitchen.ask("/v1/kitchen/hold", {"actor": "Maria"})
    wait_for(page, f"alerts.tones > {tones} && alerts.notes.some(note => note.startsWith('Stopped by admin: Maria.'))")
    countdown, body = re.compile(r"\d+:\d\duntil the pizza is lost"), page.locator("body")
    expect(body).to_contain_text(countdown)
    expect(body).not_to_contain_text(countdown.search(body.text_content())[0])
    shoot(page, "hold-countdown")
    # The page has not seen the kitchen run since the first stop.
    kitchen.ask("/v1/kitchen/hold", {"actor": "Bob"})
    wait_for(page, "alerts.notes.some(note => note.includes('Bob'))")
