"""Bad input to `init`, `join` and the codes. Each mistake must get a clear error, and must leave nothing behind."""

import sys

import kitchen
from kitchen import find_code, invite, read
from machines import wait_for

LISTEN = "import socket, time; s = socket.create_server(('', {})); print('listening', flush=True); time.sleep(600)"


def occupy_port(machine, port):
    return machine.start(f'{sys.executable} -c "{LISTEN.format(port)}"').wait_for_output("listening")


def check_refused(machine, command, reason):
    before = machine.read_files()
    output = machine.fail(command)
    assert reason in output, f"{command}: {output}"
    assert machine.read_files() == before, f"{command} has changed files"


def stolen_code_is_useless_once_used_expired_or_revoked(network):
    (box1,) = kitchen.open_boxes(network, 1)
    used, expired, revoked = invite(box1, "node"), invite(box1, "node --expires-in 1s"), read(box1, "invite node")
    read(box1, f"invitations revoke {revoked['invitation']['id']}")
    network["box2"].serve(f"brigade join {used}")
    wait_for("the expiry", lambda: sum(one["open"] for one in read(box1, "invitations")["items"]) == 2)
    for code, reason in [(used, "already been used"), (expired, "has expired"), (revoked["code"], "been revoked")]:
        check_refused(network["box3"], f"brigade join {code}", reason)
    assert [member["node"] for member in read(box1, "cluster status")["members"]] == [1, 2]
    assert len(read(box1, "audit --action use_invitation --outcome refused")["items"]) == 3


def wrong_code_or_busy_port_changes_nothing(network):
    (box1,) = kitchen.open_boxes(network, 1)
    box2, token = network["box2"], invite(box1, "node")
    check_refused(box2, f"brigade join {token[:40]}{token[41:]}", "mistyped")
    check_refused(box2, "brigade join TOKEN", "not a code")
    check_refused(box2, f"brigade join {invite(box1, 'device')}", "brigade robot --join")
    check_refused(box2, f"brigade robot --join {token} --kind oven", "brigade join")
    check_refused(box2, f"brigade join {token} --address 10.0.0.99", "can't reach this machine")
    check_refused(box2, "brigade init main-street --time-zone Rome", "Europe/Rome")
    listener = occupy_port(box2, 8883)
    for command in (f"brigade join {token}", "brigade init main-street"):
        check_refused(box2, command, "port 8883 is in use")
    listener.stop()
    box2.serve(f"brigade join {token}")
    assert kitchen.list_voters(box1) == [1, 2], "the failed attempts have not used the token, or an ID"


def code_is_not_sent_to_an_impostor(network):
    (box1,) = kitchen.open_boxes(network, 1)
    token = invite(box1, "node")
    box1.set_connected(False)
    check_refused(network["box2"], f"brigade join {token}", "no server in the code responded")
    impostor = network.add("impostor", address=box1.address)
    impostor.serve("brigade init main-street")
    network["box2"].run("ip neighbour flush all")
    check_refused(network["box2"], f"brigade join {token}", "does not match the fingerprint")
    assert read(impostor, "audit --action use_invitation")["items"] == []


def directory_with_a_kitchen_is_never_overwritten(network):
    (box1,) = kitchen.open_boxes(network, 1)
    other = find_code("node", network["other"].serve("brigade init side-street").output)
    own = invite(box1, "node")
    assert "already holds" in box1.fail("brigade init main-street")
    box1.stop()
    for command in ("brigade init side-street", f"brigade join {other}", f"brigade join {own}"):
        check_refused(box1, command, "already holds a kitchen")
    (box1.state / "setup.json").unlink()
    check_refused(box1, "brigade init main-street", "already holds a kitchen")


def backend_commands_never_create_a_second_database(network):
    office = network["office"]
    (office.home / "server").mkdir()
    office.start("sh -c 'cd server && exec brigade backend'").wait_for_output("listens at")
    check_refused(office, "brigade backend register k1", "No second database was created")
    office.stop()
    office.serve("brigade backend init")
    office.run("brigade backend register k1")
    assert not (office.home / "brigade.db").exists()
    assert "k1" in office.run("brigade backend tokens")


def backend_code_connects_one_kitchen_once(network):
    (box1,), other, office = kitchen.open_boxes(network, 1), network["other"], network["office"]
    code = find_code("backend", office.serve("brigade backend init").output)
    box1.run(f"brigade ctl backend connect {code}")
    assert len(read(box1, "audit --action connect_backend --outcome done")["items"]) == 1
    other.serve("brigade init main-street")
    wait_for("the first exchange", lambda: "(connecting)" not in office.run("brigade backend tokens"))
    assert "no longer valid" in other.fail(f"brigade ctl backend connect {code}")
    second = find_code("backend", office.run("brigade backend invite"))
    assert "main-street" in other.fail(f"brigade ctl backend connect {second}"), "the name is taken"
    assert read(other, "backend")["urls"] == [] and read(box1, "backend")["urls"] == [f"https://{office.address}:8443"]
