"""Arms and an oven that move or heat until they are told to halt, whatever becomes of their programs.

Their state is the files of one folder. Run as a program in that folder, this is the `--exec`, `--status` or `--lines`
side of a machine.
"""

import json
import os
import sys
import time
from contextlib import suppress
from pathlib import Path


class Machine:
    def __init__(self, folder, name):
        self.folder = folder
        self.name = name
        # It exists while an arm moves without end, or while the oven heats.
        self.active = folder / f"{name}.active"
        self.halted = folder / f"{name}.halted"

    def read_status(self):
        if self.name != "oven":
            return {"estop": (self.folder / f"{self.name}.estop").exists()}
        mode = "MANUAL" if (self.folder / "manual").exists() else "AUTOMATIC"
        return {"mode": mode, "occupied": [slot for slot in (0, 1) if (self.folder / f"slot{slot}").exists()]}

    def perform(self, verb, slot, sleep=time.sleep):
        if verb in ("stop", "heat_off"):
            return self.halt()
        if verb == "bake":
            return self.active.touch()
        with suppress(FileNotFoundError):
            (self.folder / f"endless.{verb}").rename(self.active)
        while self.active.exists():
            sleep(0.02)
        if verb == "load":
            (self.folder / f"slot{slot}").touch()
        elif slot is not None:
            (self.folder / f"slot{slot}").unlink(missing_ok=True)
        return None

    def halt(self):
        """The file `halted` keeps the time at which the motion or the heat has ended."""
        with suppress(FileNotFoundError):
            os.utime(self.active)
            self.active.rename(self.halted)


def serve_lines(machine):
    from brigade import Oven, Robot, run

    class Arm(Robot):
        def move(self, job):
            machine.perform(job.action, job.slot if job.oven else None, job.sleep)

        def stop(self):
            machine.halt()

        def status(self):
            return machine.read_status()

    class Deck(Oven):
        status = Arm.status

        def bake(self, _job):
            machine.perform("bake", None)

        def heat_off(self, _lane):
            machine.halt()

    run(Deck() if machine.name == "oven" else Arm())


if __name__ == "__main__":
    name, verb = sys.argv[1:]
    if verb == "lines":
        serve_lines(Machine(Path(), name))
    elif verb == "status":
        print(json.dumps(Machine(Path(), name).read_status()))
    else:
        Machine(Path(), name).perform(verb, os.environ.get("DEVICE_SLOT"))
