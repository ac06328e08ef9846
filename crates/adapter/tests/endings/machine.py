"""A machine with a controller of its own: it moves or heats until it is told to halt, whatever becomes of its program.

Its state is a folder of files. Run as a program, it is the `--exec`, `--status` or `--lines` side of that machine.
"""

import json
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

SLOT = 1


class Machine:
    def __init__(self, folder):
        self.busy = folder / "busy"
        self.calls = folder / "calls"
        self.pressed = folder / "pressed"
        self.sensor = folder / "sensor"
        # While one of these two exists, the next halt fails, or hangs. It then becomes `halting`.
        self.refuses = folder / "refuses"
        self.hangs = folder / "hangs"
        self.halting = folder / "halting"

    def record(self, verb):
        with self.calls.open("a") as calls:
            calls.write(verb + "\n")

    def list_calls(self):
        return self.calls.read_text().split() if self.calls.exists() else []

    def read_status(self):
        return {"estop": self.pressed.exists()} | ({"occupied": []} if self.sensor.exists() else {})

    def perform(self, verb, lane, sleep=time.sleep):
        """Returns whether the request has succeeded."""
        if verb in ("stop", "heat_off"):
            return self.halt(verb, lane)
        self.record(verb)
        self.busy.touch()
        while self.busy.exists():
            sleep(0.05)
        return True

    def halt(self, verb, lane):
        with suppress(FileNotFoundError):
            self.refuses.unlink()
            return False
        if self.hangs.exists():
            self.hangs.rename(self.halting)
            while self.halting.exists():
                time.sleep(0.05)
            return False
        if verb == "stop" or lane == SLOT:
            self.busy.unlink(missing_ok=True)
        self.record(verb)
        return True


def serve_lines(machine, kind):
    from brigade import Oven, Robot, run

    class Arm(Robot):
        def move(self, job):
            return machine.perform(job.action, job.lane, job.sleep)

        def stop(self):
            print("This line must not fail, even if the adapter has gone")
            return machine.halt("stop", 0)

        def status(self):
            return machine.read_status()

    class Deck(Oven):
        bake = Arm.move
        status = Arm.status

        def heat_off(self, lane):
            return machine.halt("heat_off", lane)

    run(Deck() if kind == "oven" else Arm())


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["lines", kind]:
            serve_lines(Machine(Path()), kind)
        case ["status"]:
            print(json.dumps(Machine(Path()).read_status()))
        case [verb]:
            sys.exit(not Machine(Path()).perform(verb, int(os.environ["DEVICE_LANE"])))
