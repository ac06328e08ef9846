"""A guest's allergy, from the counter to the hand-out."""

import re
import time

import pytest
from inspection import PHONE, TABLET, inspect
from pages import accept_conflicts, confirm_dialog, fill_dialog, open_order, shoot, show, submit_dialog, wait_until
from playwright.sync_api import expect
from recipes import add_allergen_dishes, change_recipe, forget_law

WITH_WALNUTS = {"recipe": "roma", "options": [{"id": "walnuts"}]}

# Returns the number of rows of a picture that are mostly dark. A label's band has many, and plain text has none.
COUNT_DARK_ROWS = """async picture => {
    await picture.decode();
    const { naturalWidth: width, naturalHeight: height } = picture;
    const canvas = new OffscreenCanvas(width, height).getContext("2d");
    canvas.drawImage(picture, 0, 0);
    const countDark = y => canvas.getImageData(0, y, width, 1).data.filter((v, n) => n % 4 === 1 && v < 128).length;
    return Array.from({ length: height }, (_, y) => countDark(y)).filter(dark => dark > 0.6 * width).length;
}"""

# Returns the height of the text that is cut off, right after the first frame with less room.
NARROW_HEADLINE = """() => new Promise(done => requestAnimationFrame(() => {
    const headline = document.getElementById("headline"), channel = new MessageChannel();
    headline.style.marginRight = `${headline.clientWidth - 600}px`;
    channel.port1.onmessage = () => done(headline.scrollHeight - headline.clientHeight);
    channel.port2.postMessage(0);
}))"""


@pytest.fixture
def kitchen(kitchen):
    add_allergen_dishes(kitchen)
    return kitchen


def look(page, name):
    inspect(page, f"allergy-{name}", sizes=(TABLET,), schemes=("light",))
    inspect(page, f"allergy-{name}", sizes=(PHONE,), schemes=("dark",))
    assert not re.search(r"\b(safe|sicher)\b", page.inner_text("body"), re.IGNORECASE)


def find_dish(page, title):
    return page.locator(".dish", has_text=title)


def avoid(page, allergen):
    page.click(".allergy-button")
    page.click(f".allergy-picker [value={allergen}]")
    page.click(".allergy-button")
    expect(page.locator(".allergy-picker")).to_be_hidden()


def place(page, kitchen):
    page.click(".counter .main")
    expect(page.locator(".receipt")).to_be_visible()
    return kitchen.get("/v1/orders?limit=1")["items"][0]


def wait_for_status(kitchen, order, status):
    wait_until(f"{order} is {status}", lambda: kitchen.get(f"/v1/orders/{order}")["status"] == status)
    return kitchen.get(f"/v1/orders/{order}")


def cook(kitchen, name, items, **fields):
    kitchen.put(f"/v1/orders/{name}", {"items": items, "guest_name": name, **fields})
    wait_for_status(kitchen, name, "READY")


