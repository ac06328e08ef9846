"""Stops arms and ovens in every way, through each interface, and times their halt. Usage: table.py BRIGADE [WORD...]

The words select cases by parts of their names. `lines` is the Python package.
"""

import itertools
import os
import signal
import sys
import time

from cell import BAKE_S, MOTION_LIMIT_S, WINDOW_S, Cell, wait_until

FORMS = ["exec", "lines", "http"]
HALT_S = 2
# The longest time for which an oven that is not baking stays hot without its adapter.
IDLE_LEASE_S = 10
# The time that a request may take to reach the machine after a limit has ended.
REQUEST_S = 1

WAYS = {
    "hold of all": lambda cell, _: cell.post("kitchen/hold"),
    "hold of one": lambda cell, name: cell.post(f"devices/{name}/hold"),
    "emergency stop of another arm": lambda cell, _: (cell.folder / "arm2.estop").touch(),
    "SIGKILL": lambda cell, name: cell.processes[name].send_signal(signal.SIGKILL),
    "SIGHUP": lambda cell, name: cell.processes[name].send_signal(signal.SIGHUP),
    "SIGSTOP": lambda cell, name: cell.processes[name].send_signal(signal.SIGSTOP),
    "loss of all nodes": lambda cell, _: cell.processes["node"].kill(),
}
# In these cases, only its time limit can end a motion.
UNSIGNALLED = ["SIGSTOP", "loss of all nodes"]
RESUMES = {"hold of all": "kitchen/resume", "hold of one": "devices/arm1/resume"}


def time_arm(cell, way):
    """Returns the seconds from the stop until the arm stands still, and their limit."""
    (cell.folder / "endless.prep").touch()
    cell.order()
    stopped_at = cell.wait_until_active("arm1")
    WAYS[way](cell, "arm1")
    seconds = cell.wait_for_halt("arm1") - stopped_at
    if way in RESUMES:
        wait_until("the confirmation", lambda: "stopping" not in cell.get("kitchen"))
        cell.post(RESUMES[way])
        wait_until("the order", lambda: cell.get("orders/one")["status"] == "READY")
        assert not cell.list_questions()
    return seconds, MOTION_LIMIT_S + REQUEST_S if way in UNSIGNALLED else HALT_S


def time_lock(cell, _way):
    """An arm is taking a cancelled pizza out, when its oven fails and shows an object in the other slot."""
    (cell.folder / "endless.discard").touch()
    cell.order()
    cell.wait_until_active("oven")
    cell.post("orders/one/cancellation")
    cell.wait_until_active("arm2")
    stopped_at = time.time()
    for name in ("manual", "slot0", "slot1"):
        (cell.folder / name).touch()
    return cell.wait_for_halt("arm2") - stopped_at, HALT_S


def time_oven(cell, way):
    """Returns the seconds from the start of a bake until the heat is off, and their limit."""
    cell.order()
    started_at = cell.wait_until_active("oven")
    WAYS[way](cell, "oven")
    seconds = cell.wait_for_halt("oven") - started_at
    assert seconds >= BAKE_S, "the bake was cut short"
    return seconds, max(BAKE_S + WINDOW_S, IDLE_LEASE_S) + REQUEST_S


def run_case(measure, way, form):
    """Returns the cell of the table, and whether the case has passed."""
    with Cell() as cell:
        try:
            cell.open(os.path.abspath(sys.argv[1]), form)
            seconds, limit = measure(cell, way)
        except AssertionError as error:
            print((cell.folder / "log").read_text()[-3000:], file=sys.stderr)
            return f"FAILED: {error}", False
    return f"{seconds:.1f} s" + f" FAILED: the limit is {limit} s" * (seconds > limit), seconds <= limit


def main():
    # The adapters would inherit a signal that is ignored, as under `nohup`.
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    rows = [("arm", time_arm, way) for way in WAYS] + [("arm", time_lock, "lock")]
    rows += [("oven", time_oven, way) for way in WAYS]
    results = []
    for (machine, measure, way), form in itertools.product(rows, FORMS):
        name = f"{machine}, {way}, {form}"
        if all(word in name for word in sys.argv[2:]):
            text, has_passed = run_case(measure, way, form)
            results.append(has_passed)
            print(f"{name:<45} {text}", flush=True)
    sys.exit(not results or not all(results))


main()
