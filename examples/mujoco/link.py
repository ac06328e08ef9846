"""The connection to one simulated machine. With real hardware, the maker's library takes its place."""

import json
import socket
import threading
from typing import Any, Literal, NamedTuple

from layout import Pose

Command = Literal["read_arm", "has_pizza", "move", "pause", "stop", "dispense", "pack", "discard"]


class ArmState(NamedTuple):
    pose: Pose
    # True until the last motion has ended and the arm is at rest. A paused motion has not ended.
    is_busy: bool
    has_arrived: bool
    is_paused: bool
    has_protective_stop: bool


class Link:
    def __init__(self, path: str, name: str) -> None:
        self.name = name
        self.lock = threading.Lock()
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(path)
        self.stream = connection.makefile("rw")

    def send(self, command: Command, *arguments: object) -> Any:
        with self.lock:
            print(json.dumps([self.name, command, *arguments]), file=self.stream, flush=True)
            return json.loads(self.stream.readline())

    def read_arm(self) -> ArmState:
        pose, *flags = self.send("read_arm")
        return ArmState(Pose(*pose), *flags)

    def has_pizza(self) -> bool:
        return bool(self.send("has_pizza"))
