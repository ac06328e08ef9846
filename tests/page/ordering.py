"""Checks the actions that must be quick: stopping the kitchen, and taking an order that its guest can follow."""

import re
import time

import design
import extras


def fill(name, value):
    return f"document.querySelector('[name={name}]').value = '{value}'"


def check_hold_all(browser, kitchen, folder):
    """One press must stop the kitchen. A name given afterwards becomes the owner of the hold, and a blank name must not end it."""
    for name, owner in [(" ", "admin"), ("Maria", "admin: Maria")]:
        kitchen.ask("/v1/kitchen/resume", {})
        browser.wait_for("the kitchen runs", "brigade.store.kitchen.held_zones.length === 0")
        browser.click("#controls .danger")
        browser.wait_for("the dialog asks for a name", "document.getElementById('dialog').open")
        assert kitchen.get("/v1/kitchen")["held_zones"] == [""]
        browser.wait_for("the headline", "document.getElementById('headline').textContent.startsWith('Stopped by')")
        browser.shoot(f"{folder}/hold-all.png")
        browser.run(f"{fill('actor', name)}; {fill('reason', 'strange noise')}; document.querySelector('#dialog [type=submit]').click()")
        browser.wait_for("the dialog closes", "!document.getElementById('dialog').open")
        assert [hold["owner"] for hold in kitchen.get("/v1/kitchen")["holds"]] == [owner]
    browser.wait_for("the headline", "document.getElementById('headline').textContent.startsWith('Stopped by admin: Maria: strange noise.')")
    kitchen.ask("/v1/kitchen/resume", {"actor": "Maria"})


def check_counter_and_guest(browser, kitchen, folder):
    """Orders at the counter, and follows the guest's link. The guest's page must continue after its replica, the leader, is killed."""
    leader = kitchen.in_charge()
    browser.open("about:blank")
    browser.open(f"{kitchen.apis[leader]}/#counter")
    browser.wait_for("the menu", "document.querySelector('.dish') !== null")
    browser.run("[...document.querySelectorAll('.dish')].slice(0, 2).forEach(dish => dish.click())")
    browser.wait_for("the cart", "document.querySelectorAll('.cart li').length === 2")
    assert browser.run("[...document.querySelectorAll('.chosen:not([hidden])')].map(e => e.textContent)") == ["1 ×", "1 ×"]
    browser.run("Object.assign(document.querySelector('.cart select'), { value: 'large' }).dispatchEvent(new Event('change'))")
    browser.wait_for("the total", "document.querySelector('.counter .main').textContent.includes('22.50')")
    browser.run(fill("guest_name", "Zoë"))
    design.inspect(browser, folder, "counter")
    browser.run("document.querySelector('.counter .main').click()")
    browser.wait_for("the receipt", "document.querySelector('.receipt a') !== null")
    assert "22.50" in browser.run("document.querySelector('.receipt').textContent")
    browser.shoot(f"{folder}/receipt.png")
    order = kitchen.get("/v1/orders?limit=1")["items"][0]
    assert (order["guest_name"], order["items"][0]["size"], len(order["items"])) == ("Zoë", "large", 2), order
    prices = browser.run("import('./page/words.js').then(words => ['HUF', 'IDR', 'IQD', 'JPY'].map(code => words.formatPrice(320000, code)))")
    assert [re.search(r"[\d,]+", price)[0] for price in prices] == ["3,200", "3,200", "320", "320,000"], prices
    # This is the link as a messenger passes it on.
    browser.open(extras.scan_code(f"{folder}/receipt.png").replace("~", "%7E") + ").")
    browser.wait_for("the oven", "/^In the oven.*Ready at about/.test(document.querySelector('h2')?.textContent + document.querySelector('.time')?.textContent)", 90)
    browser.shoot(f"{folder}/guest-oven.png")
    kitchen.kill(f"node{leader}.toml")
    begun = time.monotonic()
    browser.wait_for("the order is ready", "document.querySelector('h2').textContent === 'Ready'", 120)
    print(f"the guest's page lost its replica, and showed the order as ready {time.monotonic() - begun:.0f} s later")
    design.inspect(browser, folder, "guest")
    assert not browser.faults, set(browser.faults)
