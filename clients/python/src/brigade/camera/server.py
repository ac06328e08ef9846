"""Serves photos to controllers. It must never list them, because knowing a photo's hash grants access to it."""

import re
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from .errors import CameraError
from .photos import Photos

# The protocol allows 256 bytes, including "/HASH.jpg".
BASE_URL_BYTES_MAX = 256 - 69
# Each connection takes a thread, and only a few controllers fetch photos.
CONNECTIONS_MAX = 32


class PhotoServer(ThreadingHTTPServer):
    """Listens at `address`. Controllers reach it at `url`, which defaults to that address."""

    def __init__(self, photos: Photos, address: str, url: str | None = None) -> None:
        host, port = parse_address(address)
        check_url(url, host)
        try:
            super().__init__((host, port), PhotoHandler)
        except OSError as error:
            raise CameraError(f"can't listen on {address} ({error.strerror}): change --listen") from error
        self.photos, self.url = photos, (url or f"http://{host}:{self.server_port}").rstrip("/")
        self._slots = threading.Semaphore(CONNECTIONS_MAX)

    def verify_request(self, request: Any, client_address: Any) -> bool:
        return self._slots.acquire(blocking=False)

    def finish_request(self, request: Any, client_address: Any) -> None:
        try:
            with suppress(ConnectionError):
                super().finish_request(request, client_address)
        finally:
            self._slots.release()


class PhotoHandler(BaseHTTPRequestHandler):
    server: PhotoServer
    timeout = 10

    def do_GET(self) -> None:
        photo = self.server.photos.read_photo(self.path.rpartition("/")[2].removesuffix(".jpg"))
        if photo is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("content-type", "image/jpeg")
        self.send_header("content-length", str(len(photo)))
        self.end_headers()
        self.wfile.write(photo)

    def log_message(self, format: str, *args: Any) -> None:
        """Keeps hashes out of the log."""


def parse_address(address: str) -> tuple[str, int]:
    parts = re.fullmatch(r"([\w.-]+):(\d+)", address)
    if not parts or int(parts[2]) > 65535:
        raise CameraError("invalid --listen: use an IPv4 address or host name with a port, such as 10.0.0.40:7485")
    return parts[1], int(parts[2])


def check_url(url: str | None, host: str) -> None:
    if not url and host == "0.0.0.0":
        raise CameraError("controllers can't fetch photos from 0.0.0.0: add --url http://HOST:PORT")
    if url and (len(url) > BASE_URL_BYTES_MAX or not re.fullmatch(r"https?://[\w.:-]+(/[\w./-]*)?", url, re.ASCII)):
        raise CameraError(f"invalid --url: use http://HOST:PORT[/PATH] with at most {BASE_URL_BYTES_MAX} characters")
