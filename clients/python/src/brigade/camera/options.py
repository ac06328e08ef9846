"""The command line of `brigade-camera`. It needs only the standard library, so that help works without the extra."""

import argparse
import os
import re
from pathlib import Path
from typing import NoReturn

DEFAULT_MODEL = "facebook/dinov2-small"


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        super().error(hide_streams(message))


def hide_streams(message: str) -> str:
    """A stream's URL may have been given in the wrong place. As a path, it has lost one of its slashes."""
    return re.sub(r"rtsps?:/\S+|\w+:/\S*[@?]\S*", "<URL>", message)


def build_parser() -> Parser:
    parser = Parser(prog="brigade-camera", description="Judge pizzas by comparing them with photos of good ones")
    commands = parser.add_subparsers(dest="command", required=True)
    add_teach_options(commands.add_parser("teach", help="Add photos of good pizzas"))
    add_run_options(commands.add_parser("run", help="Inspect pizzas for `brigade robot --kind camera --lines`"))
    report = commands.add_parser("report", help="Show how often the camera objected, or would have")
    report.add_argument("--days", type=parse_count, default=7, help="Period to count [default: 7]")
    switch = commands.add_parser("switch", help="Give verdicts (on), or only watch (off)")
    switch.add_argument("position", choices=["on", "off"])
    directory = os.path.expanduser("~/.local/share/brigade-camera")
    for command in commands.choices.values():
        command.add_argument("--dir", type=Path, default=directory, help="This camera's data [default: %(default)s]")
    return parser


def add_teach_options(command: Parser) -> None:
    add = command.add_argument
    add("recipe", help="Recipe ID")
    add("stage", choices=["prep", "bake", "finish"], help="Step after which the photos are taken")
    add("files", nargs="*", type=Path, help="Photos, or folders of photos")
    add("--source", help="Camera for live photos, as in `run`")
    add("--count", type=parse_count, default=20, help="Number of live photos [default: 20]")


def add_run_options(command: Parser) -> None:
    add = command.add_argument
    add("--source", action="append", required=True, metavar="[STATION=]SOURCE", help="usb:0, URL, path or env:NAME")
    add("--listen", default="127.0.0.1:7485", help="Address for serving photos [default: %(default)s]")
    add("--url", help="URL at which controllers reach that address")
    add("--photos-mb", type=parse_count, default=1000, help="Megabytes of photos to keep [default: 1000]")
    add("--api", help="Comma-separated URLs of the replicas, for learning from answers")
    add("--token-file", type=Path, help="File with a viewer token")
    add("--ca", help="File with the kitchen's CA certificate")
    add("--model", default=DEFAULT_MODEL, help="Name or folder of a DINOv2 model [default: %(default)s]")


def parse_count(text: str) -> int:
    if not re.fullmatch(r"[1-9]\d{0,5}", text):
        raise argparse.ArgumentTypeError("use a whole number from 1 to 999999")
    return int(text)
