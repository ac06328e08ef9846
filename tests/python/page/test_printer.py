"""Each box gets one whole label, from any kind of printer."""

import pytest
from pages import wait_until
from playwright.sync_api import expect
from printer import Printer

BOXES = 3


@pytest.fixture
def printer():
    with Printer() as printer:
        yield printer


def cook_boxes(kitchen, printer):
    kitchen.wait_for_own_order()
    wait_until("the kitchen's other order", lambda: kitchen.get("/v1/orders/table-0")["status"] == "READY")
    kitchen.put("/v1/kitchen/settings", kitchen.get("/v1/kitchen/settings") | {"label_printer": printer.address})
    kitchen.put("/v1/orders/boxes", {"items": ["margherita"] * BOXES})
    wait_until("the boxes", lambda: kitchen.get("/v1/orders/boxes")["status"] == "READY")


def wait_for_statuses(printer):
    """Lets the kitchen ask for the status twice more, which it would not do while it sends a label."""
    before = printer.statuses
    wait_until("two requests for the status", lambda: printer.statuses >= before + 2)


def check_one_label_each(printer):
    wait_until("all labels", lambda: len(printer.labels) >= BOXES)
    wait_for_statuses(printer)
    assert len(set(printer.labels)) == len(printer.labels) == BOXES


@pytest.mark.parametrize(("habit", "value"), [("seconds_per_label", 4), ("hangs_up", True)])
def test_printer_gets_no_copies(kitchen, printer, habit, value):
    setattr(printer, habit, value)
    cook_boxes(kitchen, printer)
    check_one_label_each(printer)


def test_peeling_printer_gets_next_label_once_last_is_taken(kitchen, printer):
    printer.peels = True
    cook_boxes(kitchen, printer)
    for taken in range(BOXES):
        wait_until("a label", lambda: printer.offers_label)
        wait_for_statuses(printer)
        assert len(printer.labels) == taken + 1
        printer.offers_label = False
    check_one_label_each(printer)


def test_short_labels_are_problem_in_headline(kitchen, printer, visit):
    printer.length = 256
    cook_boxes(kitchen, printer)
    expect(visit(kitchen).locator("#headline")).to_contain_text("labels are too short")
    assert not printer.labels
    printer.length = 600
    check_one_label_each(printer)
