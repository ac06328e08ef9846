"""Upgrades a polled kitchen of the last release while it cooks, under real systemd. `make long-rollout` runs it."""

import re
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import kitchen
from kitchen import DEVICES, find_code, invite
from machines import wait_for
from month import PACKAGE, PHONE, ROBOT_PACKAGE, Month
from options import POLL, read_key
from owner import ALLOW

# Each passes the checks, and then does this when it is to run a node.
FAULTS = {
    "exits": "exit 2",
    "hangs": "exec sleep infinity",
    "cannot-lead": """(until /usr/lib/brigade/program ctl --json cluster status |
        python3 -c 'import json, sys; it = json.load(sys.stdin); sys.exit(it["leader"] != it["seen_by"])'
        do sleep 1; done 2>/dev/null; kill -KILL $$) &""",
}
BROKEN = '#!/bin/sh\ncase "$*" in "controller --config"*) {}\n;; esac\nexec /usr/lib/brigade/program "$@"\n'


def pack_variant(folder, name, change):
    tree = folder / name
    subprocess.run(["dpkg-deb", "--raw-extract", PACKAGE, tree], check=True)
    change(tree / "usr/bin/brigade")
    subprocess.run(["dpkg-deb", "-Znone", "--build", tree, f"{tree}.deb"], check=True, capture_output=True)
    shutil.rmtree(tree)
    return f"{tree}.deb"


def pack_broken(folder, fault):
    def break_program(path):
        shutil.copy(path, path.parents[1] / "lib/brigade/program")
        path.write_text(BROKEN.format(FAULTS[fault]))

    return pack_variant(folder, fault, break_program)


def renew_program(path):
    path.write_bytes(path.read_bytes() + b"\0")


def install_at_once(boxes, package):
    for box in boxes:
        shutil.copy(package, box.root / "var/tmp/package.deb")
    for process in [box.start("dpkg --install /var/tmp/package.deb") for box in boxes]:
        assert process.wait() == 0, process.output


def cut_power(boxes):
    for box in boxes:
        box.stop()
    for box in boxes:
        box.boot()


def count_self_restarts(box):
    return box.run("journalctl --quiet --unit brigade").count("restarts with its new program")


class Office:
    """Head office, which has the backend's API and no shell in the kitchen."""

    def __init__(self, machine):
        self.machine, self.path = machine, machine.root / "etc/brigade/backend.toml"
        self.url, self.token = f"https://{machine.address}:8443", read_key(self.path, "operator_token")
        self.ca = machine.root / "var/lib/brigade-backend/keys/ca.pem"
        self.orders, self.longest_s, self.is_closed = 0, 0, threading.Event()

    def ask(self, path, body=None, method=None):
        def attempt():
            status, answer = kitchen.send(self.url + path, self.ca, self.token, body, method)
            return status in (200, 201, 202) and answer

        return wait_for(f"an answer to {path}", attempt)

    def type_command(self, words):
        options = f"--api {self.url} --ca /var/lib/brigade-backend/keys/ca.pem"
        return self.machine.run(f"env BRIGADE_TOKEN={self.token} brigade ctl {options} {words}")

    def read_health(self):
        return self.ask("/v1/kitchen-problems")["items"][0]

    def wait_for_causes(self, *causes):
        def list_causes():
            problems = self.read_health()["problems"]
            return problems is not None and {problem["cause"] for problem in problems}

        wait_for(f"exactly the problems {causes}", lambda: list_causes() == set(causes))

    def keep_ordering(self):
        while not self.is_closed.wait(1):
            path = f"/v1/orders/order-{self.orders}"
            began = time.monotonic()
            self.ask(path, {"items": ["margherita"]}, "PUT")
            wait_for(path, lambda path=path: self.ask(path)["status"] in ("READY", "FAILED", "CANCELLED"))
            assert self.ask(path)["status"] == "READY", self.ask(path)
            self.orders, self.longest_s = self.orders + 1, max(self.longest_s, time.monotonic() - began)

    def wait_for_an_order(self, ordering):
        before = self.orders
        wait_for("a further order", lambda: ordering.done() or self.orders > before)
        assert not ordering.done(), ordering.result()


