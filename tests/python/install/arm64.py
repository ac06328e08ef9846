"""The programs from the arm64 packages, in an emulator, beside x86 nodes. `make long-arm64` runs this."""

import json
import os
import re
import subprocess
from pathlib import Path

import kitchen
from kitchen import call, invite, read
from machines import wait_for

# The Raspberry Pi 5 has pages of this size.
PAGE_BYTES = 16_384


def install_package(machine, name):
    """Makes `brigade` on this machine the emulated program of a package."""
    package = next(Path(os.environ["ARM64_PACKAGES"]).glob(f"{name}_*_arm64.deb"))
    depends = subprocess.run(["dpkg-deb", "--field", package, "Depends"], check=True, capture_output=True, text=True)
    assert "libc6" in depends.stdout and "cross" not in depends.stdout, depends.stdout
    subprocess.run(["dpkg-deb", "--extract", package, machine.home / "package"], check=True)
    program = machine.home / "package/usr/bin" / name
    headers = subprocess.run(["readelf", "--wide", "--file-header", "--segments", program], capture_output=True).stdout
    alignments = [int(found, 16) for found in re.findall(rb"LOAD .* (0x\w+)\n", headers)]
    assert b"AArch64" in headers and alignments and min(alignments) >= PAGE_BYTES, headers
    (machine.home / "bin").mkdir()
    machine.write_script("bin/brigade", f'exec qemu-aarch64 -L /usr/aarch64-linux-gnu {program} "$@"')
    machine.environment["PATH"] = f"{machine.home}/bin:{machine.environment['PATH']}"


def allow_for_emulation(box):
    """An unoptimised program in an emulator is about a hundred times slower than a real one."""
    path = box.state / "node.toml"
    lengthen = lambda found: f"{found[1]} = {int(found[2]) * 10}"  # noqa: E731
    path.write_text(re.sub(r"(heartbeat_ms|election_m.._ms) = (\d+)", lengthen, path.read_text()))
    kitchen.restart(box).wait_for_output("Running in the foreground")


def read_state(box):
    """Returns the node's own copy of the orders, pizzas and recipes, without the times that count from now."""

    def drop_ages(fields):
        return {name: value for name, value in fields.items() if not re.search("(since|_in|_ago)_ms$", name)}

    paths = ["orders?status=all&", "orders/before/history?", "orders/after/history?", "recipes?"]
    answers = [call(box, f"/v1/{path}consistency=stale") for path in paths]
    return [json.loads(json.dumps(body), object_hook=drop_ages) for _, body in answers]


def emulated_robot_cooks_and_emulated_node_takes_over(network):
    (first,), second, emulated = kitchen.open_boxes(network, 1), network["box2"], network["box3"]
    allow_for_emulation(first)
    second.serve(f"brigade join {invite(first, 'node')}")
    install_package(emulated, "brigade")
    emulated.serve(f"brigade join {invite(first, 'node')}")
    install_package(network["arm1"], "brigade-robot")
    kitchen.pair_devices(network, first)
    kitchen.wait_until_redundant(first)
    kitchen.cook(first, "before")

    read(second, "cluster maintenance --node 2 on")
    assert kitchen.find_leader([first, second, emulated]) is first
    first.stop()
    wait_for("the emulated node", lambda: call(emulated, "/v1/cluster")[1]["tenure"]["in_charge"])
    kitchen.cook(second, "after")
    kitchen.check_motions(network, 2)

    kitchen.restart(first)

    wait_for("the same state", lambda: read_state(first) == read_state(second) == read_state(emulated))
    assert [order["status"] for order in read_state(emulated)[0]["items"]] == ["READY"] * 2
    assert not any("detail" in body for body in read_state(emulated)), "a request was refused"
