"""Fixtures of the page tests. scripts/test-pages installs the tools, and sets PROGRAM, AXE_CORE and SCREENSHOTS."""

import contextlib
import json
import os

import pages
import pytest
from kitchen import Kitchen
from servers import run_chain


def pytest_collection_modifyitems(items):
    """Keeps only the tests of one shard, if scripts/suites names one."""
    items[:] = items[int(os.environ.get("SHARD", "0")) :: int(os.environ.get("SHARDS", "1"))]


@pytest.fixture(scope="session")
def program():
    return os.environ["PROGRAM"]


@pytest.fixture(scope="session")
def browser_type_launch_args(browser_type_launch_args):
    return browser_type_launch_args | pages.find_launch_options()


@pytest.fixture
def new_page(new_context):
    """Opens pages that share no storage. The test fails if any of them has a script error."""
    faults = []

    def open_page(width=1600, height=1200, locale="en-US"):
        return pages.open_page(new_context(viewport={"width": width, "height": height}, locale=locale), faults)

    yield open_page
    assert not faults, "\n".join(sorted(set(faults)))


@pytest.fixture
def page(new_page):
    return new_page()


@pytest.fixture
def start_kitchen(program):
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(Kitchen(program, **options))


@pytest.fixture
def kitchen(start_kitchen):
    """A kitchen with two orders, which are ready within a minute."""
    return start_kitchen(orders=0, speed=20)


@pytest.fixture
def busy_kitchen(start_kitchen):
    return start_kitchen(orders=40, speed=10)


@pytest.fixture
def visit(new_page):
    """Opens a view of a kitchen as its admin, at the leader."""

    def open_view(kitchen, view="whole", **options):
        page = new_page(**options)
        if kitchen.token:
            store = f"sessionStorage.setItem('brigade-token', {json.dumps(kitchen.token)})"
            page.add_init_script(f"if (location.host) {store}")
        page.goto(f"{kitchen.apis[kitchen.in_charge()]}/#{view}")
        pages.wait_for(page, pages.IS_LIVE)
        return page

    return open_view


@pytest.fixture
def chain(program):
    with run_chain(program) as chain:
        yield chain
