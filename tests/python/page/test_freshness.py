"""A screen shows what the kitchen has now, and no save overwrites another person's."""

import os
import random
import re
from datetime import UTC, datetime, timedelta

import pytest
from inspection import TABLET, inspect
from pages import IS_LIVE, open_order, scan_code, shoot, show, wait_for, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe

HOURS = "form[name='office.hours']"
DAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
GUEST = {"guest_name": "Zoë", "phone": "0171 2345678", "note": "Ring twice"}


@pytest.fixture
def kitchen(start_kitchen):
    kitchen = start_kitchen(orders=0, speed=40)
    kitchen.wait_for_own_order()
    return kitchen


def write_time(**ahead):
    return (datetime.now(UTC) + timedelta(**ahead)).isoformat()


def set_price(kitchen, amount):
    recipe = kitchen.get("/v1/recipes/margherita")
    kitchen.put("/v1/recipes/margherita", recipe | {"price": {"amount": amount, "currency": "EUR"}})


def read_order(kitchen, order):
    return kitchen.get(f"/v1/orders/{order}")


def cook(kitchen, order, **fields):
    kitchen.put(f"/v1/orders/{order}", {"items": ["margherita"]} | fields)
    wait_until("the order is ready", lambda: read_order(kitchen, order)["status"] == "READY")


def add_dish(page, title):
    page.locator(".dish", has_text=title).first.click()


def test_half_taken_order_survives_and_is_cleared_as_a_whole(kitchen, visit):
    kitchen.put("/v1/orders/later", {"items": ["funghi"], "ready_at": write_time(days=2), "guest_name": "Other"})
    page = visit(kitchen, "counter")
    add_dish(page, "Diavola")
    page.click(".allergy-button")
    page.get_by_role("button", name="peanuts").click()
    page.select_option("[name=destination]", "table")
    typed = GUEST | {"table": "4", "time": "23:59"}
    for name, value in typed.items():
        page.fill(f".basket [name={name}]", value)
    page.press(".basket [name=guest_name]", "Enter")

    def expect_draft():
        for name, value in (typed | {"destination": "table"}).items():
            expect(page.locator(f".basket [name={name}]")).to_have_value(value)
        expect(page.locator(".basket")).to_contain_text(re.compile("ALLERGY: peanuts.*Diavola"))

    show(page, "whole")
    open_order(page, "#later .ticket").locator(".edit").click()
    page.locator(".changing").get_by_role("button", name="Cancel").click()
    show(page, "counter")
    expect_draft()
    page.reload()
    expect_draft()
    assert kitchen.get("/v1/orders?search=Zoe")["items"] == [], "Enter has placed the order"
    page.get_by_role("button", name="Discard").click()
    for _ in range(2):
        expect(page.locator(".basket [name=guest_name]")).to_have_value("")
        expect(page.locator(".basket :is(li, .allergy-band)")).to_have_count(0)
        page.reload()


@pytest.mark.parametrize("is_menu_late", [False, True])
def test_order_is_placed_at_the_price_shown_or_the_screen_asks(kitchen, visit, is_menu_late):
    set_price(kitchen, 1100)
    page = visit(kitchen, "counter", width=1024, height=768)
    add_dish(page, "Margherita")
    expect(page.locator(".counter .main")).to_contain_text("11.00")
    if is_menu_late:
        page.route("**/v1/menu?*", lambda route: route.abort())
    set_price(kitchen, 1400)
    if is_menu_late:
        page.click(".counter .main")
    expect(page.locator(".repriced")).to_contain_text(re.compile("11.00.*14.00"))
    expect(page.locator(".counter .main")).to_be_disabled()
    assert len(kitchen.get("/v1/orders?status=all")["items"]) == 2
    shoot(page, "repriced")
    page.get_by_role("button", name="The guest agrees").click()
    page.click(".counter .main")
    expect(page.locator(".receipt")).to_contain_text("14.00")


def test_receipt_and_guest_page_follow_their_order(kitchen, visit, new_page):
    page, guest = visit(kitchen, "counter"), new_page()
    add_dish(page, "Margherita")
    page.fill("[name=guest_name]", "Zoë")
    page.click(".counter .main")
    expect(page.locator(".receipt")).to_contain_text("Ready")
    path = f"/v1/orders/{kitchen.get('/v1/orders?search=zoe')['items'][0]['id']}"
    kitchen.ask(f"{path}/collection", {})
    guest.goto(page.locator(".receipt a").get_attribute("href"))
    expect(guest.locator("h2")).to_contain_text("Enjoy")
    kitchen.ask(f"{path}/collection/undo", {})
    expect(guest.locator("h2")).to_have_text("Ready")
    kitchen.ask(f"{path}/collection", {})
    kitchen.ask(f"{path}/erasure", {})
    expect(page.locator(".receipt")).not_to_contain_text("Zoë")


def test_view_that_failed_to_load_returns_by_itself(kitchen, visit):
    page = visit(kitchen)
    page.route("**/counter/form.js", lambda route: route.abort(), times=1)
    page.evaluate("location.hash = 'counter'")
    expect(page.locator(".dish").first).to_be_visible()


