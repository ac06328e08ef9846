"""The installation page, and `init` and `join` when they are interrupted."""

import os
import random
import re
import signal
import time

import kitchen
from kitchen import find_code, invite, list_voters, read, read_headline
from machines import wait_for

NO_SPARE = "A failure would stop the kitchen"


class Reader:
    """Types the commands in one block of the installation page, and replaces only TOKEN and CODE."""

    def __init__(self, network):
        self.network, self.printed = network, ""
        self.blocks = re.findall(r"```console\n(.*?)```", (kitchen.DOCS / "start/install.md").read_text(), re.DOTALL)

    def type_block(self, index):
        lines = self.blocks[index].splitlines()
        for line in lines:
            name, command = line.split("$ ", 1)
            self.printed += self.type_command(self.network[name], command)
        return len(lines)

    def type_command(self, machine, command):
        kind = "node" if "TOKEN" in command else "device" if " robot " in command else "backend"
        command = re.sub("TOKEN|CODE", lambda _: find_code(kind, self.printed), command)
        if " robot " in command:
            kitchen.install_mechanics(machine)
            return machine.start(command).wait_for_output("Paired").output
        return machine.run(command) if " ctl " in command else machine.serve(command).output


class Shop:
    """A client of the main backend."""

    def __init__(self, office):
        self.token = office.run("brigade backend token --role client --name shop 2>/dev/null").split()[-1]
        self.url, self.ca = f"https://{office.address}:8443/v1/orders", next(office.home.rglob("ca.pem"))

    def place(self, order):
        def attempt():
            return kitchen.send(f"{self.url}/{order}", self.ca, self.token, {"items": ["margherita"]}, "PUT")[0]

        wait_for(f"the backend to accept {order}", lambda: attempt() in (200, 201, 202))

    def wait_until_ready(self, order):
        def read_state():
            return kitchen.send(f"{self.url}/{order}", self.ca, self.token)[1]["status"]

        wait_for(f"order {order}", lambda: read_state() in ("READY", "FAILED", "CANCELLED"))
        assert read_state() == "READY", order


def installation_page_opens_kitchen_and_replaces_first_box(network):
    reader, began = Reader(network), time.time()
    commands = reader.type_block(0)
    assert commands <= 12
    box1, box2, shop = network["box1"], network["box2"], Shop(network["office"])
    kitchen.shorten_recipe(box1)
    shop.place("first")
    shop.wait_until_ready("first")
    started_s = float(kitchen.list_motions(network)[0][2]) - began
    print(f"{commands} commands; the first pizza was started {started_s:.1f} s after `init`")
    assert "UNSAFE" not in box1.run(f"brigade controller --check --config {box1.state}/node.toml")

    if kitchen.find_leader([box1, box2, network["box3"]]) is not box1:
        wait_for("box1 to lead", lambda: kitchen.ask(box1, "cluster transfer --to 1"))
    orders = [f"order-{n}" for n in range(6)]
    for order in orders[:4]:
        shop.place(order)
    wait_for("service", lambda: len(kitchen.list_motions(network)) > 5)
    box1.destroy()
    for order in orders[4:]:
        shop.place(order)
    reader.type_block(1)
    assert "in place of node 1" in reader.printed and "survives the loss" in reader.printed.split("in place of")[1]
    assert list_voters(box2) == [2, 3, 4]
    for order in orders:
        shop.wait_until_ready(order)

    # The new box must be enough, even for a device that restarts and was paired before that box existed.
    box2.destroy()
    kitchen.restart(network["arm1"])
    shop.place("last")
    shop.wait_until_ready("last")
    kitchen.check_motions(network, len(orders) + 2)
    uses = read(network["box4"], "audit --action use_invitation --outcome done")["items"]
    assert len(uses) == 6, "three boxes and three devices have used a code"


def new_kitchen_has_empty_menu_and_asks_for_three_nodes(network):
    box1, box2, box3 = (network[f"box{n}"] for n in (1, 2, 3))
    token = find_code("node", box1.serve("brigade init main-street --time-zone Europe/Rome").output)
    assert read(box1, "recipes")["items"] == []
    box2.serve(f"brigade join {token}")
    wait_for("the warning", lambda: NO_SPARE in read_headline(box1))
    box3.serve(f"brigade join {token}")
    wait_for("the warning to end", lambda: NO_SPARE not in read_headline(box1))
    assert 'time_zone = "Europe/Rome"' in (box3.state / "node.toml").read_text()
    wait_for("the first backup", lambda: list((box3.state / "backups").glob("*")))

    for box in (box1, box2, box3):
        box.processes[0].stop(signal.SIGTERM)
    for process in [kitchen.restart(box) for box in (box1, box2, box3)]:
        process.wait_for_output("Running in the foreground")
    assert list_voters(box1) == [1, 2, 3] and read(box1, "recipes")["items"] == []


def interrupt_repeatedly(machine, command, chance):
    """Kills the command after longer and longer random times, until it has finished once."""
    limit_s = 0.01
    while True:
        process = machine.start(command)
        time.sleep(chance.uniform(limit_s / 2, limit_s))
        assert process.is_running, process.output
        process.stop()
        if "Running in the foreground" in process.output:
            return process.output
        limit_s *= 1.3


def killed_init_and_join_succeed_when_repeated(network):
    seed = int(os.environ.get("INSTALL_SEED", "7"))
    box1, chance = network["box1"], random.Random(seed)
    interrupt_repeatedly(box1, "brigade init main-street", chance)
    box1.serve("brigade init main-street")
    token = invite(box1, "node --uses 2")
    for box in (network["box2"], network["box3"]):
        interrupt_repeatedly(box, f"brigade join {token}", chance)
        box.serve(f"brigade join {token}")
    kitchen.wait_until_redundant(box1)
    assert [member["node"] for member in read(box1, "cluster status")["members"]] == [1, 2, 3]


def backend_code_survives_change_of_leader(network):
    boxes, office = kitchen.open_boxes(network), network["office"]
    backend = office.serve("brigade backend init")
    leader = kitchen.find_leader(boxes)
    successor = next(number for number, box in enumerate(boxes, 1) if box is not leader)
    code = find_code("backend", backend.output)

    # The backend answers only once the node that has asked it no longer leads.
    os.killpg(backend.child.pid, signal.SIGSTOP)
    connecting = leader.start(f"brigade ctl backend connect {code}")
    wait_for("the node's request", lambda: f"{office.address}:8443" in leader.run("ss --tcp --numeric"))
    wait_for("another leader", lambda: kitchen.ask(leader, f"cluster transfer --to {successor}"))
    os.killpg(backend.child.pid, signal.SIGCONT)
    if connecting.wait() != 0:
        assert "did not respond in time" in connecting.output, connecting.output
        leader.run(f"brigade ctl backend connect {code}")

    wait_for("the first exchange", lambda: "(connecting)" not in office.run("brigade backend tokens"))
    assert "no longer valid" in leader.fail(f"brigade ctl backend connect {code}")
