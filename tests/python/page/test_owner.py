"""What an owner does without a terminal: importing and editing the menu, and setting the kitchen up."""

import re

import pytest
from inspection import inspect
from pages import choose, shoot, show
from playwright.sync_api import expect
from recipes import copy_recipe

SIZES = ["Mini", "Small", "Medium", "Large", "Family"]
NAMES = ["Margherita", "Funghi", "Diavola", "Quattro Formaggi", "Tonno", "Prosciutto", "Bufala", "Verdure"]
DRINKS = ["Cola", "Lemonade", "Still water", "Sparkling water", "Apple juice", "Iced tea"]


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


@pytest.fixture
def preview(kitchen, visit, tmp_path):
    """The page with the preview of an imported menu."""
    page = visit(kitchen, "menu")
    write_menu(tmp_path / "menu.csv")
    page.set_input_files(".editor [type=file]", tmp_path / "menu.csv")
    expect(page.locator(".menu-preview")).to_contain_text("leaves a pizza raw")
    return page


@pytest.fixture
def page(preview):
    """The page after the import."""
    save_preview(preview)
    return preview


def save_preview(page):
    for box in page.locator(".menu-preview [name=confirm]").all():
        box.check()
    page.click(".menu-preview .main")
    expect(page.locator(".editor .entry")).to_be_visible()


def save_form(page, name):
    form = page.locator(f"form[name='{name}']")
    form.locator(".main").click()
    expect(form.locator("[role=status].good")).not_to_be_empty()


def test_import_with_warnings_needs_confirmation(kitchen, preview):
    assert not preview.locator(".menu-preview").evaluate("form => form.checkValidity()")
    inspect(preview, "import")
    save_preview(preview)
    dishes = kitchen.get("/v1/menu/document")["menu"]["dishes"]
    assert (len(dishes), len(dishes["quattro-formaggi"]["sizes"])) == (38, 5)
    inspect(preview, "editor")


def test_price_of_topping_changes_on_every_pizza(kitchen, page):
    page.click(".editor [name=options]")
    page.click(".entries [data-id=olives]")
    expect(page.locator(".entries [aria-current=true]")).to_have_attribute("data-id", "olives")
    page.fill(".entry [name=surcharge]", "1.80")
    page.click(".editor [name=check]")
    expect(page.locator(".menu-preview")).to_contain_text("1.80")
    save_preview(page)
    pizzas = [dish for dish in kitchen.get("/v1/menu")["items"] if "kind" not in dish]
    assert [pizza["options"]["olives"]["surcharge"] for pizza in pizzas] == [180] * 32


def test_stock_settings_and_hours_are_saved(kitchen, page):
    show(page, "setup")
    page.fill("#setup [data-id=cola]", "24")
    page.fill("#setup [name=oven_cleaning_ms]", "8")
    for name in ["stock.title", "settings.title"]:
        save_form(page, name)
    assert {item["id"]: item["level"] for item in kitchen.get("/v1/ingredients")["items"]}["cola"] == 24
    assert kitchen.get("/v1/kitchen/settings")["oven_cleaning_ms"] == 8 * 3_600_000
    page.click("#setup [name=always]")
    inspect(page, "setup")
    save_form(page, "office.hours")
    assert kitchen.get("/v1/kitchen/hours")["hours"]["weekly"]


@pytest.mark.parametrize(("typed", "grams"), [("8", 8000), ("2.5", 2500), ("1.001", 1001)])
def test_kilograms_are_stored_in_grams_of_recipe(kitchen, visit, typed, grams):
    # No order of the demo has this dish, so nothing takes from the count.
    copy_recipe(kitchen, "bianca", uses={"ricotta": 120})
    page = visit(kitchen, "setup")
    row = page.locator("#setup tr", has=page.locator("[data-id=ricotta]"))
    row.get_by_label("Counted").fill(typed)
    row.get_by_label("Unit").fill("kg")
    expect(row).to_contain_text(f"= {grams} g")
    save_form(page, "stock.title")
    (stored,) = (item for item in kitchen.get("/v1/ingredients")["items"] if item["id"] == "ricotta")
    assert (stored["level"], stored["unit"]) == (grams, "g")


def test_order_from_long_menu_is_taken_and_handed_out(kitchen, page):
    show(page, "counter")
    for search, count in [("formaggi bianca", 1), ("cola", 2)]:
        page.fill(".finder input", search)
        expect(page.locator(".dish")).to_contain_text([search], ignore_case=True)
        expect(page.locator(".dish")).to_have_count(1)
        for _ in range(count):
            page.click(".dish")
    page.fill(".finder input", "")
    page.locator(".cart .wishes").first.click()
    choose(page, "sizes", "Large")
    page.locator(".topping", has_text="Olives").click()
    choose(page, "parts", "left")
    expect(page.locator(".counter .main")).to_contain_text("18.10")
    inspect(page, "long-counter")
    page.click(".counter .main")
    expect(page.locator(".receipt h3")).to_be_visible()
    order = kitchen.get("/v1/orders?limit=1")["items"][0]
    expect(page.locator(".receipt h3")).to_contain_text(str(order["daily_number"]))

    show(page, "whole")
    card = page.locator("#ready .ticket", has_text=re.compile("2.*Cola"))
    expect(card).to_be_visible()
    assert order["id"] not in page.inner_text("body")
    shoot(page, "hand-out")
    card.locator(".handout").click()
    expect(card).to_have_count(0)
    assert kitchen.get(f"/v1/orders/{order['id']}")["status"] == "COLLECTED"


def test_unclear_column_is_assigned_in_preview(kitchen, visit, tmp_path):
    page, file = visit(kitchen, "menu"), tmp_path / "karte.csv"
    file.write_text("Name;Kategorie;Preis;Hinweise\nRoma;Pizzen;8,50;Gluten, Milch\nThunfisch;Extras;1,50;Fisch\n")
    page.set_input_files(".editor [type=file]", file)
    expect(page.locator(".reading .unread")).to_contain_text("Gluten, Milch")
    page.get_by_label("Hinweise").select_option("Allergens")
    expect(page.locator(".menu-preview")).to_contain_text(re.compile("Toppings: Thunfisch.*fish"))
    inspect(page, "import-assigned")
    save_preview(page)
    assert kitchen.get("/v1/recipes/roma")["allergens"] == ["gluten", "milk"]
