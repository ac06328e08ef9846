"""Each "ok" of `brigade doctor` must depend on the thing that it names."""

import re
import shutil
import subprocess
from functools import partial

from clocks import reboot
from kitchen import read, restart
from machines import wait_for
from owner import extend_configuration
from premises import Premises, examine
from upkeep import shorten_life

SLOW_SYNC = """#include <unistd.h>
int fsync(int file) { return usleep(200000); }
int fdatasync(int file) { return fsync(file); }
"""


def find_keys(machine):
    return next(machine.home.rglob("ca.key")).parent


def damage_backups(machine):
    for path in [*machine.home.rglob("*.backup"), *machine.home.rglob("backups/*.db")]:
        with path.open("r+b") as file:
            file.truncate(path.stat().st_size // 2)


def slow_disk_down(machine):
    shim = machine.home / "slow.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", shim, "-"], input=SLOW_SYNC, text=True, check=True)
    machine.environment["LD_PRELOAD"] = str(shim)


def shrink_disk(path):
    size_mb = (shutil.disk_usage(path).used >> 20) + 100
    subprocess.run(["mount", "-o", f"remount,size={size_mb}m", path], check=True)


def revoke_kitchen(office):
    (line,) = (line for line in office.run("brigade backend tokens").splitlines() if "main-street" in line)
    office.run(f"brigade backend revoke {line.split()[0]}")


def list_faults(site):
    """Returns the machine, the pattern of its line, and the function that breaks it.

    A fault stays, unless it would hide later lines. Its function then returns one that repairs it.
    """
    (box, other, last), office, oven = site.boxes, site.office, site.network["oven"]

    def refuse_alerts():
        site.phone.refused["/opening"] = []
        box.fail("brigade ctl webhooks test")

    def lose_storage():
        site.network.unmount_disk(site.storage)
        site.add_dish()

    def expire(machine):
        return lambda: shorten_life(find_keys(machine) / "node.pem", find_keys(machine) / "ca.pem")

    def mistype(path):
        text = path.read_text()
        path.write_text(f"typo = 1\n{text}")
        return lambda: path.write_text(text)

    def stop_oven():
        oven.stop()
        return lambda: restart(oven)

    def change_setting():
        extend_configuration(other, other.state / "node.toml", "[backup]", "[backup]\nkeep = 3")

    return [
        (oven, "machine .*is ready", stop_oven),
        (box, "alerts .*has taken", refuse_alerts),
        (box, "settings ", change_setting),
        (box, "backups .*newest copy", lose_storage),
        (office, "backups .*newest copy", lambda: office.run("brigade backend token --role client --name till")),
        (box, "clock .*the same time", lambda: reboot([other, last], 3_600)),
        (oven, "devices ", lambda: read(box, "devices remove oven")),
        (box, "backend .*exchanges", lambda: revoke_kitchen(office)),
        (office, "backend +it is ready", office.stop),
        (box, f"brokers .*{last.address}", last.stop),
        (box, f"peers .*{other.address}", other.stop),
        (box, "ports ", box.stop),
        (box, "disk .*are free", lambda: shrink_disk(box.home)),
        (box, "disk .*a sync", lambda: slow_disk_down(box)),
        (box, "permissions ", lambda: (box.state / "keys/signing-key").chmod(0o644)),
    ] + [
        fault
        for machine, name in [(box, "node.toml"), (office, "backend.toml")]
        for fault in [
            (machine, "backups .*is intact", partial(damage_backups, machine)),
            (machine, "configuration ", partial(mistype, next(machine.home.rglob(name)))),
            (machine, "certificates .*valid for", expire(machine)),
            (machine, "certificates .*fingerprint", (find_keys(machine) / "ca.pem").unlink),
        ]
    ]


def each_ok_changes_when_its_subject_breaks(network):
    site = Premises(network)
    box = site.boxes[0]
    network.mount_disk(box.home)
    site.open().wait_for_doctors()
    faults = list_faults(site)

    def list_good(machine):
        return [text for level, text in examine(machine) if level == "ok"]

    def says_ok(machine, pattern):
        return any(re.match(pattern, line) for line in list_good(machine))

    for machine in (box, site.office, network["oven"]):
        # A line about one peer or broker stands for those about the others.
        patterns = [re.sub(r"[\d.]{7,}", "", pattern) for owner, pattern, _ in faults if owner is machine]
        untested = [line for line in list_good(machine) if not any(re.match(pattern, line) for pattern in patterns)]
        assert [line for line in untested if "NTP" not in line] == [], machine.name
    for machine, pattern, cause in faults:
        wait_for(f"`ok {pattern}` on {machine.name}", lambda m=machine, p=pattern: says_ok(m, p))
        repair = cause()
        wait_for(f"the end of `ok {pattern}` on {machine.name}", lambda m=machine, p=pattern: not says_ok(m, p))
        if callable(repair):
            repair()
