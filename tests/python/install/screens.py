"""People and screens in Chromium. tests/python/page/test_access.py runs this in namespaces of its own."""

import os
import re
import subprocess
import sys
from pathlib import Path

import kitchen
from owner import ALLOW_COMMAND, Phone, extend_configuration
from playwright.sync_api import expect, sync_playwright

sys.path.append(str(Path(__file__).parents[1] / "page"))
from inspection import PHONE, TABLET, inspect  # noqa: E402
from pages import (  # noqa: E402
    IS_LIVE,
    confirm_dialog,
    fill_dialog,
    find_launch_options,
    open_page,
    scan_code,
    shoot,
    show,
    wait_for,
    wait_until,
)

IS_ALARM = "document.getElementById('headline')?.textContent.includes('Look at the robots')"
NAME = "Wall <b>by the door"


def trust_authority(box):
    """Installs the kitchen's CA for Chromium, as the page describes."""
    os.environ["HOME"] = str(box.network.folder)
    store = box.network.folder / ".pki/nssdb"
    store.mkdir(parents=True)
    subprocess.run(["certutil", "-d", f"sql:{store}", "-N", "--empty-password"], check=True)
    words = ["-A", "-t", "C,,", "-n", "kitchen", "-i", box.state / "keys/ca.pem"]
    subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)


def invite_screen(admin):
    """Fills in the form, and returns the link in the QR code."""
    show(admin, "people")
    admin.fill("#people form [name=name]", NAME)
    admin.select_option("#people form [name=role]", "viewer")
    admin.click("#people form button")
    expect(admin.locator("#invitation[open] svg")).to_be_visible()
    link = scan_code(shoot(admin, "invitation"))
    admin.click("#invitation button")
    return link


def end_access(admin, screen):
    """No further link for the screen replaces the admin's sign-in, or outlives the screen's access."""
    cancelled = invite_screen(admin)
    admin.get_by_role("button", name=f"Cancel link: {NAME}").click()
    admin.click("#dialog button.danger")
    expect(admin.get_by_role("button", name=f"Cancel link: {NAME}")).to_have_count(0)
    unused = invite_screen(admin)
    second_tab = admin.context.new_page()
    # The link may name another replica, and a browser keeps a sign-in for each address.
    second_tab.goto(f"{admin.evaluate('location.origin')}/#{unused.partition('#')[2]}")
    second_tab.get_by_role("button", name="Stay ").click()
    wait_for(second_tab, IS_LIVE)
    second_tab.close()

    expect(screen.locator("#wall")).not_to_be_empty()
    admin.get_by_role("button", name=f"End access: {NAME}").click()
    admin.click("#dialog button.danger")
    expect(screen.locator("#door")).to_be_visible()
    expect(screen.locator("#wall")).to_be_empty()
    for link in (cancelled, unused):
        screen.goto("about:blank")
        screen.goto(link)
        expect(screen.locator("#door")).to_contain_text("This sign-in link has expired")


def disable_ipv6():
    """Chromium aborts its requests when an interface gets an address, as each new one would with IPv6."""
    for scope in ("all", "default"):
        Path(f"/proc/sys/net/ipv6/conf/{scope}/disable_ipv6").write_text("1")


