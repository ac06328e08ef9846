"""Takes pictures from USB cameras, streams and files. Must never print a source, which may hold a password."""

import os
import re
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import cv2

from .errors import CameraError, PictureError
from .pictures import Picture, list_pictures, read_picture

Source = Callable[[], Picture]

# Opening and reading must both fit into the 10 s that a pizza waits for its verdict by default.
STREAM_TIMEOUT_MS = 4000
FILE_AGE_SECONDS_MAX = 5
# A USB camera adjusts its exposure during its first frames.
USB_FRAMES_SKIPPED = 10


def parse_sources(texts: list[str]) -> dict[str, Source]:
    """Parses `[STATION=]SOURCE` values. The source without a station has the empty key."""
    sources = {}
    for text in texts:
        station, source = text.split("=", 1) if re.match(r"[\w.-]+=", text) else ("", text)
        if station in sources:
            raise CameraError("two sources show the same station: write each as STATION=SOURCE")
        sources[station] = parse_source(source)
    return sources


def parse_source(text: str) -> Source:
    if variable := re.fullmatch(r"env:(\w+)", text):
        text = os.environ.get(variable[1], "")
        if not text:
            raise CameraError(f"the environment variable {variable[1]} is empty: set it to the source")
    if usb := re.fullmatch(r"usb:(\d{1,2})", text):
        return partial(capture_usb, int(usb[1]))
    if text.startswith(("/dev/video", "/dev/v4l/")):
        return partial(capture_usb, text)
    if re.match(r"(rtsp|http)s?://", text):
        return partial(capture_stream, text)
    if text and not re.match(r"\w+:", text) and Path(text).parent.is_dir():
        return partial(capture_file, Path(text))
    raise CameraError("invalid source: use usb:0, an RTSP or HTTP URL, env:NAME, or a path in an existing folder")


def capture_usb(device: int | str) -> Picture:
    return read_frame(cv2.VideoCapture(device), USB_FRAMES_SKIPPED)


def capture_stream(url: str) -> Picture:
    """Connects for each picture, because an open stream buffers frames of the previous pizza."""
    timeouts = [cv2.CAP_PROP_OPEN_TIMEOUT_MSEC, STREAM_TIMEOUT_MS, cv2.CAP_PROP_READ_TIMEOUT_MSEC, STREAM_TIMEOUT_MS]
    return read_frame(cv2.VideoCapture(url, cv2.CAP_FFMPEG, timeouts), 0)


def read_frame(video: cv2.VideoCapture, frames_skipped: int) -> Picture:
    try:
        if all(video.grab() for _ in range(frames_skipped)):
            has_frame, frame = video.read()
            if has_frame:
                return frame
        raise PictureError("missing picture: check the camera's cable, address and password")
    finally:
        video.release()


def capture_file(path: Path) -> Picture:
    try:
        written, newest = max((file.stat().st_mtime, file) for file in list_pictures(path))
    except (OSError, ValueError) as error:
        raise PictureError("missing picture: check the program that writes the files") from error
    if abs(time.time() - written) > FILE_AGE_SECONDS_MAX:
        raise PictureError("stale picture: check the program that writes the files, and its clock")
    return read_picture(newest)