def test_nut_allergy_goes_from_counter_to_label(kitchen, visit, new_page):
    page = visit(kitchen, "counter")
    expect(find_dish(page, "Roma")).to_contain_text("gluten (wheat), milk")
    expect(find_dish(page, "Verde").locator(".soft")).to_have_text("allergens: ask staff")
    page.click(".allergy-button")
    expect(page.locator(".allergy-picker button")).to_have_count(14)
    page.click(".allergy-picker [value=nuts]")
    expect(page.locator(".allergy-picker")).to_contain_text("Nuts and peanuts are separate")
    for title, mark in {"Brownie": "contains nuts", "Bianca": "may contain nuts", "Verde": "not known: nuts"}.items():
        expect(find_dish(page, title).locator(".conflict")).to_have_text(mark)
    expect(find_dish(page, "Roma").locator(".conflict, .unchecked")).to_have_count(0)
    find_dish(page, "Roma").click()
    page.click(".cart .wishes")
    expect(page.locator(".topping .conflict")).to_have_text(["may contain nuts", "contains nuts"])
    expect(page.locator(".topping .declared")).to_contain_text(["milk; may contain nuts", "nuts (walnuts)"])
    page.click(".topping[data-id=walnuts]")
    expect(page.locator(".counter .main")).to_be_disabled()
    look(page, "counter")
    page.click(".topping[data-id=walnuts]")
    page.click(".topping[data-id=basil]")
    page.fill("[name=note]", "<b>severe</b>")
    order = place(page, kitchen)
    assert order["allergy"] == {"avoid": ["nuts"], "conflicts": [], "accepted": []}

    guest = new_page()
    guest.goto(page.locator(".receipt a").evaluate("link => link.href"))
    for text in ["ALLERGY: nuts", "Roma", "Basil", "gluten (wheat), milk", "<b>severe</b>", "ovens are shared"]:
        expect(guest.locator("main")).to_contain_text(text)
    look(guest, "guest")
    show(page, "wall")
    expect(page.locator("#wall article[data-tone=good]").first).to_be_visible()
    expect(page.locator("#wall")).not_to_contain_text(re.compile("ALLERGY|severe"))
    for view in ["whole", "tablet"]:
        show(page, view)
        expect(page.locator("article[data-tone=good] .allergy-band:visible")).to_have_text("ALLERGY: nuts")
        look(page, f"ticket-{view}")
    dark_rows = []
    for text in ["#2", "Roma"]:
        page.locator("#ready .ticket", has_text=text).get_by_text("Labels").click()
        dark_rows.append(page.locator("#labels[open] img").first.evaluate(COUNT_DARK_ROWS))
        shoot(page, "allergy-label")
        page.keyboard.press("Escape")
    assert dark_rows[1] > dark_rows[0] + 10
    page.locator(".handout", has_text="ALLERGY").click()
    submit_dialog(page)
    wait_for_status(kitchen, order["id"], "COLLECTED")


def test_note_in_any_language_is_confirmed_beside_allergens(kitchen, visit):
    cook(kitchen, "luca", ["roma"], note="senza glutine")
    page = visit(kitchen, "tablet", width=1280, height=800)
    page.locator(".handout", has_text="luca").click()
    for text in ["senza glutine", "gluten (wheat), milk"]:
        expect(page.locator("#dialog[open]")).to_contain_text(text)
    look(page, "note-at-hand-out")
    assert kitchen.get("/v1/orders/luca")["doubts"] == ["note_unread"]
    submit_dialog(page)
    wait_for_status(kitchen, "luca", "COLLECTED")


def test_override_covers_only_conflicts_that_were_shown(kitchen, visit):
    page = visit(kitchen, "counter")
    avoid(page, "nuts")
    for title in ["Roma", "Bianca"]:
        find_dish(page, title).click()
    page.check("[name=override]")
    find_dish(page, "Brownie").click()
    expect(page.locator("[name=override]")).not_to_be_checked()
    # The page does not learn of the next change before the button is pressed.
    page.route(re.compile(r"/v1/menu\?"), lambda route: route.abort())
    with page.expect_event("requestfailed", lambda request: "/v1/menu?" in request.url):
        accept_conflicts(page)
    change_recipe(kitchen, "roma", allergens=["gluten", "nuts"])
    page.click(".counter .main")
    expect(page.locator(".override")).to_contain_text("Roma: contains nuts")
    expect(page.locator("[name=override]")).not_to_be_checked()
    assert "allergy" not in kitchen.get("/v1/orders?limit=1")["items"][0]
    accept_conflicts(page, "Łucja")
    (accepted,) = place(page, kitchen)["allergy"]["accepted"]
    assert [conflict["recipe"] for conflict in accepted["conflicts"]] == ["bianca", "brownie", "roma"]
    expect(page.locator(".receipt")).to_contain_text("Brownie: contains nuts. Accepted by admin: Łucja")
    look(page, "receipt")


def test_no_dish_looks_fine_while_conflicts_are_unknown(kitchen, visit):
    page = visit(kitchen, "counter", locale="de-DE")
    page.route("**/v1/menu/conflicts*", lambda route: route.abort())
    avoid(page, "nuts")
    find_dish(page, "Brownie").click()
    expect(page.locator(".offers [role=alert]")).to_be_visible()
    expect(page.locator(".dish:not(:has(.unchecked))")).to_have_count(0)
    page.click(".counter .main")
    expect(page.locator(".basket [role=alert]")).to_contain_text("Allergie des Gastes")
    look(page, "unchecked")
    expect(page.locator(".override")).to_contain_text("Brownie: enthält Schalenfrüchte")
    page.unroute("**/v1/menu/conflicts*")
    expect(page.locator(".unchecked")).to_have_count(0)