def page_opened_by_name_tests_alerts_and_outlives_its_box(network):
    disable_ipv6()
    boxes, phone, faults = kitchen.open_boxes(network), Phone(), []
    link = re.search(r"https://\S+#code=\w+", boxes[0].processes[0].output)[0]
    kitchen.pair_devices(network, boxes[0])
    boxes[0].run(ALLOW_COMMAND)
    kitchen.read(boxes[0], "webhooks put phone http://10.0.0.1:8099/kitchen --alerts")
    trust_authority(boxes[0])
    # On Linux, Chromium leaves such names to the system's resolver. The `router` tests check the answers to it.
    options = find_launch_options() | {"args": [f"--host-resolver-rules=MAP main-street.local {boxes[0].address}"]}
    with sync_playwright() as playwright, playwright.chromium.launch(**options) as browser:
        page = open_page(browser.new_context(locale="en-US"), faults)
        page.goto(link.replace(boxes[0].address, "main-street.local"))
        wait_for(page, IS_LIVE)
        show(page, "setup/devices")
        expect(page.get_by_text("No backup has been copied")).to_be_visible()
        page.get_by_role("button", name="Test alerts").click()
        shoot(page, "test-alerts")
        confirm_dialog(page)
        phone.wait_for("/kitchen", "kitchen.test")

        boxes[0].stop()
        wait_for(page, f"{IS_LIVE} && !/local|{boxes[0].address}/.test(brigade.link.at)")
        page.get_by_role("button", name="Test alerts").click()
        fill_dialog(page).locator("[type=submit]").click()
        expect(page.locator("#dialog [role=alert]")).to_contain_text("was delivered. (node 1 was not tested")
        phone.wait_for("/kitchen", "kitchen.test")
        assert page.evaluate("location.hostname") == "main-street.local"
        shoot(page, "named-after-failover", is_whole=True)
    assert faults == [], faults


def screen_stays_signed_in_until_it_is_revoked(network):
    disable_ipv6()
    boxes, faults = kitchen.open_boxes(network), []
    kitchen.pair_devices(network, boxes[0])
    spare = network["box4"]
    trust_authority(boxes[0])
    with sync_playwright() as playwright, playwright.chromium.launch(**find_launch_options()) as browser:
        admin, screen = (open_page(browser.new_context(locale="en-US"), faults) for _ in range(2))
        admin.goto(re.search(r"https://\S+#code=\w+", boxes[0].processes[0].output)[0])
        wait_for(admin, IS_LIVE)
        screen.goto(invite_screen(admin))
        wait_for(screen, f"{IS_LIVE} && location.hash === '#wall'")
        expect(admin.locator("#people")).to_contain_text(NAME)
        shoot(admin, "access")
        wait_until("the files are stored", lambda: screen.evaluate("caches.match('./page/main.js').then(Boolean)"))

        for box in boxes:
            box.stop()
        screen.reload()
        wait_for(screen, f"{IS_ALARM} && !document.getElementById('door').open")
        shoot(screen, "outage-after-reload")
        for process in [kitchen.restart(box) for box in boxes]:
            process.wait_for_output("Running in the foreground")
        wait_for(screen, f"{IS_LIVE} && !{IS_ALARM}")

        (home,) = (box for box in boxes if box.address == screen.evaluate("location.hostname"))
        boxes.remove(home)
        home.destroy()
        spare.serve(f"brigade join {kitchen.invite(boxes[0], 'node')}")
        wait_for(screen, f"{IS_LIVE} && location.hostname !== '{home.address}' && !{IS_ALARM}")
        shoot(screen, "wall-after-replacement")

        wait_for(admin, IS_LIVE)
        end_access(admin, screen)
    # The other boxes refuse the page of the replaced one, until it has moved.
    assert [fault for fault in faults if "CORS" not in fault] == []


def list_first_steps(network, box, page):
    """Returns the action that completes each item of the checklist."""

    def add_menu():
        (box.home / "menu.csv").write_text('Name,Allergens\nMargherita,"gluten, milk"\n')
        box.run("brigade ctl menu import menu.csv --law eu --yes")

    def add_nodes():
        for name in ("box2", "box3"):
            network[name].serve(f"brigade join {kitchen.invite(box, 'node')}")

    def add_alerts():
        box.run(ALLOW_COMMAND)
        kitchen.read(box, "webhooks put phone http://10.0.0.1:8099/kitchen --alerts")
        Phone()
        kitchen.read(box, "webhooks test")

    def add_screen():
        screen = open_page(page.context.browser.new_context(), [])
        screen.goto(invite_screen(page))
        wait_for(screen, IS_LIVE)
        screen.close()
        show(page, "whole")

    elsewhere = network.mount_disk(network.folder / "elsewhere")
    copying = f"[backup]\ncopy_command = 'cp \"$BACKUP_FILE\" {elsewhere}'"
    return {
        "menu": add_menu,
        "guard": lambda: kitchen.declare_guard(box),
        "devices": lambda: kitchen.pair_devices(network, box),
        "pizza": lambda: kitchen.cook(box, "test"),
        "hours": lambda: kitchen.read(box, "hours set Mo-Fr 11-22"),
        "alerts": add_alerts,
        "backups": lambda: extend_configuration(box, box.state / "node.toml", "[backup]", copying),
        "nodes": add_nodes,
        "people": add_screen,
    }


