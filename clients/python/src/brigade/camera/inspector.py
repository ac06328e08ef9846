"""Answers `inspect` requests. It must never pass a pizza without a usable picture, or fail because of its disk."""

import logging
import sqlite3
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ..devices import Camera, Status, Verdict
from ..job import Job
from .errors import PictureError
from .examples import Topic
from .frozen import FreezeDetector
from .journal import Journal, Opinion
from .judges import Judges
from .photos import Photos, hash_photo
from .pictures import check_exposure, decode_picture, encode_photo
from .sources import Source
from .switch import is_switched_on

log = logging.getLogger(__name__)

# A camera that has been knocked aside would otherwise reject every pizza.
FAILS_IN_A_ROW_MAX = 2


class Inspector(Camera):
    def __init__(self, directory: Path, sources: dict[str, Source], judges: Judges, photos: Photos, url: str) -> None:
        self._directory, self._sources, self._judges, self._photos, self._url = directory, sources, judges, photos, url
        self._journal, self._lock, self._problem = Journal(directory), threading.Lock(), ""
        self._detectors = {view: FreezeDetector(directory / "last" / f"view-{view}") for view in sources}
        self._fails: Counter[tuple[str, Topic]] = Counter()

    def status(self) -> Status:
        is_watching = not is_switched_on(self._directory)
        return {"mode": "AUTOMATIC", "telem": {"watching": is_watching, "picture": self._problem or "ok"}}

    def inspect(self, job: Job) -> Verdict:
        topic = Topic(job.recipe, job.stage)
        with self._lock:
            opinion, photo = self._form_opinion(job, topic)
            # An unusable photo goes to a person, too. A burnt pizza looks dark, an empty peel looks blank, and a
            # repeated defect looks frozen. No number of such photos proves that the camera is at fault.
            is_acting = is_switched_on(self._directory)
            verdict = self._choose_verdict(job, topic, opinion) if is_acting else "UNSURE"
            with tolerate_disk_errors(job):
                self._journal.record_opinion(job.pizza, topic, opinion)
            if photo:
                with tolerate_disk_errors(job):
                    sha256 = self._attach_photo(job, photo, needs_review=is_acting and verdict == "UNSURE")
                    if verdict == "UNSURE" and opinion != "UNUSABLE" and job.recipe and not job.options:
                        self._journal.add_candidate(sha256, topic)
            return verdict

    def _form_opinion(self, job: Job, topic: Topic) -> tuple[Opinion, bytes | None]:
        photo = None
        try:
            view = self._find_view(job)
            original = self._sources[view]()
            photo = encode_photo(original)
            # Examples have been through the same compression.
            picture = decode_picture(photo)
            check_exposure(picture)
            self._detectors[view].check_picture(original, f"{job.pizza} {job.stage}")
        except PictureError as error:
            self._problem = str(error)
            log.warning("can't judge pizza %s: %s", job.pizza, error)
            return "UNUSABLE", photo
        self._problem = ""
        if not (result := self._judges.judge_picture(topic, picture)):
            log.warning("can't judge pizza %s: teach %s at %s", job.pizza, *topic)
            return "UNTAUGHT", photo
        log.info("opinion of pizza %s, %s at %s: %s, score %.1f", job.pizza, *topic, *result)
        # The examples don't show a guest's extra toppings, and a remake would look the same.
        return "UNSURE" if job.options and result[0] == "FAIL" else result[0], photo

    def _find_view(self, job: Job) -> str:
        view = job.station if job.station in self._sources else ""
        if view not in self._sources:
            raise PictureError(f"missing picture: add --source {job.station}=SOURCE")
        return view

    def _choose_verdict(self, job: Job, topic: Topic, opinion: Opinion) -> Verdict:
        key = (job.station, topic)
        if opinion == "PASS":
            del self._fails[key]
            return "PASS"
        if opinion == "FAIL" and self._fails[key] < FAILS_IN_A_ROW_MAX:
            self._fails[key] += 1
            return "FAIL"
        return "UNSURE"

    def _attach_photo(self, job: Job, photo: bytes, needs_review: bool) -> str:
        """Attaches the address before storing the photo, so that a person is asked even if the disk is full."""
        sha256 = hash_photo(photo)
        job.photo = {"sha256": sha256, "url": f"{self._url}/{sha256}.jpg", "review": needs_review}
        return self._photos.add_photo(photo)


@contextmanager
def tolerate_disk_errors(job: Job) -> Iterator[None]:
    try:
        yield
    except (OSError, sqlite3.Error) as error:
        log.warning("can't store the inspection of pizza %s: %s", job.pizza, error)
