"""Opens every view in both languages. CI runs this file (`make test-views`)."""

import pytest
from inspection import PHONE, TABLET, inspect
from kitchen import Kitchen
from pages import show, wait_for
from playwright.sync_api import expect
from servers import run_chain, run_planner

# Each view, and an element that it has once its data has arrived.
KITCHEN_VIEWS = {
    "demo": "#stage .hotspot",
    "whole": "#picture .station",
    "tablet": "#tickets :is(.ticket, .empty)",
    "counter": ".dish",
    "wall": "#wall .station",
    "report": ".report [data-part=inspector]",
    "menu": ".editor .entry",
    "setup": "#setup [name=oven_cleaning_ms]",
    "setup/menu": "#menu [data-id]",
    "setup/devices": "#cluster tbody tr",
    "people": "#people form",
}
OFFICE_VIEWS = {
    "kitchens": "main tbody tr",
    "kitchen/kitchen1": ".devices",
    "compare": ".figures tbody a",
    "menu": ".editor",
    "changes": ".rollouts",
    "counter": "a.choice",
    "counter/kitchen1": ".dish",
}
# Together, the languages cover both colour schemes, and German has the longer words for the narrow screen.
SCREENS = {"en": ([TABLET], ["light"]), "de": ([PHONE], ["dark"])}


@pytest.fixture(params=SCREENS)
def language(request):
    return request.param


def check(page, name, language, element):
    expect(page.locator(element).first).to_be_visible()
    expect(page.locator("html")).to_have_attribute("lang", language)
    inspect(page, f"view-{name.replace('/', '-')}-{language}", *SCREENS[language])


def list_linked_views(page):
    return set(page.locator("#head nav a").evaluate_all("links => links.map(link => link.hash.slice(1))"))


class TestKitchen:
    @pytest.fixture(scope="class")
    @classmethod
    def kitchen(cls, program):
        with Kitchen(program, orders=20, speed=20) as kitchen:
            kitchen.ask("/v1/devices/robot1/hold", {"actor": "ann", "reason": "cleaning"})
            kitchen.ask("/v1/menu/sold-out", {"kind": "option", "id": "anchovies"})
            yield kitchen

    @pytest.mark.parametrize("view", KITCHEN_VIEWS)
    def test_view(self, kitchen, visit, view, language):
        check(visit(kitchen, view, locale=language), view, language, KITCHEN_VIEWS[view])

    def test_no_view_is_left_out(self, kitchen, visit):
        page = visit(kitchen)
        # These two links depend on different responses.
        expect(page.locator("#head nav a:is([href='#people'], [href='#demo'])")).to_have_count(2)
        assert list_linked_views(page) == {view.split("/")[0] for view in KITCHEN_VIEWS}

    def test_sign_in(self, kitchen, new_page, language):
        page = new_page(locale=language)
        page.goto(kitchen.apis[1])
        check(page, "sign-in", language, "#door[open]")

    def test_guest(self, kitchen, new_page, language):
        kitchen.put(f"/v1/orders/guest-{language}", {"items": ["funghi"]})
        page = new_page(locale=language)
        page.goto(kitchen.apis[1] + kitchen.get(f"/v1/orders/guest-{language}/guest-link")["url"])
        check(page, "guest", language, "ol.steps li")

    def test_person(self, kitchen, new_page, language):
        with kitchen.person(f"ann-{language}") as address:
            page = new_page(locale=language)
            page.goto(address)
            wait_for(page, "document.body.dataset.state")
            check(page, "person", language, "#buttons button")


class TestOffice:
    @pytest.fixture(scope="class")
    @classmethod
    def chain(cls, program):
        with run_chain(program) as chain:
            yield chain

    @pytest.mark.parametrize("view", OFFICE_VIEWS)
    def test_view(self, chain, new_page, view, language):
        page = new_page(locale=language)
        page.goto(chain.page_url)
        expect(page.locator("main .card")).to_have_count(2)
        show(page, view)
        check(page, f"office-{view}", language, OFFICE_VIEWS[view])

    def test_no_view_is_left_out(self, chain, page):
        page.goto(chain.page_url)
        expect(page.locator("main .card")).to_have_count(2)
        assert list_linked_views(page) == {view for view in OFFICE_VIEWS if "/" not in view}


def test_planner(program, tmp_path, new_page, language):
    with run_planner(program, tmp_path) as (_, address):
        page = new_page(locale=language)
        page.goto(address)
        check(page, "planner", language, "#lines li")
