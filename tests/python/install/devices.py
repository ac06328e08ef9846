"""Pairs devices, people and screens, and ends their access."""

import base64
import json
import socket
import ssl

import kitchen
from kitchen import call, invite, read
from machines import PATIENCE_S, wait_for

CELL = """
[[device]]
id = "arm1"
kind = "robot.before_oven"
exec = "./move.sh"
[[device]]
id = "arm2"
kind = "robot.after_oven"
exec = "./move.sh"
[[device]]
id = "oven1"
kind = "oven"
filled_by = ["arm1"]
emptied_by = ["arm2"]
"""
KEY = "k" * 32


def log_in(box, user, password):
    """Returns an MQTT connection to a box's broker, or None if the broker refuses it."""
    context = ssl.create_default_context(cafile=box.state / "keys/ca.pem")
    link = context.wrap_socket(socket.create_connection((box.address, 8883), PATIENCE_S), server_hostname=box.address)
    texts = [text.encode() for text in (f"{user}:test", user, password)]
    # CONNECT in MQTT 5, with a user name, a password, a clean start and no keep-alive.
    body = b"\0\4MQTT\5\xc2\0\0\0" + b"".join(len(text).to_bytes(2, "big") + text for text in texts)
    link.sendall(bytes([0x10, len(body)]) + body)
    answer = link.recv(256)
    return link if answer[:1] == b"\x20" and answer[3] == 0 else None


def read_secret(code):
    return base64.urlsafe_b64decode(code.split("-", 2)[2] + "==")[:16].hex()


def cell_pairs_with_one_code_and_restarts_after_its_expiry(network):
    (box1,), cell = kitchen.open_boxes(network, 1), network["cell"]
    kitchen.install_mechanics(cell)
    kitchen.shorten_recipe(box1)
    (cell.home / "cell.toml").write_text(CELL)
    invitation = read(box1, "invite device")
    cell.start(f"brigade robot --join {invitation['code']} --file cell.toml")
    kitchen.cook(box1, "first")
    read(box1, f"invitations revoke {invitation['invitation']['id']}")
    kitchen.restart(cell)
    kitchen.cook(box1, "second")
    kitchen.check_motions(network, 2)


def removed_device_loses_access_to_every_broker(network):
    boxes = kitchen.open_boxes(network)
    secret = read_secret(invite(boxes[0], "device"))
    status, grant = call(boxes[1], "/v1/enrolment/devices", secret, {"key": KEY, "devices": ["arm1", "arm2"]})
    assert status == 200 and len(grant["brokers"]) == 3, grant
    passwords = grant["passwords"]
    links = [wait_for("the password", lambda box=box: log_in(box, "arm1", passwords["arm1"])) for box in boxes]
    read(boxes[2], "devices remove arm1")
    for box, link in zip(boxes, links, strict=True):
        # The broker closes the connection, with or without a DISCONNECT.
        try:
            assert link.recv(1) in (b"", b"\xe0")
        except (ConnectionError, ssl.SSLError):
            link.close()
        assert not log_in(box, "arm1", passwords["arm1"]) and log_in(box, "arm2", passwords["arm2"])
    assert call(boxes[1], "/v1/enrolment/devices", secret, {"key": KEY, "devices": ["arm1", "arm2"]})[0] != 200


def stolen_device_code_cannot_replace_a_device_or_add_a_node(network):
    (box1,), arm, thief = kitchen.open_boxes(network, 1), network["arm"], network["thief"]
    code = invite(box1, "device --uses 5")
    arm.start(f"brigade robot --join {code} --kind before-oven --exec true").wait_for_output("Paired")
    pair = f"brigade robot --join {code} --kind before-oven --exec true"
    assert "another machine is paired" in thief.fail(pair)
    assert "can't be a device's name" in thief.fail(f"{pair} --name a:b")
    # The adapter refuses these names itself, but a thief needs no adapter.
    for name in ("all", "ctl"):
        status, problem = call(box1, "/v1/enrolment/devices", read_secret(code), {"key": KEY, "devices": [name]})
        assert status >= 400 and "can't be a device's name" in problem["detail"], problem
    node = {"key": KEY, "peer": "10.0.0.1:1", "api": "10.0.0.1:2", "broker": None, "sync_ms": 1, "replace": None}
    for path, body in [("node", node), ("person", {"key": KEY})]:
        status, problem = call(box1, f"/v1/enrolment/{path}", read_secret(code), body)
        assert status >= 400 and "this code is for" in problem["detail"], problem
    assert call(box1, "/v1/orders", read_secret(code))[0] == 401
    thief.start(f"{pair} --name intruder").wait_for_output("Paired")
    assert "intruder" in json.dumps(read(box1, "audit --action use_invitation --outcome done"))


def stolen_sign_in_link_works_once_and_only_with_its_role(network):
    (box1,) = kitchen.open_boxes(network, 1)
    secret = invite(box1, "person 'Wall screen' --role viewer").rsplit("=", 1)[1]
    assert call(box1, "/v1/orders", secret)[0] == 401
    token = call(box1, "/v1/enrolment/person", secret, {"key": KEY})[1]["token"]
    status, problem = call(box1, "/v1/enrolment/person", secret, {"key": KEY.upper()})
    assert status >= 400 and "already been used" in problem["detail"], problem
    assert [call(box1, path, token)[0] for path in ("/v1/orders", "/v1/invitations")] == [200, 403]
    (listed,) = (one for one in read(box1, "tokens")["items"] if one["name"] == "Wall screen")
    read(box1, f"tokens revoke {listed['id']}")
    assert call(box1, "/v1/orders", token)[0] == 401
    status, again = call(box1, "/v1/enrolment/person", secret, {"key": KEY})
    assert status >= 400 or call(box1, "/v1/orders", again["token"])[0] == 401