def test_allergy_survives_reload_and_ends_with_its_guest(kitchen, visit):
    page = visit(kitchen, "counter")

    def order_roma():
        find_dish(page, "Roma").click()
        return place(page, kitchen)

    avoid(page, "nuts")
    page.reload()
    assert order_roma()["allergy"]["avoid"] == ["nuts"]
    assert "allergy" not in order_roma()
    avoid(page, "fish")
    page.get_by_role("button", name="Discard").click()
    page.reload()
    assert "allergy" not in order_roma()


def test_changed_order_and_waiting_basket_keep_their_own_allergies(kitchen, visit):
    tomorrow = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime(time.time() + 86_400))
    kitchen.put("/v1/orders/later", {"items": ["roma"], "ready_at": tomorrow, "avoid_allergens": ["nuts"]})
    page = visit(kitchen, "counter")
    avoid(page, "fish")
    show(page, "whole")
    open_order(page, "#later").locator(".edit").click()
    expect(page.locator(".changing .allergy-band")).to_have_text("ALLERGY: nuts")
    avoid(page, "soy")
    find_dish(page, "Brownie").click()
    accept_conflicts(page)
    page.click(".changing .main")
    expect(page.locator("#later .allergy-band")).to_have_text("ALLERGY: nuts, soy")
    expect(page.locator("#later .ticket-accepted")).to_contain_text("Brownie: contains nuts")
    show(page, "counter")
    expect(page.locator(".basket .allergy-band")).to_have_text("ALLERGY: fish")


def test_late_allergy_stops_hand_out_until_remake(kitchen, visit):
    cook(kitchen, "late", [WITH_WALNUTS])
    page = visit(kitchen, "tablet")
    ticket = page.locator("#ready .ticket", has_text="Roma")
    ticket.locator(".add-allergy").click()
    page.click("#addendum [value=nuts]")
    page.fill("#addendum [name=staff_note]", "severe")
    look(page, "addendum")
    kitchen.ask("/v1/orders/late", {"note": "napkins"}, "PATCH")
    page.click("#addendum .main")
    card = page.locator(".question", has_text="Roma + Walnuts: contains nuts")
    expect(card.locator(".ticket-note")).to_have_text(["Note for the order: napkins", "Staff: severe"])
    expect(ticket).to_have_count(0)
    show(page, "wall")
    expect(page.locator(".wall-ready .bad")).to_contain_text("Don't hand out")
    expect(page.locator("#wall")).not_to_contain_text(re.compile("severe|napkins|contains nuts"))
    expect(page.locator(".wall-tickets [data-tone=good]", has_text="Roma")).to_have_count(0)
    for view in ["wall", "whole", "tablet"]:
        show(page, view)
        look(page, f"conflict-{view}")
    card.get_by_role("button", name="Make again").click()
    confirm_dialog(page)
    expect(ticket).to_have_attribute("data-tone", "good")
    expect(ticket.locator(".ticket-allergens")).to_have_text("Allergens: gluten (wheat), milk")


def test_decision_covers_only_conflicts_that_were_shown(kitchen, visit):
    cook(kitchen, "late", ["bianca"])
    kitchen.ask("/v1/orders/late", {"avoid_allergens": ["nuts"]}, "PATCH")
    page = visit(kitchen, "tablet")
    page.get_by_role("button", name="Make again").click()
    fill_dialog(page).locator("[type=submit]").click()
    expect(page.locator("#dialog [role=alert]")).to_contain_text("would not help")
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Serve anyway").click()
    dialog = fill_dialog(page)
    kitchen.ask("/v1/orders/late", {"avoid_allergens": ["gluten"]}, "PATCH")
    dialog.locator("[type=submit]").click()
    expect(dialog).to_contain_text("no longer possible")
    page.keyboard.press("Escape")
    expect(page.locator(".question .conflict")).to_contain_text("gluten")
    page.get_by_role("button", name="Serve anyway").click()
    expect(dialog).to_contain_text("Bianca: contains gluten; may contain nuts")
    confirm_dialog(page, reason="for a friend")
    assert wait_for_status(kitchen, "late", "COLLECTED")["allergy"]["accepted"][0]["reason"] == "for a friend"


