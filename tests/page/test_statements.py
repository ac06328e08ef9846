"""The menu editor keeps the details of allergens, and confirms only the lists that a person has ticked."""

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


def open_entry(page, name):
    page.click(f".entries [data-id={name}]")
    expect(page.locator(".entries [aria-current]")).to_have_attribute("data-id", name)


def save(page, button="button[name=check]"):
    page.click(button)
    expect(page.locator(".menu-preview .main")).to_be_visible()
    inspect(page, "statement-preview", sizes=(TABLET,), schemes=("light",), is_whole=True)
    for box in page.locator(".menu-preview [name=confirm]").all():
        box.check()
    page.click(".menu-preview .main")
    expect(page.locator(".notice")).to_have_text("The menu is saved.")


def list_unconfirmed(kitchen):
    return {offer["recipe"] for offer in kitchen.get("/v1/menu")["items"] if offer.get("allergens_unconfirmed")}


def test_only_ticked_dish_is_confirmed(kitchen, editor):
    row = editor.locator(".unconfirmed li:has([value=verde])")
    expect(row).to_contain_text("celeryCapers: mustard")
    row.locator("input").check()
    row.get_by_role("button").click()
    expect(editor.locator("form.entry [name=title]")).to_have_value("Verde")
    editor.check("form.entry [value=gluten]")
    expect(row.locator("input")).not_to_be_checked()
    inspect(editor, "unconfirmed", sizes=(TABLET, PHONE), schemes=("light",), is_whole=True)
    editor.get_by_role("button", name="Copy").first.click()
    open_entry(editor, "roma")
    editor.check("form.entry [value=capers]")
    save(editor)
    assert list_unconfirmed(kitchen) == {"verde", "copy-of-verde", "roma"}
    row.locator("input").check()
    save(editor, ".unconfirmed .main")
    assert list_unconfirmed(kitchen) == {"copy-of-verde", "roma"}


def test_confirmation_does_not_cover_change_from_elsewhere(kitchen, editor):
    editor.fill("form.entry [name=price]", "12.90")
    editor.check(".unconfirmed [value=verde]")
    change_recipe(kitchen, "verde", allergens=["fish"])
    save(editor, ".unconfirmed .main")
    assert list_unconfirmed(kitchen) == {"verde"}


def test_details_survive_merge_and_reach_each_dish_with_topping(kitchen, editor):
    open_entry(editor, "roma")
    editor.get_by_label("Gluten: kinds that it contains").fill("wheat, rye")
    for allergen in ["Soy", "Sesame"]:
        editor.get_by_label(allergen, exact=True).check()
        editor.get_by_label(f"{allergen}: contains or may contain").select_option("possible")
    open_entry(editor, "bianca")
    editor.check("form.entry [value=walnuts]")
    editor.click(".tabs [name=options]")
    open_entry(editor, "walnuts")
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


def test_dish_from_kitchen_keeps_its_own_statement(kitchen, visit):
    script = """async menus => {
        const { toDocument, toDraft } = await import("./page/editor/statements.js");
        const [own, other] = menus.map(toDraft);
        (await import("./page/editor/merge.js")).takeDishes(own, other);
        return toDocument(own).dishes;
    }"""
    traces = {"options": {"pesto": {}}, "option_allergen_details": {"pesto": {"may_contain": {"nuts": []}}}}
    certain = {"options": {"pesto": {}}, "allergens_unconfirmed": True}
    shared = {"sizes": {}, "options": {"pesto": {"allergens": ["nuts"]}}}
    menus = [shared | {"dishes": {"a": traces}}, shared | {"dishes": {"b": certain}}]
    page = visit(kitchen)
    for pair in [menus, menus[::-1]]:
        assert page.evaluate(script, pair) == {"a": traces, "b": certain}
