"""What reaches an owner who is not in the kitchen: alerts, heartbeats and copies of the backups."""

import json
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import kitchen
from kitchen import call, find_code, read
from machines import wait_for
from upkeep import check_finding

ALLOW = '\n[webhooks]\nallow = ["10.0.0.0/8", "192.168.0.0/16"]\n'
ALLOW_COMMAND = """brigade ctl config set 'webhooks.allow=["10.0.0.0/8", "192.168.0.0/16"]'"""


class Phone:
    """Receives webhooks. Requests for /hang are never answered, and those for a path in `refused` get 500."""

    def __init__(self):
        self.messages = messages = []
        self.refused = refused = {}

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["content-length"])))
                if self.path == "/hang":
                    threading.Event().wait()
                message = (self.path, body["type"], body["data"]["text"])
                status = 500 if self.path in refused else 204
                refused.get(self.path, messages).append(message)
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_):
                pass

        threading.Thread(target=ThreadingHTTPServer(("", 8099), Handler).serve_forever, daemon=True).start()

    def wait_for(self, path, kind):
        """Returns the text of the next such message, and forgets the earlier ones for that path."""
        found = wait_for(f"{kind} at {path}", lambda: next((m for m in self.messages if m[:2] == (path, kind)), None))
        end = self.messages.index(found) + 1
        self.messages[:end] = [message for message in self.messages[:end] if message[0] != path]
        return found[2]


def extend_configuration(machine, path, old, new):
    path.write_text(path.read_text().replace(old, new) if old else path.read_text() + new)
    kitchen.restart(machine).wait_for_output("Running in the foreground")


def phone_rings_for_red_and_silence_and_again_when_they_end(network):
    boxes, office, phone = kitchen.open_boxes(network), network["office"], Phone()
    box = boxes[0]
    box.run(f"brigade ctl backend connect {find_code('backend', office.serve('brigade backend init').output)}")
    kitchen.pair_devices(network, box)
    for machine in (*boxes, office):
        extend_configuration(machine, next(machine.home.rglob("[nb]*.toml")), "", ALLOW)
    kitchen.wait_until_redundant(box)
    assert "no webhook receives alerts" in box.fail("brigade ctl webhooks test")
    read(box, "webhooks put phone http://10.0.0.1:8099/kitchen --alerts")
    read(box, "webhooks put pulse http://10.0.0.1:8099/pulse --heartbeat")
    assert "phone has taken" in box.run("brigade ctl webhooks test")
    phone.wait_for("/kitchen", "kitchen.test")
    read(box, "webhooks put stuck http://10.0.0.1:8099/hang --alerts")
    assert "webhook stuck failed" in box.fail("brigade ctl webhooks test")
    token = re.search(r"#token=(\S+)", office.processes[0].output)[1]
    office.environment["BRIGADE_TOKEN"] = token
    backend = f"brigade ctl --api https://{office.address}:8443 --ca {next(office.home.rglob('ca.pem'))} webhooks"
    office.run(f"{backend} put phone http://10.0.0.1:8099/office --alerts")
    assert office.run(f"{backend} test") and phone.wait_for("/office", "kitchen.test")
    phone.wait_for("/pulse", "kitchen.heartbeat")
    kitchen.cook(box, "with-hanging-webhook")
    assert sorted(target["targets"][0] for target in call(box, "/v1/cluster/targets")[1]) == [
        f"{b.address}:7400" for b in boxes
    ]

    for other in boxes[1:]:
        other.stop()
    assert "robots" in phone.wait_for("/kitchen", "kitchen.alarm")
    assert "main-street" in phone.wait_for("/office", "kitchen.silent")
    kitchen.restart(boxes[1])
    assert "is down" in phone.wait_for("/kitchen", "kitchen.warning")
    kitchen.restart(boxes[2])
    assert "All well" in phone.wait_for("/kitchen", "kitchen.ok")
    assert "main-street" in phone.wait_for("/office", "kitchen.reachable")
    assert not any(kind.startswith("order.") for _, kind, _ in phone.messages)

    # A standing alarm hides no later problem, and head office's receiver hears the same as the kitchen's.
    box.run("brigade ctl hold --reason cleaning")
    assert all("cleaning" in phone.wait_for(path, "kitchen.alarm") for path in ("/kitchen", "/office"))
    follower = next(other for other in boxes if other is not kitchen.find_leader(boxes))
    follower.stop()
    for path in ("/kitchen", "/office"):
        text = phone.wait_for(path, "kitchen.alarm")
        assert text.startswith(f"Control computer {boxes.index(follower) + 1} is down."), text
        assert "Still: Stopped" in text, text


