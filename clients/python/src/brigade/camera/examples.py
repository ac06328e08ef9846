"""Stores examples as examples/RECIPE/STAGE/LABEL/HASH.jpg, where the owner can view and delete them."""

import re
from pathlib import Path
from typing import NamedTuple

from .errors import CameraError
from .files import list_oldest_first, write_atomically
from .photos import hash_photo

# The limits bound the time per verdict. Answers (`good` and `bad`) never displace the photos that the owner taught.
EXAMPLES_MAX = {"taught": 40, "good": 20, "bad": 20}


class Topic(NamedTuple):
    recipe: str
    stage: str


class Examples:
    def __init__(self, directory: Path) -> None:
        self._root = directory / "examples"

    def add_photo(self, topic: Topic, label: str, photo: bytes) -> None:
        check_topic(topic)
        folder = self._root.joinpath(*topic, label)
        write_atomically(folder / f"{hash_photo(photo)}.jpg", photo)
        for old in list_oldest_first(folder)[: -EXAMPLES_MAX[label]]:
            for photo_or_cache in folder.glob(f"{old.stem}.*"):
                photo_or_cache.unlink(missing_ok=True)

    def list_topics(self) -> list[Topic]:
        return sorted(Topic(path.parent.name, path.name) for path in self._root.glob("*/*") if path.is_dir())

    def list_photos(self, topic: Topic, *labels: str) -> list[Path]:
        return sorted(path for label in labels for path in self._root.joinpath(*topic, label).glob("*.jpg"))


def check_topic(topic: Topic) -> None:
    for name in topic:
        if not re.fullmatch(r"[\w.:-]{1,64}", name) or name in (".", ".."):
            raise CameraError(f"invalid ID {name!r}: use the ID from the menu, such as margherita")
