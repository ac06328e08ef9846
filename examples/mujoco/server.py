"""Runs a world in real time, and serves the commands of link.py. A motion continues if its client disconnects."""

import json
import socketserver
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from layout import Pose, is_home
from link import Command
from world import World

# Lets commands in while the physics catches up after a delay.
PAUSE_SECONDS_MIN = 0.001


@contextmanager
def serve_world(world: World, path: Path) -> Iterator[None]:
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with suppress(ConnectionError):
                for line in self.rfile:
                    with world.lock:
                        reply = run_command(world, *json.loads(line))
                    self.wfile.write(json.dumps(reply).encode() + b"\n")

    ended = threading.Event()
    physics = threading.Thread(target=run_physics, args=[world, ended])
    with socketserver.ThreadingUnixStreamServer(str(path), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever).start()
        physics.start()
        try:
            yield
        finally:
            ended.set()
            server.shutdown()
            physics.join()


def run_physics(world: World, ended: threading.Event) -> None:
    began = time.monotonic()
    while not ended.wait(max(PAUSE_SECONDS_MIN, began + world.data.time - time.monotonic())):
        world.tick()


def run_command(world: World, name: str, command: Command, *arguments: Any) -> object:
    match command:
        case "read_arm":
            return world.read_arm(name)
        case "has_pizza":
            return name in world.occupied
        case "move":
            world.drives[name].start_motion(Pose(*arguments[0]), arguments[1])
        case "pause":
            world.drives[name].is_paused = arguments[0]
        case "stop":
            world.drives[name].motion.is_aborted = True
        case "dispense" | "pack" | "discard":
            use_counter(world, name, command)
    return None


def use_counter(world: World, arm: str, command: Command) -> None:
    """The dispenser, the packer and the bin reach a peel only at its home."""
    if not is_home(arm, world.read_arm(arm).pose):
        return
    if command == "dispense":
        world.occupied.add(arm)
    elif arm in world.occupied:
        world.occupied.remove(arm)
        if command == "pack":
            world.packed_count += 1
