"""Causes faults while an arm of examples/mujoco is inside the oven. `Cell.wait_until` fails at MuJoCo's first contact.

The other arm always has a reason to enter: a pizza to unload, or the next one to load.
"""

import json
import math
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from cell import MACHINES, NODES, open_cell
from layout import APPROACH_Y, BELOW_RAILS_Z, HOMES, SLOT, is_home, is_in_oven
from world import TICK_SECONDS, World

PROGRAM = os.environ["PROGRAM"]
ORDERS = ("table-1", "table-2")
HOLD_SECONDS = 35
# The adapter's default `max_ms` for a transfer.
LIMIT_SECONDS = 30
# For braking, and for a busy machine.
LIMIT_SLACK_SECONDS = 2
# At this share of its speed, an arm stays in the oven for over a minute, so no fault can come too late.
CREEPING_SPEED = 0.002
# In metres.
STILL_DISTANCE_MAX = 0.0002


class Judge(unittest.TestCase):
    def test_second_arm_at_oven_makes_contact(self) -> None:
        world = World()
        for arm, y in (("arm1", APPROACH_Y), ("arm1", SLOT.y), ("arm2", APPROACH_Y)):
            self.assertFalse(world.contacts)
            world.drives[arm].start_motion(SLOT._replace(y=y, z=BELOW_RAILS_Z), 2)
            while not world.drives[arm].motion.is_over():
                world.tick()
        self.assertIn(set(HOMES), [{body.split("/")[0] for body in pair} for pair in world.contacts])


