"""Runs the optional actions `home` and `selftest`. A member that only happens to have such a name must never count."""

import inspect

from .devices import Device
from .job import Failed, Job


def run_optional(device: Device, job: Job) -> object:
    """Returns the result of the method that is named after the job's action."""
    signature = f"{type(device).__name__}.{job.action}(self, job)"
    unsupported = Failed("UNSUPPORTED", f"implement {signature}, without async or yield")
    if not has_action(device, job.action):
        raise unsupported
    result: object = getattr(device, job.action)(job)
    # The body of such a method has not run.
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise unsupported
    return result


def has_action(device: Device, name: str) -> bool:
    """Checks the parameter's name, because `home(self, speed)` would accept a job, too."""
    if not inspect.isfunction(inspect.getattr_static(device, name, None)):
        return False
    return list(inspect.signature(getattr(device, name)).parameters) in (["job"], ["_job"])