def test_added_allergen_reaches_order_and_lists_recipients(kitchen, visit):
    cook(kitchen, "gone", ["roma"], avoid_allergens=["sesame"])
    kitchen.ask("/v1/orders/gone/collection", {})
    cook(kitchen, "waiting", ["roma"])
    change_recipe(kitchen, "roma", allergens=["gluten", "milk", "sesame"])
    page = visit(kitchen, "tablet", locale="de-DE")
    page.click("button.find")
    page.fill("#finder input", "waiting")
    page.locator("#finder .found button", has_text="waiting").click()
    expect(page.locator("#order[open]")).to_contain_text("Milch, Sesam")
    page.keyboard.press("Escape")
    look(page, "added")
    page.click(".question .recipients")
    expect(page.locator("#recipients li")).to_have_text([re.compile("gone.*ALLERGIE: Sesam")])
    look(page, "recipients")
    page.keyboard.press("Escape")
    show(page, "setup/menu")
    page.locator("#menu tr", has_text="Bianca").locator(".recipients").click()
    expect(page.locator("#recipients")).to_contain_text("keine Ausgabe")
    page.keyboard.press("Escape")
    page.route("**/v1/recipes/*/orders", lambda route: route.fulfill(json={"items": [], "complete": False}))
    show(page, "tablet")
    page.click(".question .recipients")
    expect(page.locator("#recipients section p")).to_contain_text("unvollständig")


def test_headline_fits_in_the_frame_in_which_a_button_narrows_it(kitchen, visit):
    cook(kitchen, "gone", ["roma"], avoid_allergens=["sesame"])
    kitchen.ask("/v1/orders/gone/collection", {})
    change_recipe(kitchen, "roma", allergens=["gluten", "milk", "sesame"])
    page = visit(kitchen, "tablet", locale="de-DE")
    expect(page.locator("#headline")).to_contain_text("gewarnt")
    assert page.evaluate(NARROW_HEADLINE) <= 1


def test_head_office_marks_conflicts_and_adds_allergy_on_receipt(chain, page):
    page.goto(chain.page_url)
    expect(page.locator("main .card").first).to_be_visible()
    show(page, "counter/kitchen1")
    avoid(page, "milk")
    page.locator(".dish:enabled:has(.conflict)").first.click()
    accept_conflicts(page)

    def is_placed():
        # On a busy machine, the kitchen can be out of order for a moment. The page then asks for another press.
        with page.expect_response(lambda response: response.request.method == "PUT") as sent:
            page.click(".counter .main")
        return sent.value.status != 503

    wait_until("the order is placed", is_placed)
    expect(page.locator(".receipt .ticket-accepted")).to_contain_text("milk")
    page.click(".receipt .add-allergy")
    page.click("#addendum [value=nuts]")
    page.fill("#addendum [name=staff_note]", "severe")
    order = next(it for it in chain.call("GET", "/v1/orders")["items"] if it["id"].startswith("counter-"))
    unanswered = order | {"status": "ACCEPTED", "requested_allergens": ["nuts"]}
    page.route("**/v1/orders/counter-*", lambda route: route.fulfill(json=unanswered))
    page.click("#addendum .main")
    expect(page.locator("#addendum [role=alert]")).to_contain_text("Call the kitchen")
    page.unroute("**/v1/orders/counter-*")
    page.click("#addendum .main")
    expect(page.locator(".receipt")).to_contain_text("severe")
    expect(page.locator(".receipt .allergy-band")).to_have_text("ALLERGY: milk, nuts")
    look(page, "office")
    page.goto(page.locator(".receipt a").evaluate("link => link.href"))
    expect(page.locator(".ticket-body .allergy-band")).to_have_text("ALLERGY: milk, nuts")


