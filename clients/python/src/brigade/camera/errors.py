"""Errors that the owner can correct. Their text must never contain a stream's URL, which may hold a password."""


class CameraError(Exception):
    """Says what is wrong, and what to do."""


class PictureError(CameraError):
    """The picture is missing, stale, frozen, dark or blank."""
