"""Machines that start in 1970, or years ahead. A preloaded library shifts their time, so no real clock changes."""

import ssl
import struct
import subprocess
import time
from pathlib import Path

import kitchen
from kitchen import find_code, invite
from machines import wait_for
from opening import Shop
from upkeep import check_finding

YEAR_S = 365 * 86_400
SHIM = Path(__file__).parents[2] / "system/power/clockshift.c"


def build_shim(folder):
    if not (folder / "clockshift.so").exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", folder / "clockshift.so", SHIM, "-ldl"], check=True)
    return folder / "clockshift.so"


def write_shift(path, shift_s):
    """Running programs have mapped the file, so it is changed in place."""
    with open(path, "r+b" if path.exists() else "wb") as file:
        file.write(struct.pack("qq", int(shift_s * 1000), 0))


def set_clocks(machines, shift_s):
    for machine in machines:
        path = machine.network.folder / f"{machine.name}.clock"
        write_shift(path, shift_s)
        machine.environment |= {"LD_PRELOAD": str(build_shim(machine.network.folder)), "CLOCKSHIFT_FILE": str(path)}


def shift_to_1970():
    return 60 - time.time()


def reboot(machines, shift_s):
    """Returns the new processes."""
    for machine in machines:
        machine.stop()
    set_clocks(machines, shift_s)
    return [kitchen.restart(machine) for machine in machines]


def is_accepted_by_browser(machine, ca, port=7400):
    """OpenSSL checks the dates of the certificate and of the CA, by the true time."""
    try:
        return ssl.get_server_certificate((machine.address, port), ca_certs=ca, timeout=5)
    except OSError:
        return None


def wait_for_browsers(nodes, office):
    for node in nodes:
        wait_for(
            f"a valid certificate on {node.name}", lambda n=node: is_accepted_by_browser(n, n.state / "keys/ca.pem")
        )
    wait_for("a valid backend", lambda: is_accepted_by_browser(office, next(office.home.rglob("ca.pem")), 8443))


def open_whole_site(network):
    """Returns the nodes, of which the last is a witness, and the backend's machine."""
    boxes, witness, office = kitchen.open_boxes(network, 2), network["witness"], network["office"]
    witness.serve(f"brigade join {invite(boxes[0], 'node')} --witness")
    boxes[0].run(f"brigade ctl backend connect {find_code('backend', office.serve('brigade backend init').output)}")
    kitchen.pair_devices(network, boxes[0])
    return [*boxes, witness], office


def site_opened_in_1970_cooks_with_any_clock_and_heals_its_certificates(network):
    everyone = [network[name] for name in ("box1", "box2", "witness", "office", *kitchen.DEVICES)]
    set_clocks(everyone, shift_to_1970())
    nodes, office = open_whole_site(network)
    box = nodes[0]
    kitchen.cook(box, "in-1970")
    output = box.fail("brigade doctor")
    check_finding(output, "clock", "1970", "battery")
    assert "not running" not in output and "stop the program" not in output, output
    wait_for_browsers(nodes, office)

    for process in reboot(everyone, 4 * YEAR_S)[:4]:
        process.wait_for_output("Renewed the certificate")
    kitchen.cook(box, "years-ahead")
    wait_for("a certificate from the future", lambda: not is_accepted_by_browser(box, box.state / "keys/ca.pem"))

    reboot(everyone, 0)
    wait_for_browsers(nodes, office)
    kitchen.wait_until_redundant(box)
    shop = Shop(office)
    shop.place("today")
    shop.wait_until_ready("today")
    kitchen.check_motions(network, 3)


def one_wrong_clock_renews_nothing_and_locks_nobody_out(network):
    box1, box2, box3 = kitchen.open_boxes(network)
    kitchen.pair_devices(network, box1)
    certificates = [box3.state / "keys" / name for name in ("node.pem", "peer.pem")]
    before = [path.read_text() for path in certificates]
    for turn, shift_s in enumerate([3 * YEAR_S, shift_to_1970()]):
        reboot([box3], shift_s)[0].wait_for_output("this node's clock")
        kitchen.wait_until_redundant(box1)
        box2.stop()
        kitchen.cook(box3, f"with-wrong-box-{turn}")
        kitchen.restart(box2).wait_for_output("Running in the foreground")
        assert [path.read_text() for path in certificates] == before
