"""Machines with a second interface or a loose cable, and two kitchens with one name."""

import kitchen
from machines import Machine, Network, Process, configure, wait_for
from multicast import look_up
from router import replace_router
from upkeep import check_finding

MODEM = "192.168.8.100"
PORTS = {"box1": 7400, "office": 8443}


def open_servers(network: Network) -> dict[Machine, Process]:
    """Starts a node and a backend."""
    commands = {network["box1"]: "brigade init main-street", network["office"]: "brigade backend init"}
    return {machine: machine.serve(command) for machine, command in commands.items()}


def plug_in_modem(machine: Machine) -> None:
    """The modem takes the default route, which leads nowhere."""
    for words in [
        "link add usb0 type veth peer name mast",
        f"address add {MODEM}/24 dev usb0",
        "link set usb0 up",
        "link set dev mast up",
        "route add default via 192.168.8.1",
    ]:
        configure(words, machine.prefix)


def wait_until_serving(machine: Machine) -> None:
    url = f"https://{machine.address}:{PORTS[machine.name]}/v1/orders"
    ca = next(machine.home.rglob("keys/ca.pem"))
    wait_for(url, lambda: kitchen.send(url, ca)[0] == 401)


def wait_until_remembered(machine: Machine) -> None:
    def is_remembered() -> bool:
        return any(f"last {machine.address}/" in path.read_text() for path in machine.home.rglob("last-address"))

    wait_for(f"{machine.name} to store its address", is_remembered)


def modem_moves_no_server_even_after_a_restart(network: Network) -> None:
    servers = open_servers(network)
    replace_router(network, "10.77.0")
    for machine in servers:
        wait_until_serving(machine)
        wait_until_remembered(machine)
        plug_in_modem(machine)
        assert machine.start("brigade doctor").prints(f"at {machine.address}:{PORTS[machine.name]}")
    for machine, server in servers.items():
        kitchen.restart(machine)
        wait_until_serving(machine)
        assert MODEM not in server.output, server.output


def server_without_its_link_waits_and_follows_only_that_link(network: Network) -> None:
    servers = open_servers(network)
    for machine in servers:
        wait_until_remembered(machine)
        plug_in_modem(machine)
        configure("address flush dev eth0", machine.prefix)
    for machine, server in servers.items():
        server.wait_for_output("This machine's address")
        assert MODEM not in server.output, server.output
        check_finding(machine.fail("brigade doctor"), "eth0 has no address", "brigade reconnect --address")
    replace_router(network, "10.77.0")
    for machine in servers:
        wait_until_serving(machine)
        machine.stop()
        configure("address flush dev eth0", machine.prefix)
        assert kitchen.restart(machine).prints("eth0 has no address")
        machine.run(f"brigade reconnect --address {MODEM}")
        kitchen.restart(machine).wait_for_output(f"{MODEM}:{PORTS[machine.name]}")


def replugged_adapter_answers_to_the_name_again(network: Network) -> None:
    box, office = open_servers(network)

    def wait_for_names() -> None:
        wait_for("the kitchen's name", lambda: look_up("main-street.local", "10.0.0.1") == box.address)
        wait_for("the backend's name", lambda: look_up("brigade-backend.local", "10.0.0.1") == office.address)

    wait_for_names()
    for machine in (box, office):
        configure(f"link delete {machine.name}")
        machine.plug_in(0)
    wait_for_names()


def doctor_on_a_node_names_reconnect(network: Network) -> None:
    box1, box2 = kitchen.open_boxes(network, 2)
    box2.stop()
    plug_in_modem(box2)
    box2.run(f"brigade reconnect --address {MODEM}")
    doctor = box2.start("brigade doctor")
    doctor.wait()
    check_finding(doctor.output, f"this node uses {MODEM}", f"brigade reconnect --address {box2.address}")

    box1.stop()
    box2.set_address("10.77.0.12")
    configure("link delete usb0", box2.prefix)
    check_finding(box2.fail("brigade doctor"), "node 1 can't be reached", "in no network", "brigade reconnect ADDRESS")


def init_and_doctor_warn_of_a_namesake(network: Network) -> None:
    box1, box2 = kitchen.open_boxes(network, 2)
    assert "another kitchen" not in network["other"].serve("brigade init harbour").output
    assert "another kitchen" not in box1.processes[0].output + box2.run("brigade doctor")

    twin = network["twin"]
    assert "another kitchen answers to main-street.local" in twin.serve("brigade init Main_Street").output
    check_finding(box1.run("brigade doctor"), "WARN", f"main-street.local at {twin.address}:7400,", "another name")
