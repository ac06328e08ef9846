"""Runs the optional actions `home` and `selftest`. A member that only happens to have such a name must never count."""

import inspect
import os

from .devices import Device
from .job import Failed, Job


def require_declared(device: Device) -> None:
    """Ends the program if it lacks a declared action. Otherwise, `home` would first fail in an emergency."""
    for name in os.environ.get("DEVICE_DECLARED", "").split():
        if name in ("home", "selftest") and not has_action(device, name):
            raise SystemExit(f"{name} is declared: {describe_cure(device, name)}")


def describe_cure(device: Device, name: str) -> str:
    return f"implement {type(device).__name__}.{name}(self, job), without async or yield"


def run_optional(device: Device, job: Job) -> object:
    """Returns the result of the method that is named after the job's action."""
    unsupported = Failed("UNSUPPORTED", describe_cure(device, job.action))
    if not has_action(device, job.action):
        raise unsupported
    result: object = getattr(device, job.action)(job)
    # The body of such a method has not run. A decorator can hide that from `has_action`.
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise unsupported
    return result


def has_action(device: Device, name: str) -> bool:
    """Checks the parameter's name, because `home(self, speed)` would accept a job, too."""
    method = inspect.getattr_static(device, name, None)
    is_deferred = (inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction)
    if not inspect.isfunction(method) or any(check(method) for check in is_deferred):
        return False
    return list(inspect.signature(getattr(device, name)).parameters) in (["job"], ["_job"])