def open_polled_kitchen(month):
    *boxes, machine = (month.add(name, month.last_release) for name in ("box1", "box2", "box3", "office"))
    token = find_code("node", boxes[0].serve("brigade init main-street --sample-menu").output)
    for box in boxes[1:]:
        box.serve(f"brigade join {token}")
    for box in boxes:
        month.configure(box, "\n[site]", POLL + "\n[site]")
    code = invite(boxes[0], "device --uses 3")
    for name, options in DEVICES.items():
        month.add(name, ROBOT_PACKAGE).serve(f"brigade robot --join {code} {options}")
    kitchen.shorten_recipe(boxes[0])
    machine.serve("brigade backend init")
    office = Office(machine)
    shutil.copy(boxes[0].state / "keys/ca.pem", machine.root / "etc/brigade/kitchens.pem")
    office.path.write_text('ca = "/etc/brigade/kitchens.pem"\n' + office.path.read_text() + ALLOW)
    machine.run("systemctl restart brigade-backend")
    api_token = re.search(r"brigade_\w{64}", boxes[0].run("brigade ctl tokens add --name office --role backend"))[0]
    urls = [f"https://{box.address}:7400" for box in boxes]
    body = {"mode": "poll", "urls": urls, "api_token": api_token, "groups": ["north"]}
    office.ask("/v1/kitchens/main-street", body, "PUT")
    office.type_command(f"webhooks put phone http://{PHONE}:8099/office --alerts")
    return boxes, office


def upgrade_by_hand(boxes, office):
    office.machine.install(PACKAGE)
    office.machine.run("systemctl restart brigade-backend")
    leader = kitchen.find_leader(boxes)
    first, *others = sorted(boxes, key=lambda box: box is leader)
    install_at_once(boxes, PACKAGE)
    steps = first.run("brigade ctl upgrade check")
    print(steps, flush=True)
    assert steps.index("Safety") < steps.index("imports from a platform") < steps.index("Other steps"), steps
    assert "copy_command" not in steps and "0.6.0:" not in steps, steps
    for box in (first, *others):
        box.run("systemctl restart brigade")
        kitchen.wait_until_redundant(box)
        if box is first:
            box.run("brigade ctl upgrade restarts any-time")
    office.wait_for_causes("unfinished.rules_12")


def survive_broken_package(month, boxes, office):
    wait_for("the end of the trial", lambda: office.read_health().get("finishable_rules"))
    install_at_once(boxes, pack_broken(month.network.folder, "exits"))
    wait_for("the alert", lambda: any("runs its previous program" in text for *_, text in month.phone.messages))
    assert sorted(map(count_self_restarts, boxes)) == [0, 0, 1]
    answer = office.type_command("upgrade finish --group north")
    assert "runs its previous program" in answer and "switches" not in answer, answer
    install_at_once(boxes, PACKAGE)
    office.wait_for_causes("unfinished.rules_12")
    assert sorted(map(count_self_restarts, boxes)) == [0, 0, 1], "all run this program already"


def survive_power_cut(month, boxes):
    before = {box: count_self_restarts(box) for box in boxes}
    install_at_once(boxes, pack_variant(month.network.folder, "good", renew_program))
    for count in (1, 2):
        wait_for("a restart", lambda n=count: sum(count_self_restarts(box) - before[box] for box in boxes) == n)
    cut_power(boxes)


def finish_from_head_office(month, boxes, office):
    wait_for("the kitchen's offer", lambda: office.read_health().get("finishable_rules"))
    assert kitchen.read(boxes[0], "upgrade")["rules"] == 11
    assert "switches to rules version 12" in office.type_command("upgrade finish --group north")
    office.wait_for_causes()
    assert kitchen.read(boxes[0], "upgrade")["rules"] == 12
    (kept,) = (path for box in boxes for path in box.state.glob("backups/*-rules11.backup"))
    old = month.add("old", month.last_release)
    shutil.copy(kept, old.home / "kept.backup")
    assert "Restored" in old.serve("brigade init main-street --restore kept.backup --address 127.0.0.1").output


def cook_through(network, month, office, steps):
    """Takes the steps while a shop keeps ordering."""
    with ThreadPoolExecutor() as pool:
        ordering = pool.submit(office.keep_ordering)
        try:
            for name, step in steps:
                office.longest_s = 0
                step()
                office.wait_for_an_order(ordering)
                print(f"after {name}: {office.orders} orders, the slowest in {office.longest_s:.1f} s", flush=True)
        finally:
            office.is_closed.set()
    ordering.result()
    shutil.copy(network.folder / "shared/motions", network.folder)
    kitchen.check_motions(network, office.orders)
    print(*(text for *_, text in month.phone.messages), sep="\n")


def upgrade_polled_kitchen(network):
    month = Month(network)
    boxes, office = open_polled_kitchen(month)
    steps = [
        ("the last release", lambda: None),
        ("the upgrade by hand", lambda: upgrade_by_hand(boxes, office)),
        ("the broken package", lambda: survive_broken_package(month, boxes, office)),
        ("the power cut", lambda: survive_power_cut(month, boxes)),
        ("the switch", lambda: finish_from_head_office(month, boxes, office)),
    ]
    cook_through(network, month, office, steps)
