"""Records the data of a release, which every later release must open. See docs/develop/rules-versions.md."""

import json
import os
import shutil
import signal
import tarfile
from pathlib import Path

import kitchen
from kitchen import invite, read
from machines import wait_for

# The archives contain this text in place of each machine's home directory.
HOME = "@HOME@"
SNAPSHOTS = "[raft]\nsnapshot_every = 50\nlog_keep = 10"
FILES_WITH_PATHS = (".toml", ".json")


def put_recipe(box, name, bake_ms):
    recipe = read(box, "recipes show margherita") | kitchen.QUICK_TIMES | {"id": name, "bake_ms": bake_ms}
    (box.home / "recipe.json").write_text(json.dumps(recipe))
    read(box, f"recipes put {name} recipe.json")


def list_pizza_states(box, order):
    return [pizza["state"] for pizza in read(box, f"orders show {order}")["pizzas"]]


def freeze(machine):
    for process in machine.processes:
        if process.is_running:
            os.killpg(process.child.pid, signal.SIGSTOP)


def add_machine(archive, machine):
    state = machine.home / ".local/state/brigade"
    shutil.rmtree(state / "@node/backups", ignore_errors=True)
    for path in state.rglob("*"):
        if path.suffix in FILES_WITH_PATHS:
            path.write_text(path.read_text().replace(str(machine.home), HOME))
        elif path.name.startswith(("LOG", "OPTIONS")):
            path.unlink()
    archive.add(state, machine.name)


def record(network):
    """Writes the files to RECORD_DIR. The leader has one entry more than a follower, and the other follower lags."""
    folder = Path(os.environ["RECORD_DIR"])
    assert not (folder / "kitchen.tar.gz").exists(), "the files of a release never change"
    boxes = kitchen.open_boxes(network)
    for box in boxes:
        kitchen.wait_until_redundant(box)
        path = box.state / "node.toml"
        text = path.read_text()
        path.write_text(text.replace("[raft]", SNAPSHOTS) if "[raft]" in text else f"{text}\n{SNAPSHOTS}\n")
        kitchen.restart(box).wait_for_output("Running in the foreground")
    kitchen.wait_until_redundant(boxes[0])
    kitchen.declare_guard(boxes[0])
    kitchen.copy_recovery_key(boxes[0])
    code = invite(boxes[0], "device --uses 11")
    network["line"].start(f"brigade device --join {code}")
    # The devices find their stored keys by this code.
    (network.folder / "code").write_text(code)
    read(boxes[0], "tokens add --name till --role shop")
    put_recipe(boxes[0], "margherita", 500)
    put_recipe(boxes[0], "slow", 600_000)
    for order in ("collected", "ready"):
        kitchen.cook(boxes[0], order)
    read(boxes[0], "orders collect collected")
    read(boxes[0], "orders place slow slow --id baking")
    wait_for("pizzas in the ovens", lambda: list_pizza_states(boxes[0], "baking") == ["BAKING"] * 2)
    boxes[0].run(f"brigade ctl backup --out {network.folder}/kitchen.backup")

    leader = kitchen.find_leader(boxes)
    follower, laggard = (box for box in boxes if box is not leader)
    freeze(laggard)
    for order in ("missed-1", "missed-2"):
        read(leader, f"orders place slow --id {order}")
    keys = leader.state / "keys"
    token, order = (keys / "token").read_text().strip(), {"items": ["slow"]}
    url = f"https://{leader.address}:7400/v1/orders"
    # The follower is frozen before it learns that this order is committed.
    status, answer = kitchen.send(url, keys / "ca.pem", token, order, more_headers={"idempotency-key": "last"})
    freeze(follower)
    assert status < 300, answer
    leader.start("brigade ctl orders place slow --id unanswered")
    newest_log = max((leader.state / "data/db").glob("*.log"))
    wait_for("the last entry", lambda: b"unanswered" in newest_log.read_bytes())
    for machine in network.machines.values():
        machine.stop()

    # The release's own result for the longest log, as a reference for later releases.
    leader.run(f"brigade ctl backup --data-dir {leader.state}/data --out {network.folder}/replayed.backup")
    with tarfile.open(folder / "kitchen.tar.gz", "w:gz") as archive:
        for machine in network.machines.values():
            add_machine(archive, machine)
        for name in ("kitchen.backup", "replayed.backup", "code", "recovery-key"):
            archive.add(network.folder / name, name)
