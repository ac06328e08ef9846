"""The views of head office. Two kitchens are real, and up to 998 others send copies of their report."""

import contextlib
import json
import re
import urllib.error

import pytest
from inspection import inspect
from pages import shoot, show, wait_for, wait_until
from playwright.sync_api import expect

KITCHENS = 1000
REFRESH_BYTES_MAX = 100_000
TOWNS = {"Berlin": (52.52, 13.4), "München": (48.14, 11.58), "Lisboa": (38.72, -9.14), "Porto": (41.15, -8.61)}
HOSTILE_NAME = "<img src=x onerror=alert(1)> & Söhne"


@pytest.fixture
def office(chain, page):
    page.goto(chain.page_url)
    expect(page.locator(".card[data-tone=good]")).to_have_count(2)
    expect(page.locator("tbody tr").first).to_be_visible()
    return page


def add_kitchens(chain, numbers):
    report = chain.call("GET", "/v1/kitchens/kitchen1")["report"]
    all_well = {"key": "headline.ok", "values": {}, "text": ""}
    report["overview"].update(level="ok", messages=[all_well], next_order_at=None)
    for number in numbers:
        add_kitchen(chain, number, report)


def add_kitchen(chain, number, report):
    town, (lat, lon) = list(TOWNS.items())[number % len(TOWNS)]
    name = HOSTILE_NAME if number == 7 else f"{town} {number}"
    profile = {
        "name": name,
        "place": {"lat": lat, "lon": lon},
        "area": {"radius_m": 4000},
        "groups": [town.lower().replace("ü", "ue")],
    }
    token = chain.call("PUT", f"/v1/kitchens/k{number}", profile)["token"]
    counts = {
        "pizzas_packed": 900 + number,
        "pizzas_discarded": number % 41,
        "earlier_discards": 0,
        "promises_kept": 400,
        "promises_broken": number % 53,
    }
    later = {**report, "statistics": counts}
    if number == 500:
        sentence = {"key": "from.a.later.release", "values": {}, "text": "The oven is full of cats."}
        later["overview"] = {**report["overview"], "level": "alarm", "messages": [sentence], "questions": [sentence]}
        # These hours never close, so the test passes at any time of day.
        week = [[{"opens": 360, "closes": 900}, {"opens": 900, "closes": 1800}]] * 7
        later["hours"] = {
            "week": week,
            "exceptions": [],
            "last_order_ms": 1800000,
            "zone": {"name": "UTC", "offsets": []},
        }
    for sent in [{**report, "statistics": {}}, later]:
        chain.call(
            "POST",
            f"/v1/kitchens/k{number}/exchange",
            {"v": 1, "series": "s", "as_of": 1, "first": 1, "allergies": [], "report": sent},
            token,
        )


def measure_refresh(page):
    """Returns the size of all responses from one read of the headline to the next."""
    page.evaluate("performance.clearResourceTimings()")
    entries = "performance.getEntriesByType('resource').map(e => [e.name, e.decodedBodySize])"
    wait_for(page, f"{entries}.filter(([name]) => name.endsWith('overview?limit=3')).length >= 2")
    reads = page.evaluate(entries)
    first, second = [n for n, (name, _) in enumerate(reads) if name.endswith("overview?limit=3")][:2]
    return sum(size for _, size in reads[first:second])


def test_overview_of_large_chain_is_small_and_searchable(chain, office):
    add_kitchens(chain, range(KITCHENS - 2))
    expect(office.locator(".range")).to_contain_text(f"of {KITCHENS}")
    expect(office.locator(".card").first).to_contain_text("full of cats")
    size = measure_refresh(office)
    print(f"the overview of {KITCHENS} kitchens loads {size} bytes per refresh")
    assert 0 < size < REFRESH_BYTES_MAX
    inspect(office, "office")
    office.click("button[name=next]")
    expect(office.locator(".range")).to_have_text(re.compile("^25"))
    office.fill("input[type=search]", "SÖHNE")
    expect(office.locator(".card a").first).to_have_text(HOSTILE_NAME)


