"""Keeps a judge for each taught recipe and stage. Updates run in the background, so no pizza waits for learning."""

import hashlib
import io
import logging
from contextlib import suppress
from pathlib import Path
from zipfile import BadZipFile

import numpy as np

from ..devices import Verdict
from .errors import PictureError
from .examples import Examples, Topic
from .features import Features, Model, extract_features
from .files import write_atomically
from .judge import EXAMPLES_MIN, Judge
from .pictures import Picture, read_picture

log = logging.getLogger(__name__)


class Judges:
    def __init__(self, examples: Examples, model: Model) -> None:
        self._examples, self._model = examples, model
        self._judges: dict[Topic, Judge | None] = {}
        self._learned: dict[Topic, list[Path]] = {}

    def judge_picture(self, topic: Topic, picture: Picture) -> tuple[Verdict, float] | None:
        """Returns None if the topic has too few examples."""
        judge = self._judges.get(topic)
        return judge.judge_features(extract_features(self._model, picture)) if judge else None

    def update_all(self) -> None:
        for topic in {*self._examples.list_topics(), *self._learned}:
            self.update_topic(topic)

    def update_topic(self, topic: Topic) -> None:
        good_paths = self._examples.list_photos(topic, "taught", "good")
        bad_paths = self._examples.list_photos(topic, "bad")
        if self._learned.get(topic) != good_paths + bad_paths:
            good, bad = self._load_examples(good_paths), self._load_examples(bad_paths)
            self._judges[topic] = Judge(good, bad) if len(good) >= EXAMPLES_MIN else None
            self._learned[topic] = good_paths + bad_paths
            log.info("learned %s at %s from %d good and %d bad examples", *topic, len(good), len(bad))

    def _load_examples(self, paths: list[Path]) -> list[Features]:
        examples = []
        for path in paths:
            try:
                examples.append(self._load_features(path))
            except PictureError as error:
                log.warning("skipped the example %s: %s", path, error)
        return examples

    def _load_features(self, path: Path) -> Features:
        cache = path.with_suffix(f".{hashlib.sha256(self._model.name.encode()).hexdigest()[:12]}.npz")
        with suppress(OSError, ValueError, EOFError, BadZipFile), np.load(cache) as arrays:
            return Features(**arrays)
        features, content = extract_features(self._model, read_picture(path)), io.BytesIO()
        np.savez(content, **features._asdict())
        with suppress(OSError):
            write_atomically(cache, content.getvalue())
        return features
