"""Passes a pizza if enough of the picture has the colour of tomato sauce. Usage: camera.py STREAM_URL"""

import sys

import cv2
from brigade import Camera, Failed, Job, Verdict, run


class SauceCamera(Camera):
    def inspect(self, job: Job) -> Verdict:
        # Reconnect for each pizza: an open stream would buffer frames of the previous pizza.
        stream = cv2.VideoCapture(sys.argv[1])
        has_picture, picture = stream.read()
        stream.release()
        if not has_picture:
            raise Failed("NO_PICTURE", "check the camera and its URL")
        hue, saturation, brightness = cv2.split(cv2.cvtColor(picture, cv2.COLOR_BGR2HSV))
        if brightness.mean() < 30:
            return "UNSURE"
        is_sauce = ((hue < 10) | (hue > 170)) & (saturation > 120) & (brightness > 70)
        return "PASS" if is_sauce.mean() > 0.1 else "FAIL"


run(SauceCamera())
