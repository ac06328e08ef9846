"""Connect robots, ovens and cameras to a Brigade kitchen, and order pizzas from it."""

from .allergy import Allergy, Conflict
from .api import ApiError, Kitchen, Order, Quote
from .devices import Camera, Device, Oven, Robot, Status, Verdict
from .job import Failed, Job, Photo, Stopped
from .lines import run

__all__ = [
    "Allergy", "ApiError", "Camera", "Conflict", "Device", "Failed", "Job", "Kitchen", "Order", "Oven", "Photo",
    "Quote", "Robot", "Status", "Stopped", "Verdict", "run",
]
