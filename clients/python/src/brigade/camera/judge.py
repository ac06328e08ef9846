"""Compares a picture with its nearest examples. The limits come from the differences among the good examples."""

import math

import numpy as np

from ..devices import Verdict
from .features import Features, Numbers

# Fewer examples say too little about the variation among good pizzas.
EXAMPLES_MIN = 10
# Scores are standard deviations above the typical distance of a good example.
DOUBT_SCORE = 2.5
FAIL_SCORE = 6
# About 1% of the picture, so that a small foreign object is not averaged away.
WORST_PATCHES = 3
# The diameter of the centre, as a share of the picture.
CENTRE_SHARE = 0.7
# Without these floors, very similar examples would turn any noise into a defect.
SPREAD_MIN = 0.01
SPREAD_SHARE_MIN = 0.1
# Converts a median absolute deviation, which one odd example can't inflate, into a standard deviation.
DEVIATIONS_PER_MAD = 1.4826


class Judge:
    """Judges one recipe at one stage."""

    def __init__(self, good: list[Features], bad: list[Features]) -> None:
        self._good, self._bad = good, bad
        distances = np.array([measure_distances(one, good[:n] + good[n + 1 :]) for n, one in enumerate(good)])
        self._typical = np.median(distances, axis=0)
        spread = DEVIATIONS_PER_MAD * np.median(np.abs(distances - self._typical), axis=0)
        self._spread = np.maximum(spread, np.maximum(SPREAD_SHARE_MIN * self._typical, SPREAD_MIN))

    def judge_features(self, features: Features) -> tuple[Verdict, float]:
        """Returns the verdict and the score."""
        distances = measure_distances(features, self._good)
        score = float(((distances - self._typical) / self._spread).max())
        if score > FAIL_SCORE:
            return "FAIL", score
        # A person may have rejected a pizza for a reason that its photo doesn't show, so resemblance only raises doubt.
        resembles_bad = any(1 - features.whole @ bad.whole < distances[0] for bad in self._bad)
        return "PASS" if score <= DOUBT_SCORE and not resembles_bad else "UNSURE", score


def measure_distances(features: Features, examples: list[Features]) -> Numbers:
    """Returns the distances of the whole picture, of its colour, and of its most unusual patches."""
    patches = features.patches.astype(np.float32)
    matches = np.max([(patches @ example.patches.astype(np.float32).T).max(axis=1) for example in examples], axis=0)
    whole = min(1 - features.whole @ example.whole for example in examples)
    colour = min(np.sqrt(np.mean((features.colour - example.colour) ** 2)) for example in examples)
    # The centre gets its own limit, because a changing background would hide a defect on the pizza.
    worst = [1 - np.sort(region)[:WORST_PATCHES].mean() for region in (matches, select_centre(matches))]
    return np.array([whole, colour, *worst])


def select_centre(patch_values: Numbers) -> Numbers:
    steps = np.linspace(-1, 1, math.isqrt(len(patch_values)))
    return np.extract(np.hypot(steps[:, None], steps) <= CENTRE_SHARE, patch_values)