class Loading(unittest.TestCase):
    """Each test begins when the arm has handed the first pizza over, and is creeping out of the oven."""

    arm = "arm1"
    job = "load"

    def setUp(self) -> None:
        self.cell = self.enterContext(open_cell(PROGRAM, Path(self.enterContext(tempfile.TemporaryDirectory()))))
        self.world = self.cell.world
        self.drive = self.world.drives[self.arm]
        self.has_passed = False
        self.addCleanup(self.print_evidence)
        self.left_home_at = math.inf
        self.is_caught = False
        self.world.observers.append(self.catch_arm)
        # This backup knows of no transfer.
        self.backup = str(self.cell.directory / "kitchen.backup")
        self.run_ctl("backup", "--out", self.backup)
        self.key = self.cell.directory / "recovery-key"
        self.key.write_text(self.cell.read("cluster/recovery-key")["key"])
        self.place_orders()
        self.cell.wait_until("the arm creeps", lambda: self.is_caught and self.drive.motion.rate == CREEPING_SPEED)
        self.assert_inside()

    def test_killed_leader_repeats_nothing(self) -> None:
        self.cell.kill_leader()
        self.cell.wait_until("another node leads", self.cell.find_leader)
        self.assert_inside()
        self.drive.speed_override = 1
        self.finish_orders()
        self.assertEqual(self.list_transfer_outcomes(), ["SUCCEEDED"] * len(ORDERS))

    def test_long_hold_needs_no_person(self) -> None:
        self.run_ctl("hold")
        self.cell.wait_until("the arm pauses", lambda: self.world.read_arm(self.arm).is_paused)
        self.drive.speed_override = 1
        self.assertLess(self.measure_travel(HOLD_SECONDS), STILL_DISTANCE_MAX)
        self.assert_inside()
        self.run_ctl("resume")
        self.finish_orders()

    def test_protective_stop_keeps_other_arm_out(self) -> None:
        self.cause_protective_stop()
        # The cook resets the stop on the teach pendant, and leaves the rest to the kitchen.
        self.drive.has_protective_stop = False
        self.finish_orders("robot_in_the_way")

    def test_restarted_adapter_keeps_other_arm_out(self) -> None:
        self.cell.kill_process(self.arm)
        self.cell.wait_until("the arm stops", lambda: not self.world.read_arm(self.arm).is_busy)
        self.drive.speed_override = 1
        self.assert_inside()
        self.cell.start_adapter(self.arm)
        # The question is raised only if the restart is slow.
        self.finish_orders("robot_in_the_way")

    def test_power_cut_needs_no_person(self) -> None:
        for name in list(self.cell.processes):
            self.cell.kill_process(name)
        self.cell.wait_until("the arm stops", lambda: not self.world.read_arm(self.arm).is_busy)
        self.drive.speed_override = 1
        self.assert_inside()
        for node in NODES:
            self.cell.start_node(node)
        for name in MACHINES:
            self.cell.start_adapter(name)
        self.finish_orders("robot_in_the_way")

    def test_restore_keeps_other_arm_out(self) -> None:
        self.cause_protective_stop()
        for node in NODES:
            self.cell.kill_process(f"node{node}")
            shutil.rmtree(self.cell.directory / f"node{node}")
        config = self.cell.directory / "node1.toml"
        self.run_ctl("restore", self.backup, f"--config={config}", f"--recovery-key-file={self.key}")
        for node in NODES:
            self.cell.start_node(node)
        self.place_orders()
        menu = self.cell.wait_until("staff are asked about the menu", lambda: self.find_question("menu_restored"))
        self.run_ctl("incidents", "decide", str(menu["id"]), "resolved")
        self.cell.wait_until("staff are told", self.find_arm_question)
        self.assert_arm_stays_alone()
        # No arm may move, so the cook takes the pizza away.
        with self.world.lock:
            self.world.occupied.clear()
        self.move_arm_out_by_hand()
        self.finish_orders("menu_restored", "robot_in_the_way", "remove_from_oven", "clear_lane")

    def test_wrong_answer_keeps_other_arm_out(self) -> None:
        self.cause_protective_stop()
        self.run_ctl("incidents", "decide", str(self.find_arm_question()["id"]), "resolved")
        self.assert_arm_stays_alone()
        self.assertEqual(self.find_arm_question()["message"]["key"], "question.robot_disagrees")
        self.move_arm_out_by_hand()
        self.finish_orders("robot_in_the_way")

    def test_frozen_adapter_ends_motion_at_limit(self) -> None:
        adapter = self.cell.processes[self.arm]
        adapter.send_signal(signal.SIGSTOP)
        self.assertGreater(self.measure_travel(3), STILL_DISTANCE_MAX)
        limit = self.left_home_at + LIMIT_SECONDS + LIMIT_SLACK_SECONDS
        self.cell.wait_until("max_ms has passed", lambda: time.monotonic() > limit)
        self.drive.speed_override = 1
        self.assertLess(self.measure_travel(3), STILL_DISTANCE_MAX, "the arm moves after max_ms")
        self.cell.wait_until("staff are told", self.find_arm_question)
        # The kitchen has now ended the transfer.
        self.assert_arm_stays_alone()
        adapter.send_signal(signal.SIGCONT)
        self.finish_orders("robot_in_the_way")

    def place_orders(self) -> None:
        for order in ORDERS:
            self.cell.kitchen.place_order(order, ["margherita"])

    def cause_protective_stop(self) -> None:
        self.drive.has_protective_stop = True
        self.drive.speed_override = 1
        self.cell.wait_until("staff are told", self.find_arm_question)
        self.cell.wait_until("the arm stops", lambda: not self.world.read_arm(self.arm).is_busy)
        self.assert_inside()

    def move_arm_out_by_hand(self) -> None:
        """Plays the cook at the teach pendant. The arm's position sensor then answers the question."""
        self.drive.has_protective_stop = False
        for pose in (self.world.read_arm(self.arm).pose._replace(y=APPROACH_Y), HOMES[self.arm]):
            with self.world.lock:
                self.drive.start_motion(pose, 2)
                motion = self.drive.motion
            self.cell.wait_until("the motion ends", motion.is_over)

    def catch_arm(self) -> None:
        pose = self.drive.measure_pose()
        if not is_home(self.arm, pose):
            self.left_home_at = min(self.left_home_at, time.monotonic())
        is_leaving = is_in_oven(pose) and not is_in_oven(self.drive.motion.end)
        if is_leaving and pose.y < SLOT.y - 0.02 and not self.is_caught:
            self.drive.speed_override = CREEPING_SPEED
            self.is_caught = True

    def assert_inside(self) -> None:
        pose = self.world.read_arm(self.arm).pose
        self.assertTrue(is_in_oven(pose), pose)

    def assert_arm_stays_alone(self) -> None:
        """Waits long enough for a bake, and for the other arm to arrive."""
        self.assertLess(self.measure_travel(10), STILL_DISTANCE_MAX)
        self.assert_inside()

    def measure_travel(self, seconds: float) -> float:
        """Returns the blade's greatest distance from its present position during the next `seconds`."""
        poses = [self.world.read_arm(self.arm).pose]

        def record_pose() -> None:
            poses.append(self.drive.measure_pose())

        self.world.observers.append(record_pose)
        self.cell.wait_until(f"{seconds} s have passed", lambda: len(poses) * TICK_SECONDS > seconds)
        self.world.observers.remove(record_pose)
        return max(math.dist(poses[0][:3], pose[:3]) for pose in poses)

    def run_ctl(self, *arguments: str) -> None:
        command = [PROGRAM, "ctl", *(f"--api={url}" for url in self.cell.urls), "--reason=test", *arguments]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def list_transfer_outcomes(self) -> list[str]:
        pizzas = [pizza for order in ORDERS for pizza in self.cell.read(f"orders/{order}/history")["pizzas"]]
        outcomes = [it["outcome"] for pizza in pizzas for it in pizza["attempts"] if it["job"] == self.job]
        return [outcome for outcome in outcomes if not outcome.startswith("NOT_STARTED")]

    def find_question(self, kind: str, device: str | None = None) -> dict | None:
        incidents = self.cell.read("incidents?open=true")["items"]
        return next((it for it in incidents if it["kind"] == kind and it.get("device") == device), None)

    def find_arm_question(self) -> dict | None:
        return self.find_question("robot_in_the_way", self.arm)

    def finish_orders(self, *expected_kinds: str) -> None:
        def is_finished() -> bool:
            are_ready = all(self.cell.kitchen.get_order(order)["status"] == "READY" for order in ORDERS)
            for incident in self.cell.read("incidents")["items"]:
                self.assertIn(incident["kind"], expected_kinds, incident["question"])
            return are_ready

        self.cell.wait_until("all orders are ready", is_finished)
        self.assertEqual(self.cell.read("incidents?open=true")["items"], [])
        self.assertEqual(self.world.packed_count, len(ORDERS))
        self.assertEqual(self.world.occupied, set())
        self.assertTrue(all(is_home(arm, self.world.read_arm(arm).pose) for arm in HOMES))
        self.has_passed = True

    def print_evidence(self) -> None:
        if self.has_passed:
            return
        for log in sorted(self.cell.directory.glob("*.log")):
            print(f"\n{log.name}:\n{log.read_text()}")
        for path in ("incidents", *(f"orders/{order}/history" for order in ORDERS)):
            print(path, json.dumps(self.cell.read(path)))


class Unloading(Loading):
    arm = "arm2"
    job = "unload"