def test_tap_through_closing_dialog_hands_nothing_out(kitchen, visit):
    cook(kitchen, "ready")
    page = visit(kitchen, "tablet", width=1024, height=768)
    face = page.locator(".handout").last
    expect(face).to_be_enabled()
    page.click(".find")
    # The tap follows within one task, so that the test needs no luck.
    face.evaluate("""async face => {
        document.getElementById("finder").close();
        await Promise.resolve();
        face.dispatchEvent(new PointerEvent("pointerdown", { bubbles: true }));
        window.wasTaken = face.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true, detail: 1 }));
    }""")
    assert page.evaluate("wasTaken") is False
    face.click()
    expect(page.locator("#undo button")).to_be_visible()


def test_two_tablets_keep_both_changes_of_hours_and_settings(kitchen, visit):
    kitchen.put("/v1/kitchen/hours", {"weekly": {day: ["00:00-24:00"] for day in DAYS}})
    first, second = (visit(kitchen, "setup", width=1024, height=768) for _ in range(2))
    second.get_by_label("Monday: opens").fill("00:01")
    second.fill("[name=remakes_max]", "7")
    first.get_by_role("button", name="Add a holiday").click()
    first.fill(f"{HOURS} [type=date]", "2037-12-25")
    first.fill("[name=promise_ms]", "41")
    for name, others in [("office.hours", "2037-12-25: closed"), ("settings.title", "41 min")]:
        form = f"form[name='{name}']"
        for page, outcome in [(first, "Saved."), (second, others), (second, "Saved.")]:
            page.click(f"{form} [type=submit]")
            expect(page.locator(f"{form} [role=status]")).to_contain_text(outcome)
            if outcome == others:
                shoot(page, f"outdated-{name}")
    hours, settings = kitchen.get("/v1/kitchen/hours")["hours"], kitchen.get("/v1/kitchen/settings")
    assert (hours["weekly"]["mon"], hours["exceptions"]) == (["00:01-24:00"], {"2037-12-25": []})
    assert (settings["promise_ms"], settings["remakes_max"]) == (41 * 60_000, 7)
    expect(first.get_by_label("Monday: opens")).to_have_value("00:01")


def test_change_of_order_keeps_dishes_of_both_screens(kitchen, visit):
    kitchen.put("/v1/orders/later", {"items": ["funghi"], "ready_at": write_time(days=2)})
    page = visit(kitchen)
    open_order(page, "#later .ticket").locator(".edit").click()
    add_dish(page, "Diavola")
    kitchen.put("/v1/orders/later/items", {"items": ["funghi", "margherita"]})
    expect(page.locator(".changing [role=alert]")).to_contain_text("Funghi, Margherita")
    page.click(".changing .main")
    wait_until("three dishes", lambda: len(read_order(kitchen, "later")["items"]) == 3)


@pytest.mark.parametrize("locale", ["en-US", "de-DE"])
def test_ready_order_shows_total_and_code_and_is_corrected(kitchen, visit, locale):
    set_price(kitchen, 1100)
    cook(kitchen, "pickup", guest_name="Zoe Müler", phone="030 1234")
    page = visit(kitchen, width=1024, height=768, locale=locale)
    ticket = page.locator(".ticket", has_text="Müler")
    expect(ticket).to_contain_text(re.compile("11[.,]00"))
    ticket.locator(".details").click()
    expect(page.locator("#order .qr")).to_be_visible()
    assert "#pickup/" in scan_code(shoot(page, f"pickup-{locale}"))
    assert page.locator("#order .erase").count() == 0
    inspect(page, f"pickup-{locale}", schemes=("light",))
    page.click("#order .correct")
    page.fill("#correction [name=guest_name]", "Zoe Müller")
    page.select_option("#correction [name=destination]", "table")
    page.fill("#correction [name=table]", "4")
    kitchen.ask("/v1/orders/pickup", {"contact": {"phone": "030 4321"}}, "PATCH")
    expect(page.locator("#correction [role=alert]")).to_contain_text("030 4321")
    inspect(page, f"correction-{locale}", schemes=("light",))
    page.click("#correction .main")
    expect(page.locator("#order-title")).to_contain_text("Müller")
    (order,) = kitchen.get("/v1/orders?search=mueller")["items"]
    assert (order["phone"], order["table"], order["status"]) == ("030 4321", "4", "READY")


def test_closed_kitchen_names_its_next_opening(kitchen, visit):
    day = write_time(days=3)[:10]
    kitchen.put("/v1/kitchen/hours", {"weekly": {}, "exceptions": {day: ["17:30-22:00"]}})
    page = visit(kitchen, "counter")
    expect(page.locator(".opens")).to_contain_text("17:30")
    add_dish(page, "Funghi")
    page.click(".counter .main")
    expect(page.locator(".basket [role=alert]")).to_contain_text(re.compile("closed.*17:30"))
    inspect(page, "closed-counter", sizes=(TABLET,), schemes=("light",))


