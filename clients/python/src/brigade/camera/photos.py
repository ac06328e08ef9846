"""Stores the photos of verdicts by their hash, and removes the oldest to stay within a size."""

import hashlib
import re
from pathlib import Path

from .files import list_oldest_first, write_atomically


class Photos:
    """Allows one writer and any number of readers."""

    def __init__(self, directory: Path, bytes_max: int) -> None:
        self._folder, self._bytes_max = directory / "photos", bytes_max
        for draft in self._folder.glob("*.tmp"):
            draft.unlink()
        self._sizes = {path: path.stat().st_size for path in list_oldest_first(self._folder)}

    def add_photo(self, photo: bytes) -> str:
        sha256 = hash_photo(photo)
        path = self._folder / f"{sha256}.jpg"
        self._sizes.pop(path, None)
        self._make_room(len(photo))
        write_atomically(path, photo)
        self._sizes[path] = len(photo)
        return sha256

    def read_photo(self, sha256: str) -> bytes | None:
        """Returns None if the photo is lost or damaged."""
        if not re.fullmatch(r"[0-9a-f]{64}", sha256):
            return None
        try:
            photo = (self._folder / f"{sha256}.jpg").read_bytes()
        except OSError:
            return None
        return photo if hash_photo(photo) == sha256 else None

    def _make_room(self, bytes_needed: int) -> None:
        surplus = sum(self._sizes.values()) + bytes_needed - self._bytes_max
        while surplus > 0 and self._sizes:
            oldest = next(iter(self._sizes))
            oldest.unlink(missing_ok=True)
            surplus -= self._sizes.pop(oldest)


def hash_photo(photo: bytes) -> str:
    return hashlib.sha256(photo).hexdigest()
