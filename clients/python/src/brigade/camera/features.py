"""The numbers by which pictures are compared."""

from typing import Any, NamedTuple, Protocol

import cv2
import numpy as np
from numpy.typing import NDArray

from .pictures import Picture, resize_to_square

Numbers = NDArray[Any]


class Features(NamedTuple):
    # One unit vector for the whole picture, and one for each patch.
    whole: Numbers
    patches: Numbers
    # Quantiles of the centre's Lab channels. Models learn to ignore brightness, but a pale or dark bake is a defect.
    colour: Numbers


class Model(Protocol):
    name: str

    def embed_picture(self, picture: Picture) -> Numbers:
        """Returns a row for the whole picture, followed by a row for each patch."""


def extract_features(model: Model, picture: Picture) -> Features:
    rows = model.embed_picture(picture)
    rows = rows / np.linalg.norm(rows, axis=1, keepdims=True)
    centre = cv2.cvtColor(resize_to_square(picture, 64), cv2.COLOR_BGR2Lab)[12:-12, 12:-12]
    colour = np.quantile(centre.reshape(-1, 3).astype(float), np.linspace(0.05, 0.95, 10), axis=0).ravel() / 255
    return Features(rows[0].copy(), rows[1:].astype(np.float16), colour)
