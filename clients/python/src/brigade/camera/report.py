"""The commands `report` and `switch`, with which the owner decides whether to trust the camera."""

from argparse import Namespace
from collections import Counter
from pathlib import Path
from typing import get_args

from .errors import CameraError
from .examples import Examples, Topic
from .journal import Journal, Opinion
from .judge import EXAMPLES_MIN
from .switch import is_switched_on, set_switch


def print_report(options: Namespace) -> None:
    print_mode(options.dir)
    examples, counts = Examples(options.dir), Journal(options.dir).count_opinions(options.days)
    rows = [["RECIPE", "STAGE", "EXAMPLES", *get_args(Opinion), "OBJECTIONS"]]
    rows += [format_row(examples, topic, counts[topic]) for topic in sorted({*examples.list_topics(), *counts})]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        print("  ".join(map(str.ljust, row, widths)).rstrip())


def format_row(examples: Examples, topic: Topic, counts: Counter[str]) -> list[str]:
    objections = counts["UNSURE"] + counts["FAIL"]
    judged = objections + counts["PASS"]
    numbers = [len(examples.list_photos(topic, "taught", "good")), *(counts[name] for name in get_args(Opinion))]
    return [*topic, *map(str, numbers), f"{objections} of {judged} ({objections / judged:.0%})" if judged else "-"]


def switch_camera(options: Namespace) -> None:
    examples, is_on = Examples(options.dir), options.position == "on"
    counts = (len(examples.list_photos(topic, "taught", "good")) for topic in examples.list_topics())
    if is_on and max(counts, default=0) < EXAMPLES_MIN:
        raise CameraError(f"no recipe in {options.dir} has {EXAMPLES_MIN} examples: teach one first, or check --dir")
    set_switch(options.dir, is_on)
    print_mode(options.dir)


def print_mode(directory: Path) -> None:
    if not directory.is_dir():
        raise CameraError(f"{directory} is not a folder: teach a recipe first, or check --dir")
    print("The camera is switched on." if is_switched_on(directory) else "The camera only watches.")
