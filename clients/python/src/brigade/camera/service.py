"""The command `run`: connects the camera's parts, and serves `brigade robot --lines`."""

import json
import logging
import threading
import time
from argparse import Namespace
from collections.abc import Callable

from ..api import Kitchen
from ..lines import run
from .answers import learn_answers
from .errors import CameraError
from .examples import Examples
from .files import read_secret
from .inspector import Inspector
from .judges import Judges
from .model import PretrainedModel
from .photos import Photos
from .server import PhotoServer
from .sources import parse_sources

log = logging.getLogger(__name__)

POLL_SECONDS = 2
ANSWERS_PATH = "/v1/incidents?open=false"


def run_camera(options: Namespace) -> None:
    directory, sources, kitchen = options.dir, parse_sources(options.source), connect_kitchen(options)
    directory.mkdir(parents=True, exist_ok=True)
    photos = Photos(directory, options.photos_mb * 1_000_000)
    server = PhotoServer(photos, options.listen, options.url)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    # The kitchen must send no pizzas while the model loads.
    print(json.dumps({"mode": "STARTUP"}), flush=True)
    judges = Judges(Examples(directory), PretrainedModel(options.model))
    judges.update_all()
    start_polling("learn examples", judges.update_all)
    if kitchen:
        start_polling(
            "read answers", lambda: learn_answers(kitchen.request("GET", ANSWERS_PATH)["items"], directory, photos)
        )
    log.info("ready, with photos at %s", server.url)
    run(Inspector(directory, sources, judges, photos, server.url))


def connect_kitchen(options: Namespace) -> Kitchen | None:
    if not options.api:
        log.warning("answers will not become examples: add --api")
        return None
    try:
        token = read_secret(options.token_file) if options.token_file else None
        return Kitchen(*options.api.split(","), token=token, ca=options.ca)
    except (ValueError, OSError) as error:
        raise CameraError(f"invalid --api, --token-file or --ca: {error}") from error


def start_polling(purpose: str, step: Callable[[], None]) -> None:
    threading.Thread(target=repeat_step, args=(purpose, step), daemon=True).start()


def repeat_step(purpose: str, step: Callable[[], None]) -> None:
    """Survives any error, and logs a lasting error once."""
    last_error = None
    while True:
        try:
            step()
            last_error = None
        except Exception as error:
            if str(error) != last_error:
                log.warning("can't %s: %s", purpose, error)
            last_error = str(error)
        time.sleep(POLL_SECONDS)
