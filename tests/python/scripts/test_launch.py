"""Tests cluster/launch with two real programs, as systemd would call it."""

import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

LAUNCH = Path(__file__).parents[3] / "cluster/launch"


class LaunchTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.installed, self.proven = self.root / "installed", self.root / "program/proven"
        self.watched, self.notes = self.root / "program/brigade", self.root / "run"
        for folder in (self.proven.parent, self.notes):
            folder.mkdir()
        self.environment = os.environ | {"STATE_DIRECTORY": str(self.root), "RUNTIME_DIRECTORY": str(self.notes)}
        shutil.copy("/bin/sh", self.proven)
        self.install(b"new")

    def install(self, mark):
        """Each program is a shell, with other bytes at its end."""
        part = self.root / "part"
        part.write_bytes(self.proven.read_bytes() + mark)
        part.chmod(0o755)
        part.rename(self.installed)

    def start(self):
        """Returns the running node."""
        words = [LAUNCH, self.installed, "-c", "echo started; read line"]
        node = subprocess.Popen(words, env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.enterContext(node).stdout.readline()
        return node

    def runs_copy(self):
        node = self.start()
        is_copy = os.path.samefile(f"/proc/{node.pid}/exe", self.proven)
        while is_copy and (self.root / "program/stand-in").exists():
            time.sleep(0.01)
        node.communicate()
        return is_copy

    def stop(self, result, status):
        """Returns True if the unit must start the service again."""
        environment = self.environment | {"SERVICE_RESULT": result, "EXIT_STATUS": status}
        subprocess.run([LAUNCH, "--stopped", self.installed], env=environment, check=True)
        return (self.notes / "again").exists()

    def call_watched_file(self, *words):
        """Returns True if the file that a node takes for its new program succeeds."""
        environment = self.environment | {"INSTALLED_PROGRAM": str(self.installed)}
        ended = subprocess.run([self.watched, "-c", "true", *words], env=environment, capture_output=True)
        self.complaint = ended.stderr.decode()
        return ended.returncode == 0

    def test_only_stop_by_person_starts_installed_program(self):
        self.assertTrue(self.runs_copy())
        self.stop("signal", "KILL")
        self.assertTrue(self.runs_copy())
        self.stop("success", "0")
        self.assertFalse(self.runs_copy())
        self.stop("watchdog", "ABRT")
        self.assertTrue(self.runs_copy())

    def test_failed_program_is_refused_until_another_is_installed(self):
        self.runs_copy()
        self.assertTrue(self.call_watched_file("--check"))
        self.assertTrue(self.call_watched_file(), "a check is no trial")
        self.assertTrue(self.stop("exit-code", "2"))
        self.assertTrue(self.runs_copy())
        self.assertFalse(self.call_watched_file("--check"))
        self.install(b"mended")
        self.assertTrue(self.call_watched_file("--check"))
        self.install(b"")
        self.assertFalse(self.call_watched_file("--check"), "the node needs no turn")
        self.assertTrue(self.watched.samefile(self.installed))

    def test_power_cut_forgets_unfinished_trial_but_not_failed_one(self):
        for has_failed in (False, True):
            self.runs_copy()
            self.call_watched_file()
            if has_failed:
                self.stop("exit-code", "3")
            for note in self.notes.iterdir():
                note.unlink()
            self.assertTrue(self.runs_copy())
            self.assertEqual(self.call_watched_file("--check"), not has_failed)
        self.assertIn("(exit-code 3)", self.complaint)

    def test_node_stays_down_only_once_both_programs_have_given_up(self):
        starts = [self.runs_copy()]
        while self.stop("exit-code", "70"):
            starts.append(self.runs_copy())
            self.assertLess(len(starts), 5)
        self.assertEqual(starts, [True, False, True])
