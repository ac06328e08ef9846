"""No screen shortens or hides an allergen, a removal or a note."""

import json
from pathlib import Path

import pytest
from inspection import PHONE, TABLET, TEXTS, inspect
from pages import show, wait_for, wait_for_redraw, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe

ALLERGENS = [key.removeprefix("allergen.") for key in TEXTS if key.startswith("allergen.")]
TITLES = ["Satay", "Frutti di Mare", "Quattro Stagioni", "Walnuss & Birne", "Tiramisu"]
# Longer than an instruction to a device can be. An allergy in it would raise a question and block the order.
NOTE = "BIRTHDAY. " + "Please ring twice at the back door, and don't leave it on the steps. " * 8 + "THANK YOU."
LOCALES = {"en": "en-US", "de": "de-DE"}

# Returns the words in an element that are not cut off by any box around them, or by the sides of the screen.
READ_VISIBLE_WORDS = """(root, mustFitScreen) => {
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT), words = [];
    const contains = (outer, box) => box.left >= outer.left - 1 && box.right <= outer.right + 1
        && box.top >= outer.top - 1 && box.bottom <= outer.bottom + 1;
    const screen = { left: 0, right: innerWidth, top: -scrollY, bottom: mustFitScreen ? innerHeight : 1e9 };
    while (walker.nextNode()) {
        const clips = [screen];
        for (let e = walker.currentNode.parentElement; e !== document.documentElement; e = e.parentElement) {
            if (getComputedStyle(e).overflow !== "visible") clips.push(e.getBoundingClientRect());
        }
        for (const word of walker.currentNode.data.matchAll(/\\S+/g)) {
            const range = new Range();
            range.setStart(walker.currentNode, word.index);
            range.setEnd(walker.currentNode, word.index + word[0].length);
            const box = range.getBoundingClientRect();
            if (box.height >= 11 && clips.every(clip => contains(clip, box))) words.push(word[0]);
        }
    }
    return words.join(" ");
}"""


@pytest.fixture
def kitchen(start_kitchen):
    """A kitchen whose own order has left, and whose five dishes have all 14 allergens each."""
    kitchen = start_kitchen(orders=0, speed=20, closed=False)
    wait_until("the first orders are done", lambda: kitchen.get("/v1/kitchen")["open_orders"] == 0)
    for order in kitchen.get("/v1/orders?status=READY")["items"]:
        kitchen.ask(f"/v1/orders/{order['id']}/collection", {})
    options = {"zwiebeln": {"title": "Rote Zwiebeln"}, "walnusse": {"title": "Walnüsse"}}
    sizes = {"gross": {"title": "Groß", "uses_pct": 150}}
    for n, title in enumerate(TITLES[:4]):
        changes = {"window_ms": 1_800_000, "options": options, "sizes": sizes}
        copy_recipe(kitchen, f"dish{n}", title=title, allergens=ALLERGENS, **changes)
    kitchen.put("/v1/recipes/dish4", {"kind": "side", "title": TITLES[4], "allergens": ALLERGENS})
    return kitchen


def place_order(kitchen, count):
    choices = [{"id": "walnusse", "part": "left"}, {"id": "zwiebeln", "quantity": 0}]
    first = {"recipe": "dish0", "size": "gross", "options": choices, "note": "well done"}
    items = [first, *(f"dish{n}" for n in range(1, count))]
    allergy = {"avoid_allergens": ["sesame"], "accept_allergen_conflicts": True}
    return kitchen.put("/v1/orders/long", {"items": items, "note": NOTE, **allergy})


def check_ticket(page, language, number, titles, name):
    assert len(ALLERGENS) == 14
    texts = json.loads((Path(__file__).parents[3] / f"assets/text/{language}.json").read_text(encoding="utf-8"))
    allergens = ", ".join(texts[f"allergen.{tag}"] for tag in ALLERGENS)
    choices = [texts["item.without"].format(name="Rote Zwiebeln"), texts["item.left"].format(name="Walnüsse")]
    band = texts["ticket.allergy"].format(allergens=texts["allergen.sesame"])
    wanted = [f"#{number}", band, *titles, "Groß", *choices, "well done", NOTE]
    # Guests can read the wall.
    hidden = [band, "well done", NOTE] if name == "wall" else []
    for width, height in [PHONE, TABLET]:
        page.set_viewport_size({"width": width, "height": height})
        wait_for_redraw(page)
        # Nobody can scroll a screen on the wall.
        ticket = page.locator(":is(.face, .card, #pizza):has(.ticket-body):visible")
        shown = ticket.evaluate(READ_VISIBLE_WORDS, name == "wall" and width > 1000)
        wrong = [part for part in wanted if (part in shown) == (part in hidden)]
        assert (wrong, shown.count(allergens)) == ([], len(titles)), f"{name} at {width} px shows {shown}"
    inspect(page, f"ticket-{name}-{language}", sizes=(PHONE, TABLET), schemes=("light",), is_whole=True)


def test_ready_order_is_whole_on_page_tablet_and_wall(kitchen, visit):
    number = place_order(kitchen, 5)["daily_number"]
    for language, locale in LOCALES.items():
        page = visit(kitchen, locale=locale)
        for view in ["whole", "tablet", "wall"]:
            show(page, view)
            expect(page.locator(":is(#ready, #wall) .ticket-body:visible")).to_have_count(1)
            check_ticket(page, language, number, TITLES, view)
        page.close()


def test_stand_in_sees_titles_allergens_and_whole_note(kitchen, new_page):
    with kitchen.person("ann") as address:
        page = new_page()
        page.goto(address)
        expect(page.locator("#light")).to_have_text("Connected")
        for robot in kitchen.get("/v1/devices?kind=robot.after_oven")["items"]:
            if robot["id"] != "ann":
                kitchen.ask(f"/v1/devices/{robot['id']}/drain", {"actor": "test", "reason": "a person is here"})
        page.keyboard.press("s")
        wait_until("the person is ready", lambda: kitchen.get("/v1/devices/ann")["mode"] == "AUTOMATIC")
        # The task must last until all screenshots are taken.
        slow = kitchen.get("/v1/recipes/dish0") | {"finish_ms": 600_000, "transfer_ms": 5_000}
        del slow["id"], slow["version"]
        kitchen.put("/v1/recipes/dish0", slow)
        number = place_order(kitchen, 1)["daily_number"]
        for act, state, key in [("unload", "WAITING", "s"), ("unload", "RUNNING", "d"), ("finish", "WAITING", "s")]:
            wait_for(page, f"brigade.desk.task?.act === '{act}' && brigade.desk.task.state === '{state}'")
            wait_for(page, "!document.querySelector('#buttons button').disabled")
            page.keyboard.press(key)
        wait_for(page, "brigade.desk.task?.state === 'RUNNING'")
        for language in LOCALES:
            page.evaluate("language => localStorage.setItem('language', language)", language)
            page.reload()
            wait_for(page, "globalThis.brigade?.desk?.task?.is_ticket_whole")
            check_ticket(page, language, number, TITLES[:1], "stand-in")
            page.evaluate("scrollTo(0, 0)")
            expect(page.locator("#clock")).to_be_in_viewport(ratio=1)
