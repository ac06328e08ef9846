"""Runs a kitchen as its owner would, without a terminal: owner.py PROGRAM FOLDER.

It stores screenshots in FOLDER, and prints the picture's frame rate. Only `make bench-page` enforces the rate.
"""

import json
import os
import sys

import design
from browser import Browser
from kitchen import Kitchen

FRAMES_PER_S_MIN = 30
SIZES = ["Mini", "Small", "Medium", "Large", "Family"]
NAMES = ["Margherita", "Funghi", "Diavola", "Quattro Formaggi", "Tonno", "Prosciutto", "Bufala", "Verdure"]
DRINKS = ["Cola", "Lemonade", "Still water", "Sparkling water", "Apple juice", "Iced tea"]

COUNT_FRAMES = """new Promise(done => {
    const begun = performance.now();
    let frames = 0;
    const count = now => now - begun < 10_000 ? (frames++, requestAnimationFrame(count)) : done(frames / 10);
    requestAnimationFrame(count);
})"""


def write_menu(path):
    """Writes 32 pizzas in five sizes and six drinks, as a German spreadsheet program saves them."""
    rows = [["Name", "Kind", "Category", "Price", *SIZES, "Allergens", "Bake"]]
    rows += [["Olives", "topping", "", "1,20"], ["Anchovies", "topping", "", "1,50", *[""] * 5, "fish"]]
    for category in ["Classic", "Bianca", "Piccante", "Rustica"]:
        for n, name in enumerate(NAMES):
            title = name if category == "Classic" else f"{name} {category}"
            prices = [f"{6 + n % 3 + 2 * size},50" for size in range(len(SIZES))]
            rows.append([title, "pizza", category, "", *prices, "gluten, milk", "10 s"])
    rows += [[name, "side", "Drinks", "2,50"] for name in DRINKS]
    with open(path, "w", encoding="utf-8-sig", newline="") as file:
        file.writelines(";".join(row) + "\r\n" for row in rows)


def wait_for_text(browser, selector, text, limit_s=30):
    shown = f"document.querySelector({json.dumps(selector)}).textContent"
    browser.wait_for(f"{selector} shows {text}", f"{shown}.includes({json.dumps(text)})", limit_s)


def enter(browser, selector, value):
    field = f"Object.assign(document.querySelector({json.dumps(selector)}), {{ value: {json.dumps(value)} }})"
    browser.wait_for(selector, f"['input', 'change'].forEach(name => {field}.dispatchEvent(new Event(name))), true")
    browser.wait_for_redraw()


def save_preview(browser):
    browser.run("document.querySelector('.menu-preview [name=confirm]')?.click()")
    browser.click(".menu-preview .main:enabled")
    browser.wait_for("the editor", "document.querySelector('.editor .entry') !== null")


def import_menu(browser, kitchen, folder):
    path = os.path.abspath(f"{folder}/menu.csv")
    write_menu(path)
    browser.show("menu")
    browser.wait_for("the editor", "document.querySelector('.editor [type=file]') !== null")
    field = browser.call("Runtime.evaluate", expression="document.querySelector('.editor [type=file]')")["result"]
    browser.call("DOM.setFileInputFiles", files=[path], objectId=field["objectId"])
    wait_for_text(browser, ".menu-preview", "leaves a pizza raw")
    assert not browser.run("document.querySelector('.menu-preview').checkValidity()"), "warnings need confirmation"
    design.inspect(browser, folder, "import")
    save_preview(browser)
    menu = kitchen.get("/v1/menu/document")["menu"]
    assert (len(menu["dishes"]), len(menu["dishes"]["quattro-formaggi"]["sizes"])) == (38, 5), menu
    design.inspect(browser, folder, "editor")


def change_topping(browser, kitchen):
    browser.click(".editor [name=options]")
    browser.click(".entries [data-id=olives]")
    browser.wait_for("the topping", "document.querySelector('.entries [aria-current=true]').dataset.id === 'olives'")
    enter(browser, ".entry [name=surcharge]", "1.80")
    browser.click(".editor [name=check]")
    wait_for_text(browser, ".menu-preview", "1.80")
    save_preview(browser)
    pizzas = [dish for dish in kitchen.get("/v1/menu")["items"] if "kind" not in dish]
    assert [pizza["options"]["olives"]["surcharge"] for pizza in pizzas] == [180] * 32


def save_form(browser, name):
    browser.click(f"form[name='{name}'] .main:enabled")
    browser.wait_for(
        "the form is saved", f"document.querySelector(`form[name='{name}'] [role=status].good`).textContent"
    )


def set_up(browser, kitchen, folder):
    browser.show("setup")
    enter(browser, "#setup [data-id=cola]", "24")
    enter(browser, "#setup [name=oven_cleaning_ms]", "8")
    for name in ["stock.title", "settings.title"]:
        save_form(browser, name)
    assert {item["id"]: item["level"] for item in kitchen.get("/v1/ingredients")["items"]}["cola"] == 24
    assert kitchen.get("/v1/kitchen/settings")["oven_cleaning_ms"] == 8 * 3_600_000
    browser.click("#setup [name=always]")
    design.inspect(browser, folder, "setup")
    save_form(browser, "office.hours")
    assert kitchen.get("/v1/kitchen/hours")["hours"]["weekly"]
    kitchen.ask("/v1/kitchen/hours", method="DELETE")