def test_message_of_later_release_is_shown_as_sent(chain, office):
    add_kitchens(chain, [500])
    show(office, "kitchen/k500")
    for selector, text in [("#headline", "cats"), (".questions", "cats"), (".hours", "Monday06:00")]:
        expect(office.locator(selector)).to_contain_text(text)
    shoot(office, "office-question")


def test_problems_and_nodes_of_a_kitchen_are_shown(chain, office):
    report = chain.call("GET", "/v1/kitchens/kitchen1")["report"]
    token = chain.call("PUT", "/v1/kitchens/sick", {})["token"]
    summary, cure = ({"key": "later", "values": {}, "text": text} for text in (HOSTILE_NAME, "Mend it."))
    problem = {"cause": "x", "level": "upkeep", "since": "2027-01-03T10:00:00Z", "summary": summary, "cure": cure}
    health = {"problems": [problem], "nodes": [{"node": 2, "state": "down", "version": "0.6.1"}]}
    request = {"v": 1, "series": "s", "as_of": 1, "first": 1, "allergies": [], "report": report, "health": health}
    chain.call("POST", "/v1/kitchens/sick/exchange", request, token)
    show(office, "kitchen/sick")
    for text in (f"{HOSTILE_NAME}Mend it.", "2Down0.6.1", "No backup has been copied"):
        expect(office.locator("main")).to_contain_text(text)
    inspect(office, "office-problems")


def test_area_with_swapped_coordinates_is_refused(chain, office):
    show(office, "kitchen/kitchen1")
    expect(office.locator(".devices")).not_to_be_empty()
    for name, value in {"lat": "52.52", "lon": "13.4", "groups": "pilot"}.items():
        office.fill(f"input[name={name}]", value)
    corners = [[13.36, 52.5], [13.45, 52.49], [13.47, 52.54], [13.4, 52.56], [13.35, 52.53], [13.36, 52.5]]
    for ring, outcome in [([corner[::-1] for corner in corners], "longitude first"), (corners, "Saved")]:
        content = json.dumps({"type": "Polygon", "coordinates": [ring]}).encode()
        office.set_input_files("input[type=file]", {"name": "area.geojson", "mimeType": "", "buffer": content})
        office.click("form .main")
        expect(office.locator("main [role=status]")).to_contain_text(outcome)
    expect(office.locator("path.area")).to_be_attached()
    assert chain.call("GET", "/v1/kitchens/kitchen1")["groups"] == ["pilot"]
    inspect(office, "office-kitchen")


def test_comparison_sorts_and_filters(chain, office):
    add_kitchens(chain, range(100))
    show(office, "compare")
    first = office.locator(".figures tbody a").first
    expect(first).to_have_text("Porto 99")
    office.locator(".search select").first.select_option("berlin")
    office.click("button[name=waste]")
    expect(first).to_have_text("Berlin 40")
    inspect(office, "office-compare")


def test_rollback_restores_recipe_that_backend_never_knew(chain, office):
    def read_price(kitchen):
        return chain.call("GET", f"/v1/kitchens/{kitchen}")["report"]["menu"]["funghi"].get("price")

    def wait_for_price(kitchen, price):
        wait_until(f"{kitchen} reports {price}", lambda: read_price(kitchen) == price)

    chain.call("PATCH", "/v1/kitchens/kitchen1", {"groups": ["pilot"]})
    own, new = read_price("kitchen1"), {"amount": 1234, "currency": "EUR"}
    times = {"prep_ms": 2000, "transfer_ms": 400, "bake_ms": 0, "window_ms": 3000, "stale_ms": 45000, "finish_ms": 1500}
    recipe = {"title": "Funghi", "allergens": ["gluten", "milk"], "oven_program": "funghi-320", "price": new, **times}
    show(office, "changes")
    office.select_option("select[name=group]", "pilot")
    for bake_ms, selector, outcome in [(0, "[role=alert]", "recipes.funghi.bake_ms"), (8000, ".preview", "12.34")]:
        office.fill("textarea", json.dumps({"recipes": {"funghi": {**recipe, "bake_ms": bake_ms}}}))
        office.click("form button[type=submit]")
        expect(office.locator(selector)).to_contain_text(outcome)
    shoot(office, "office-preview")
    office.click("button[name=start]")
    expect(office.locator(".rollouts .card")).to_have_count(0)
    office.check("[name=confirm]")
    office.click("button[name=start]")
    wait_for_price("kitchen1", new)
    assert read_price("kitchen2") == own
    expect(office.locator(".rollouts .card")).to_contain_text("Running: 1")
    inspect(office, "office-changes")
    office.click("button[name=release]")
    expect(office.locator(".doubts")).to_contain_text("Funghi (kitchen2)")
    office.click("button[name=anyway]")
    wait_for_price("kitchen2", new)
    # The kitchens undo only what the rollout did, so the page has nothing to warn of.
    office.click("button[name=rollback]")
    for kitchen in ["kitchen1", "kitchen2"]:
        wait_for_price(kitchen, own)


