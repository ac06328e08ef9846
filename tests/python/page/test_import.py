"""The dialog in which an owner checks how a spreadsheet was read."""

import re

from inspection import PHONE, TABLET, inspect
from playwright.sync_api import expect
from recipes import forget_law

FREE_FROM = "Key: ✓ = <b>free</b> from\nName,Price EUR,Gluten,Milk,Nuts\nBianca,8.50,,,✓\nRossa,7.00,,✓,✓\n"


def upload(page, text):
    page.set_input_files(".editor [type=file]", {"name": "menu.csv", "mimeType": "", "buffer": text.encode()})


def save(page):
    page.check(".menu-preview [name=confirm]")
    page.click(".menu-preview .main")
    expect(page.locator(".editor .entry")).to_be_visible()


def test_owner_reverses_corrects_and_confirms_allergens(kitchen, visit):
    page = visit(kitchen, "menu")
    upload(page, FREE_FROM)
    unconfirmed = page.locator(".reading td .warn")
    expect(page.locator(".reading .unread")).to_contain_text("Key: ✓ = <b>free</b> from")
    expect(page.get_by_label("Bianca: Allergens")).to_have_value(re.compile("^nuts; unknown: celery"))
    page.click("[name=free_from]")
    expect(page.get_by_label("Bianca: Allergens")).to_have_value(re.compile("^gluten, milk; unknown: celery"))
    inspect(page, "import-reading")
    page.click("[name=confirm_allergens]")
    expect(unconfirmed).to_have_count(0)

    rossa = page.get_by_label("Rossa: Allergens")
    rossa.fill("ground nuts")
    rossa.press("Enter")
    expect(page.locator(".findings.bad")).to_contain_text("ambiguous")
    rossa.fill("Wheat. May contain nuts")
    rossa.press("Enter")
    expect(rossa).to_have_value("gluten (wheat); may contain nuts")
    expect(unconfirmed).to_have_count(2)
    page.click("[name=confirm_allergens]")
    expect(unconfirmed).to_have_count(0)
    save(page)
    saved = kitchen.get("/v1/recipes/rossa")
    assert saved["allergen_details"] == {"contains": {"gluten": ["wheat"]}, "may_contain": {"nuts": []}}
    assert not saved.get("allergens_unconfirmed")


def test_law_is_asked_at_first_import_only(kitchen, visit):
    forget_law(kitchen)
    page = visit(kitchen, "menu")
    upload(page, "Name,Price EUR,Allergens\nClam,9.00,milk\n")
    inspect(page, "import-law", sizes=(TABLET, PHONE), schemes=("light",))
    page.click(".law [value=us]")
    expect(page.locator(".menu-preview")).to_contain_text(re.compile("milk; not known: .*molluscs"))
    save(page)
    upload(page, "Name,Price EUR,Allergens\nTuna,9.00,fish\n")
    expect(page.locator(".menu-preview")).to_contain_text(re.compile("fish; not known: .*molluscs"))
    expect(page.locator(".law")).to_have_count(0)


def test_accepting_warnings_does_not_confirm_allergens(kitchen, visit):
    page = visit(kitchen, "menu")
    upload(page, FREE_FROM)
    save(page)
    assert kitchen.get("/v1/recipes/bianca")["allergens_unconfirmed"]


def test_owner_picks_heading_row_and_columns(kitchen, visit):
    page = visit(kitchen, "menu")
    upload(page, "Listino;Estate;Centro\nNome;Prezzo €;Latte\nBianca;8,50;x\n")
    expect(page.locator(".first-rows")).to_contain_text("Bianca")
    page.select_option("[name=heading_row]", "2")
    expect(page.locator(".findings.bad")).to_contain_text("Nome, Prezzo €, Latte")
    inspect(page, "import-columns")
    for heading, meaning in [("Nome", "Name"), ("Prezzo €", "Price"), ("Latte", "milk")]:
        choice = page.get_by_label(heading)
        choice.select_option(meaning)
        expect(choice.locator("[selected]")).to_have_attribute("value", meaning)
    save(page)
    saved = kitchen.get("/v1/recipes/bianca")
    assert (saved["allergens"], saved["price"]["amount"]) == (["milk"], 850)


def test_owner_picks_location_of_export(kitchen, visit):
    page = visit(kitchen, "menu")
    upload(page, "Handle,SKU,Name,Sold by weight,Price [Mall],Price [Pier],Currency\nroma,1,Roma,N,8.00,9.00,EUR\n")
    page.select_option("[name=location]", "Pier")
    save(page)
    assert kitchen.get("/v1/recipes/roma")["price"]["amount"] == 900
