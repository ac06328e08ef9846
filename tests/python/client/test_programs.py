"""Tests oven programs, arms of the kind `both`, and photos in the Python package's side of the JSON lines protocol."""

import io
import json
import unittest

from brigade import Camera, Job, Oven, Robot
from brigade.lines import Server


class Deck(Oven):
    def heat_off(self, lane):
        pass


class ChangingDeck(Deck):
    def set_program(self, program):
        self.program = program
        return program == "450C"

    def bake(self, job):
        self.program = job.program


class Arm(Robot):
    def move(self, job):
        self.motion = (job.action, job.oven)

    def stop(self):
        pass


class Eye(Camera):
    def inspect(self, job):
        if job.stage == "bake":
            job.photo = {"sha256": "ab", "url": job.station, "review": False}
        return "PASS"


def ask(device, action, **params):
    server = Server(device, io.StringIO())
    server.answer(Job({"job": "1", "do": action, **params}, server.send))
    return json.loads(server.output.getvalue())


class Requests(unittest.TestCase):
    def test_set_program_by_default_is_unsupported(self):
        self.assertEqual(ask(Deck(), "set_program", program="450C")["failed"], "UNSUPPORTED")

    def test_program_reaches_oven(self):
        for action in ("set_program", "bake"):
            self.assertEqual(ask(oven := ChangingDeck(), action, program="450C"), {"job": "1", "done": True})
            self.assertEqual(oven.program, "450C")

    def test_set_program_returning_false_fails(self):
        self.assertEqual(ask(ChangingDeck(), "set_program", program="900C")["failed"], "NOT_DONE")

    def test_one_arm_unloads_line_and_loads_oven(self):
        arm = Arm()
        for action, place in [("unload", "line1"), ("load", "oven1"), ("unload", "oven1")]:
            self.assertTrue(ask(arm, action, oven=place)["done"])
            self.assertEqual(arm.motion, (action, place))

    def test_verdict_has_photo_only_if_set(self):
        self.assertEqual(ask(Eye(), "inspect", stage="prep"), {"job": "1", "done": True, "verdict": "PASS"})
        self.assertEqual(ask(Eye(), "inspect", stage="bake", station="arm1")["photo"]["url"], "arm1")
