"""Records a run of demo.py, and then renders it as a GIF. `make film-mujoco` runs this script.

Usage: film.py BRIGADE FILE
"""

import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from cell import NODES, Cell, open_cell
from demo import cook_through_failover
from picture import Frame, Painter
from PIL import Image

FRAME_SECONDS = 0.1
POLL_SECONDS = 0.05


class Recorder:
    """Records from the first pizza's preparation until it is packed."""

    def __init__(self, cell: Cell) -> None:
        self.cell = cell
        self.frames: list[Frame] = []
        self.leader = cell.find_leader()
        self.began: float | None = None

    def record_run(self) -> list[Frame]:
        self.cell.world.observers.append(self.record_frame)
        with ThreadPoolExecutor() as pool:
            run = pool.submit(cook_through_failover, self.cell)
            while wait([run], POLL_SECONDS).not_done:
                self.leader = self.cell.find_leader()
            run.result()
        return self.frames

    def record_frame(self) -> None:
        world = self.cell.world
        data = world.data
        if not world.occupied or world.packed_count:
            return
        self.began = self.began or data.time
        seconds = len(self.frames) * FRAME_SECONDS
        if round(data.time - self.began - seconds, 3) >= 0:
            roles = {node: self.find_role(node) for node in NODES}
            self.frames.append(Frame(seconds, roles, data.qpos.copy(), data.mocap_pos.copy(), data.mocap_quat.copy()))

    def find_role(self, node: int) -> str:
        if f"node{node}" not in self.cell.processes:
            return "killed"
        return "leader" if node == self.leader else "follower"


def save_gif(pictures: list[Image.Image], file: str) -> None:
    """With one palette and no dithering, a frame stores only the pixels that have changed."""
    palette = pictures[-1].quantize(128, Image.Quantize.MAXCOVERAGE, kmeans=1)
    first, *others = (picture.quantize(palette=palette, dither=Image.Dither.NONE) for picture in pictures)
    first.save(file, save_all=True, append_images=others, duration=FRAME_SECONDS * 1000, loop=0, optimize=True)


def main(program: str, file: str) -> None:
    painter = Painter()
    with painter.renderer:
        with tempfile.TemporaryDirectory() as directory, open_cell(program, Path(directory)) as cell:
            frames = Recorder(cell).record_run()
        print(f"Rendering {len(frames)} frames")
        save_gif([painter.draw_frame(frame) for frame in frames], file)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
