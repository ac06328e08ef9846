"""Runs a robot's `home`. A member that only happens to have this name must never count as a way home."""

import inspect

from .devices import Robot
from .job import Failed, Job


def send_home(robot: Robot, job: Job) -> object:
    """Returns the method's result."""
    unsupported = Failed("UNSUPPORTED", f"implement {type(robot).__name__}.home(self, job), without async or yield")
    if not has_home_action(robot):
        raise unsupported
    result: object = robot.home(job)  # type: ignore[func-returns-value]
    # The body of such a method has not run.
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise unsupported
    return result


def has_home_action(robot: Robot) -> bool:
    """Checks the parameter's name, because `home(self, speed)` would accept a job, too."""
    if not inspect.isfunction(inspect.getattr_static(robot, "home", None)):
        return False
    return list(inspect.signature(robot.home).parameters) in (["job"], ["_job"])
