"""The command `teach`: stores photos of good pizzas. The running camera learns them without a restart."""

import sys
from argparse import Namespace
from collections.abc import Iterator
from pathlib import Path

from .errors import CameraError, PictureError
from .examples import EXAMPLES_MAX, Examples, Topic, check_topic
from .frozen import FreezeDetector
from .judge import EXAMPLES_MIN
from .pictures import check_exposure, encode_photo, list_pictures, read_picture
from .sources import Source, parse_source


def teach_recipe(options: Namespace) -> None:
    examples, topic = Examples(options.dir), Topic(options.recipe, options.stage)
    check_topic(topic)
    if bool(options.files) == bool(options.source):
        raise CameraError("specify either photo files or --source")
    photos = read_photos(options.files) if options.files else take_photos(parse_source(options.source), options.count)
    for photo in photos:
        examples.add_photo(topic, "taught", photo)
    count = len(examples.list_photos(topic, "taught", "good"))
    print(f"Good examples of {topic.recipe} at {topic.stage}: {count}")
    if count < EXAMPLES_MIN:
        print(f"The camera needs at least {EXAMPLES_MIN}. Teach about 20 different pizzas.")


def read_photos(paths: list[Path]) -> list[bytes]:
    """Reads all files first, so that a bad file changes nothing."""
    files = [file for path in paths for file in list_pictures(path)]
    if not 0 < len(files) <= EXAMPLES_MAX["taught"]:
        raise CameraError(f"found {len(files)} photos: specify 1 to {EXAMPLES_MAX['taught']} JPEG, PNG or WebP files")
    return [read_photo(file) for file in files]


def read_photo(file: Path) -> bytes:
    try:
        picture = read_picture(file)
        check_exposure(picture)
    except PictureError as error:
        raise CameraError(f"{file}: {error}") from error
    return encode_photo(picture)


def take_photos(source: Source, count: int) -> Iterator[bytes]:
    detector, taken = FreezeDetector(), 0
    while taken < count:
        print(f"Show good pizza {taken + 1} of {count}, and press Enter. Ctrl-D ends.", flush=True)
        if not sys.stdin.readline():
            return
        try:
            picture = source()
            check_exposure(picture)
            detector.check_picture(picture, str(taken))
        except PictureError as error:
            print(f"Skipped: {error}")
            continue
        taken += 1
        yield encode_photo(picture)
