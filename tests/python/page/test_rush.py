"""The right box reaches the right guest, also in a rush."""

import os
import random
import re
from pathlib import Path

from inspection import inspect
from pages import shoot, submit_dialog, wait_until
from playwright.sync_api import expect
from printer import Printer, scan_label

TABLET = {"width": 1024, "height": 768}
# The time between a person's look at a ticket and the tap.
REACTION_MS = 300
# The page guards a tap for this long after a change. On a busy machine, the browser may get the tap later.
SETTLE_MS = 600
WATCH_PRESSES = "addEventListener('pointerdown', event => { window.pressedAt = event.timeStamp }, true)"
LIST_TARGETS = """() => [...document.querySelectorAll(".handout")].map(button => {
    const { x, y } = button.getBoundingClientRect();
    return { x: x + 30, y: y + 30, text: button.innerText, seenAt: performance.now(), button };
}).filter(({ x, y, button }) => button.contains(document.elementFromPoint(x, y)))
    .map(({ button, ...target }) => target)"""


def configure(kitchen, **changes):
    kitchen.put("/v1/kitchen/settings", kitchen.get("/v1/kitchen/settings") | changes)


def place_orders(kitchen, count):
    for n in range(count):
        where = [{"destination": "pickup"}, {"destination": "delivery"}, {"table": str(n)}][n % 3]
        guest = {"guest_name": f"guest-{n}", "phone": f"+49 171 555{n:04}", "note": "^XZ~JR" * (n == 0)}
        kitchen.put(f"/v1/orders/guest-{n}", {"items": ["margherita"], **guest, **where})


def list_guests(kitchen, status):
    return kitchen.get(f"/v1/orders?status={status}&search=guest&limit=100")["items"]


class Hand:
    """Aims at a ready ticket, and taps that spot a moment later."""

    def __init__(self, page):
        self.page, self.random, self.sent = page, random.Random(1), []
        self.ignored = self.judged = 0
        page.on("request", lambda request: self.sent.extend(re.findall(r"/orders/([\w-]+)/collection$", request.url)))
        page.evaluate(WATCH_PRESSES)

    def tap(self):
        targets = [target for target in self.page.evaluate(LIST_TARGETS) if "guest-" in target["text"]]
        target, before = self.random.choice(targets or [None]), set(self.sent)
        self.page.wait_for_timeout(REACTION_MS)
        if target:
            self.page.mouse.click(target["x"], target["y"])
            self.page.evaluate("new Promise(requestAnimationFrame)")
            if self.page.locator("#dialog[open]", has_text="^XZ").count():
                submit_dialog(self.page)
            self.page.keyboard.press("Escape")
            # A hand that a busy machine has delayed for longer may rightly hit a newer button.
            if self.page.evaluate("window.pressedAt") - target["seenAt"] < SETTLE_MS:
                assert set(self.sent) - before <= set(re.findall(r"guest-\d+", target["text"]))
                self.judged += 1
            self.ignored += set(self.sent) == before

    def tap_until(self, what, condition):
        wait_until(what, lambda: self.tap() or condition())


def test_each_box_gets_label_and_no_tap_goes_astray(start_kitchen, visit):
    kitchen = start_kitchen(orders=0, speed=15)
    kitchen.wait_for_own_order()
    with Printer(fails_after=8) as printer:
        configure(kitchen, label_printer=printer.address)
        place_orders(kitchen, 60)
        page = visit(kitchen, "tablet", **TABLET)
        hand = Hand(page)
        hand.tap_until("the printer's failure", lambda: "printer" in page.inner_text("#headline"))
        shoot(page, "rush-printer-away")
        kitchen.kill(f"node{kitchen.in_charge()}.toml")
        hand.tap_until("half of the orders", lambda: len(set(hand.sent)) >= 30)
        shoot(page, "rush-leader-killed")
        printer.lacks_paper = True
        printer.switch_on()
        hand.tap_until("the lack of paper", lambda: "paper" in str(kitchen.get("/v1/problems")))
        assert len(printer.labels) == 8
        printer.lacks_paper = False
        hand.tap_until("all hand-outs", lambda: len(list_guests(kitchen, "collected")) == 60)
        check_labels(printer, list_guests(kitchen, "collected"))
    print(f"{hand.judged} taps were judged, and {hand.ignored} were ignored")
    assert hand.judged >= 30
    page.click(".hand-outs")
    inspect(page, "rush-hand-outs")
    page.locator("#hand-outs .found button").nth(4).click()
    wait_until("the recall", lambda: len(list_guests(kitchen, "collected")) == 59)


def check_labels(printer, orders):
    codes, packed = [], {f"{order['id']}/{pizza['id']}" for order in orders for pizza in order["pizzas"]}

    def are_all_printed():
        for label in printer.labels[len(codes) :]:
            codes.append(scan_label(label, Path(os.environ["SCREENSHOTS"], f"label-{min(len(codes), 9)}.pbm")))
        return packed <= set(codes)

    wait_until("all labels", are_all_printed)
    assert codes[7] == codes[8] and printer.labels[7] != printer.labels[8], "the second is a marked copy"
    assert len(set(codes)) == len(codes) - 1


def test_last_of_400_open_orders_is_found(start_kitchen, visit):
    kitchen = start_kitchen(orders=0, speed=2)
    configure(kitchen, open_pizzas_max=1_000)
    place_orders(kitchen, 400)
    page = visit(kitchen, "tablet", **TABLET)
    page.click("button.find")
    for words in ["guest-399", "0171 5550398", str(kitchen.get("/v1/orders/guest-397")["daily_number"])]:
        page.fill("#finder input", words)
        expect(page.locator("#finder .found > *")).to_have_count(1)
        expect(page.locator("#finder .found button")).to_contain_text("guest-39")
    inspect(page, "finder")
    page.click("#finder .found button")
    expect(page.locator("#order[open]")).to_contain_text("+49 171 5550397")
    inspect(page, "found-order")
    expect(page.locator("#order[open]").get_by_role("button", name="Cancel")).to_be_enabled()


def test_head_office_finds_order_and_erases_its_guest(chain, page):
    order = {"items": ["margherita"], "guest_name": "Zoë Müller", "destination": "delivery", "phone": "030 123456"}
    order["kitchen"] = "kitchen1"
    wait_until("a menu", lambda: chain.call("GET", "/v1/menu")["items"])
    chain.call("PUT", "/v1/orders/web-1", order)
    chain.call("POST", "/v1/orders/web-1/cancellation", {})
    wait_until("the end", lambda: chain.call("GET", "/v1/orders/web-1")["status"] == "CANCELLED")
    page.goto(chain.page_url)
    page.click("button.find")
    page.fill("#finder input", "muller")
    page.locator("#finder .found button", has_text="Müller").click()
    dialog = page.locator("#office-order")
    inspect(page, "office-order")
    dialog.locator("button.bad").click()
    dialog.locator("button.danger").click()
    expect(dialog).not_to_contain_text("123456")
    assert chain.call("GET", "/v1/orders?search=muller")["items"] == []
