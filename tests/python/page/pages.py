"""Steps that all tests in Chromium share. The installation's and the camera's tests use them too."""

import os
import shutil
import subprocess
import time
from pathlib import Path

from playwright.sync_api import expect

# Only a failing test waits this long. A lower limit saves time while you write a test.
PATIENCE_S = int(os.environ.get("PAGE_PATIENCE_S", "240"))
IS_LIVE = "globalThis.brigade?.link.state === 'live' && !document.getElementById('door').open"
IS_BAKING = "globalThis.brigade?.store.devices?.some(d => d.kind === 'oven' && d.lanes.some(l => l.content))"

expect.set_options(timeout=PATIENCE_S * 1000)


def find_launch_options():
    """Selects the system's Chromium, so that Playwright downloads no browser."""
    program = os.environ.get("CHROMIUM") or shutil.which("chromium") or shutil.which("chromium-browser")
    assert program, "Chromium is missing. Install it, or set CHROMIUM to its path"
    return {"executable_path": program}


def open_page(context, faults):
    """Opens a page whose script errors and policy violations are appended to `faults`."""

    def note(message):
        # Requests fail on purpose, because the tests kill replicas.
        if message.type == "error" and not message.text.startswith("Failed to load resource"):
            faults.append(message.text)

    context.set_default_timeout(PATIENCE_S * 1000)
    page = context.new_page()
    page.on("pageerror", lambda error: faults.append(error.stack or error.message))
    page.on("console", note)
    return page


def wait_for(page, condition):
    """Waits until a JavaScript expression is true in the page."""
    page.wait_for_function(f"() => ({condition})", polling=50)


def wait_until(what, condition):
    """Waits until a Python function returns a true value, and returns that value."""
    deadline = time.monotonic() + PATIENCE_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.1)
    return value


def wait_for_redraw(page):
    """Waits until the page shows its current data. Only the kitchen's page counts its redraws."""
    draws = page.evaluate("globalThis.brigade?.store && brigade.draws")
    if draws is not None:
        wait_for(page, f"brigade.draws > {draws}")
    page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")


def show(page, view):
    page.evaluate("view => { location.hash = view }", view)
    wait_for_redraw(page)


def open_order(page, ticket=".ticket.order"):
    """Taps an open ticket, and returns its dialog."""
    page.locator(f"{ticket} .face").first.click()
    return page.locator("#order[open]")


def choose(page, group, text):
    """Presses one of the counter's buttons for the `sizes`, `parts` or `amounts`."""
    page.locator(f".choices .{group}").get_by_role("button", name=text).click()


def fill_dialog(page, choice=None, reason="a test", actor="ann"):
    dialog = page.locator("#dialog[open]")
    if choice:
        dialog.locator("label.choice", has_text=choice).first.click()
    dialog.locator("[name=actor]").fill(actor)
    dialog.locator("[name=reason]").fill(reason)
    return dialog


def submit_dialog(page):
    page.locator("#dialog[open] [type=submit]").click()
    expect(page.locator("#dialog")).to_be_hidden()


def confirm_dialog(page, choice=None, reason="a test", actor="ann"):
    fill_dialog(page, choice, reason, actor)
    submit_dialog(page)


def accept_conflicts(page, actor="ann"):
    page.check("[name=override]")
    page.fill(".override [name=actor]", actor)


def shoot(page, name, is_whole=False):
    path = Path(os.environ["SCREENSHOTS"], f"{name}.png")
    page.screenshot(path=path, full_page=is_whole)
    return path


def scan_code(screenshot):
    """Returns the text of the QR code in a screenshot."""
    return subprocess.check_output(["zbarimg", "--quiet", "--raw", "--nodbus", screenshot], text=True).strip()
