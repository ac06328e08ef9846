"""The page "What if" of `brigade simulate`."""

import pytest
from inspection import PHONE, TABLET, inspect
from playwright.sync_api import expect
from servers import run_planner

ANSWERS = {"en-US": "Buy the third oven", "de-DE": "Kaufen Sie den dritten Ofen"}


@pytest.fixture
def planner(program, tmp_path):
    with run_planner(program, tmp_path) as planner:
        yield planner


@pytest.fixture
def open_planner(planner, new_page):
    def open_in(locale="en-US"):
        page = new_page(locale=locale)
        page.goto(planner[1])
        expect(page.locator("#headline")).to_contain_text(ANSWERS[locale])
        page.evaluate("document.querySelectorAll('details').forEach(details => details.open = true)")
        return page

    return open_in


def change(page, values):
    for name, value in values.items():
        page.fill(f"#{name}", str(value))
        page.locator(f"#{name}").blur()


def test_idea_is_compared_and_priced(open_planner):
    page = open_planner()
    change(page, {"planned-oven": 4, "price-oven": 9000, "price-late": 5})
    expect(page.locator("#answer")).to_contain_text("It pays off after")
    expect(page.locator("#lines li")).to_have_count(5)
    expect(page.locator("#reasons")).to_contain_text("Your idea (+2 ovens)")
    inspect(page, "planner-en", [TABLET, PHONE])


@pytest.mark.parametrize(
    ("day", "answer"), [("2020-07-26", "order <img src=x> contains hawaii"), ("2020-07-25", "Buy nothing")]
)
def test_each_day_has_its_own_answer(open_planner, day, answer):
    page = open_planner()
    page.select_option("#day", day)
    expect(page.locator("#answer")).to_contain_text(answer)


def test_german_page_fits(open_planner):
    inspect(open_planner("de-DE"), "planner-de", [TABLET, PHONE])


def test_stopped_planner_is_reported(planner, open_planner):
    page, server = open_planner("de-DE"), planner[0]
    server.terminate()
    assert server.wait() == 0
    change(page, {"demand": 120})
    expect(page.locator("#answer")).to_contain_text("Der Planer antwortet nicht")
