"""Turns to restart, programs that fail their check, and the end of the way back."""

import os
import re
import shutil

import kitchen
from kitchen import call, invite, read
from machines import wait_for


def own_programs(network):
    """Gives the machines a copy of the program, which the test may replace."""
    (folder := network.folder / "programs").mkdir()
    shutil.copy(network.programs / "brigade", folder)
    network.programs = folder


def install_program(network, content):
    """Replaces the file as a package manager does."""
    new = network.programs / "brigade.new"
    new.write_bytes(content)
    new.chmod(0o755)
    new.rename(network.programs / "brigade")


def runs_installed_program(box):
    server = next(process for process in reversed(box.processes) if process.is_running)
    return os.path.samefile(f"/proc/{server.child.pid}/exe", box.network.programs / "brigade")


def roll_out(network, boxes):
    """Installs another program. Returns the boxes in the order of their restarts."""
    install_program(network, (network.programs / "brigade").read_bytes() + b"\0")
    order = []
    while waiting := [box for box in boxes if box not in order]:
        (box,) = wait_for("the next restart", lambda: list(filter(runs_installed_program, waiting)))
        order.append(box)
        assert len(order) != 2 or kitchen.find_leader(boxes) is order[0], "the first node has not led"
    wait_for("the end of the last turn", lambda: read(boxes[0], "upgrade")["turn"] is None)
    return order


def list_causes(box):
    return {problem["cause"] for problem in call(box, "/v1/problems")[1]["problems"]}


def nodes_check_a_new_program_and_restart_in_turn(network):
    own_programs(network)
    boxes, good = kitchen.open_boxes(network), (network.programs / "brigade").read_bytes()
    leader = kitchen.find_leader(boxes)
    install_program(network, b'#!/bin/sh\necho "brigade 0.1.0 (rules version 2)"\n')
    wait_for("the refusal", lambda: "upgrade.refused" in list_causes(leader))
    assert "can't open the data" in str(call(leader, "/v1/upgrade")[1]["nodes"])
    install_program(network, good)
    wait_for("the end of the refusal", lambda: "upgrade.refused" not in list_causes(leader))

    assert "never closed" in leader.fail("brigade ctl upgrade restarts when-closed")
    first, second = (box for box in boxes if box is not leader)
    first.run("brigade ctl upgrade turn")
    waiting = second.start("brigade ctl upgrade turn").wait_for_output("has the turn, until")
    first.stop()
    assert "has the turn, until" in leader.fail("brigade ctl upgrade turn --timeout 3s") and waiting.is_running
    kitchen.restart(first).wait_for_output("Running in the foreground")
    assert waiting.wait() == 0
    kitchen.restart(second).wait_for_output("Running in the foreground")

    leader = kitchen.find_leader(boxes)
    assert roll_out(network, boxes)[0] is not leader


def remove_rules_max(box):
    path = box.state / "node.toml"
    path.write_text(re.sub(r"(?m)^rules_max.*\n", "", path.read_text()))
    kitchen.restart(box).wait_for_output("Running in the foreground")


def postponement_outlives_its_node_and_ends_with_a_kept_backup(network):
    network["box1"].environment["BRIGADE_RULES_MAX"] = "11"
    lost, *boxes = kitchen.open_boxes(network)
    for box in boxes:
        remove_rules_max(box)
    for box in (lost, *boxes):
        wait_for("the reminder", lambda box=box: "unfinished.rules_12" in list_causes(box))
    wait_for("the reason", lambda: "node 1 has rules_max" in boxes[0].fail("brigade ctl upgrade finish"))
    lost.destroy()
    for process in [kitchen.restart(box) for box in boxes]:
        process.wait_for_output("Running in the foreground")
    boxes.append(network["box4"])
    boxes[-1].serve(f"brigade join {invite(boxes[0], 'node')} --replace 1")
    wait_for("the inherited limit", lambda: "node 4 has rules_max" in boxes[0].fail("brigade ctl upgrade finish"))
    remove_rules_max(boxes[-1])
    kitchen.wait_until_redundant(boxes[0])
    read(boxes[0], "cluster transfer --to 4")
    wait_for("the new node's reminder", lambda: "unfinished.rules_12" in list_causes(boxes[-1]))
    wait_for("nothing but a decision", lambda: read(boxes[-1], "upgrade")["finish_waits_for"] is None)
    assert read(boxes[0], "upgrade")["rules"] == 11

    finished = read(boxes[0], "upgrade finish")
    assert finished["rules"] == finished["newest_rules"]
    assert read(boxes[0], f"verify {finished['kept_backup']}")["rules"] == 11
    assert boxes[-1].start("brigade doctor").prints("-rules11.backup")
