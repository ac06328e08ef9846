"""Base classes for machines. Each action runs in its own thread, and returns once the machine has finished."""

import inspect
from abc import ABC, abstractmethod
from typing import TYPE_CHECKING, Literal, TypedDict

from .job import Failed, Job

Verdict = Literal["PASS", "FAIL", "UNSURE"]


class Status(TypedDict, total=False):
    occupied: list[int]
    mode: Literal["AUTOMATIC", "INTERVENED", "MANUAL", "SERVICE", "STARTUP"]
    estop: bool
    stopped: bool
    hoppers: dict[str, int]
    paused: bool
    # Measured: the arm is outside every oven, shelf and station.
    clear: bool
    telem: dict[str, float | bool | str]


class Device(ABC):
    def __init_subclass__(cls) -> None:
        # A coroutine would return immediately, and so confirm a motion or a stop that never happened.
        for name, _ in inspect.getmembers(cls, inspect.iscoroutinefunction):
            if any(hasattr(base, name) for base in (Robot, Oven, Camera)):
                raise TypeError(f"{cls.__name__}.{name} must not be async: call asyncio.run in it instead")

    def status(self) -> Status:
        """Reads the sensors. Called five times a second. An exception stops the robot and ends the program."""
        return {}

    def hold(self, is_held: bool) -> None:
        """Pauses or resumes the running action, without waiting. Unless `status` reports `paused` within a second, a robot gets `stop`."""


class Robot(Device):
    """Implement `stop`, and either `move` or the individual actions. Serves the kinds `before-oven`, `after-oven` and `both`."""

    @abstractmethod
    def stop(self) -> None:
        """Stops the machine, and returns once it is at rest. May be called while idle, or while an action runs in another thread."""

    def move(self, job: Job) -> None:
        """Handles any action for which you have not implemented a method."""
        raise Failed("UNSUPPORTED", f"implement {type(self).__name__}.{job.action}")

    def prep(self, job: Job) -> None:
        """Makes `job.recipe` in the gripper."""
        return self.move(job)

    def load(self, job: Job) -> None:
        """Puts the pizza into `job.slot` of `job.oven`."""
        return self.move(job)

    def unload(self, job: Job) -> None:
        """Takes the pizza out of `job.slot` of `job.oven`, which can also be a shelf, a topping line or a station."""
        return self.move(job)

    def finish(self, job: Job) -> None:
        """Slices and packs the pizza."""
        return self.move(job)

    def shelve(self, job: Job) -> None:
        """Puts the pizza onto `job.slot` of `job.shelf`."""
        return self.move(job)

    def discard(self, job: Job) -> None:
        """Discards the contents of `job.slot` if `job.oven` is set. Otherwise, discards the contents of the gripper."""
        return self.move(job)

    # At run time, a default would hide a `home` that an existing subclass inherits from its maker's library.
    if TYPE_CHECKING:

        def home(self, job: Job) -> None:
            """Leaves `job.oven` or `job.shelf` on a safe path, and returns once the arm is outside all places.

            The arm may start anywhere, and keeps the contents of its gripper. Needs `brigade robot --home`.
            Without this method, the action fails as UNSUPPORTED. It never calls `move`.
            """


class Oven(Device):
    def bake(self, job: Job) -> None:
        """Bakes the pizza in slot `job.lane`. The bake lasts at least `job.seconds`, even if this returns earlier."""

    def set_program(self, program: str) -> None:
        """Starts the changeover to `program`, and returns without waiting for its end."""
        raise Failed("UNSUPPORTED", f"implement {type(self).__name__}.set_program")

    @abstractmethod
    def heat_off(self, lane: int) -> None:
        """Switches off the heat in a slot. May be called repeatedly, even while `bake` is running in another thread."""


class Camera(Device):
    @abstractmethod
    def inspect(self, job: Job) -> Verdict:
        """Inspects the pizza at `job.station` after `job.stage`. May set `job.photo`."""