def order_and_hand_out(browser, kitchen, folder):
    browser.show("counter")
    for search, count in [("formaggi bianca", 1), ("cola", 2)]:
        enter(browser, ".finder input", search)
        browser.wait_for("one dish", "document.querySelectorAll('.dish').length === 1")
        for _ in range(count):
            browser.click(".dish")
    enter(browser, ".finder input", "")
    enter(browser, ".cart select", "large")
    browser.click(".cart .wishes")
    enter(browser, ".cart [aria-label=Olives]", "1")
    enter(browser, ".cart [aria-label^='Olives:']", "left")
    wait_for_text(browser, ".counter .main", "18.40")
    design.inspect(browser, folder, "long-counter")
    browser.click(".counter .main")
    browser.wait_for("the receipt", "document.querySelector('.receipt h3') !== null")
    order = kitchen.get("/v1/orders?limit=1")["items"][0]
    wait_for_text(browser, ".receipt h3", str(order["daily_number"]))
    browser.show("whole")
    card = "[...document.querySelectorAll('.ticket')].find(card => /2.*Cola/.test(card.textContent))"
    browser.wait_for("the card lists the drinks", f"{card} !== undefined", 180)
    assert order["id"] not in browser.run("document.body.innerText")
    browser.shoot(f"{folder}/hand-out.png")
    browser.wait_for("the card", f"{card}.querySelector('.handout').click(), true")
    browser.wait_for("the order is handed out", f"{card} === undefined")
    assert kitchen.get(f"/v1/orders/{order['id']}")["status"] == "COLLECTED"


def check_picture(browser, kitchen, folder):
    """The picture must be above the fold, follow a failover, and stand still without data."""
    for n in range(12):
        kitchen.put(f"/v1/orders/web-{n}", {"items": ["margherita", "funghi"]})
    browser.wait_for("a pizza is in an oven", "document.querySelector('#picture .pizza[data-at^=oven]') !== null", 90)
    design.inspect(browser, folder, "picture")
    browser.size(1280, 800)
    assert browser.run("document.getElementById('picture').getBoundingClientRect().bottom") <= 800
    leader = kitchen.in_charge()
    kitchen.kill(f"node{leader}.toml")
    leads = "document.querySelector('#picture .replica[data-leads]:not([data-leads=false])').textContent"
    browser.wait_for("another replica is in charge", f"!{leads}.includes('{leader}')")
    wait_for_text(browser, "#demo", "0 lost")
    browser.show("wall")
    design.inspect(browser, folder, "picture-wall")
    browser.show("whole")
    others = [node for node in kitchen.apis if node != leader]
    with kitchen.stopped(others[0]), kitchen.stopped(others[1]):
        browser.wait_for("the picture stands still", "document.querySelector('#picture .scene.stale') !== null")


def check_layouts(program, folder):
    for name, part in [("one-arm", "pass"), ("topping-line", "oven1"), ("two-cells", "oven2")]:
        with Kitchen(program, closed=False, options=["--line", name]) as kitchen, Browser(1280, 800) as browser:
            browser.open(kitchen.apis[1])
            browser.wait_for(f"a pizza is in {part}", f"document.querySelector('.pizza[data-at={part}]') !== null", 120)
            design.inspect(browser, folder, name)
            assert not browser.faults, browser.faults


def measure_frames(program, folder):
    line, kinds = f"{folder}/large-line.toml", ["robot.before_oven"] * 15 + ["oven"] * 20 + ["robot.after_oven"] * 15
    with open(line, "w", encoding="utf-8") as file:
        file.write("kitchen = 'demo'\nbrokers = ['mqtt://127.0.0.1:1883']\n")
        file.writelines(
            f"[[device]]\nid = '{kind.split('.')[0]}{n}'\nkind = '{kind}'\n" for n, kind in enumerate(kinds)
        )
    with Kitchen(program, closed=False, options=["--line", line]) as kitchen, Browser(1920, 1080) as browser:
        browser.open(f"{kitchen.apis[1]}/#wall")
        browser.wait_for("pizzas are on the line", "document.querySelectorAll('.pizza[data-at^=oven]').length > 2", 90)
        frames = browser.run(COUNT_FRAMES)
        browser.shoot(f"{folder}/picture-large.png")
        print(f"picture: {frames:.0f} frames/s with {len(kitchen.get('/v1/devices')['items'])} devices")
        assert frames >= FRAMES_PER_S_MIN or not os.environ.get("PAGE_TIMED")


def main(program, folder):
    os.makedirs(folder, exist_ok=True)
    with Kitchen(program, orders=0, closed=False) as kitchen, Browser() as browser:
        browser.open(kitchen.apis[1])
        browser.wait_for("the page is live", "globalThis.brigade?.link.state === 'live'")
        import_menu(browser, kitchen, folder)
        change_topping(browser, kitchen)
        set_up(browser, kitchen, folder)
        order_and_hand_out(browser, kitchen, folder)
        check_picture(browser, kitchen, folder)
        assert not browser.faults, browser.faults
    check_layouts(program, folder)
    measure_frames(program, folder)
    assert not design.findings, design.findings


if __name__ == "__main__":
    main(*sys.argv[1:])
