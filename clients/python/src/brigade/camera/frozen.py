"""Detects a source that shows the same picture for different pizzas."""

from contextlib import suppress
from pathlib import Path

import numpy as np

from .errors import PictureError
from .files import write_atomically
from .pictures import Picture, resize_to_square

SIDE_PIXELS = 96
# Compression noise and the digits of a clock change less than this.
LEVEL_CHANGE_MIN = 8
CHANGED_SHARE_MIN = 0.005


class FreezeDetector:
    """Remembers the last picture of one source. With a `path`, the picture survives a restart."""

    def __init__(self, path: Path | None = None) -> None:
        self._path, self._subject, self._pixels = path, b"", b""
        if path:
            with suppress(OSError):
                self._subject, _, self._pixels = path.read_bytes().partition(b"\n")

    def check_picture(self, picture: Picture, subject: str) -> None:
        """`subject` identifies the pizza and stage. A second look at the same subject may give the same picture."""
        pixels = resize_to_square(picture, SIDE_PIXELS).tobytes()
        if subject.encode() != self._subject and is_unchanged(self._pixels, pixels):
            raise PictureError("frozen picture: if the pizza has changed, restart the camera")
        self._subject, self._pixels = subject.encode(), pixels
        if self._path:
            with suppress(OSError):
                write_atomically(self._path, self._subject + b"\n" + pixels)


def is_unchanged(old: bytes, new: bytes) -> bool:
    if len(old) != len(new):
        return False
    change = np.abs(np.frombuffer(old, np.uint8).astype(int) - np.frombuffer(new, np.uint8))
    return bool((change >= LEVEL_CHANGE_MIN).mean() < CHANGED_SHARE_MIN)
