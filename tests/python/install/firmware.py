"""Firmware in a kitchen made by `init`. `make example-micropython` runs the tests of the oven."""

import json
import os
import ssl
import subprocess

import kitchen
from devices import KEY
from kitchen import read, send
from machines import wait_for

MAIN = kitchen.DOCS.parent / "examples/micropython/main.py"
# The robots write the oven's sensor. A file that is being written reads as occupied.
MOVE = """./move.sh "$1"
case $1 in load) echo 1 >{sensor} ;; unload) echo 0 >{sensor} ;; esac"""


def invite_firmware(box):
    box.run("brigade ctl invite firmware")
    return json.loads((box.home / "kitchen.json").read_text())


def start_oven(machine, settings):
    (machine.home / "kitchen.json").write_text(json.dumps(settings))
    (machine.home / "sensor").write_text("0")
    return machine.start(f"{os.environ['MICROPYTHON']} {MAIN}")


def firmware_pairs_with_whole_code_and_a_ca_without_constraints(network):
    (box,) = kitchen.open_boxes(network, 1)
    settings, ca = invite_firmware(box), network.folder / "device-ca.pem"
    ca.write_text(settings["device_ca"])
    for path, is_constrained in ((ca, False), (box.state / "keys/ca.pem", True)):
        text = subprocess.run(["openssl", "x509", "-text", "-in", path], capture_output=True, text=True).stdout
        assert "CA:TRUE" in text and ("Name Constraints" in text) == is_constrained, text
    url, body = settings["urls"][0], {"key": KEY, "devices": ["oven1"]}
    assert send(f"{url}/v1/enrolment/devices", ca, settings["code"][:-1], body)[0] == 401
    status, grant = send(f"{url}/v1/enrolment/devices", ca, settings["code"], body)
    assert status == 200, grant
    _, view = send(f"{url}/v1/devices/oven1/pairing", ca, grant["passwords"]["oven1"])
    ssl.create_default_context(cadata=view["device_ca"])


def oven_passes_the_conformance_kit(network):
    bench = network["bench"]
    bench.start("brigade broker").wait_for_output("mqtt://")
    (bench.home / "kitchen.json").write_text(json.dumps({"kitchen": "k1", "brokers": ["mqtt://127.0.0.1:1883"]}))
    (bench.home / "sensor").write_text("0")
    bench.write_script("power.sh", f"while :; do {os.environ['MICROPYTHON']} {MAIN} & echo $! >pid; wait $!; done")
    bench.start("./power.sh")
    hands = "--load 'echo 1 >sensor' --clear 'echo 0 >sensor' --power-cycle 'kill -9 $(cat pid)'"
    kit = bench.start(f"{os.environ['CONFORM']} oven1 --kitchen k1 {hands} --still 'grep -q 0 heater'")
    code = kit.child.wait(900)
    print("\n".join(line for line in kit.output.splitlines() if not line.startswith("ok")))
    assert code == 0


def oven_bakes_through_a_killed_leader_and_follows_a_rotation(network):
    boxes, oven = kitchen.open_boxes(network), network["oven"]
    stranger = network["stranger"]
    stranger.serve("brigade init side-street")
    misled = start_oven(oven, invite_firmware(boxes[0]) | {"device_ca": invite_firmware(stranger)["device_ca"]})
    assert "Paired" not in misled.wait_for_output("not correctly signed by the trusted CA").output
    misled.stop()
    stranger.stop()

    for box in boxes:
        config = box.state / "node.toml"
        config.write_text("allow_unsigned_devices = true\n" + config.read_text())
        box.stop()
        kitchen.restart(box)
        kitchen.wait_until_redundant(box)
    firmware = start_oven(oven, invite_firmware(boxes[0])).wait_for_output("Connected to mqtts://")
    kitchen.declare_guard(boxes[0])
    code = kitchen.invite(boxes[0], "device --uses 2")
    for name, kind in (("arm1", "before-oven"), ("arm2", "after-oven")):
        kitchen.install_mechanics(network[name])
        network[name].write_script("arm.sh", MOVE.format(sensor=oven.home / "sensor"))
        network[name].start(f"brigade robot --join {code} --kind {kind} --exec ./arm.sh").wait_for_output("is ready")
    recipe = read(boxes[0], "recipes show margherita") | kitchen.QUICK_TIMES | {"bake_ms": 6000}
    (boxes[0].home / "margherita.json").write_text(json.dumps(recipe))
    read(boxes[0], "recipes put margherita margherita.json")
    kitchen.wait_until_redundant(boxes[0])

    assert ":7400" in oven.run("ss -Htn state established"), "each question about keys would need a handshake"

    read(boxes[0], "orders place margherita --id through")
    leader = kitchen.find_leader(boxes)
    wait_for("the heater", lambda: (oven.home / "heater").read_text() == "1")
    leader.stop()
    box = next(box for box in boxes if box is not leader)
    wait_for("the pizza", lambda: read(box, "orders show through")["status"] == "READY")
    assert [action for action, *_ in kitchen.list_motions(network)] == ["prep", "load", "unload", "finish"]
    assert (oven.home / "heater").read_text() == "0"

    kitchen.restart(leader)
    kitchen.wait_until_redundant(box)
    old = json.loads((oven.home / "kitchen.json").read_text())["device_ca"]
    assert "was offline" not in box.run("brigade rotate-keys")
    firmware.stop()
    assert old not in json.loads((oven.home / "kitchen.json").read_text())["device_ca"]
    oven.start(f"{os.environ['MICROPYTHON']} {MAIN}").wait_for_output("Connected to mqtts://")
    kitchen.cook(box, "after")


def rust_example_pairs_and_inspects(network):
    (box,), eye = kitchen.open_boxes(network, 1), network["eye"]
    kitchen.pair_devices(network, box)
    recipe = read(box, "recipes show margherita") | {"gates": {"bake": "required"}}
    (box.home / "margherita.json").write_text(json.dumps(recipe))
    read(box, "recipes put margherita margherita.json")
    (eye.home / "pin").write_text("1")
    command = f"{os.environ['RUST_CAMERA']} {kitchen.invite(box, 'device')} pin"
    for order in ("paired", "restarted"):
        camera = eye.start(command)
        kitchen.cook(box, order)
        camera.stop()
    kitchen.check_motions(network, 2)
