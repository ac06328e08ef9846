"""A kitchen's month, with the Debian packages under real systemd. `make long-month` runs it.

Commands in the manual are typed as they are printed. After each event, the kitchen must cook an order.
"""

import os
import re
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

import kitchen
from boxes import Box
from clocks import YEAR_S, shift_to_1970
from kitchen import DEVICES, find_code, invite, read
from machines import configure, wait_for
from owner import ALLOW_COMMAND, Phone
from router import replace_router
from upkeep import check_finding

FOLDER = Path(os.environ["MONTH_FOLDER"])
PACKAGE, ROBOT_PACKAGE = (
    next(Path(os.environ["MONTH_PACKAGES"]).glob(f"{name}_*.deb")) for name in ("brigade", "brigade-robot")
)
PLACE = "/srv/shared/elsewhere"
# The address of the phone, which stays when the kitchen's addresses change.
PHONE = "192.168.99.1"
UNIT_BY_HAND = """[Service]
WorkingDirectory=/root
User=root
ExecStart={}
Restart=always
[Install]
WantedBy=multi-user.target
"""


def read_old_file(name):
    shown = ["git", "-C", kitchen.DOCS, "show", f"{os.environ['MONTH_OLD_COMMIT']}:cluster/{name}"]
    return subprocess.check_output(shown, text=True)


def read_old_script(name):
    """Release 0.3.0 has no `prerm` of its own, so its package has only the generated part."""
    listed = ["git", "-C", kitchen.DOCS, "ls-tree", "--full-tree", os.environ["MONTH_OLD_COMMIT"]]
    exists = subprocess.check_output([*listed, f"cluster/debian/{name}"])
    return read_old_file(f"debian/{name}") if exists else "#!/bin/sh\nset -e\n#DEBHELPER#\n"


def pack_last_release(folder):
    """Returns the package with the program, the units and the scripts of the last release."""
    tree = folder / "last-release"
    subprocess.run(["dpkg-deb", "--raw-extract", PACKAGE, tree], check=True)
    subprocess.run(["strip", "-o", tree / "usr/bin/brigade", os.environ["MONTH_OLD_PROGRAM"]], check=True)
    for unit in tree.rglob("*.service"):
        unit.write_text(read_old_file(unit.name))
    for script in (tree / "DEBIAN" / name for name in ("postinst", "prerm", "postrm")):
        generated = re.findall(r"(?s)# Automatically added.*?# End automatically added section", script.read_text())
        script.write_text(read_old_script(script.name).replace("#DEBHELPER#", "\n".join(generated)))
    version = subprocess.check_output([tree / "usr/bin/brigade", "--version"], text=True).split()[1]
    control = tree / "DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: [^-\n]+", f"Version: {version}", control.read_text()))
    for newer in ("DEBIAN/preinst", "usr/lib/brigade/launch"):
        (tree / newer).unlink()
    subprocess.run(["dpkg-deb", "-Znone", "--build", tree, f"{tree}.deb"], check=True, capture_output=True)
    return f"{tree}.deb"


def read_section(page, heading):
    return re.split(r"\n##+ ", (kitchen.DOCS / page).read_text().split(f"# {heading}\n")[1])[0]


