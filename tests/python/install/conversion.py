"""Opens the kitchens that `recording` has stored for each release, and upgrades a real kitchen of the last release."""

import itertools
import json
import os
import shutil
import struct
import subprocess
import tarfile
import time
from pathlib import Path

import kitchen
from clocks import set_clocks
from kitchen import invite, read
from machines import wait_for
from recording import HOME

RECORDINGS = Path(__file__).parents[2] / "golden/migrations"
OLDEST_RULES = 11
DAY_S = 86_400
CONVERTED = "This node has converted"
# The orders that the kitchen had acknowledged. One follower lacks three, and the other had not applied the last.
OPEN_ORDERS = {"baking", "missed-1", "missed-2", "last"}
# The first bytes of the keys of settings, recipes, members and pairings.
LASTING_TABLES = b"srMP"


def read_rows(path):
    """Returns the rows of a backup, by their part and key."""
    data, at, rows = path.read_bytes(), 8, {}
    while at < len(data):
        kind, length, _ = struct.unpack_from("<cII", data, at)
        at, end, fields = at + 9, at + 9 + length, []
        while kind in b"SA" and at < end:
            (size,) = struct.unpack_from("<I", data, at)
            fields.append(data[at + 4 : at + 4 + size])
            at += 4 + size
        rows |= {(kind, key): value for key, value in zip(fields[::2], fields[1::2], strict=True)}
        at = end
    return rows


def back_up(boxes, options=""):
    """Returns the paths of new backups. They begin together, so that an entry rarely falls between them."""
    paths = [box.home / "now.backup" for box in boxes]
    for path in paths:
        path.unlink(missing_ok=True)
    for process in [box.start(f"brigade ctl backup {options} --out now.backup") for box in boxes]:
        assert process.wait() == 0, process.output
    return paths


def unseal(path, read_key):
    """Returns a plain backup. The standard tool opens a sealed one, and reads its passphrase only from a terminal."""
    if path.read_bytes().startswith(b"age-encryption.org/"):
        keyboard, terminal = os.openpty()
        os.write(keyboard, f"{read_key().strip()}\n".encode())
        words = ["age", "--decrypt", path]
        path.write_bytes(subprocess.check_output(words, stdin=terminal, start_new_session=True))
        for end in (keyboard, terminal):
            os.close(end)
    return path


def check_rows(rows, reference, tables):
    """The archive's rows and those of the tables must be unchanged, byte for byte."""
    expected = {(part, key): value for (part, key), value in reference.items() if part == b"A" or key[0] in tables}
    assert {key[0] for part, key in expected if part == b"S"} == set(tables), "the recording lacks a table"
    changed = [key for key, value in expected.items() if rows.get(key) != value]
    assert not changed, changed


def unpack(network, rules):
    """Returns the boxes and the folder with the backups."""
    folder = network.folder / f"release-{rules}"
    shutil.rmtree(folder, ignore_errors=True)
    with tarfile.open(RECORDINGS / str(rules) / "kitchen.tar.gz") as archive:
        archive.extractall(folder, filter="tar")
    for name in ("box1", "box2", "box3", "line"):
        machine = network[name]
        machine.stop()
        shutil.rmtree(machine.state.parent, ignore_errors=True)
        shutil.copytree(folder / name, machine.state.parent)
        for path in machine.state.glob("*.toml"):
            path.write_text(path.read_text().replace(HOME, str(machine.home)))
    # It is always the next day. Later on, the guests would be erased, and the certificates renewed.
    set_clocks(network.machines.values(), (folder / "code").stat().st_mtime + DAY_S - time.time())
    return [network[f"box{n}"] for n in (1, 2, 3)], folder


def start(box):
    return box.start(f"brigade controller --config {box.state}/node.toml")


def list_open_orders(box):
    return {order["id"] for order in read(box, "orders list")["items"]}


def stop_once_equal(boxes):
    """Returns the rows, which all boxes must have alike."""
    kitchen.wait_until_redundant(boxes[0])

    def read_equal_rows():
        paths = (unseal(path, lambda: boxes[0].run("brigade ctl backup --show-key")) for path in back_up(boxes))
        first, *others = map(read_rows, paths)
        return all(rows == first for rows in others) and first

    rows = wait_for("equal rows on all nodes", read_equal_rows)
    for box in boxes:
        box.stop()
    return rows


def cook_with_paired_devices(network, box, folder):
    """The simulated devices have forgotten their pizzas, so a person answers every question."""
    network["line"].start(f"brigade device --join {(folder / 'code').read_text()}")
    for order in list_open_orders(box):
        read(box, f"orders cancel {order}")
    read(box, "orders place margherita --id new")

    def is_ready():
        for question in read(box, "incidents list")["items"]:
            kitchen.ask(box, f"incidents decide {question['id']} resolved --reason looked")
        return read(box, "orders show new")["status"] == "READY"

    wait_for("a new order", is_ready)
    network["line"].stop()


def three_nodes_of_each_release_open_whole_and_cook(network):
    for rules in sorted(int(path.parent.name) for path in RECORDINGS.glob("*/kitchen.tar.gz")):
        boxes, folder = unpack(network, rules)
        check = boxes[0].start(f"brigade controller --check --config {boxes[0].state}/node.toml")
        assert (check.wait() == 0) == (rules >= OLDEST_RULES), check.output
        nodes = [start(box) for box in boxes]
        orders = list_open_orders(boxes[0])
        assert orders >= OPEN_ORDERS
        reference = read_rows(folder / "replayed.backup")
        # Only the old leader has this order, so it is dropped if the other two elect one of themselves.
        if "unanswered" not in orders:
            reference = {key: value for key, value in reference.items() if b"orders/unanswered" not in value}
        assert "till" in [token["name"] for token in read(boxes[0], "tokens list")["items"]]
        check_rows(stop_once_equal(boxes), reference, LASTING_TABLES)
        is_old = rules < OLDEST_RULES
        assert sum(CONVERTED in node.output for node in nodes) == is_old
        assert all(len(list(box.state.glob("data/rules*/identity.json"))) == is_old for box in boxes)
        for box in boxes:
            start(box)
        cook_with_paired_devices(network, boxes[0], folder)


