"""Passes a pizza if enough of the picture has the colour of tomato sauce. Usage: camera.py STREAM_URL [HOST:PORT]"""

import sys
import threading
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import cv2
from brigade import Camera, Failed, Job, Verdict, run
from brigade.camera.photos import Photos, hash_photo
from brigade.camera.pictures import encode_photo
from brigade.camera.server import PhotoServer


class SauceCamera(Camera):
    def inspect(self, job: Job) -> Verdict:
        # Reconnect for each pizza: an open stream would buffer frames of the previous pizza.
        stream = cv2.VideoCapture(sys.argv[1])
        has_picture, picture = stream.read()
        stream.release()
        if not has_picture:
            raise Failed("NO_PICTURE", "check the camera and its URL")
        hue, saturation, brightness = cv2.split(cv2.cvtColor(picture, cv2.COLOR_BGR2HSV))
        if brightness.mean() < 30 or brightness.std() < 6:
            # This may be a burnt pizza or an empty peel. Without `review`, a `wanted` gate would let it through.
            photo = encode_photo(picture)
            sha256 = hash_photo(photo)
            job.photo = {"sha256": sha256, "url": f"{server.url}/{sha256}.jpg", "review": True}
            with suppress(OSError):  # Ask even if the disk is full.
                server.photos.add_photo(photo)
            return "UNSURE"
        is_sauce = ((hue < 10) | (hue > 170)) & (saturation > 120) & (brightness > 70)
        return "PASS" if is_sauce.mean() > 0.1 else "FAIL"


with TemporaryDirectory() as folder:
    server = PhotoServer(Photos(Path(folder), bytes_max=10_000_000), sys.argv[2] if sys.argv[2:] else "127.0.0.1:0")
    threading.Thread(target=server.serve_forever, daemon=True).start()
    run(SauceCamera())
