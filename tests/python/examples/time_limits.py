"""Tests that the Python package enforces `max_ms` without the adapter's help, as part of test_device.py."""

import json
import signal
import time
from subprocess import PIPE

from support import wait_until

PROGRAM = """
import ctypes, signal, sys, threading, time
from brigade import *

class Arm(Robot):
    stopping = threading.Lock()
    def move(self, job):
        job.sleep(job.seconds)
    def unload(self, job):
        raise Failed("JAMMED")
    def finish(self, job):
        # Keeps the watchdog's thread from running first after the freeze.
        sys.setswitchinterval(60)
        print("freezing")
        ctypes.PyDLL(None)["raise"](signal.SIGSTOP)
        job.sleep(0)
        print("late motion")
    def stop(self):
        assert self.stopping.acquire(blocking=False), "concurrent stops"
        print("braking")
        time.sleep(0.05)
        print("still")
        self.stopping.release()

class Stubborn(Arm):
    works, calls = False, 0
    def hold(self, is_held):
        self.works = True
    def stop(self):
        if self.works:
            return super().stop()
        self.calls += 1
        print("refused")
        if self.calls % 2:
            raise OSError("no route")
        return False

class Chatty(Robot):
    connection = threading.Lock()
    def move(self, job):
        with self.connection:
            if job.action == "prep":
                print("x" * 300_000)
            for _ in range(1000):
                job.report_progress(1)
    def status(self):
        return {"estop": False}
    def stop(self):
        with self.connection:
            print("braking")
            open(sys.argv[2], "w").close()

class Deck(Oven):
    def bake(self, job):
        job.sleep(job.seconds)
    def heat_off(self, lane):
        print("off")

run(globals()[sys.argv[1]]())
"""
HOUR_MS = 3_600_000


class TimeLimitTests:
    def test_limit_during_hold_stops_robot_and_then_fails_all_lanes(self):
        self.start_device("Arm", PROGRAM)
        self.send(do="prep", job="long", lane=0, ms=HOUR_MS, max_ms=HOUR_MS)
        self.send(do="prep", job="short", lane=1, ms=HOUR_MS, max_ms=50)
        self.send(hold=True)
        replies = [self.receive(), self.receive()]
        self.assertRegex(self.read_log(), "still\n$")
        self.assertEqual({each["job"]: each["failed"] for each in replies}, {"long": "WATCHDOG", "short": "WATCHDOG"})
        self.send(hold=False)
        self.assertTrue(self.ask("load", max_ms=HOUR_MS)["done"])

    def test_limit_of_ended_job_spares_next_job(self):
        self.start_device("Arm", PROGRAM)
        self.ask("prep", max_ms=200)
        self.assertEqual(self.ask("load", ms=300), {"job": "load", "done": True})

    def test_limit_racing_with_stop_spares_next_job(self):
        self.start_device("Arm", PROGRAM)
        for is_watchdog_first in (True, False):
            self.send(do="prep", job="prep", ms=HOUR_MS, max_ms=20)
            if is_watchdog_first:
                wait_until(self.read_log)
            for action in ("stop", "load"):
                reply = self.ask(action, ms=100)
                while reply["job"] == "prep":
                    reply = self.receive()
                self.assertEqual(reply, {"job": action, "done": True})
        self.assertNotIn("concurrent", self.read_log())

    def test_limit_stops_robot_after_failure_that_adapter_ignores(self):
        self.start_device("Arm", PROGRAM)
        self.ask("unload", max_ms=100)
        wait_until(lambda: "still" in self.read_log())
        self.assertEqual(self.ask("stop"), {"job": "stop", "done": True})

    def test_limit_repeats_failing_stop_and_refuses_work(self):
        self.start_device("Stubborn", PROGRAM)
        self.send(do="prep", job="prep", ms=HOUR_MS, max_ms=20)
        wait_until(lambda: self.read_log().count("refused") > 3)
        self.assertEqual(self.ask("load")["failed"], "NOT_STOPPED")
        self.send(hold=True)
        self.assertEqual(self.receive()["failed"], "WATCHDOG")
        self.assertRegex(self.read_log(), "still\n$")

    def test_limit_passed_while_frozen_ends_sleep(self):
        self.start_device("Arm", PROGRAM)
        self.send(do="finish", job="finish", max_ms=200)
        wait_until(self.read_log)
        limit = time.monotonic() + 0.2
        wait_until(lambda: time.monotonic() > limit)
        wait_until(lambda: self.process.send_signal(signal.SIGCONT) or "still" in self.read_log())
        self.assertEqual(self.receive()["failed"], "WATCHDOG")
        self.assertNotIn("late motion", self.read_log())

    def test_limit_stops_robot_although_pipes_are_full(self):
        for action in ("prep", "load"):
            marker = self.dir / action
            process = self.start("python3", "-c", PROGRAM, "Chatty", marker, stdin=PIPE, stdout=PIPE, stderr=PIPE)
            self.addCleanup(process.kill)
            print(json.dumps({"do": action, "job": "j" * 200, "max_ms": 300}), file=process.stdin, flush=True)
            wait_until(marker.exists)
            self.assertTrue(any(json.loads(line).get("failed") == "WATCHDOG" for line in process.stdout))

    def test_limit_does_not_end_bake(self):
        self.start_device("Deck", PROGRAM)
        self.assertEqual(self.ask("bake", ms=100, max_ms=1), {"job": "bake", "done": True})
