"""Steps the physics, and records every contact. It knows nothing of Brigade."""

import math
import threading
from collections.abc import Callable

import mujoco
from drive import Drive
from layout import HOMES, OVEN, SLOT, TOLERANCE, Pose
from link import ArmState
from scene import build_model

TICK_SECONDS = 0.02
OUT_OF_SIGHT = Pose(0, 0, -1)


class World:
    def __init__(self) -> None:
        self.model = build_model()
        self.data = mujoco.MjData(self.model)
        self.drives = {name: Drive(self.model, self.data, name) for name in HOMES}
        # The arms and ovens that have a pizza.
        self.occupied: set[str] = set()
        self.packed_count = 0
        # The pairs of bodies that have ever touched.
        self.contacts: frozenset[tuple[str, ...]] = frozenset()
        # Called after each tick, so an observer misses nothing, however busy the machine is.
        self.observers: list[Callable[[], None]] = []
        self.lock = threading.RLock()
        mujoco.mj_forward(self.model, self.data)

    def read_arm(self, name: str) -> ArmState:
        with self.lock:
            return self.drives[name].read_state()

    def tick(self) -> None:
        with self.lock:
            heights = {name: drive.measure_pose().z for name, drive in self.drives.items()}
            for drive in self.drives.values():
                drive.advance(TICK_SECONDS)
            for _ in range(round(TICK_SECONDS / self.model.opt.timestep)):
                mujoco.mj_step(self.model, self.data)
                self.record_contacts()
            for name, drive in self.drives.items():
                pose = drive.measure_pose()
                self.pass_pizza(name, pose, heights[name])
                self.show_pizza(name, pose)
            self.show_pizza(OVEN, SLOT)
            for observe in self.observers:
                observe()

    def record_contacts(self) -> None:
        for geoms in self.data.contact.geom:
            self.contacts |= {tuple(self.model.body(body).name for body in self.model.geom_bodyid[geoms])}

    def pass_pizza(self, arm: str, pose: Pose, previous_z: float) -> None:
        """A pizza is attached to its peel until the blade sinks between the rails. A rising blade picks it up."""
        if math.dist(pose[:2], SLOT[:2]) > TOLERANCE or (previous_z < SLOT.z) == (pose.z < SLOT.z):
            return
        source = arm if pose.z < SLOT.z else OVEN
        target = OVEN if pose.z < SLOT.z else arm
        if source in self.occupied:
            if target in self.occupied:
                self.contacts |= {(f"{source}/pizza", f"{target}/pizza")}
            self.occupied.remove(source)
            self.occupied.add(target)

    def show_pizza(self, place: str, pose: Pose) -> None:
        index = self.model.body(f"{place}/pizza").mocapid[0]
        self.data.mocap_pos[index] = (pose if place in self.occupied else OUT_OF_SIGHT)[:3]
        self.data.mocap_quat[index] = [math.cos(pose.heading / 2), 0, 0, math.sin(pose.heading / 2)]
