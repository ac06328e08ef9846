"""Finds the joint angles for a pose of the peel, by damped least squares."""

import math

import mujoco
import numpy as np
from layout import Pose
from numpy.typing import NDArray

Angles = NDArray[np.float64]

ITERATIONS_MAX = 200
ERROR_MAX = 1e-6
STEP_MAX = 0.3
DAMPING = 1e-4 * np.eye(6)


class Kinematics:
    def __init__(self, model: mujoco.MjModel, arm: str) -> None:
        self.model = model
        self.scratch = mujoco.MjData(model)
        self.blade = self.scratch.site(f"{arm}/blade")
        first = model.joint(f"{arm}/shoulder_pan_joint").id
        # Every joint of the model is a hinge with one servo, so this indexes positions, speeds and controls alike.
        self.joints = slice(first, first + 6)

    def solve_angles(self, pose: Pose, guess: Angles) -> Angles:
        cos = math.cos(pose.heading)
        sin = math.sin(pose.heading)
        wanted_axes = np.array([[cos, sin, 0], [sin, -cos, 0], [0, 0, -1]])
        jacobian = np.zeros((6, self.model.nv))
        angles = guess.copy()
        for _ in range(ITERATIONS_MAX):
            self.scratch.qpos[self.joints] = angles
            mujoco.mj_kinematics(self.model, self.scratch)
            turn = np.cross(self.blade.xmat.reshape(3, 3).T, wanted_axes).sum(axis=0) / 2
            error = np.concatenate([pose[:3] - self.blade.xpos, turn])
            if np.abs(error).max() < ERROR_MAX:
                return angles
            mujoco.mj_comPos(self.model, self.scratch)
            mujoco.mj_jacSite(self.model, self.scratch, jacobian[:3], jacobian[3:], self.blade.id)
            own = jacobian[:, self.joints]
            angles += np.clip(own.T @ np.linalg.solve(own @ own.T + DAMPING, error), -STEP_MAX, STEP_MAX)
        raise ValueError(f"{self.blade.name} can't reach {pose}: correct layout.py")