class Month:
    def __init__(self, network):
        self.network, self.subnet, self.phone, self.orders, self.printed = network, "10.0.0", Phone(), 0, ""
        (network.mount_disk(network.folder / "shared") / "elsewhere").mkdir()
        for path in ("shared", "shared/elsewhere"):
            (network.folder / path).chmod(0o777)
        self.key_option = ""
        self.last_release = pack_last_release(network.folder)

    def add(self, name, package):
        address = f"{self.subnet}.{100 + len(self.network.machines)}"
        box = self.network.machines[name] = Box(self.network, name, address, FOLDER / "base")
        box.install(package)
        box.write_script("move.sh", kitchen.MOVE.format(world="/srv/shared"))
        box.write_script("sensor.sh", kitchen.SENSOR.format(world="/srv/shared"))
        self.connect_phone()
        return box

    def connect_phone(self):
        configure(f"address replace {PHONE}/32 dev lo")
        for box in self.network.machines.values():
            configure(f"route replace default via {self.subnet}.1", ["nsenter", f"--net=/proc/{box.holder.pid}/ns/net"])

    def type_section(self, page, heading, **names):
        """Returns the number of commands. `names` maps the manual's machines to those of the test."""
        lines = re.findall(r"^ *(\w+)\$ (.*)$", read_section(page, heading), re.MULTILINE)
        for name, command in lines:
            kind = "node" if "TOKEN" in command else "device" if " robot " in command else "backend"
            command = re.sub("restore kitchen.backup", rf"\g<0> {self.key_option}", command)
            command = re.sub("TOKEN|CODE", lambda _, kind=kind: find_code(kind, self.printed), command)
            self.printed += self.type_command(
                self.network.machines[names.get(name, name)], command.replace("NAME:BUCKET", PLACE)
            )
        return len(lines)

    def type_command(self, box, command):
        if " robot " not in command:
            return box.run(command)
        if (box.root / "usr/bin/brigade-robot").exists():
            return box.serve(command).output
        # Release 0.3.0 installs no service, so its owners have written their own.
        (box.root / "etc/systemd/system/brigade-arm.service").write_text(UNIT_BY_HAND.format(f"/usr/bin/{command}"))
        return box.run("systemctl enable --now brigade-arm")

    def configure(self, box, old, new):
        path = box.root / "etc/brigade/node.toml"
        path.write_text(path.read_text().replace(old, new))
        box.run("systemctl restart brigade")
        kitchen.wait_until_redundant(box)

    @contextmanager
    def event(self, name, box):
        """Measures the time from the end of the block until an order has been cooked."""
        yield
        began, self.orders = time.monotonic(), self.orders + 1
        kitchen.cook(box, f"order-{self.orders}")
        print(f"{name}: an order was ready after {time.monotonic() - began:.0f} s", flush=True)
        wait_for("a green headline", lambda: box.start("brigade ctl status").prints("All well"))

    def check_doctors(self, boxes):
        for box in boxes:
            wait_for(f"a healthy {box.name}", lambda box=box: box.start("brigade doctor").wait() == 0)


def reboot(machines, shift_s=0, switch_off=Box.shut_down):
    for machine in machines:
        switch_off(machine)
    for machine in machines:
        machine.set_clock(shift_s)
        machine.boot()


def open_and_upgrade(month):
    """Returns the boxes, the backend's machine, and the devices' machines."""
    old = [month.add(name, month.last_release) for name in ("box1", "box2", "box3", "office", "arm1")]
    boxes, office, devices = old[:3], old[3], [old[4], *(month.add(name, ROBOT_PACKAGE) for name in ("oven", "arm2"))]
    with month.event("installation of the last release", boxes[0]):
        month.type_section("start/install.md", "Installation")
        kitchen.put_quick_recipe(boxes[0])
    with month.event("upgrade", boxes[0]):
        for machine, unit in zip(old, ["brigade"] * 3 + ["brigade-backend", "brigade-arm"], strict=True):
            machine.install(PACKAGE)
            machine.run(f"systemctl restart {unit}")
        # The nodes convert their data once a majority runs the new release.
        kitchen.wait_until_redundant(boxes[0])
        kitchen.declare_guard(boxes[0])
        read(boxes[0], "upgrade finish")
    return boxes, office, devices


def prepare_for_trouble(month, boxes):
    check_finding(boxes[0].start("brigade doctor").wait_for_output("brokers").output, "no copy in another place")
    page, heading = "operate/backups.md", "Copy the backups to another place"
    month.type_section(page, heading)
    boxes[0].run("install -d -o brigade -g brigade -m 0700 /var/backups/brigade")
    month.configure(boxes[0], "/var/lib/brigade/backups", "/var/backups/brigade")
    month.configure(
        boxes[0], "[backup]", "[backup]\n" + re.search(r"copy_command = .*", read_section(page, heading))[0]
    )
    wait_for("a copy", lambda: boxes[1].start("brigade doctor").prints("the newest copy in another place is 0 h old"))
    boxes[0].run(ALLOW_COMMAND)
    read(boxes[0], f"webhooks put phone http://{PHONE}:8099/kitchen --alerts")


