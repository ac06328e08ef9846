"""One action of a machine, and the exceptions that end it early."""

import math
import re
import threading
import time
from collections.abc import Callable
from typing import Any, TypedDict

Message = dict[str, Any]


class Photo(TypedDict):
    """The evidence for a verdict. The last segment of `url` starts with `sha256`. With `review`, UNSURE asks a person at once."""

    sha256: str
    url: str
    review: bool


class Job:
    """A request from `brigade robot`. Parameters that don't apply to the action are empty or 0."""

    def __init__(self, request: Message, send: Callable[[Message], None]) -> None:
        self.request = request
        self.id: str = request["job"]
        self.action: str = request["do"]
        self.lane: int = request.get("lane", 0)
        self.pizza: str = request.get("pizza", "")
        self.recipe: str = request.get("recipe", "")
        self.program: str = request.get("program", "")
        self.stage: str = request.get("stage", "")
        self.station: str = request.get("station", "")
        self.size: str = request.get("size", "")
        self.options: list[Message] = request.get("options", [])
        self.recipe_params: Message = request.get("recipe_params", {})
        # The pizza that a load, an unload or a shelve carries.
        self.cargo_recipe: str = request.get("cargo_recipe", "")
        self.cargo_size: str = request.get("cargo_size", "")
        self.cargo_params: Message = request.get("cargo_params", {})
        # Notes are untrusted input from guests. Never insert a note into a command or a script.
        self.note: str = request.get("note", "")
        self.order_note: str = request.get("order_note", "")
        self.oven: str = request.get("oven", "")
        self.shelf: str = request.get("shelf", "")
        self.slot: int = request.get("slot", 0)
        self.seconds: float = request.get("ms", 0) / 1000
        # Set this to add a temperature to the food-safety record.
        self.celsius: float | None = None
        # Set this to attach a photo to a camera's verdict.
        self.photo: Photo | None = None
        # The value of `time.monotonic` at which a robot is stopped. Ovens and cameras have no deadline.
        self.deadline: float = math.inf
        self.stopped = threading.Event()
        self._send = send

    def sleep(self, seconds: float) -> None:
        """Waits, but raises `Stopped` as soon as the job is stopped, or if its deadline has passed."""
        if self.stopped.wait(seconds) or time.monotonic() >= self.deadline:
            raise Stopped

    def report_moved(self) -> None:
        """Reports that the pizza has been handed over, although the robot is still moving."""
        self._send({"job": self.id, "moved": True})

    def report_progress(self, percent: int) -> None:
        self._send({"job": self.id, "pct": percent})


class Failed(Exception):
    """Fails a job with a code, such as JAMMED. `holds` says whether the gripper is occupied."""

    def __init__(self, code: str, detail: str = "", *, holds: bool | None = None) -> None:
        if not re.fullmatch(r"[A-Za-z0-9_.:-]{1,48}", code):
            raise ValueError(f"invalid failure code {code!r}: use one word, such as JAMMED")
        super().__init__(code, detail)
        self.code, self.detail, self.holds = code, detail, holds


class Stopped(BaseException):
    """Ends a stopped job. `except Exception` does not catch it, so a retry loop can't restart the motion."""
