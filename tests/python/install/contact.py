"""Boxes and devices that have lost contact, or have been removed. Each must say only what it knows."""

import kitchen
from kitchen import ask, call, find_leader, invite, read, read_headline, send
from machines import configure, wait_for


def cut_off_box_names_another_and_passes_orders_on(network):
    boxes = kitchen.open_boxes(network)
    kitchen.pair_devices(network, boxes[0])
    kitchen.wait_until_redundant(boxes[0])
    # The third box must not lead: it reaches both others, so no box would be cut off.
    first, second, third = boxes
    read(third, "cluster maintenance --node 3 on")
    find_leader([first, second])
    # The brokers stay in reach, because a leader that lost some devices would hand over.
    for side in ("sport", "dport"):
        configure(f"rule add to {first.address} ipproto tcp {side} 7300-7400 blackhole", second.prefix)

    def names_third(box):
        text = read_headline(box)
        assert "Nobody controls" not in text, text
        # A box may know that it is cut off before another has answered it.
        return "is cut off" in text and third.address in text

    # On a busy machine, the leader may change, so either box can be the one that is cut off.
    box = wait_for("a box to name the third", lambda: next(filter(names_third, [first, second]), None))
    kitchen.cook(box, "relayed")
    kitchen.check_motions(network, 1)

    box.set_connected(False)
    wait_for("the box to doubt", lambda: box.start("brigade ctl status").prints("can't tell whether the kitchen"))
    kitchen.cook(third, "meanwhile")


def replaced_box_is_told_so_and_stops(network):
    boxes = kitchen.open_boxes(network)
    kitchen.wait_until_redundant(boxes[0])
    leader = find_leader(boxes)
    old = next(box for box in boxes if box is not leader)
    node = boxes.index(old) + 1
    old.set_connected(False)
    network["spare"].serve(f"brigade join {invite(leader, 'node')} --replace {node}")
    wait_for("the replacement", lambda: node not in kitchen.list_voters(leader))
    old.set_connected(True)
    server = old.processes[0]
    assert server.wait() == 70 and "removed from its kitchen" in server.output, server.output
    assert "removed from its kitchen" in old.fail("brigade ctl status")
    assert kitchen.restart(old).prints("removed from its kitchen")


def ctl_on_stopped_first_box_finds_boxes_that_joined_later(network):
    first, *_ = kitchen.open_boxes(network)
    kitchen.wait_until_redundant(first)
    wait_for("the list of members", lambda: len((first.state / "keys/members").read_text().split()) == 2)
    first.stop()
    assert send(f"https://{first.address}:7400/livez", first.state / "keys/ca.pem") == (None, None)
    wait_for("an order", lambda: ask(first, "orders place margherita --id elsewhere"))


def removed_device_is_told_so_and_stops(network):
    (box,), arm = kitchen.open_boxes(network, 1), network["arm"]
    robot = arm.start(f"brigade robot --join {invite(box, 'device')} --name arm --kind before-oven --exec true")
    robot.wait_for_output("Paired")
    wait_for("the device", lambda: ask(box, "devices show arm"))
    read(box, "devices remove arm")
    assert robot.wait() != 0 and "the kitchen has removed arm" in robot.output, robot.output


def late_sensor_of_real_adapter_is_no_fault(network):
    (box,), oven = kitchen.open_boxes(network, 1), network["oven"]
    kitchen.pair_devices(network, box)
    # Every reading is half a second old when the adapter gets it.
    oven.write_script("sensor.sh", f'seen=$({kitchen.SENSOR.format(world=network.folder)}); sleep 0.5; echo "$seen"')
    for order in ("first", "second", "third"):
        kitchen.cook(box, order)
    kitchen.check_motions(network, 3)
    assert {it["kind"] for it in call(box, "/v1/incidents")[1]["items"]} <= {"all_clear"}