def make_mistakes(month, box):
    path = box.root / "etc/brigade/node.toml"
    text = path.read_text()
    path.write_text(f"typo = 1\n{text}")
    box.start("systemctl restart brigade").wait()
    wait_for("the service to fail for good", lambda: box.start("systemctl is-failed brigade").wait() == 0)
    box.run("systemctl disable brigade")
    output = box.fail("brigade doctor")
    check_finding(output, "brigade has stopped", "typo")
    check_finding(output, "next boot", "systemctl enable brigade")
    assert "is down" in month.phone.wait_for("/kitchen", "kitchen.warning")
    path.write_text(text.replace("/var/lib/brigade/backups", "/opt/backups"))
    check_finding(box.fail("brigade doctor"), "/opt/backups", "ReadWritePaths")
    path.write_text(text)
    box.run("systemctl enable --now brigade")
    assert "All well" in month.phone.wait_for("/kitchen", "kitchen.ok")
    assert "port 443" in box.fail("brigade backend init --port 443")


def live_through_a_month(network):
    month = Month(network)
    boxes, office, devices = open_and_upgrade(month)
    box, everyone = boxes[0], [*boxes, office, *devices]
    prepare_for_trouble(month, boxes)
    with month.event("mistakes", box):
        make_mistakes(month, boxes[1])
    with month.event("reboot of all machines", box):
        reboot(everyone)
    assert (
        "brigade-device-" not in subprocess.run(["pgrep", "-a", "brigade-robot"], capture_output=True, text=True).stdout
    )
    with month.event("pulled plugs, and clocks in 1970", box):
        reboot(everyone, shift_to_1970(), Box.stop)
    check_finding(box.fail("brigade doctor"), "clock", "1970")
    with month.event("clocks three years ahead", box):
        reboot(everyone, 3 * YEAR_S, Box.stop)
    with month.event("clocks right again", box):
        reboot(everyone)
    month.check_doctors([*boxes, office, devices[0]])
    with month.event("new router", box):
        month.subnet = replace_router(network, "192.168.1").removesuffix(".1")
        month.connect_phone()
    month.check_doctors([*boxes, office, devices[0]])

    boxes.pop().stop()
    assert "is down" in month.phone.wait_for("/kitchen", "kitchen.warning")
    boxes.append(month.add("box4", PACKAGE))
    # The new node takes the copy command from the one that invites it.
    month.type_section("operate/backups.md", "Copy the backups to another place", box1="box4")
    with month.event("stolen box", box):
        assert month.type_section("operate/tls.md", "Replace the keys") <= 3
    assert "refuses the old ones" in month.printed and "was offline" not in month.printed, month.printed
    month.check_doctors([*boxes, devices[0]])

    sheet = box.run("brigade recovery-sheet")
    (month.network.folder / "shared/key").write_text(re.search(r"Recovery key: (.*)", sheet)[1])
    month.key_option = "--recovery-key-file /srv/shared/key"
    box.run("brigade ctl backup --copy")
    for burnt in boxes:
        burnt.stop()
    restore_after_fire(month, devices)


def restore_after_fire(month, devices):
    box, *_ = boxes = [month.add(name, PACKAGE) for name in ("new1", "new2", "new3")]
    with month.event("fire", box):
        month.type_section("operate/backups.md", "Copy the backups to another place", box1="new1")
        rclone = "rclone --config /var/lib/brigade/rclone.conf"
        name = max(name for name in box.run(f"{rclone} lsf safe:").split() if time.strftime("-%Y%m") in name)
        copies = (month.network.folder / "shared/elsewhere").iterdir()
        assert not any(b"main-street" in path.read_bytes() for path in copies)
        box.run(f"{rclone} copyto safe:{name} kitchen.backup")
        month.type_section("operate/recovery.md", "After a fire", box4="new1", box5="new2", box6="new3")
        (question,) = (one for one in read(box, "incidents list")["items"] if one["kind"] == "menu_restored")
        read(box, f"incidents decide {question['id']} resolved --reason checked")
        check_finding(devices[0].fail("brigade doctor"), "pair again")
        devices[0].run("systemctl disable --now brigade-arm")
        code = invite(box, "device --uses 3")
        for machine in devices:
            machine.serve(f"brigade robot --join {code} {DEVICES[machine.name]}")
        kitchen.confirm_arms(box)
    assert read(box, "orders show order-1")["status"] in ("READY", "COLLECTED")
    month.check_doctors([*boxes, devices[0]])