def backup_of_each_release_is_restored_whole(network):
    for rules in sorted(int(path.parent.name) for path in RECORDINGS.glob("*/kitchen.tar.gz")):
        (box, *_), folder = unpack(network, rules)
        shutil.rmtree(box.state / "data")
        key = folder / "recovery-key"
        option = f"--recovery-key-file {key}" if key.exists() else ""
        box.run(f"brigade ctl restore {folder}/kitchen.backup --config {box.state}/node.toml {option}")
        rows = read_rows(*back_up([box], f"--data-dir {box.state}/data"))
        check_rows(rows, read_rows(unseal(folder / "kitchen.backup", key.read_text)), b"sr")
        summary = read(box, f"verify {box.home}/now.backup")
        assert (summary["rules"], summary["open_orders"]) == (max(rules, OLDEST_RULES), 1), summary


def any_majority_converts_every_acknowledged_order(network):
    for absent in range(3):
        boxes, _ = unpack(network, OLDEST_RULES - 1)
        first, second = (box for box in boxes if box is not boxes[absent])
        lone = start(first).wait_for_output("once a majority of the nodes runs this release")
        assert CONVERTED not in lone.output
        first.start(f"brigade doctor --config {first.state}/node.toml").wait_for_output("Upgrade the others now")
        start(second)
        assert list_open_orders(first) >= OPEN_ORDERS
        assert CONVERTED not in start(boxes[absent]).wait_for_output("must be converted").output
        stop_once_equal(boxes)


def killed_conversion_succeeds_when_repeated(network):
    """Each round kills all nodes a little later than the last, until they have finished."""
    boxes, folder = unpack(network, OLDEST_RULES - 1)
    delay_ms = 0
    while True:
        # The slower the machine, the longer each phase of a start. Equal steps would need hundreds of rounds there.
        delay_ms += max(20, delay_ms // 25)
        nodes = [start(box) for box in boxes]
        time.sleep(delay_ms / 1000)
        assert all(node.is_running for node in nodes)
        for box in boxes:
            box.stop()
        if any("is in charge" in node.output for node in nodes):
            break
    for box in boxes:
        start(box)
    assert list_open_orders(boxes[0]) >= OPEN_ORDERS
    check_rows(stop_once_equal(boxes), read_rows(folder / "replayed.backup"), LASTING_TABLES)


def return_to_copy(box):
    """The copy's identity file becomes older than any that the peers have seen, as if they had been upgraded later."""
    data = box.state / "data"
    (copy,) = data.glob("rules*")
    for name in ("db", "snapshots"):
        shutil.rmtree(data / name)
    (copy / "db").rename(data / "db")
    identity = json.loads((copy / "identity.json").read_text())
    (data / "identity.json").write_text(json.dumps(identity | {"edition": 1}))
    (copy / "identity.json").unlink()


def copies_accept_each_other_and_are_taken_again(network):
    boxes, _ = unpack(network, OLDEST_RULES - 1)
    for _ in range(2):
        for box in boxes:
            start(box)
        assert list_open_orders(boxes[0]) >= OPEN_ORDERS
        boxes[0].start(f"brigade doctor --config {boxes[0].state}/node.toml").wait_for_output("-entry")
        stop_once_equal(boxes)
        for box in boxes:
            return_to_copy(box)


def switch_program(box, folder):
    """Restarts a node with the program in this folder."""
    box.environment["PATH"] = f"{folder}:{os.environ['PATH']}"
    kitchen.restart(box).wait_for_output("Running in the foreground")
    kitchen.wait_until_redundant(box)


def last_release_is_upgraded_and_returns_and_new_node_gets_a_snapshot(network):
    """Needs OLD_PROGRAM. That release's log begins under rules that this one lacks."""
    new, old = network.programs, Path(os.environ["OLD_PROGRAM"]).parent
    network.programs = old
    boxes = [network[f"box{n}"] for n in (1, 2, 3)]
    for name in kitchen.DEVICES:
        network.add(name)
    network.programs = new
    kitchen.open_boxes(network)
    kitchen.pair_devices(network, boxes[0])
    orders = (f"order-{n}" for n in itertools.count())
    for folder in (new, old, new):
        for box in boxes:
            order = next(orders)
            read(box, f"orders place margherita --id {order}")
            switch_program(box, folder)
            if box is boxes[0]:
                kitchen.restart(kitchen.find_leader(boxes)).wait_for_output("Running in the foreground")
            wait_for(order, lambda box=box, order=order: read(box, f"orders show {order}")["status"] == "READY")
            kitchen.wait_until_redundant(box)
    boxes.append(network["box4"])
    boxes[-1].serve(f"brigade join {invite(boxes[0], 'node')}")
    assert list(boxes[-1].state.glob("data/snapshots/*.snapshot")), "the new node has replayed the log"
    assert read(boxes[0], "upgrade")["rules"] == OLDEST_RULES
    wait_for("the switch", lambda: kitchen.ask(boxes[0], "upgrade finish"))
    kitchen.cook(boxes[0], "after-switch")
    kitchen.check_motions(network, 10)
    stop_once_equal(boxes)
