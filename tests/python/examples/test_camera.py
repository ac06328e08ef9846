"""Tests examples/camera against the MJPEG stream of ipycam, a virtual IP camera."""

import socketserver
import threading
from urllib.request import urlopen

import cv2
import numpy
from ipycam import CameraConfig, IPCamera
from ipycam.http import IPCameraHTTPHandler
from ipycam.mjpeg import MJPEGStreamer
from support import HOST, KINDS, Case, wait_until

DOUGH, SAUCE = (170, 215, 235), (30, 45, 200)


def draw_pizza(topping):
    table = numpy.full((240, 320, 3), 110, numpy.uint8)
    return cv2.circle(cv2.circle(table, (160, 120), 105, DOUGH, -1), (160, 120), 90, topping, -1)


class SauceCamera(Case):
    def setUp(self):
        # `IPCamera.start` would listen on all interfaces and use multicast, so start only the stream and its server.
        self.camera = IPCameraHTTPHandler.camera = IPCamera(CameraConfig(local_ip=HOST))
        port = self.serve(socketserver.ThreadingTCPServer((HOST, 0), IPCameraHTTPHandler))
        self.open_kitchen(*KINDS, gate="wanted")
        self.connect("camera", "--lines", f"python3 examples/camera/camera.py http://{HOST}:{port}/stream.mjpeg")

    def start_stream(self, picture):
        self.picture, ended = picture, threading.Event()
        streamer = self.camera.mjpeg_streamer = MJPEGStreamer()
        streamer.start()

        def send_frames():
            while not ended.wait(0.04):
                streamer.stream_frame(self.picture)

        threading.Thread(target=send_frames).start()
        self.addCleanup(streamer.stop)
        self.addCleanup(ended.set)

    def wait_for_verdict(self):
        self.order()
        return wait_until(lambda: self.read_history("judgements", "verdict"))[0]

    def test_pizza_without_sauce_is_remade(self):
        self.start_stream(draw_pizza(DOUGH))
        self.assertEqual(self.wait_for_verdict(), "FAIL")
        self.picture = draw_pizza(SAUCE)
        self.cook()
        self.assertIn("PASS", self.read_history("judgements", "verdict"))

    def assert_person_sees(self, picture):
        self.start_stream(picture)
        self.assertEqual(self.wait_for_verdict(), "UNSURE")
        [question] = wait_until(lambda: [each for each in self.get("incidents")["items"] if each["kind"] == "judge_pizza"])
        with urlopen(self.url + question["photo"]["path"]) as response:
            photo = cv2.imdecode(numpy.frombuffer(response.read(), numpy.uint8), cv2.IMREAD_COLOR)
        self.assertAlmostEqual(photo.mean(), picture.mean(), delta=3)

    def test_dark_picture_goes_to_person(self):
        self.assert_person_sees(draw_pizza(SAUCE) // 10)

    def test_blank_picture_in_colour_of_sauce_goes_to_person(self):
        self.assert_person_sees(numpy.full((240, 320, 3), SAUCE, numpy.uint8))

    def test_missing_stream_fails_attempt(self):
        self.order()
        self.wait_for_outcome("NO_PICTURE")
