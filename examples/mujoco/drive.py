"""Plays an arm's own control box, which moves in straight lines and brakes along them. It must never avoid anything."""

import math
from dataclasses import dataclass

import mujoco
import numpy as np
from kinematics import Kinematics
from layout import HOMES, Pose
from link import ArmState
from scene import SERVO_LAG_SECONDS

BRAKING_SECONDS = 0.2
# In rad/s.
RESTING_SPEED_MAX = 0.005
# Selects the solution with the elbow up and the flange down. The first joint is left out.
ELBOW_UP = [-1.4, 1.9, -2.07, -1.57, -1.8]


@dataclass
class Motion:
    start: Pose
    end: Pose
    seconds: float
    progress: float = 0
    # The share of the full speed.
    rate: float = 0
    is_aborted: bool = False

    def find_pose(self) -> Pose:
        share = (1 - math.cos(math.pi * self.progress)) / 2
        return Pose(*(start + share * (end - start) for start, end in zip(self.start, self.end, strict=True)))

    def is_over(self) -> bool:
        return self.progress == 1 or (self.is_aborted and self.rate == 0)


class Drive:
    def __init__(self, model: mujoco.MjModel, data: mujoco.MjData, name: str) -> None:
        home = HOMES[name]
        self.data = data
        self.blade = data.site(f"{name}/blade")
        self.kinematics = Kinematics(model, name)
        self.angles = self.kinematics.solve_angles(home, np.array([home.heading, *ELBOW_UP]))
        self.motion = Motion(home, home, seconds=0, progress=1)
        self.is_paused = False
        # These two belong to the teach pendant, so the arm's program can't change them.
        self.speed_override = 1.0
        self.has_protective_stop = False
        data.qpos[self.kinematics.joints] = self.angles

    def start_motion(self, end: Pose, seconds: float) -> None:
        self.motion = Motion(self.motion.find_pose(), end, seconds)

    def advance(self, seconds: float) -> None:
        motion = self.motion
        before = self.angles
        if not motion.is_over():
            motion.is_aborted |= self.has_protective_stop
            wanted = 0 if motion.is_aborted or self.is_paused else self.speed_override
            change_max = seconds / BRAKING_SECONDS
            motion.rate = min(max(wanted, motion.rate - change_max), motion.rate + change_max)
            motion.progress = min(1, motion.progress + motion.rate * seconds / motion.seconds)
            self.angles = self.kinematics.solve_angles(motion.find_pose(), before)
        self.data.ctrl[self.kinematics.joints] = self.angles + SERVO_LAG_SECONDS * (self.angles - before) / seconds

    def measure_pose(self) -> Pose:
        x, y, z = self.blade.xpos.tolist()
        return Pose(x, y, z, math.atan2(self.blade.xmat[3], self.blade.xmat[0]))

    def read_state(self) -> ArmState:
        is_at_rest = bool(np.abs(self.data.qvel[self.kinematics.joints]).max() < RESTING_SPEED_MAX)
        return ArmState(
            pose=self.measure_pose(),
            is_busy=not (self.motion.is_over() and is_at_rest),
            has_arrived=self.motion.progress == 1,
            is_paused=self.is_paused and is_at_rest,
            has_protective_stop=self.has_protective_stop,
        )
