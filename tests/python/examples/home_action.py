"""Tests the Python package's `home` action, as part of test_device.py."""

PROGRAM = """
import dataclasses, sys
from brigade import *

class Plain(Robot):
    def move(self, job): print("motion")
    def stop(self): pass

class Homing(Plain):
    def home(self, job): return job.oven == "oven1"

class NoArgument(Plain):
    def home(self): print("motion")

class OtherArgument(Plain):
    def home(self, speed=1): print("motion")

class Async(Plain):
    async def home(self, job): print("motion")

class Generator(Plain):
    def home(self, job): yield print("motion")

@dataclasses.dataclass
class Pose(Plain):
    home: tuple
    speed: int
    def __init__(self): self.home = (0, 0)

class Vendor:
    def home(self): return True

class Mixed(Plain, Vendor):
    def move(self, job): return self.home()

run(globals()[sys.argv[1]]())
"""


class HomeTests:
    def test_home_is_clear_only_after_success(self):
        self.start_device("Homing", PROGRAM)
        self.assertEqual(self.ask("home", oven="oven1"), {"job": "home", "done": True, "clear": True})
        reply = self.ask("home", oven="oven2")
        self.assertEqual((reply["failed"], reply.get("clear")), ("NOT_DONE", None))

    def test_missing_or_unrelated_home_is_unsupported_and_robot_works(self):
        for name in ("Plain", "NoArgument", "OtherArgument", "Async", "Generator", "Pose", "Mixed"):
            with self.subTest(name):
                self.log.truncate(0)
                self.start_device(name, PROGRAM)
                self.assertEqual(self.ask("home")["failed"], "UNSUPPORTED")
                self.assertNotIn("motion", self.read_log())
                self.assertEqual(self.ask("load"), {"job": "load", "done": True})
