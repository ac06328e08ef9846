"""The entry point of `brigade-camera`."""

import logging
import os
import sqlite3
import sys
from argparse import Namespace

from .errors import CameraError
from .options import build_parser, hide_streams


def main() -> None:
    options = build_parser().parse_args()
    logging.basicConfig(format="camera: %(message)s")
    logging.getLogger("brigade").setLevel(logging.INFO)
    configure_libraries()
    try:
        run_command(options)
    except ModuleNotFoundError as error:
        sys.exit(f"error: {error.name} is missing: run `pip install './clients/python[camera]'` in Brigade's source")
    except (CameraError, OSError) as error:
        sys.exit(hide_streams(f"error: {error}"))
    except sqlite3.Error as error:
        sys.exit(f"error: can't read journal.sqlite in {options.dir} ({error}): check its permissions, or delete it")
    except KeyboardInterrupt:
        sys.exit(130)


def configure_libraries() -> None:
    # OpenCV and FFmpeg can print a stream's URL with its password.
    os.environ.update(OPENCV_LOG_LEVEL="SILENT", OPENCV_FFMPEG_LOGLEVEL="-8")
    # The computer may also run a controller.
    os.environ.setdefault("OMP_NUM_THREADS", "1")


def run_command(options: Namespace) -> None:
    # The libraries read the environment when they are imported, and they may be missing.
    from .report import print_report, switch_camera
    from .service import run_camera
    from .teach import teach_recipe

    commands = {"teach": teach_recipe, "run": run_camera, "report": print_report, "switch": switch_camera}
    commands[options.command](options)
