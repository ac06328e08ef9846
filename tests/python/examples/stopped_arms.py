"""Tests how the example robots end an overlong motion, and how they go home. Extends `ArmTests`."""

import json
import os
import shlex
from subprocess import PIPE

from support import TIMEOUT, wait_until


class LimitTests:
    def request_action(self, action, *arguments, **parameters):
        """Stands in for an adapter that freezes after its request. Returns the program's answer."""
        driver, command = self.options
        request = {"do": action, "job": "1", "max_ms": TIMEOUT * 1000, **parameters}
        words = [*shlex.split(command), *arguments]
        if driver == "--exec":
            variables = {f"DEVICE_{name.upper()}": str(value) for name, value in request.items()}
            process = self.start(*words, action, env=os.environ | variables, stdout=PIPE)
            return json.loads(process.communicate(timeout=TIMEOUT)[0] or "{}")
        process = self.start("timeout", str(TIMEOUT), *words, stdin=PIPE, stdout=PIPE)
        print(json.dumps(request), file=process.stdin, flush=True)
        answer = next(message for message in map(json.loads, process.stdout) if "job" in message)
        self.addCleanup(process.communicate)
        return answer

    def test_endless_motion_ends_at_limit_without_adapter(self):
        # On a slow machine, a short limit can pass before the motion starts.
        for max_ms in (400, 4000, 40_000):
            self.motor.is_endless = True
            answer = self.request_action("load", recipe="margherita", oven="oven1", slot=0, max_ms=max_ms)
            self.assertEqual(answer["failed"], "WATCHDOG")
            if self.motor.log:
                break
        self.assertEqual(self.motor.log, [self.LOAD, "still"])


class HomingTests(LimitTests):
    """A subclass provides HOME, and its peer measures the position with `is_at_home`."""

    is_way_blocked = False

    def is_at_home(self):
        return self.motor.log[-2:] == [self.HOME, "still"] and not self.is_way_blocked

    def test_home_needs_arrival_and_moves_only_if_away(self):
        self.is_way_blocked = True
        self.assertEqual(self.request_action("home", oven="oven1", slot=0)["failed"], "NOT_CLEAR")
        self.is_way_blocked = False
        self.motor.log.clear()
        for _ in range(2):
            self.assertTrue(self.request_action("home", oven="oven1", slot=0)["clear"])
            self.assertEqual(self.motor.log, [self.HOME, "still"])

    def test_arm_interrupted_in_oven_is_sent_home(self):
        self.motor.endless_motion = self.LOAD
        adapter = self.connect("before-oven", "--home", *self.options)
        self.order()
        wait_until(lambda: self.LOAD in self.motor.log)
        adapter.terminate()
        adapter.wait(TIMEOUT)
        self.connect("before-oven", "--home", *self.options)
        wait_until(lambda: len(self.motor.log) >= 6)
        self.assertEqual(self.motor.log[2:6], [self.LOAD, "still", self.HOME, "still"])
