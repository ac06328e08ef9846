"""Opens kitchens on the test's machines, and stands in for their robots' mechanics."""

import json
import re
import ssl
import urllib.error
import urllib.request
from collections import Counter
from pathlib import Path

from machines import wait_for

DOCS = Path(__file__).parents[3] / "docs"
QUICK_TIMES = {"prep_ms": 200, "bake_ms": 500, "finish_ms": 200, "transfer_ms": 700, "window_ms": 600_000}
# The robots and the oven's sensor share a directory, in which a file is a pizza in the oven.
MOVE = """cd {world}
[ "$1" = stop ] || echo "$1 $DEVICE_JOB $(date +%s.%N)" >> motions
case $1 in
    load) touch pizza ;;
    unload) rm pizza ;;
    discard) [ -z "$DEVICE_OVEN" ] || rm -f pizza ;;
esac
sleep "${{DEVICE_SECONDS:-0}}"
"""
SENSOR = """if [ -e {world}/pizza ]; then echo '{{"occupied": [0]}}'; else echo '{{"occupied": []}}'; fi"""
DEVICES = {
    "arm1": "--kind before-oven --exec ./move.sh",
    "oven": "--kind oven --status ./sensor.sh",
    "arm2": "--kind after-oven --exec ./move.sh",
}


def find_code(kind, output):
    return re.findall(rf"brigade-{kind}-[\w-]{{40,}}", output)[-1]


def ask(machine, words):
    """Returns the JSON output of a `ctl` command, or None if it fails."""
    process = machine.start(f"brigade ctl --json {words} 2>/dev/null")
    return json.loads(process.output) if process.wait() == 0 else None


def read(machine, words):
    return wait_for(f"`ctl {words}` to succeed", lambda: ask(machine, words))


def copy_recovery_key(box):
    """Returns the option that gives a restore the key on the recovery sheet. Rules version 11 has no key."""
    key = re.search(r"Recovery key: (.*)", box.run("brigade recovery-sheet"))
    path = box.network.folder / "recovery-key"
    path.write_text(key[1] if key else "")
    return f"--recovery-key-file {path}"


def invite(machine, words):
    return read(machine, f"invite {words}")["code"]


def send(url, ca, token=None, body=None, method=None, more_headers=()):
    """Returns the status and the JSON body, or None as the status without a response. `ca` is a file or SSL context."""
    headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {token}"} if token else {})
    headers.update(more_headers)
    request = urllib.request.Request(url, json.dumps(body).encode() if body is not None else None, headers)
    request.method = method or request.get_method()
    context = ca if isinstance(ca, ssl.SSLContext) else ssl.create_default_context(cafile=ca)
    opener = urllib.request.build_opener(urllib.request.HTTPSHandler(context=context))
    try:
        with opener.open(request, timeout=10) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)
    except OSError:
        return None, None


def call(box, path, token=None, body=None, method=None):
    """Sends a request to a box until it gives a definite answer. By default, uses the box's own token."""
    keys = box.state / "keys"
    token = (keys / "token").read_text().strip() if token is None else token

    def attempt():
        status, answer = send(f"https://{box.address}:7400{path}", keys / "ca.pem", token, body, method)
        return status and status < 500 and (status, answer)

    return wait_for(f"an answer to {path}", attempt)


def open_boxes(network, count=3, options="--sample-menu"):
    boxes = [network[f"box{n + 1}"] for n in range(count)]
    token = find_code("node", boxes[0].serve(f"brigade init main-street {options}").output)
    for box in boxes[1:]:
        box.serve(f"brigade join {token}")
    return boxes


def restart(machine):
    """Repeats the command with which the machine's server or device was started."""
    starts = [p for p in machine.processes if re.search(r"\$ brigade (init|join|robot|backend init)", p.command)]
    machine.stop()
    return machine.start(starts[-1].command.split("$ ", 1)[1].split(" --restore ")[0])


def install_mechanics(machine):
    machine.write_script("move.sh", MOVE.format(world=machine.network.folder))
    machine.write_script("sensor.sh", SENSOR.format(world=machine.network.folder))


def pair_devices(network, box):
    code = invite(box, "device --uses 3")
    adapters = []
    for name, options in DEVICES.items():
        install_mechanics(network[name])
        adapters.append(network[name].start(f"brigade robot --join {code} {options}").wait_for_output("Paired"))
    # A new kitchen may first listen for rivals, and sends no lease meanwhile.
    for adapter in adapters:
        adapter.wait_for_output("is connected to kitchen")
    shorten_recipe(box)


def declare_guard(box):
    """Says that a fence keeps people out, so that the arms start by themselves."""
    (box.home / "settings.json").write_text(json.dumps(read(box, "settings show") | {"guarded_cell": True}))
    read(box, "settings put settings.json")
    for question in read(box, "incidents list")["items"]:
        if question["kind"] == "all_clear":
            read(box, f"incidents decide {question['id']} resolved --reason clear")


def confirm_arms(box):
    """Says that both arms are out of the oven, which a restored kitchen can't know."""

    def list_questions():
        return [it for it in read(box, "incidents list")["items"] if it["kind"] == "robot_in_the_way"]

    wait_for("the questions about the arms", lambda: len(list_questions()) == 2)
    for question in list_questions():
        read(box, f"incidents decide {question['id']} resolved --reason looked")


def shorten_recipe(box):
    """Prepares a kitchen for a test that cooks without a person."""
    declare_guard(box)
    put_quick_recipe(box)


def put_quick_recipe(box):
    recipe = read(box, "recipes show margherita") | QUICK_TIMES
    (box.home / "margherita.json").write_text(json.dumps(recipe))
    read(box, "recipes put margherita margherita.json")


def cook(box, order):
    read(box, f"orders place margherita --id {order}")
    wait_for(f"order {order}", lambda: read(box, f"orders show {order}")["status"] == "READY")


def list_motions(network):
    """Returns the action, the job and the time of each motion."""
    path = network.folder / "motions"
    return [line.split() for line in path.read_text().splitlines()] if path.exists() else []


def check_motions(network, pizzas):
    motions = list_motions(network)
    repeated = [job for job, count in Counter(job for _, job, _ in motions).items() if count > 1]
    assert not repeated, f"done twice: {repeated}"
    assert sum(action == "finish" for action, _, _ in motions) == pizzas, motions


def list_voters(box):
    return sorted(member["node"] for member in read(box, "cluster status")["members"] if member["role"] != "learner")


def wait_until_redundant(box):
    wait_for("a spare node", lambda: box.start("brigade ctl cluster status").prints("It is safe to restart it now"))


def read_headline(box):
    return call(box, "/v1/headline")[1]["text"]


def find_leader(boxes):
    """Returns the box that is in charge."""

    def is_in_charge(box):
        return call(box, "/v1/cluster")[1]["tenure"]["in_charge"]

    return wait_for("a box in charge", lambda: next(filter(is_in_charge, boxes), None))
