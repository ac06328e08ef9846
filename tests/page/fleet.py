"""Checks the main backend's page, at the address that the demo prints."""

import re
import signal
import subprocess

import design
from browser import Browser


def check_backend_page(program, folder):
    """Opens the page without typing a token, places an order, and follows the guest's link."""
    command = [program, "demo", "--random-ports", "--kitchens", "2", "--orders", "6", "--speed", "20"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as demo, Browser() as browser:
        try:
            browser.open(next(filter(None, (re.search(r"Open (\S+) in your browser", line) for line in demo.stderr)))[1])
            browser.wait_for("both kitchens", "document.querySelectorAll('.card').length === 2 && document.querySelector('tbody tr') !== null")
            design.inspect(browser, folder, "backend")
            place_order(browser, folder)
            assert not browser.faults, set(browser.faults)
        finally:
            demo.send_signal(signal.SIGINT)
            demo.communicate(timeout=30)


def place_order(browser, folder):
    browser.run("location.hash = 'counter'")
    browser.click("a.choice")
    browser.click(".dish:enabled")
    browser.wait_for("the cart", "document.querySelector('.cart li') !== null")
    browser.run("document.querySelector('.counter .main').click()")
    browser.wait_for("the receipt", "document.querySelector('.receipt a') !== null")
    browser.shoot(f"{folder}/backend-receipt.png")
    browser.open(browser.run("document.querySelector('.receipt a').href"))
    browser.wait_for("the order is ready", "document.querySelector('h2')?.textContent === 'Ready'", 180)
