"""The tests that every example robot must pass, and the simulated motor that each protocol's test server drives."""

import math
import threading

from support import wait_until

# Duration of a motion, and of braking, in steps. Counting steps instead of time ensures that a premature response always fails the test.
STEPS = 4


class Motor:
    """Keeps moving when its client disappears, like a real robot."""

    def __init__(self):
        self.log, self.steps, self.lock = [], 0, threading.Lock()
        self.is_endless = self.is_jammed = False
        self.endless_motion = None
        # Someone at the machine's own panel ends each motion early.
        self.is_stopped_at_panel = False
        self.arrivals, self.will_arrive = 0, False

    def start(self, motion, steps=STEPS):
        with self.lock:
            self.steps = math.inf if self.is_endless or motion == self.endless_motion else steps
            self.is_endless, self.will_arrive = False, not self.is_stopped_at_panel
            self.log.append(motion)

    def brake(self):
        with self.lock:
            self.steps, self.will_arrive = min(self.steps, STEPS), False

    def step(self):
        """Returns whether the motor is still moving."""
        with self.lock:
            if self.steps == 1:
                self.log.append("still")
                self.arrivals += self.will_arrive
            self.steps = max(0, self.steps - 1)
            return self.steps > 0


class ArmTests:
    """A subclass provides PREP, LOAD, DISCARD, FAILURE, and `start_peer`, which returns the adapter's options."""

    UNFINISHED = "UNFINISHED"

    def setUp(self):
        self.motor = Motor()
        self.options = self.start_peer()
        self.open_kitchen("oven1", "robot2")

    def start_endless_prep(self):
        self.motor.is_endless = True
        adapter = self.connect("before-oven", *self.options)
        self.order()
        wait_until(lambda: self.motor.log)
        return adapter

    def test_arm_moving_at_startup_stops_and_then_cooks(self):
        self.motor.start("earlier motion", math.inf)
        self.connect("before-oven", *self.options)
        self.cook()
        self.assertEqual(self.motor.log, ["earlier motion", "still", self.PREP, "still", self.LOAD, "still"])

    def test_cancelled_prep_ends_after_arm_stands_still(self):
        self.start_endless_prep()
        self.kitchen.cancel_order("table-1", "guest left")
        wait_until(lambda: len(self.motor.log) > 2)
        self.assertEqual(self.motor.log[:3], [self.PREP, "still", self.DISCARD])

    def test_killed_adapter_stops_arm(self):
        self.start_endless_prep().kill()
        wait_until(lambda: self.motor.log == [self.PREP, "still"])

    def test_motion_stopped_at_panel_is_not_done(self):
        self.assertNotIn("failed", self.request_action("discard"))
        for _ in range(2):
            self.motor.is_stopped_at_panel = True
            self.assertEqual(self.request_action("discard").get("failed"), self.UNFINISHED)
            self.motor.is_stopped_at_panel = False
            self.assertNotIn("failed", self.request_action("discard"))

    def test_jammed_arm_fails_attempt(self):
        self.motor.is_jammed = True
        self.connect("before-oven", *self.options)
        self.order()
        self.wait_for_outcome(self.FAILURE)
