"""Tests the camera's storage, sources and commands."""

import os
import socket
import threading
from unittest.mock import patch
from urllib.error import HTTPError
from urllib.request import urlopen

import numpy as np
from brigade.camera.errors import PictureError
from brigade.camera.examples import Examples
from brigade.camera.files import read_secret
from brigade.camera.journal import Journal
from brigade.camera.photos import Photos
from brigade.camera.pictures import encode_photo
from brigade.camera.server import PhotoServer
from brigade.camera.sources import parse_source
from drawing import draw_pizza, write_pizzas
from fixture import TOPIC, FolderCase
from rtsp import Camera


class Storage(FolderCase):
    def test_token_is_read_as_windows_saves_it(self):
        for encoding in ("utf-8-sig", "utf-16"):
            (self.dir / "token").write_text("secret \r\n", encoding)
            self.assertEqual(read_secret(self.dir / "token"), "secret")

    def test_photos_over_limit_lose_oldest_also_after_restart(self):
        hashes = [Photos(self.dir, 10).add_photo(b"aaaa")]
        photos = Photos(self.dir, 10)
        hashes += [photos.add_photo(b"bbbb"), photos.add_photo(b"cccc")]
        self.assertEqual([photos.read_photo(sha256) for sha256 in hashes], [None, b"bbbb", b"cccc"])

    def test_photo_of_noise_fits_protocol(self):
        self.assertLess(len(encode_photo(np.random.default_rng(1).integers(0, 256, (3000, 3000, 3), np.uint8))), 2**22)

    def test_answers_are_bounded_and_keep_taught_examples(self):
        examples = Examples(self.dir)
        for n in range(30):
            examples.add_photo(TOPIC, "good" if n else "taught", bytes([n]))
        self.assertEqual([len(examples.list_photos(TOPIC, label)) for label in ("taught", "good")], [1, 20])

    @patch("brigade.camera.journal.ROWS_MAX", 3)
    def test_journal_is_bounded(self):
        for pizza in "abcde":
            Journal(self.dir).record_opinion(pizza, TOPIC, "PASS")
        self.assertEqual(Journal(self.dir).count_opinions(1), {TOPIC: {"PASS": 3}})

    def test_server_serves_only_by_hash(self):
        server = PhotoServer(Photos(self.dir, 10), "127.0.0.1:0")
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        for _ in range(40):
            self.assertEqual(urlopen(f"{server.url}/{server.photos.add_photo(b'a')}.jpg").read(), b"a")
        (self.dir / "other.jpg").touch()
        for path in ["", "../other.jpg", "0" * 64 + ".jpg"]:
            self.assertRaisesRegex(HTTPError, "404", urlopen, f"{server.url}/{path}")


class Sources(FolderCase):
    @patch("time.time", lambda: 1000)
    def test_folder_gives_newest_picture_only_if_fresh(self):
        capture = parse_source(str(self.dir / "in"))
        self.assertRaisesRegex(PictureError, "missing", capture)
        for path in write_pizzas(self.dir / "in", 3).iterdir():
            os.utime(path, (900, 900))
        self.assertRaisesRegex(PictureError, "stale", capture)
        os.utime(self.dir / "in/1.png", (999, 999))
        self.assertTrue((capture() == draw_pizza(1)).all())

    @patch("cv2.VideoCapture")
    def test_usb_camera_is_read_and_released(self, video):
        video.return_value.read.return_value = (True, "frame")
        self.assertEqual(parse_source("usb:2")(), "frame")
        video.assert_called_once_with(2)
        video.return_value.release.assert_called_once()

    def test_h265_stream_joined_between_key_frames_gives_true_picture(self):
        with Camera(draw_pizza(1)) as camera:
            threading.Thread(target=camera.handle_request).start()
            picture = parse_source(camera.url)()
        self.assertLess(np.abs(picture.astype(int) - draw_pizza(1)).mean(), 5)

    def test_stream_password_is_never_printed(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            url = f"rtsp://ann:secret@127.0.0.1:{closed.getsockname()[1]}/live"
            output = self.run_command("teach", *TOPIC, "--source", url, keys="\n")
        self.assertIn("missing picture", output)
        output += self.run_command("teach", *TOPIC, url, status=1) + self.run_command("report", url, status=2)
        self.assertNotIn("secret", output)


class Commands(FolderCase):
    def test_taught_camera_watches_until_switched_on(self):
        self.assertIn("prep: 10", self.run_command("teach", *TOPIC, write_pizzas(self.dir / "in", 10)))
        self.assertIn("only watches", self.run_command("report"))
        self.assertIn("switched on", self.run_command("switch", "on"))

    def test_bad_input_is_explained_and_teaches_nothing(self):
        folder = write_pizzas(self.dir / "in", 1)
        (folder / "empty.jpg").touch()
        for message, words in {
            "empty.jpg: unreadable": ["teach", *TOPIC, folder],
            "invalid ID": ["teach", "..", "prep", folder],
            "teach one first": ["switch", "on"],
            "invalid source": ["run", "--source", "usb:front"],
            "invalid --listen": ["run", "--source", folder, "--listen", "7485"],
            "invalid --url": ["run", "--source", folder, "--url", "http://127.0.0.1/?a"],
        }.items():
            self.assertIn(message, self.run_command(*words, status=1))
        self.assertEqual(Examples(self.dir).list_topics(), [])
