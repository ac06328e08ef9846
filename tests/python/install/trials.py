"""Upgrades a cooking kitchen under systemd, goes back, and tries programs that fail. `make long-trials` runs it."""

import filecmp

import kitchen
from machines import wait_for
from month import PACKAGE, Month
from rollout import FAULTS, cook_through, cut_power, install_at_once, open_polled_kitchen, pack_broken


def list_nodes(boxes):
    return (kitchen.ask(boxes[0], "upgrade") or {}).get("nodes", [])


def wait_for_release(boxes):
    """Waits until every node runs the installed release, and a power cut would start it too."""
    release = boxes[0].run("brigade --version").split()[1]

    def is_done():
        states = [(node["version"], node["waits_for"]) for node in list_nodes(boxes)]
        return states == [(release, None)] * 3 and kitchen.read(boxes[0], "upgrade")["turn"] is None

    try:
        wait_for(f"release {release} on every node", is_done)
    finally:
        # A failed test prints the output.
        boxes[0].start("brigade ctl upgrade").wait()


def roll_out(boxes, package, has_power_cut=False):
    install_at_once(boxes, package)
    if has_power_cut:
        before = [node["version"] for node in list_nodes(boxes)]
        wait_for("the first restart", lambda: [node["version"] for node in list_nodes(boxes)] not in ([], before))
        cut_power(boxes)
    wait_for_release(boxes)


def survive(boxes, package, good, has_power_cut):
    """The node that tries the package must return to its copy, and say so."""
    install_at_once(boxes, package)
    if has_power_cut:
        cut_power(boxes)
    wait_for("the verdict", lambda: any("failed its trial" in str(node["waits_for"]) for node in list_nodes(boxes)))
    assert "upgrade.refused" in str(kitchen.call(boxes[0], "/v1/problems")[1])
    if list_nodes(boxes)[0]["version"] != "0.6.0":
        wait_for("the headline", lambda: "has failed its check or its trial" in kitchen.read_headline(boxes[0]))
    roll_out(boxes, good)
    assert all(filecmp.cmp(box.state / "program/proven", box.root / "usr/bin/brigade", False) for box in boxes)


def go_back_too_late(boxes, last_release):
    """After the switch, the older package must stop no node, not even after a power cut."""
    boxes[0].run("brigade ctl upgrade finish")
    install_at_once(boxes, last_release)
    cut_power(boxes)
    wait_for("three refusals", lambda: str(list_nodes(boxes)).count("can't open the data") == 3)
    roll_out(boxes, PACKAGE)
    assert not any((box.root / "etc/systemd/system/brigade.service.d/launch.conf").exists() for box in boxes)


def try_programs(network, has_power_cut):
    month = Month(network)
    boxes, office = open_polled_kitchen(month)
    broken = {fault: pack_broken(network.folder, fault) for fault in FAULTS}
    steps = [
        ("the last release", lambda: None),
        ("a program that exits, on the last release", lambda: survive(boxes, broken["exits"], PACKAGE, False)),
        ("the way back", lambda: roll_out(boxes, month.last_release, has_power_cut)),
        ("the upgrade", lambda: roll_out(boxes, PACKAGE, has_power_cut)),
        ("a program that cannot lead", lambda: survive(boxes, broken["cannot-lead"], PACKAGE, has_power_cut)),
        ("a program that hangs", lambda: survive(boxes, broken["hangs"], PACKAGE, has_power_cut)),
        ("a program that exits", lambda: survive(boxes, broken["exits"], PACKAGE, has_power_cut)),
    ]
    if has_power_cut:
        steps.append(("the last release after the switch", lambda: go_back_too_late(boxes, month.last_release)))
    cook_through(network, month, office, steps)


def no_program_stops_the_kitchen(network):
    try_programs(network, has_power_cut=False)


def no_power_cut_during_a_trial_stops_the_kitchen(network):
    try_programs(network, has_power_cut=True)
