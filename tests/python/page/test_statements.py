"""The menu editor keeps the details of allergens, and confirms only the lists that a person has seen."""

import pytest
from inspection import PHONE, TABLET, inspect
from playwright.sync_api import expect
from recipes import add_allergen_dishes, change_recipe


@pytest.fixture
def editor(kitchen, visit):
    add_allergen_dishes(kitchen)
    page = visit(kitchen, "setup/menu")
    expect(page.locator("#menu tr", has_text="Capers")).to_contain_text("ask staff")
    page.locator("#menu").get_by_role("link", name="Check them").click()
    return page


def open_entry(page, name, tab="dishes"):
    page.click(f".tabs [name={tab}]")
    page.click(f".entries [data-id={name}]")
    expect(page.locator(".entries [aria-current]")).to_have_attribute("data-id", name)


def save(page):
    page.click("button[name=check]")
    expect(page.locator(".menu-preview .main")).to_be_visible()
    inspect(page, "statement-preview", sizes=(TABLET,), schemes=("light",), is_whole=True)
    for box in page.locator(".menu-preview [name=confirm]").all():
        box.check()
    page.click(".menu-preview .main")
    expect(page.locator(".notice")).to_have_text("The menu is saved.")


def list_unconfirmed(kitchen):
    return {offer["recipe"] for offer in kitchen.get("/v1/menu")["items"] if offer.get("allergens_unconfirmed")}


def test_only_chosen_dish_is_confirmed(kitchen, editor):
    row = editor.locator("tr[data-id=verde]")
    expect(row).to_contain_text("Capers: mustard")
    inspect(editor, "unconfirmed", sizes=(TABLET, PHONE), schemes=("light",))
    row.locator("[value=gluten]").click()
    open_entry(editor, "verde")
    editor.get_by_role("button", name="Copy").last.click()
    open_entry(editor, "roma")
    editor.check("form.entry [value=capers]")
    save(editor)
    assert list_unconfirmed(kitchen) == {"verde", "copy-of-verde", "roma"}
    editor.click(".tabs [name=allergens]")
    row.locator(".confirm").click()
    save(editor)
    assert list_unconfirmed(kitchen) == {"copy-of-verde", "roma"}


def test_confirmation_does_not_cover_change_from_elsewhere(kitchen, editor):
    editor.click("tr[data-id=roma] [value=soy]")
    editor.click("tr[data-id=verde] .confirm")
    change_recipe(kitchen, "verde", allergens=["fish"])
    save(editor)
    assert list_unconfirmed(kitchen) == {"verde"}


def test_details_survive_merge_and_reach_each_dish_with_topping(kitchen, editor):
    open_entry(editor, "roma")
    editor.get_by_label("Gluten: kinds that it contains").fill("wheat, rye")
    for allergen in ["Soy", "Sesame"]:
        editor.get_by_label(allergen, exact=True).check()
        editor.get_by_label(f"{allergen}: contains or may contain").select_option("possible")
    open_entry(editor, "bianca")
    editor.check("form.entry [value=walnuts]")
    open_entry(editor, "walnuts", "options")
    editor.get_by_label("Nuts: contains or may contain").select_option("both")
    editor.get_by_label("Nuts: kinds that it may contain").fill("pecans")
    theirs = {"contains": {"gluten": ["spelt", "wheat"]}}
    change_recipe(kitchen, "roma", allergens=["gluten", "milk", "soy"], allergen_details=theirs)
    save(editor)
    roma = kitchen.get("/v1/recipes/roma")
    assert roma["allergens"] == ["gluten", "milk", "sesame", "soy"]
    merged = {"contains": {"gluten": ["rye", "spelt", "wheat"]}, "may_contain": {"sesame": []}}
    assert roma["allergen_details"] == merged
    walnuts = {"contains": {"nuts": ["walnuts"]}, "may_contain": {"nuts": ["pecans"]}}
    assert roma["option_allergen_details"] == {"walnuts": walnuts, "pesto": {"may_contain": {"nuts": []}}}
    assert kitchen.get("/v1/recipes/bianca")["option_allergen_details"] == {"walnuts": walnuts}
