"""Tests the Python package's side of the JSON lines protocol, including sequences that are hard to trigger through the adapter."""

import json
import threading
from subprocess import PIPE

import brigade
from home_action import HomeTests
from support import TIMEOUT, Case
from time_limits import TimeLimitTests

PROGRAM = """
import os, sys, threading
from brigade import *

class Arm(Robot):
    halted, is_unplugged = threading.Event(), False
    def prep(self, job):
        job.report_progress(10)
        self.halted.wait()
        print("late motion")
    def load(self, job):
        os.write(1, b"noise")
        job.report_moved()
        job.celsius = 71.26
    def unload(self, job):
        raise Failed("JAMMED", f"{job.oven}/{job.slot}", holds=True)
    def finish(self, job):
        raise KeyError("x" * 100_000)
    def stop(self):
        print("halt")
        self.halted.set()
    def hold(self, is_held):
        self.is_unplugged = is_held
    def status(self):
        assert not self.is_unplugged
        return {}

class Runaway(Robot):
    def stop(self):
        raise OSError("no route")

class Refuser(Robot):
    def move(self, job):
        job.celsius = float("nan")
        return job.action == "load"
    def stop(self):
        return False

class Deck(Oven):
    released = threading.Event()
    def bake(self, job):
        self.released.wait() if job.lane else job.sleep(3600)
    def heat_off(self, lane):
        print("off", lane)
    def hold(self, is_held):
        self.released.set()

run(globals()[sys.argv[1]]())
"""


class Lines(HomeTests, TimeLimitTests, Case):
    def start_device(self, name, program=PROGRAM):
        self.process = self.start("python3", "-uc", program, name, stdin=PIPE, stdout=PIPE)
        deadline = threading.Timer(TIMEOUT, self.process.kill)
        deadline.start()
        self.addCleanup(deadline.cancel)
        self.assertEqual(self.receive(), {"telem": {}})

    def send(self, **request):
        print(json.dumps(request), file=self.process.stdin, flush=True)

    def receive(self):
        return json.loads(self.process.stdout.readline())

    def ask(self, action, **parameters):
        self.send(do=action, job=action, **parameters)
        return self.receive()

    def assert_halted_last(self):
        self.assertRegex(self.read_log(), r"(?s)late motion.*halt\n$")

    def test_action_with_stray_output_sends_only_messages(self):
        self.start_device("Arm")
        self.assertEqual(self.ask("load"), {"job": "load", "moved": True})
        self.assertEqual(self.receive(), {"job": "load", "done": True, "temp_dc": 713})
        self.assertIn("noise", self.read_log())

    def test_exceptions_become_failures(self):
        self.start_device("Arm")
        self.assertEqual(self.ask("unload", oven="o", slot=2), {"job": "unload", "failed": "JAMMED", "detail": "o/2", "holds": True})
        self.assertRegex(self.ask("finish")["detail"], r"^KeyError.{,500}$")
        for action in ("shelve", "bake", "status"):
            self.assertEqual(self.ask(action)["failed"], "UNSUPPORTED")

    def test_stop_during_action_halts_again_after_its_return(self):
        self.start_device("Arm")
        self.ask("prep")
        self.assertEqual(self.ask("stop"), {"job": "stop", "done": True})
        self.assert_halted_last()

    def test_failed_stop_is_not_confirmed(self):
        self.start_device("Runaway")
        self.assertEqual(self.ask("stop")["failed"], "EXCEPTION")

    def test_false_is_failure_and_broken_thermometer_is_not(self):
        self.start_device("Refuser")
        self.assertEqual(self.ask("load"), {"job": "load", "done": True})
        for action in ("prep", "stop"):
            self.assertEqual(self.ask(action)["failed"], "NOT_DONE")

    def test_end_of_input_or_signal_or_sensor_failure_stops_robot(self):
        for end, code in [(lambda: self.process.stdin.close(), 0), (lambda: self.process.terminate(), 1), (lambda: self.send(hold=True), 1)]:
            self.log.truncate(0)
            self.start_device("Arm")
            self.ask("prep")
            end()
            self.assertEqual(self.process.wait(), code)
            self.assert_halted_last()

    def test_heat_off_ends_only_bake_in_its_lane(self):
        self.start_device("Deck")
        for lane in (0, 1):
            self.send(do="bake", job=f"bake{lane}", lane=lane)
        self.assertEqual(self.ask("heat_off", lane=0), {"job": "heat_off", "done": True})
        self.send(hold=False)
        self.assertEqual(self.receive(), {"job": "bake1", "done": True})
        self.assertEqual(set(self.read_log().splitlines()), {"off 0"})

    def test_missing_or_async_stop_is_rejected(self):
        async def stop(_):
            pass

        self.assertRaises(TypeError, brigade.Robot)
        self.assertRaisesRegex(TypeError, "async", type, "Arm", (brigade.Robot,), {"stop": stop})
