"""Measures the camera on photos from Food-101. Usage: OMP_NUM_THREADS=1 python3 measure.py PIZZA_STEAK_SUSHI_FOLDER

docs/devices/camera.md describes the data. A photo is never judged in a split in which it is an example.
"""

import json
import random
import sys
import time
from collections import Counter
from pathlib import Path

import cv2
import numpy as np
from brigade.camera.features import Features, Model, extract_features
from brigade.camera.judge import Judge
from brigade.camera.model import PretrainedModel
from brigade.camera.options import DEFAULT_MODEL
from brigade.camera.pictures import Picture, check_exposure, decode_picture, encode_photo, read_picture

SPLITS = 10
EXAMPLES = 20


def paint_char(picture: Picture) -> Picture:
    """Darkens an ellipse that covers about 10% of the picture."""
    height, width = picture.shape[:2]
    mask = np.zeros(picture.shape, np.float32)
    cv2.ellipse(mask, (width * 3 // 5, height // 2), (width // 6, height // 5), 0, 0, 360, (1, 1, 1), -1)
    return np.asarray(picture * (1 - 0.85 * cv2.blur(mask, (25, 25))), np.uint8)


def paint_scrap(picture: Picture) -> Picture:
    """Adds a blue polygon that covers about 1% of the picture."""
    corners = np.array([(0.4, 0.45), (0.52, 0.47), (0.5, 0.57), (0.42, 0.55)]) * picture.shape[1::-1]
    return cv2.fillPoly(picture.copy(), [corners.astype(np.int32)], (210, 110, 30))


def read_groups(folder: Path) -> dict[str, dict[str, Picture]]:
    labels = json.loads(Path(__file__).with_name("labels.json").read_text())
    paths = {int(path.stem): path for path in folder.glob("*/pizza/*.jpg")}
    groups = {name: {str(id): read_picture(paths[id]) for id in labels[name]} for name in ("whole", "partial")}
    others = [*folder.glob("test/steak/*.jpg"), *folder.glob("test/sushi/*.jpg")]
    groups["other dishes"] = {path.stem: read_picture(path) for path in others}
    for name, paint in (("painted char", paint_char), ("painted scrap", paint_scrap)):
        groups[name] = {id: paint(picture) for id, picture in groups["whole"].items()}
    return groups


def describe_picture(model: Model, picture: Picture) -> Features:
    return extract_features(model, decode_picture(encode_photo(picture)))


def print_verdicts(groups: dict[str, dict[str, Features]]) -> None:
    counts: dict[str, Counter[str]] = {name: Counter() for name in groups}
    for seed in range(SPLITS):
        taught = random.Random(seed).sample(sorted(groups["whole"]), EXAMPLES)
        judge = Judge([groups["whole"][id] for id in taught], [])
        for name, group in groups.items():
            counts[name].update(judge.judge_features(one)[0] for id, one in group.items() if id not in taught)
    for name, count in counts.items():
        shares = ", ".join(f"{verdict} {count[verdict] / count.total():.1%}" for verdict in ("PASS", "UNSURE", "FAIL"))
        print(f"{name}: {len(groups[name])} photos, {count.total()} verdicts: {shares}")


def print_times(model: Model, judge: Judge, pictures: list[Picture]) -> None:
    seconds = []
    for picture in pictures:
        frame, begun = cv2.resize(picture, (1920, 1080)), time.process_time()
        check_exposure(frame)
        judge.judge_features(describe_picture(model, frame))
        seconds.append(time.process_time() - begun)
    print(f"CPU seconds per 1080p photo: median {np.median(seconds):.2f}, maximum {max(seconds):.2f}")


def main(folder: Path) -> None:
    cv2.setNumThreads(1)
    pictures, model = read_groups(folder), PretrainedModel(DEFAULT_MODEL)
    groups = {name: {id: describe_picture(model, one) for id, one in group.items()} for name, group in pictures.items()}
    print_verdicts(groups)
    judge = Judge(list(groups["whole"].values())[:EXAMPLES], [])
    print_times(model, judge, list(pictures["whole"].values())[EXAMPLES:])


if __name__ == "__main__":
    main(Path(sys.argv[1])) if len(sys.argv) == 2 else sys.exit(__doc__)
