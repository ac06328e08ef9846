"""Signing in with a token, and what each role sees."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from pages import IS_LIVE, shoot, show, wait_for
from playwright.sync_api import expect


def sign_in(page, token):
    page.locator("#door[open] [name=token]").fill(token)
    page.locator("#door [type=submit]").click()


def find_actions(page):
    return page.locator("button:enabled", has_text=re.compile("Hold|Cancel|new orders|Put in charge|Zones"))


def test_page_without_valid_token_shows_no_data(kitchen, page):
    page.goto(kitchen.apis[1])
    expect(page.locator("#door")).to_be_visible()
    shoot(page, "door")
    sign_in(page, "brigade_mistyped")
    expect(page.locator("#door [role=alert]")).to_contain_text("not valid")
    assert page.evaluate("document.querySelector('.station') === null && brigade.store.kitchen === undefined")


def test_viewer_can_change_nothing(kitchen, page):
    page.goto(kitchen.apis[1])
    sign_in(page, kitchen.add_token("wall-screen", "viewer"))
    expect(page.locator("#head")).to_contain_text("wall-screen")
    show(page, "whole")
    page.locator("#picture .hotspot").first.click()
    expect(page.locator("#dialog")).to_be_visible()
    assert find_actions(page).all_text_contents() == []
    assert page.locator("#dialog input, #dialog [type=submit]").count() == 0
    shoot(page, "viewer")


def test_revoked_token_is_replaced(kitchen, page):
    page.goto(kitchen.apis[1])
    sign_in(page, kitchen.add_token("wall-screen", "viewer"))
    wait_for(page, IS_LIVE)
    kitchen.ask("/v1/tokens/wall-screen", method="DELETE")
    sign_in(page, kitchen.token)
    wait_for(page, IS_LIVE)
    show(page, "whole")
    expect(find_actions(page).first).to_be_attached()


@pytest.mark.skipif(os.geteuid() != 0 and not os.environ.get("BRIGADE_NEEDS_ROOT"), reason="namespaces need root")
@pytest.mark.parametrize(
    "scene",
    [
        "screen_stays_signed_in_until_it_is_revoked",
        "page_opened_by_name_tests_alerts_and_outlives_its_box",
        "new_kitchen_shows_checklist_until_it_is_set_up",
        "head_office_and_each_role_see_only_their_actions",
    ],
)
def test_installed_kitchen(program, scene):
    isolated = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    runner = [sys.executable, "-B", Path(__file__).parents[1] / "install/run.py", program]
    subprocess.run([*isolated, *runner, "screens", scene], check=True)
