"""Decodes and encodes pictures, and refuses those that show nothing."""

from pathlib import Path
from typing import Any

import cv2
import numpy as np
from numpy.typing import NDArray

from .errors import PictureError

# Rows of pixels, each with one byte for blue, green and red.
Picture = NDArray[Any]

# At this size, even a JPEG file of noise stays below the controller's limit of 4 MiB.
SIDE_PIXELS_MAX = 960
# Grey levels, from 0 to 255.
BRIGHTNESS_MIN = 30
CONTRAST_MIN = 6


def list_pictures(path: Path) -> list[Path]:
    """Returns the pictures in a folder, or `path` itself if it is not a folder."""
    if not path.is_dir():
        return [path]
    return sorted(file for file in path.iterdir() if file.suffix.lower() in (".jpg", ".jpeg", ".png", ".webp"))


def read_picture(path: Path) -> Picture:
    try:
        return decode_picture(path.read_bytes())
    except OSError as error:
        raise PictureError(f"missing picture: {error.strerror}") from error


def decode_picture(content: bytes) -> Picture:
    picture = cv2.imdecode(np.frombuffer(content, np.uint8), cv2.IMREAD_COLOR) if content else None
    if picture is None:
        raise PictureError("unreadable picture: use a complete JPEG, PNG or WebP file")
    return picture


def encode_photo(picture: Picture) -> bytes:
    scale = min(1, SIDE_PIXELS_MAX / max(picture.shape))
    height, width = (max(1, round(side * scale)) for side in picture.shape[:2])
    small = cv2.resize(picture, (width, height), interpolation=cv2.INTER_AREA)
    return cv2.imencode(".jpg", small, [cv2.IMWRITE_JPEG_QUALITY, 90])[1].tobytes()


def resize_to_square(picture: Picture, side_pixels: int) -> Picture:
    return cv2.resize(picture, (side_pixels, side_pixels), interpolation=cv2.INTER_AREA)


def check_exposure(picture: Picture) -> None:
    grey = cv2.cvtColor(resize_to_square(picture, 64), cv2.COLOR_BGR2GRAY)
    if grey.mean() < BRIGHTNESS_MIN:
        raise PictureError("dark picture: check the light")
    if grey.std() < CONTRAST_MIN:
        raise PictureError("blank picture: check the lens")
