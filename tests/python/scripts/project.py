"""A small Git project with copies of some scripts, in which a test runs commands."""

import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[3] / "scripts"
PATIENCE_SECONDS = 120


class ProjectTest(unittest.TestCase):
    environment = None

    def create_project(self, *scripts):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        self.target = self.root / "target"
        for folder in ("scripts", "tests", "target"):
            (self.root / folder).mkdir()
        for script in scripts:
            shutil.copy(SCRIPTS / script, self.root / "scripts")
        self.write(".gitignore", "/target\n__pycache__\n")
        self.run_command("git init")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def start_command(self, command):
        words = shlex.split(command)
        process = subprocess.Popen(
            words, cwd=self.root, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        self.addCleanup(process.terminate)
        return process

    def run_command(self, command, code=0):
        process = self.start_command(command)
        output = process.communicate(timeout=PATIENCE_SECONDS)[0]
        self.assertEqual(process.returncode, code, output)
        return output
