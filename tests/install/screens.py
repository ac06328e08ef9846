"""People and screens in Chromium. `make long-page` runs this, and keeps the screenshots in SCREENSHOTS."""

import os
import re
import subprocess
import sys
from pathlib import Path

import kitchen
from machines import PATIENCE_S

sys.path.append(str(Path(__file__).parents[1] / "page"))
from browser import Browser  # noqa: E402

IS_LIVE = "globalThis.brigade?.link.state === 'live' && !document.getElementById('door').open"
IS_ALARM = "document.getElementById('headline').textContent.includes('Look at the robots')"


def trust_authority(box):
    """Installs the kitchen's CA for Chromium, as the page describes."""
    os.environ["HOME"] = str(box.network.folder)
    store = box.network.folder / ".pki/nssdb"
    store.mkdir(parents=True)
    subprocess.run(["certutil", "-d", f"sql:{store}", "-N", "--empty-password"], check=True)
    words = ["-A", "-t", "C,,", "-n", "kitchen", "-i", box.state / "keys/ca.pem"]
    subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)


def shoot(browser, name):
    path = Path(os.environ["SCREENSHOTS"], f"{name}.png")
    path.parent.mkdir(parents=True, exist_ok=True)
    browser.shoot(path)
    return path


def expect(browser, what, script):
    browser.wait_for(what, script, PATIENCE_S)


def invite_screen(admin, name):
    """Fills in the form, and returns the link in the QR code."""
    admin.show("people")
    expect(admin, "the form", "document.querySelector('#people form') !== null")
    admin.run(
        f"var f = document.querySelector('#people form').elements; f.name.value = {name!r}; f.role.value = 'viewer'"
    )
    admin.click("#people form button")
    expect(admin, "the QR code", "document.querySelector('#invitation[open] svg') !== null")
    link = subprocess.check_output(["zbarimg", "--quiet", "--raw", "--nodbus", shoot(admin, "invitation")], text=True)
    admin.click("#invitation button")
    return link.strip()


def screen_stays_signed_in_until_it_is_revoked(network):
    # Chromium aborts its requests when an interface gets an address, as each new one would with IPv6.
    for scope in ("all", "default"):
        Path(f"/proc/sys/net/ipv6/conf/{scope}/disable_ipv6").write_text("1")
    boxes, name = kitchen.open_boxes(network), "Wall <b>by the door"
    kitchen.pair_devices(network, boxes[0])
    spare = network["box4"]
    trust_authority(boxes[0])
    with Browser(1280, 900) as admin, Browser(1280, 900) as screen:
        admin.open(re.search(r"https://\S+#code=\w+", boxes[0].processes[0].output)[0])
        expect(admin, "the admin's page", IS_LIVE)
        screen.open(invite_screen(admin, name))
        expect(screen, "the wall", f"{IS_LIVE} && location.hash === '#wall'")
        expect(admin, "the new screen", f"document.getElementById('people').textContent.includes({name!r})")
        shoot(admin, "access")
        expect(screen, "the stored files", "caches.match('./page/main.js').then(Boolean)")

        for box in boxes:
            box.stop()
        screen.call("Page.reload")
        expect(screen, "the alarm", f"{IS_ALARM} && !document.getElementById('door').open")
        shoot(screen, "outage-after-reload")
        for process in [kitchen.restart(box) for box in boxes]:
            process.wait_for_output("Running in the foreground")
        expect(screen, "the end of the alarm", f"{IS_LIVE} && !{IS_ALARM}")

        (home,) = (box for box in boxes if box.address == screen.run("location.hostname"))
        boxes.remove(home)
        home.destroy()
        spare.serve(f"brigade join {kitchen.invite(boxes[0], 'node')}")
        expect(screen, "another box", f"{IS_LIVE} && location.hostname !== '{home.address}' && !{IS_ALARM}")
        shoot(screen, "wall-after-replacement")

        expect(admin, "the admin's page", IS_LIVE)
        admin.click(f"#people button[aria-label={f'End access: {name}'!r}]")
        admin.click("#dialog button.danger")
        expect(screen, "the sign-in form", "document.getElementById('door').open")
        # The other boxes refuse the page of the replaced one, until it has moved.
        faults = [fault for fault in admin.faults + screen.faults if "CORS" not in str(fault)]
        assert not faults, faults
