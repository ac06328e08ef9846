"""A temporary camera folder, and a substitute for the model that needs no PyTorch."""

import subprocess
import tempfile
import unittest
from pathlib import Path

import numpy as np
from brigade.camera.examples import Topic
from brigade.camera.pictures import resize_to_square

TOPIC = Topic("margherita", "prep")


class ColourModel:
    name = "colours"

    def embed_picture(self, picture):
        patches = np.c_[resize_to_square(picture, 16).reshape(-1, 3), np.full(256, 100.0)]
        return np.vstack([patches.mean(axis=0), patches])


class FolderCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.dir = Path(folder.name)

    def run_command(self, *words, status=0, keys=""):
        command = ["brigade-camera", *words, "--dir", self.dir]
        result = subprocess.run(command, input=keys, capture_output=True, text=True, timeout=90)
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertNotIn("Traceback", result.stderr)
        return result.stdout + result.stderr
