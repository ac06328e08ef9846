"""Draws one frame of the film, with its label and the model's credit."""

from typing import NamedTuple

import mujoco
import numpy as np
from numpy.typing import NDArray
from PIL import Image, ImageDraw, ImageFont
from scene import build_model

WIDTH = 720
SCENE_HEIGHT = 360
HEADER_HEIGHT = 40
HEIGHT = HEADER_HEIGHT + SCENE_HEIGHT + 24
MARGIN = 12
BADGE_WIDTH = 124
ROLE_COLOURS = {"leader": "#1a7f37", "follower": "#57606a", "killed": "#cf222e"}
CREDIT = "Physics: MuJoCo. Arms: Universal Robots UR5e, model from robosuite (Stanford and UT, MIT licence)."


class Frame(NamedTuple):
    seconds: float
    roles: dict[int, str]
    angles: NDArray[np.float64]
    pizza_positions: NDArray[np.float64]
    pizza_rotations: NDArray[np.float64]


class Painter:
    def __init__(self) -> None:
        self.model = build_model(is_for_film=True)
        self.data = mujoco.MjData(self.model)
        self.renderer = mujoco.Renderer(self.model, SCENE_HEIGHT, WIDTH)

    def draw_frame(self, frame: Frame) -> Image.Image:
        self.data.qpos[:] = frame.angles
        self.data.mocap_pos[:] = frame.pizza_positions
        self.data.mocap_quat[:] = frame.pizza_rotations
        mujoco.mj_forward(self.model, self.data)
        self.renderer.update_scene(self.data, "front")
        picture = Image.new("RGB", (WIDTH, HEIGHT), "#24292f")
        picture.paste(Image.fromarray(self.renderer.render()), (0, HEADER_HEIGHT))
        draw_labels(ImageDraw.Draw(picture), frame)
        return picture


def draw_labels(draw: ImageDraw.ImageDraw, frame: Frame) -> None:
    middle = HEADER_HEIGHT // 2
    label = f"SIMULATION, in real time: {int(frame.seconds)} s"
    draw.text((MARGIN, middle), label, font=ImageFont.load_default(17), anchor="lm")
    draw.text((MARGIN, HEIGHT - MARGIN), CREDIT, font=ImageFont.load_default(13), anchor="lm")
    left = WIDTH - len(frame.roles) * (BADGE_WIDTH + MARGIN)
    for node, role in frame.roles.items():
        draw.rounded_rectangle((left, middle - 13, left + BADGE_WIDTH, middle + 13), 6, ROLE_COLOURS[role])
        centre = (left + BADGE_WIDTH / 2, middle)
        draw.text(centre, f"node {node}: {role}", font=ImageFont.load_default(14), anchor="mm")
        left += BADGE_WIDTH + MARGIN
