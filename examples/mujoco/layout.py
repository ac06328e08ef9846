"""The taught positions, in metres and radians. They match scene.xml. Brigade itself sends only the names of places."""

import math
from typing import NamedTuple


class Pose(NamedTuple):
    """The middle of a peel's blade, and the direction in which the blade points. A peel is always level."""

    x: float
    y: float
    z: float
    heading: float = math.pi / 2


HOMES = {"arm1": Pose(-0.95, 0.45, 0.3, 2.3), "arm2": Pose(0.95, 0.45, 0.3, 0.84)}
OVEN = "oven1"
# A pizza lies on two rails, and the blade passes between them.
SLOT = Pose(0, 0.78, 0.25)
ABOVE_RAILS_Z = 0.28
BELOW_RAILS_Z = 0.22
MOUTH_Y = 0.63
APPROACH_Y = 0.46
TOLERANCE = 0.02


def is_home(arm: str, pose: Pose) -> bool:
    return math.dist(pose, HOMES[arm]) < TOLERANCE


def is_facing_oven(pose: Pose) -> bool:
    return abs(pose.x - SLOT.x) < TOLERANCE


def is_in_oven(pose: Pose) -> bool:
    return is_facing_oven(pose) and pose.y > MOUTH_Y
