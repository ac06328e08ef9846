"""A box is stolen, and the kitchen replaces the keys that it knew."""

import shutil
import socket
import ssl

import kitchen
from devices import KEY
from kitchen import call, invite, read
from machines import wait_for
from upkeep import check_finding

SHARED = ["ca.pem", "ca.key", "peers-ca.pem", "peers-ca.key", "signing-key", "cluster-secret"]


def read_shared(box):
    return {name: (box.state / "keys" / name).read_text() for name in SHARED}


def admits_as_peer(box, keys):
    """Returns true unless a box answers the TLS handshake with these keys by an alert."""
    context = ssl.create_default_context(cafile=box.state / "keys/peers-ca.pem")
    context.load_cert_chain(keys / "peer.pem", keys / "peer.key")
    with socket.create_connection((box.address, 7300), timeout=5) as link:
        try:
            return context.wrap_socket(link, server_hostname=box.address).recv(1) is not None
        except ssl.SSLError as error:
            return "ALERT" not in str(error)


def rotation_locks_out_stolen_box_while_kitchen_cooks(network):
    (box1, box2, stolen), witness, idle = kitchen.open_boxes(network), network["witness"], network["idle"]
    kitchen.pair_devices(network, box1)
    idle.start(f"brigade robot --join {invite(box1, 'device')} --name spare --kind before-oven --exec true")
    wait_for("the spare robot", lambda: kitchen.ask(box1, "devices show spare"))
    token, old = read(box1, "tokens add --name wall --role viewer")["token"], read_shared(stolen)
    link = invite(stolen, "person Thief --role admin --root")
    loot = shutil.copytree(stolen.state / "keys", network.folder / "loot")
    idle.stop()
    stolen.destroy()
    read(box1, "cluster leave --node 3")
    witness.serve(f"brigade join {invite(box1, 'node')} --witness")
    assert admits_as_peer(box1, loot)
    assert "not on a witness" in witness.fail("brigade rotate-keys")

    box1.start("brigade rotate-keys").wait_for_output("accepts the new keys").stop()
    wait_for("a warning", lambda: any(box.start("brigade doctor").prints("unfinished") for box in (box1, box2)))
    rotation, orders = box1.start("brigade rotate-keys"), 0
    while rotation.is_running:
        orders += 1
        kitchen.cook(box2, f"order-{orders}")
    assert rotation.wait() == 0 and "Device spare was offline" in rotation.output, rotation.output
    assert "still trusts" not in rotation.output, rotation.output
    assert "wall (viewer)" in rotation.output, rotation.output
    assert call(box2, "/v1/enrolment/person", link.rsplit("=", 1)[1], {"key": KEY})[0] >= 400

    new = read_shared(box1)
    assert new == read_shared(box2) and not any(old[name].strip() in new[name] for name in SHARED)
    left = b"".join(
        text for box in (box1, box2, witness) for path, text in box.read_files().items() if "keys" in path.parts
    )
    assert not any(text.strip().encode() in left for text in old.values())
    assert not any(
        new[name].encode() in text for name in ("ca.key", "signing-key") for text in witness.read_files().values()
    )
    assert not any(admits_as_peer(box, loot) for box in (box1, box2, witness))
    assert [path.read_text() for path in network["oven"].home.rglob("*.pem")] == [new["ca.pem"]]
    assert call(box2, "/v1/orders", token)[0] == 200

    kitchen.restart(network["arm1"])
    kitchen.cook(box2, "after")
    kitchen.check_motions(network, orders + 1)
    check_finding(idle.fail("brigade doctor"), "can't trust", "pair again")
    read(box1, "devices remove spare")
    idle.start(
        f"brigade robot --join {invite(box1, 'device')} --name spare --kind before-oven --exec true"
    ).wait_for_output("Paired")