def new_kitchen_shows_checklist_until_it_is_set_up(network):
    disable_ipv6()
    (box,), faults = kitchen.open_boxes(network, count=1, options=""), []
    trust_authority(box)
    with sync_playwright() as playwright, playwright.chromium.launch(**find_launch_options()) as browser:
        page = open_page(browser.new_context(locale="en-US"), faults)
        page.goto(re.search(r"https://\S+#code=\w+", box.processes[0].output)[0])
        expect(page.locator("#headline")).to_contain_text("follow the checklist")
        assert kitchen.call(box, "/v1/headline")[1]["level"] == "warning"
        expect(page.locator(".first-steps:visible h2")).to_contain_text("0 of 9")
        inspect(page, "new-kitchen", sizes=(TABLET, PHONE))
        for name, complete in list_first_steps(network, box, page).items():
            open_item = page.locator(f".first-steps:visible [data-id={name}]:not([data-done])")
            expect(open_item).to_have_count(1)
            complete()
            expect(open_item).to_have_count(0)
        assert all(item["is_done"] for item in kitchen.call(box, "/v1/checklist")[1]["items"])
        expect(page.locator(".first-steps:visible")).to_have_count(0)
        expect(page.locator("#headline")).not_to_contain_text("checklist")
    # The page's policy blocks its probe of a new node, until the page has reloaded itself.
    faults = [fault for fault in faults if "/readyz' violates" not in fault]
    assert faults == [], faults


def head_office_and_each_role_see_only_their_actions(network):
    (box,), office, faults = kitchen.open_boxes(network, 1), network["office"], []
    kitchen.pair_devices(network, box)
    code = kitchen.find_code("backend", office.serve("brigade backend init").output)
    box.run(f"brigade ctl backend connect {code}")
    with sync_playwright() as playwright, playwright.chromium.launch(**find_launch_options()) as browser:

        def sign_in(url, token, view):
            page = open_page(browser.new_context(locale="en-US", ignore_https_errors=True), faults)
            page.goto(f"{url}/#token={token}")
            wait_for(page, "!location.hash.startsWith('#token=')")
            show(page, view)
            return page

        def open_kitchen(role):
            token = kitchen.read(box, f"tokens add --name {role}-screen --role {role}")["token"]
            return sign_in(f"https://{box.address}:7400", token, "whole")

        def open_office(role):
            token = office.run(f"brigade backend token --role {role} --name {role} 2>/dev/null").split()[-1]
            return sign_in(f"https://{office.address}:8443", token, "kitchen/main-street")

        viewer, operator = map(open_kitchen, ["viewer", "operator"])
        head_office, shop = map(open_office, ["operator", "client"])
        expect(shop.locator("#door")).to_be_visible()
        kitchen.cook(box, "ready")
        head_office.click("button[name=drain]")
        head_office.click("#remote .main")
        for page in (viewer, operator):
            expect(page.locator("#headline")).to_contain_text("New orders are stopped")
            expect(page.locator(".handout")).to_have_count(1)
        assert viewer.locator("#controls button, button:disabled").count() == 0
        viewer.click(".handout")
        expect(viewer.locator("#order[open] button")).to_have_text(["Show the timeline", "Close"])
        operator.locator("#controls button", has_text="new orders").click()
        confirm_dialog(operator)
        expect(head_office.locator("button[name=drain]")).to_be_visible()
    assert faults == []