def test_editor_reads_decimal_comma_and_refuses_second_dish_of_one_name(kitchen, visit):
    copy_recipe(kitchen, "twin", title="Twin")
    page = visit(kitchen, "menu")
    page.get_by_role("button", name="Twin").click()
    page.fill("[name=price]", "")
    page.locator("[name=price]").press_sequentially("2,80")
    expect(page.locator("[name=price]")).to_have_value("2.80")
    page.fill("[name=title]", "margherita")
    assert "has this name" in page.locator("[name=title]").evaluate("input => input.validationMessage")


class Shift:
    """Two screens and a shop, which act at random. `saved` has each value that the kitchen has acknowledged."""

    def __init__(self, kitchen, visit, seed):
        self.kitchen, self.chance, self.saved = kitchen, random.Random(seed), {}
        self.screens = [visit(kitchen) for _ in range(2)]

    def name_guest(self):
        return f"Guest{self.chance.randrange(10**6):06}"

    def find_ticket(self, page):
        name = self.chance.choice(sorted(self.saved))
        show(page, "whole")
        return name, page.locator("#later .ticket", has_text=name)

    def order_at_shop(self, _):
        name = self.name_guest()
        ready_at = write_time(days=2, hours=len(self.saved))
        self.kitchen.put(f"/v1/orders/{name}", {"items": ["funghi"], "guest_name": name, "ready_at": ready_at})
        self.saved[name] = {"items": 1, "phone": None}

    def order_at_counter(self, page):
        name = self.name_guest()
        show(page, "counter")
        add_dish(page, "Margherita")
        ready_at = write_time(days=3, hours=len(self.saved))
        for field, value in {"guest_name": name, "time": ready_at[11:16], "date": ready_at[:10]}.items():
            page.fill(f".basket [name={field}]", value)
        self.chance.choice([self.reload, self.change_leader, self.change_price])(page)
        self.saved[name] = {"items": 1, "phone": None}

        def is_placed():
            # A new price asks once, at any moment.
            page.evaluate("document.querySelector('.repriced button, .basket .main:enabled')?.click()")
            return page.locator(".receipt", has_text=name).count()

        wait_until("the receipt", is_placed)

    def add_to_order(self, page):
        name, ticket = self.find_ticket(page)
        ticket.locator(".face").click()
        page.click("#order .edit")
        add_dish(page, "Diavola")
        if self.chance.random() < 0.5:
            order = self.read(name)
            self.kitchen.put(f"/v1/orders/{order['id']}/items", {"items": [*order["items"], "funghi"]})
            self.saved[name]["items"] += 1
        self.saved[name]["items"] += 1
        expect(page.locator(".changing .cart li")).to_have_count(self.saved[name]["items"])
        page.click(".changing .main")
        expect(page.locator("body")).to_have_attribute("data-view", "whole")

    def correct_phone(self, page):
        name, ticket = self.find_ticket(page)
        self.saved[name]["phone"] = f"030 {self.chance.randrange(10**6)}"
        ticket.locator(".face").click()
        page.click("#order .correct")
        page.fill("#correction [name=phone]", self.saved[name]["phone"])
        page.click("#correction .main")
        expect(page.locator("#correction")).to_have_count(0)
        page.click("#order .close")

    def change_price(self, _):
        set_price(self.kitchen, self.chance.randrange(800, 1500))

    def change_leader(self, _):
        old = self.kitchen.in_charge()
        with self.kitchen.stopped(old):
            others = [api for node, api in self.kitchen.apis.items() if node != old]
            wait_until("another leader", lambda: self.kitchen.find_charge(others[0]) not in (None, old))
        wait_until("all nodes", lambda: all(map(self.kitchen.find_charge, self.kitchen.apis.values())))

    def reload(self, page):
        page.reload()
        wait_for(page, IS_LIVE)

    def read(self, name):
        (order,) = self.kitchen.get(f"/v1/orders?search={name}")["items"]
        return order

    def act(self):
        actions = [self.order_at_shop, self.order_at_counter, self.add_to_order, self.correct_phone]
        actions += [self.change_price, self.change_leader, self.reload]
        action = self.chance.choice(actions if self.saved else actions[:2])
        print(action.__name__)
        action(self.chance.choice(self.screens))


def test_screens_at_rest_show_what_a_new_one_would(kitchen, visit):
    seed = int(os.environ.get("PAGE_SEED", "1"))
    shift = Shift(kitchen, visit, seed)
    for _ in range(3):
        for _ in range(7):
            shift.act()
        fresh = visit(kitchen)
        for view, part in [("whole", "#later"), ("counter", ".dishes")]:
            for page in [fresh, *shift.screens]:
                show(page, view)
            expect(fresh.locator("#later .ticket")).to_have_count(len(shift.saved))
            expect(fresh.locator(f"{part} button").first).to_be_visible()
            for page in shift.screens:
                expect(page.locator(part)).to_have_text(fresh.locator(part).text_content())
        fresh.close()
        for name, saved in shift.saved.items():
            order = shift.read(name)
            assert {"items": len(order["items"]), "phone": order.get("phone")} == saved, f"PAGE_SEED={seed}"