def wait_for_menus(chain):
    def have_arrived():
        with contextlib.suppress(urllib.error.HTTPError):
            return all(chain.call("GET", f"/v1/kitchens/{kitchen}/menu") for kitchen in ["kitchen1", "kitchen2"])

    wait_until("the kitchens have sent their menus", have_arrived)


def test_price_changes_without_loss_and_removed_allergen_reaches_staff(chain, office):
    def read(kitchen):
        return chain.call("GET", f"/v1/kitchens/{kitchen}")["report"]

    def review():
        office.click("button[name=check]")
        expect(office.locator(".menu-preview .main")).to_be_visible()
        return office.locator(".menu-preview")

    def save():
        for box in office.locator(".menu-preview [name=confirm]").all():
            box.check()
        office.click(".menu-preview .main")
        expect(office.locator(".notice")).to_have_text("The menu is saved.")

    before = read("kitchen1")["menu"]["funghi"]
    wait_for_menus(chain)
    show(office, "menu")
    office.click(".from-kitchen button")
    expect(office.locator(".notice")).to_contain_text("taken from kitchen1")
    inspect(office, "office-from-kitchen")
    office.click(".entries [data-id=funghi]")
    office.fill("form.entry [name=price]", "12.90")
    office.check("form.entry [value=celery]")
    expect(review()).not_to_contain_text("no longer")
    save()
    price = {"amount": 1290, "currency": "EUR"}
    wait_until("the price has changed", lambda: read("kitchen2")["menu"]["funghi"].get("price") == price)
    assert read("kitchen2")["menu"]["funghi"] == before | {"price": price, "allergens": ["celery", "gluten", "milk"]}
    wait_until("the other kitchen has it too", lambda: "celery" in read("kitchen1")["menu"]["funghi"]["allergens"])

    office.uncheck("form.entry [value=celery]")
    expect(review()).to_contain_text("Funghi (kitchen1, kitchen2): the allergen celery is no longer declared")
    inspect(office, "office-loss")
    save()
    wait_until("staff are asked", lambda: "weaken the allergen celery" in json.dumps(read("kitchen1")["overview"]))


def test_refused_import_is_retried_and_removed(chain, office):
    items = [{"plu": "PZ-9", "name": "Hawaii", "quantity": 2}]
    order = {"_id": "a1", "status": 1, "items": items, "customer": {"name": HOSTILE_NAME}}
    with pytest.raises(urllib.error.HTTPError):
        chain.call("POST", "/v1/imports/deliverect", order)
    card = office.locator(".refused")
    expect(card).to_contain_text(re.compile(f"{re.escape(HOSTILE_NAME)}.*2 × Hawaii"))
    card.locator("button").first.click()
    expect(card.locator("[role=alert]")).to_be_visible()
    inspect(office, "office-import")
    card.locator("button").last.click()
    card.locator("button.danger").click()
    expect(card).to_have_count(0)
    assert chain.call("GET", "/v1/refused-imports")["items"] == []