def alarm_outlives_its_sender_and_follows_a_corrected_address(network):
    first, phone = network["box1"], Phone()
    first.serve("brigade init main-street --sample-menu")
    extend_configuration(first, first.state / "node.toml", "", ALLOW)
    boxes = [first, network["box2"], network["box3"]]
    for box in boxes[1:]:
        box.serve(f"brigade join {kitchen.invite(first, 'node')}")
        assert "10.0.0.0/8" in box.run("brigade ctl config")
    kitchen.pair_devices(network, first)
    phone.refused["/kitchen"] = refused = []
    read(first, "webhooks put phone http://10.0.0.1:8099/kitchen --alerts")

    network["oven"].stop()
    wait_for("a refused alarm", lambda: any(kind == "kitchen.alarm" for _, kind, _ in refused))
    wait_for("the page to show it", lambda: "phone" in str(call(first, "/v1/cluster/backups")[1]["problems"]))
    assert "500" in str(read(first, "webhooks deliveries phone"))
    sender = kitchen.find_leader(boxes)
    sender.stop()
    del phone.refused["/kitchen"]
    phone.wait_for("/kitchen", "kitchen.alarm")

    survivor = next(box for box in boxes if box is not sender)
    read(survivor, "webhooks put phone http://10.0.0.1:8099/corrected --alerts")
    phone.wait_for("/corrected", "kitchen.alarm")


def read_recovery_commands(heading):
    """Returns the commands in one section of the recovery page, each with the name of its machine."""
    section = (kitchen.DOCS / "operate/recovery.md").read_text().split(f"## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^ *(\w+)\$ (.*)$", section, re.MULTILINE)


def backup_leaves_the_building_and_recovery_works_as_printed(network):
    box1, box2, box3 = boxes = kitchen.open_boxes(network)
    kitchen.pair_devices(network, box1)
    check_finding(
        box1.start("brigade doctor").wait_for_output("brokers").output, "no copy in another place", "copy_command"
    )
    assert call(box1, "/v1/cluster/backups")[1]["copy_overdue"]
    elsewhere = network.mount_disk(network.folder / "elsewhere")
    extend_configuration(box2, box2.state / "node.toml", "[backup]", "[backup]\ncopy_command = 'sleep inf'")
    extend_configuration(
        box3, box3.state / "node.toml", "[backup]", f"[backup]\ncopy_command = 'cp \"$BACKUP_FILE\" {elsewhere}'"
    )
    wait_for("the copy to be known", lambda: not call(box1, "/v1/cluster/backups")[1]["copy_overdue"])
    assert box1.start("brigade doctor").prints("the newest copy in another place is 0 h old")
    box1.run(f"brigade ctl verify {min(elsewhere.iterdir(), key=lambda path: path.stat().st_mtime)}")
    kitchen.cook(box2, "with-hanging-copy")

    assert "stop the node first" in box1.fail("brigade reset")
    assert "no second CA" in box1.fail(f"brigade certs issue --config {box1.state}/node.toml")
    (box1.state / "old-1").mkdir()
    (box1.state / "notes.txt").write_text("not the node's")
    printed = ""
    for box in boxes:
        box.stop()
    for name, command in read_recovery_commands("Restore the kitchen"):
        command = command.replace("/var/lib/brigade/old-1", f"{network[name].state}/old-2")
        command = re.sub("TOKEN", lambda _, printed=printed: find_code("node", printed), command)
        is_server = re.match("brigade (init|join)", command)
        printed += network[name].serve(command).output if is_server else network[name].run(command)
    assert read(box3, "orders show with-hanging-copy")["status"] == "READY"
    assert not any((box1.state / "old-1").iterdir()) and (box2.state / "old-1/keys/ca.key").exists()
    assert (box1.state / "notes.txt").exists()
    assert box1.start("brigade doctor").prints("secrets are private")
