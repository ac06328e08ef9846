"""Two boxes in the kitchen, and a witness 80 ms away."""

import kitchen
from kitchen import cook, find_leader, read
from machines import wait_for

ROUND_TRIP_MS = 80


def open_with_witness(network):
    """Returns the two boxes and the witness of a kitchen that has its devices."""
    boxes, witness = kitchen.open_boxes(network, 2), network.add("witness", ROUND_TRIP_MS)
    witness.serve(f"brigade join {kitchen.invite(boxes[0], 'node')} --witness")
    kitchen.wait_until_redundant(boxes[0])
    kitchen.pair_devices(network, boxes[0])
    return boxes, witness


def two_boxes_and_distant_witness_survive_each_failure(network):
    boxes, witness = open_with_witness(network)
    cook(boxes[0], "all-up")

    witness.set_connected(False)
    cook(boxes[0], "no-witness")
    witness.set_connected(True)

    for turn in range(2):
        kitchen.wait_until_redundant(boxes[0])
        leader = find_leader(boxes)
        (other,) = set(boxes) - {leader}
        leader.set_connected(False)
        leader.stop()
        cook(other, f"one-box-{turn}")
        leader.set_connected(True)
        kitchen.restart(leader).wait_for_output("Running in the foreground")
    kitchen.check_motions(network, 4)
    wait_for("a calm headline", lambda: "computer" not in kitchen.read_headline(boxes[0]))
    assert [member["role"] for member in read(boxes[0], "cluster status")["members"]].count("learner") == 0


def stolen_witness_has_no_ca_key_signing_key_or_admin_token(network):
    (box1,), witness = kitchen.open_boxes(network, 1), network["witness"]
    witness.serve(f"brigade join {kitchen.invite(box1, 'node')} --witness")
    stored = b"".join(witness.read_files().values())
    for name in ("ca.key", "peers-ca.key", "signing-key", "broker-password", "token"):
        assert (box1.state / "keys" / name).read_bytes().strip() not in stored, name
    assert "root" in witness.fail("brigade ctl invite node")
