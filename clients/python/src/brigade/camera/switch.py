"""Stores whether the camera acts on its opinions. The running program reads the switch for each pizza."""

import os
from pathlib import Path

MARKER = "switched-on"


def is_switched_on(directory: Path) -> bool:
    return os.path.exists(directory / MARKER)


def set_switch(directory: Path, is_on: bool) -> None:
    if is_on:
        (directory / MARKER).touch()
    else:
        (directory / MARKER).unlink(missing_ok=True)