def test_family_orders_without_override_and_each_dish_has_its_band(kitchen, visit):
    page = visit(kitchen, "counter", width=1280, height=800)
    avoid(page, "nuts")
    for title in ["Roma", "Brownie"]:
        find_dish(page, title).click()
    expect(page.locator(".override")).to_contain_text("Brownie: contains nuts")
    page.locator(".cart li", has_text="Brownie").locator(".others").click()
    expect(page.locator(".override")).to_have_count(0)
    shoot(page, "family-counter")
    order = place(page, kitchen)
    assert [own["avoid_allergens"] for own in order["item_allergens"]] == [["nuts"], []]
    assert order["allergy"]["accepted"] == []

    # A later allergen applies to every dish, and the earlier one stays with its own.
    page.click(".receipt .add-allergy")
    page.click("#addendum [value=fish]")
    shoot(page, "family-addendum")
    page.click("#addendum .main")
    show(page, "tablet")
    dishes = page.locator("#ready .ticket", has_text="Roma").locator(".ticket-dish")
    bands = ["Roma.*ALLERGY: fish, nuts", "Brownie.*ALLERGY: fish.*NOT for the guest who avoids nuts"]
    expect(dishes).to_have_text([re.compile(band) for band in bands])
    inspect(page, "family-ticket", sizes=(TABLET,), schemes=("light",))


def test_unread_words_take_one_tap_and_served_guest_is_warned(kitchen, visit, new_page):
    words = "allergic to <b>kiwi</b>"
    cook(kitchen, "kiwi", ["roma"], note=words, avoid_allergens=["sesame"])
    page = visit(kitchen, "tablet", width=1280, height=800)
    card = page.locator(".question", has_text="may be about an allergy")
    expect(card.locator("q")).to_contain_text(words)
    expect(card.locator(".add-allergy")).to_be_visible()
    shoot(page, "unread-card")
    card.get_by_role("button", name="I have read it").click()
    ticket = page.locator("#ready .ticket", has_text="kiwi")
    expect(ticket.locator(".allergy-band")).to_have_text(["ALLERGY: sesame", "ALLERGY: read the note"])
    kitchen.ask("/v1/orders/kiwi/collection", {})

    guest = new_page(*PHONE)
    guest.goto(kitchen.apis[1] + kitchen.get("/v1/orders/kiwi/guest-link")["url"])
    expect(guest.locator(".allergy-band")).to_have_text("ALLERGY: sesame")
    change_recipe(kitchen, "roma", allergens=["gluten", "milk", "sesame"])
    expect(page.locator(".question").first).to_contain_text(re.compile("Warn the guest now.*ALLERGY: sesame.*Roma"))
    expect(page.locator("#banner")).to_have_attribute("data-level", "alarm")
    shoot(page, "served-card")
    show(page, "report")
    page.fill("[data-part=search] input", str(kitchen.get("/v1/orders/kiwi")["daily_number"]))
    page.keyboard.press("Enter")
    expect(page.locator("#timeline")).to_contain_text(re.compile("ALLERGY: sesame.*dmin read the words"))
    shoot(page, "allergy-timeline")
    expect(guest.get_by_role("alert")).to_contain_text(re.compile("Don't eat yet.*Roma: contains sesame"))
    inspect(guest, "guest-warning", sizes=(PHONE,), schemes=("light",))


def test_grid_settles_only_unknown_cells(kitchen, visit):
    def list_unknown():
        return {dish["recipe"]: set(dish.get("allergens_unknown", [])) for dish in kitchen.get("/v1/menu")["items"]}

    forget_law(kitchen)
    page = visit(kitchen, "menu/allergens", width=1024, height=768)
    page.click(".law.card [value=us]")
    page.click(".tabs [name=dishes]")
    for title in ["Baklava", "Tonno"]:
        page.fill(".adding input", title)
        page.keyboard.press("Enter")
        expect(page.locator(".entry [name=title]")).to_have_value(title)
    page.check(".entry [value=fish]")
    page.click(".tabs [name=allergens]")
    page.get_by_role("button", name="Gluten: mark").click()
    page.click("tr[data-id=brownie] .settle")
    page.click("tr[data-id=roma] [value=celery]")
    expect(page.locator("tr[data-id=roma] [value=gluten]")).to_have_attribute("data-state", "contains")
    inspect(page, "allergen-grid", sizes=((1024, 768),), schemes=("light",))
    page.click("button[name=check]")
    page.check(".menu-preview [name=confirm]")
    page.click(".menu-preview .main")
    expect(page.locator(".notice")).to_have_text("The menu is saved.")
    unknown = list_unknown()
    assert (unknown["brownie"], unknown["roma"]) == (set(), {"lupin", "molluscs", "mustard", "sulphites"})
    assert (len(unknown["baklava"]), unknown["baklava"] - unknown["tonno"]) == (13, {"fish"})