def test_refused_import_is_made_once_its_dish_is_on_the_menu(chain, office):
    order = {"_id": "a1", "status": 1, "location": "centre", "items": [{"plu": "hawaii", "quantity": 1}]}
    with pytest.raises(urllib.error.HTTPError):
        chain.call("POST", "/v1/imports/deliverect", order)
    (refused,) = chain.call("GET", "/v1/refused-imports")["items"]
    assert "hawaii" in refused["reason"]
    times = dict(prep_ms=2000, transfer_ms=400, bake_ms=8000, window_ms=3000, stale_ms=45000, finish_ms=1500)
    recipe = {"title": "Hawaii", "allergens": ["gluten", "milk"], "oven_program": "funghi-320", **times}
    chain.call("PUT", "/v1/kitchens/kitchen1/configuration", {"recipes": {"hawaii": recipe}})
    wait_until("the dish is offered", lambda: "hawaii" in chain.call("GET", "/v1/kitchens/kitchen1")["report"]["menu"])
    office.locator(".refused button.main").click()
    expect(office.locator(".refused")).to_have_count(0)
    wait_until("the order is ready", lambda: chain.call("GET", f"/v1/orders/{refused['id']}")["status"] == "READY")
    wait_until("the escalation is closed", lambda: not chain.call("GET", "/v1/escalations?open=true")["items"])


def test_log_of_kitchen_reads_as_sentences(office):
    show(office, "kitchen/kitchen1")
    expect(office.locator("main")).to_contain_text(re.compile(r"Order \S+ arrived"))
    assert not re.search(r"attempt_|pizza_changed|epoch \d", office.inner_text("main"))


def test_kitchen_is_run_from_afar(chain, office):
    def read(path):
        return chain.call("POST", "/v1/kitchens/kitchen1/requests", {"method": "GET", "path": path})["body"]

    def tap(name):
        button = office.locator("dialog").get_by_role("button", name=name).first
        expect(button).not_to_have_attribute("aria-disabled", "true")
        button.click()

    show(office, "kitchen/kitchen1")
    office.click("button[name=sold_out]")
    tap("Mark as sold out")
    expect(office.locator("#remote")).to_contain_text("Offer again")
    assert len(read("/v1/menu")["marks"]) == 1
    inspect(office, "office-sold-out", schemes=("light",))
    tap("Offer again")
    expect(office.locator("#remote")).not_to_contain_text("Offer again")
    tap("Close")

    office.click("button[name=report]")
    expect(office.locator("#remote")).to_contain_text("Wasted pizzas")
    tap("Close")

    office.click("button[name=drain]")
    tap("Confirm")
    expect(office.locator("button[name=undrain]")).to_be_visible()
    assert read("/v1/kitchen")["draining"]

    office.click("button[name=hours]")
    office.uncheck("#remote-hours [name=always]")
    inspect(office, "office-hours", schemes=("light",))
    tap("Save")
    expect(office.locator("#remote-hours [role=status]")).to_have_text("Saved.")
    assert read("/v1/kitchen/hours")["hours"]["weekly"]["mon"] == ["11:00-22:00"]


def test_ready_order_is_settled_from_afar(chain, office):
    def read_status(order):
        return chain.call("GET", f"/v1/orders/{order}")["status"]

    for order, button, outcome in [("fetched", "collect", "COLLECTED"), ("forgotten", "write_off", "FAILED")]:
        chain.call("PUT", f"/v1/orders/{order}", {"items": ["margherita"], "guest_name": order, "kitchen": "kitchen1"})
        wait_until("the order is ready", lambda order=order: read_status(order) == "READY")
        office.click("button.find")
        office.fill("#finder input", order)
        office.locator("#finder .found button", has_text=order).click()
        expect(office.locator("#office-order .qr")).to_be_visible()
        assert office.locator("#office-order").get_by_role("button", name="Erase").count() == 0
        office.click(f"#office-order [name={button}]")
        office.click("#remote .main")
        wait_until(outcome, lambda order=order, outcome=outcome: read_status(order) == outcome)
