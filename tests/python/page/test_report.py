"""Looking back, as an owner would: the report, a timeline, the inspector's file and the checklist."""

import csv
import os
import time
import zipfile
from unittest import mock

import pytest
from inspection import PHONE, TABLET, inspect
from kitchen import Kitchen
from pages import show, wait_until
from playwright.sync_api import expect
from recipes import copy_recipe

WORDS = "<img src=x onerror=alert(1)> fell off"


def spoil_pizza(kitchen):
    """Lets a cook reject a pizza while a robot is topping it."""
    copy_recipe(kitchen, "slow", title="=Calzone", prep_ms=5_000)
    pizza = kitchen.put("/v1/orders/spoilt", {"items": ["slow"], "priority": 100})["pizzas"][0]["id"]
    wait_until("a robot has started", lambda: kitchen.get(f"/v1/pizzas/{pizza}")["state"] != "QUEUED")
    kitchen.ask(f"/v1/pizzas/{pizza}/remake", {"actor": "ann", "reason": WORDS})


class TestDay:
    @pytest.fixture(scope="class")
    @classmethod
    def kitchen(cls, program):
        # The business day must not end during the tests.
        day_start = f"{(time.gmtime().tm_hour + 12) % 24:02}:00"
        with mock.patch.dict(os.environ, BRIGADE_SITE__DAY_STARTS_AT=day_start):
            kitchen = Kitchen(program, orders=4, speed=20)
        with kitchen:
            spoil_pizza(kitchen)
            wait_until("all orders are closed", lambda: kitchen.get("/v1/kitchen")["open_orders"] == 0)
            yield kitchen

    def test_cause_of_failed_pizza_is_two_clicks_away(self, kitchen, visit):
        page = visit(kitchen)
        page.get_by_role("link", name="Report", exact=True).click()
        page.locator("[data-part=mishaps] button", has_text="Calzone").click()
        expect(page.locator("#timeline .timeline-failures")).to_contain_text(WORDS)
        expect(page.locator("#timeline .timeline li", has_text="robot").first).to_be_visible()
        inspect(page, "timeline", sizes=(TABLET, PHONE))

    @pytest.mark.parametrize("locale", ["en-US", "de-DE"])
    def test_day_has_figures_and_replay(self, kitchen, visit, locale):
        page = visit(kitchen, "report", locale=locale)
        packed = kitchen.get("/v1/statistics")["pizzas_packed"]
        expect(page.locator("[data-figure=pizzas] b")).to_have_text(str(packed))
        expect(page.locator("[data-part=replay] tbody tr").nth(3)).to_be_visible()
        expect(page.locator(".report-summary p")).to_have_count(2)
        inspect(page, f"report-{locale}", sizes=(TABLET, PHONE), is_whole=True)

    def test_week_links_to_its_days(self, kitchen, visit):
        page = visit(kitchen, "report")
        page.get_by_role("link", name="This week").click()
        expect(page.locator("[data-part=days] tbody a")).to_have_count(7)
        inspect(page, "report-week", sizes=(TABLET, PHONE), schemes=("light",), is_whole=True)
        show(page, "report/never")
        expect(page.locator(".report [role=alert]")).to_contain_text("not a day")

    def test_order_is_found_by_number(self, kitchen, visit):
        page = visit(kitchen, "report")
        page.fill("[data-part=search] [name=number]", str(kitchen.get("/v1/orders/spoilt")["daily_number"]))
        page.keyboard.press("Enter")
        expect(page.locator("#timeline")).to_contain_text("Calzone")

    def test_files_are_one_button_each(self, kitchen, visit):
        page, totals = visit(kitchen, "report"), kitchen.get("/v1/report")["totals"]
        with page.expect_download() as download:
            page.click("[data-part=inspector] [data-format=csv]")
        records = list(csv.DictReader(download.value.path().read_text(encoding="utf-8-sig").splitlines()))
        assert len(records) == totals["pizzas"] + totals["wasted_pizzas"]
        with page.expect_download() as download:
            page.get_by_role("button", name="Save as CSV").click()
        assert "slow,'=Calzone,1," in download.value.path().read_text(encoding="utf-8")
        for name, text in [("Save as workbook", "=Calzone"), ("Save the workbook", "Allergens")]:
            with page.expect_download() as download:
                page.get_by_role("button", name=name).click()
            with zipfile.ZipFile(download.value.path()) as workbook:
                assert text in workbook.read("xl/sharedStrings.xml").decode()
                assert not any(b"<f>" in workbook.read(part) for part in workbook.namelist())

    def test_production_and_counters_agree_with_report(self, kitchen):
        totals, [day] = kitchen.get("/v1/report")["totals"], kitchen.get("/v1/production")["items"]
        counters = kitchen.get("/v1/statistics")
        assert (totals["pizzas"], totals["wasted_pizzas"]) == (day["packed"], day["discarded"])
        assert (totals["pizzas"], totals["wasted_pizzas"]) == (counters["pizzas_packed"], counters["pizzas_discarded"])
        packed = [record for record in kitchen.get("/v1/food-safety")["items"] if record["ended"] == "PACKED"]
        assert all(record["daily_number"] for record in packed) and any(record["allergens"] for record in packed)

    def test_checklist_ticks_itself(self, kitchen, visit):
        page = visit(kitchen, "setup")
        expect(page.locator(".first-steps [data-id=pizza]")).to_contain_text("✓")
        expect(page.locator(".first-steps [data-id=hours]")).not_to_contain_text("✓")
        kitchen.put("/v1/kitchen/hours", {"weekly": {"mon": ["11:00-22:00"]}})
        expect(page.locator(".first-steps [data-id=hours]")).to_contain_text("✓")
        page.locator(".first-steps [data-id=alerts] a").click()
        expect(page.locator("#setup code")).to_contain_text("--alerts")
        inspect(page, "checklist", sizes=(TABLET, PHONE))
