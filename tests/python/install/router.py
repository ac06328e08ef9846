"""A new router gives every machine another address."""

import shutil
import socket
import ssl
import time

import kitchen
from clocks import open_whole_site
from kitchen import call, read
from machines import SWITCH, configure, wait_for
from multicast import Stranger, look_up
from opening import Shop
from upkeep import check_finding


def move_switch(subnet):
    """Returns this process's new address."""
    configure(f"address flush dev {SWITCH}")
    configure(f"address add {subnet}.1/24 dev {SWITCH}")
    return f"{subnet}.1"


def move_machines(network, subnet, names):
    """The machines get their addresses in reverse order."""
    for number, (name, machine) in enumerate(network.machines.items()):
        if name in names:
            machine.set_address(f"{subnet}.{10 + len(network.machines) - number}")


def replace_router(network, subnet):
    own = move_switch(subnet)
    move_machines(network, subnet, network.machines)
    return own


def wait_until_recorded(nodes):
    def list_apis():
        return {member["api"] for member in read(nodes[0], "cluster status")["members"]}

    wait_for("the new addresses", lambda: list_apis() == {f"{node.address}:7400" for node in nodes})
    kitchen.wait_until_redundant(nodes[0])


def check_name(nodes, own_address):
    address = wait_for("the kitchen's name", lambda: look_up("main-street.local", own_address))
    assert address in [node.address for node in nodes]
    context = ssl.create_default_context(cafile=nodes[0].state / "keys/ca.pem")
    with socket.create_connection((address, 7400)) as link:
        context.wrap_socket(link, server_hostname="main-street.local").close()


def new_router_needs_no_command_and_a_stranger_gets_nothing(network):
    nodes, office = open_whole_site(network)
    box = nodes[0]
    token = read(box, "tokens add --name wall --role viewer")["token"]
    kitchen.cook(box, "before")

    own = move_switch("192.168.1")
    configure(f"address add 192.168.1.10/24 dev {SWITCH}")
    stranger = Stranger(network.folder, "192.168.1.10")
    # A device that finds a node first never calls the stranger, so the nodes move only after that call.
    move_machines(network, "192.168.1", kitchen.DEVICES)
    wait_for("a device to call the stranger", lambda: 8883 in stranger.callers)
    move_machines(network, "192.168.1", network.machines.keys() - kitchen.DEVICES.keys())
    began = time.monotonic()
    kitchen.cook(box, "after")
    print(f"an order was ready {time.monotonic() - began:.0f} s after the addresses had changed")
    wait_until_recorded(nodes)
    assert call(nodes[2], "/v1/orders/before", token)[1]["status"] == "READY"
    check_name(nodes[:2], own)
    shop = Shop(office)
    shop.place("online")
    shop.wait_until_ready("online")
    assert stranger.callers >= {7300, 8443, 8883} and stranger.received == [], (stranger.callers, stranger.received)
    kitchen.check_motions(network, 3)
    assert "can reach kitchen main-street" in network["oven"].run("brigade doctor")
    assert "it is ready at" in office.run("brigade doctor")


def boxes_that_swap_addresses_while_off_find_each_other(network):
    boxes = kitchen.open_boxes(network)
    kitchen.pair_devices(network, boxes[0])
    for machine in network.machines.values():
        machine.stop()
    replace_router(network, "10.0.0")
    for first, second in [(boxes[0], network["arm2"]), (boxes[1], network["arm1"])]:
        addresses = first.address, second.address
        first.set_address(addresses[1])
        second.set_address(addresses[0])
    for box in boxes:
        kitchen.restart(box)
    for name in ("before-oven", "oven", "after-oven"):
        machine = network[next(key for key, options in kitchen.DEVICES.items() if f"--kind {name} " in options)]
        machine.start(f"brigade robot --start {name}")
    kitchen.cook(boxes[0], "after")
    wait_until_recorded(boxes)


def one_command_for_each_machine_replaces_blocked_multicast(network):
    boxes = kitchen.open_boxes(network)
    kitchen.pair_devices(network, boxes[0])
    for machine in network.machines.values():
        configure(f"link set {machine.name} type bridge_slave mcast_flood off")
    configure(f"link set {SWITCH} type bridge mcast_snooping 0")
    replace_router(network, "192.168.1")
    check_finding(network["oven"].fail("brigade doctor"), "can reach no node", "brigade reconnect")
    assert "does not have the address" in boxes[0].fail("brigade reconnect --address 10.0.0.11")
    for machine in network.machines.values():
        machine.run(f"brigade reconnect {boxes[0].address}")
    kitchen.cook(boxes[1], "after")
    wait_until_recorded(boxes)


def copy_of_a_box_is_refused_or_reported(network):
    (box1, _, box3), copy = kitchen.open_boxes(network), network["copy"]
    box3.stop()
    shutil.copytree(box3.state, copy.state)
    kitchen.restart(box3).wait_for_output("Running in the foreground")
    config = copy.state / "node.toml"
    config.write_text(config.read_text().replace(str(box3.state), str(copy.state)))
    assert f"node 3 already runs at {box3.address}" in copy.fail(f"brigade controller --config {config}")

    config.write_text(config.read_text().replace(box3.address, copy.address))
    forced = copy.start(f"brigade controller --config {config}")

    def is_noticed():
        # If node 3 votes before the next search, the copy finds its identity file outdated, and stops.
        is_refused = not forced.is_running and "is an old copy" in forced.output
        return is_refused or "node 3 runs on two machines" in str(call(box1, "/readyz")[1]["warnings"])

    wait_for("the warning or the refusal", is_noticed)
