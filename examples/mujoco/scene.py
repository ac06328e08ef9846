"""Builds the MuJoCo model from scene.xml and the UR5e of the package `robosuite`."""

import math
from importlib.metadata import distribution
from pathlib import Path

import mujoco
from layout import HOMES, OVEN

ARM_FILE = "robosuite/models/assets/robots/ur5e/robot.xml"
VISUAL_GROUP = 1
HIDDEN_GROUP = 3
BOX = mujoco.mjtGeom.mjGEOM_BOX
# The servos are invented. Their gain is in Nm/rad, and their lag is their damping divided by that gain.
SERVO_GAIN = 4000
SERVO_LAG_SECONDS = 0.05


def build_model(is_for_film: bool = False) -> mujoco.MjModel:
    scene = mujoco.MjSpec.from_file(str(Path(__file__).with_name("scene.xml")))
    for number, name in enumerate(HOMES):
        arm = load_arm(is_for_film)
        add_servos(arm)
        add_peel(arm)
        for geom in arm.geoms:
            if geom.contype:
                # An arm collides with the other arm and with the oven, but not with itself.
                geom.contype = 1 << number
                geom.conaffinity = 0b11 ^ geom.contype
        scene.frame(name).attach_body(arm.body("base"), f"{name}/", "")
    for place in (*HOMES, OVEN):
        add_pizza(scene, place)
    return scene.compile()


def load_arm(is_for_film: bool) -> mujoco.MjSpec:
    """Only the film needs the detailed meshes, which are slow to load."""
    arm = mujoco.MjSpec.from_file(str(distribution("robosuite").locate_file(ARM_FILE)))
    for geom in arm.geoms:
        if geom.group != VISUAL_GROUP:
            geom.group = HIDDEN_GROUP
        elif not is_for_film:
            arm.delete(arm.mesh(geom.meshname))
            arm.delete(geom)
    for body in arm.bodies:
        body.gravcomp = 1
    return arm


def add_servos(arm: mujoco.MjSpec) -> None:
    for motor in arm.actuators:
        motor.set_to_position(kp=SERVO_GAIN, kv=SERVO_GAIN * SERVO_LAG_SECONDS)
    for joint in arm.joints:
        joint.armature = 0.1


def add_peel(arm: mujoco.MjSpec) -> None:
    peel = arm.body("right_hand").add_body(name="peel", gravcomp=1)
    wood = [0.72, 0.55, 0.35, 1]
    peel.add_geom(type=BOX, size=[0.015, 0.015, 0.03], pos=[0, 0, 0.03], mass=0.05)
    peel.add_geom(type=BOX, size=[0.1, 0.02, 0.003], pos=[0.09, 0, 0.063], mass=0.05, rgba=wood)
    peel.add_geom(type=BOX, size=[0.11, 0.065, 0.003], pos=[0.3, 0, 0.063], mass=0.15, rgba=wood)
    peel.add_site(name="blade", pos=[0.3, 0, 0.06], group=HIDDEN_GROUP)


def add_pizza(scene: mujoco.MjSpec, place: str) -> None:
    """Adds the pizza that is shown while `place` is occupied. It has no contacts, and therefore no friction."""
    pizza = scene.worldbody.add_body(name=f"{place}/pizza", mocap=True)
    disc = {"type": mujoco.mjtGeom.mjGEOM_CYLINDER, "contype": 0, "conaffinity": 0}
    pizza.add_geom(size=[0.13, 0.005, 0], pos=[0, 0, 0.005], rgba=[0.9, 0.72, 0.42, 1], **disc)
    pizza.add_geom(size=[0.11, 0.001, 0], pos=[0, 0, 0.011], rgba=[0.78, 0.16, 0.08, 1], **disc)
    for number in range(6):
        angle = math.tau * number / 6
        position = [0.068 * math.cos(angle), 0.068 * math.sin(angle), 0.013]
        pizza.add_geom(size=[0.022, 0.001, 0], pos=position, rgba=[1, 0.96, 0.82, 1], **disc)
