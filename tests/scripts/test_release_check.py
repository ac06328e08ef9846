"""Runs scripts/release-check and scripts/advisories in a small Git project, whose suites only record their calls."""

import re
import runpy
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
TARGETS = [suite.split()[0] for suite in runpy.run_path(str(SCRIPTS / "release-check"))["SUITES"]]
VIRTUAL_TIME = ["long-simulate", "long-layouts", "long-failovers", "long-restores", "long-week"]
PATIENCE_SECONDS = 60

MAKEFILE = f"""
release-check:
\t@scripts/release-check $(SUITES)

long-ci:

{" ".join(TARGETS)}: ## Options: ONLY=name SEED=7 FROM=0
\t@echo $@ $(ONLY) $(SEED) $(FROM) >>target/calls
\t@if [ -e target/bin/$@ ]; then exec target/bin/$@; fi
"""

# Like long-mutants, this suite restores the source when it is interrupted. The test decides when that ends.
EDITING_SUITE = """
import pathlib, time
try:
    pathlib.Path("source").write_text("defect")
    pathlib.Path("target/started").touch()
    time.sleep(60)
finally:
    pathlib.Path("target/cleaning").touch()
    while pathlib.Path("target/started").exists():
        time.sleep(0.01)
    pathlib.Path("source").write_text("original")
"""

# This suite runs until the test's directory is removed.
WAITING_SUITE = """
import pathlib, time
pathlib.Path("target/started").touch()
while pathlib.Path("target/started").exists():
    time.sleep(0.01)
"""


class ReleaseCheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        self.target = self.root / "target"
        for folder in ("scripts", "target/bin", "target/database/crates"):
            (self.root / folder).mkdir(parents=True)
        for script in ("release-check", "advisories"):
            shutil.copy(SCRIPTS / script, self.root / "scripts")
        # The path has only these programs, and the database is local, so that nothing can be downloaded.
        for program in ("bash", "dirname", "git", "grep", "make"):
            (self.target / "bin" / program).symlink_to(shutil.which(program) or program)
        (self.target / "bin/python3").symlink_to(Path(sys.executable).resolve())
        self.environment = {
            "PATH": str(self.target / "bin"),
            "HOME": str(self.target),
            "ADVISORY_DB": str(self.target / "database"),
        }
        (self.root / "Makefile").write_text(MAKEFILE)
        (self.root / ".gitignore").write_text("/target\n")
        (self.root / "source").write_text("original")
        self.run_command("git init")
        self.commit()

    def run_command(self, command: str, code: int = 0) -> str:
        (self.target / "calls").write_text("")
        process = self.start_command(command)
        output = process.communicate(timeout=PATIENCE_SECONDS)[0]
        self.assertEqual(process.returncode, code, output)
        return output

    def start_command(self, command: str) -> subprocess.Popen[str]:
        words = shlex.split(command)
        process = subprocess.Popen(
            words, cwd=self.root, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        self.addCleanup(process.terminate)
        return process

    def commit(self) -> None:
        self.run_command("git add --all")
        self.run_command("git -c user.name=Test -c user.email=test@example.invalid commit --allow-empty -m change")

    def check(self, arguments: str, code: int = 0) -> str:
        return self.run_command(f"scripts/release-check {arguments}", code)

    def read_calls(self) -> list[str]:
        """Returns the suites that the last command ran."""
        return (self.target / "calls").read_text().splitlines()

    def assert_runs(self, arguments: str, calls: list[str], code: int = 0) -> None:
        self.check(arguments, code)
        self.assertEqual(self.read_calls(), calls)

    def write_program(self, name: str, text: str, interpreter: str = "bash") -> None:
        program = self.target / "bin" / name
        program.write_text(f"#!/usr/bin/env {interpreter}\n{text}\n")
        program.chmod(0o755)

    def wait_for_file(self, name: str) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (self.target / name).exists():
            self.assertLess(time.monotonic(), deadline, f"{name} was not created")
            time.sleep(0.01)

    def test_second_check_runs_only_failed_and_unable_suites(self) -> None:
        self.write_program("long-day", "exit 1")
        self.assertIn("1 passed, 1 failed, 1 unable", self.check("long-page long-day long-mutants", 1))
        self.write_program("long-day", "exit 0")
        self.write_program("unshare", "exit 0")
        self.assertIn("3 passed, 0 failed, 0 unable", self.check("long-page long-day long-mutants"))
        self.assertEqual(self.read_calls(), ["long-day", "long-mutants"])

    def test_each_state_of_source_has_its_own_results(self) -> None:
        self.check("long-page")
        self.commit()
        self.assert_runs("long-page", ["long-page"])
        for name, text in [("source", "one"), ("source", "two"), ("new", "one"), ("new", "two")]:
            (self.root / name).write_text(text)
            self.assert_runs("long-page", ["long-page"])
        self.assert_runs("long-page", [])
        (self.root / "new").unlink()
        (self.root / "source").write_text("original")
        self.assert_runs("long-page", [])

    def test_fresh_check_forgets_passes_of_chosen_suites(self) -> None:
        self.check("long-page long-day")
        self.write_program("long-day", "exit 1")
        self.assert_runs("--fresh long-day", ["long-day"], 1)
        self.assert_runs("long-page long-day", ["long-day"], 1)

    def test_damaged_record_or_other_arguments_give_no_pass(self) -> None:
        self.check("long-adapter")
        record = next(self.target.glob("release-check/*/long-adapter.passed"))
        whole = record.read_bytes()
        for damaged in (b"", whole[:-5], b"\xff" * len(whole), whole.replace(b"SEED=7", b"SEED=8")):
            record.write_bytes(damaged)
            self.assert_runs("long-adapter", ["long-adapter 7"])

    def test_options_of_caller_do_not_reach_suites(self) -> None:
        self.environment["SEED"] = "3"
        self.run_command("make release-check SUITES=long-page ONLY=hand_out")
        self.assertEqual(self.read_calls(), ["long-page"])

    def test_source_changed_during_suite_stops_check_without_pass(self) -> None:
        self.write_program("long-page", "echo defect >source")
        self.assert_runs("long-page long-day", ["long-page"], 1)
        (self.root / "source").write_text("original")
        self.assert_runs("long-page long-day", ["long-page"], 1)

    def test_interrupted_suite_restores_source_and_runs_again(self) -> None:
        # The check would inherit an ignored SIGHUP from nohup.
        self.addCleanup(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_DFL))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            self.write_program("long-day", EDITING_SUITE, "python3")
            check = self.start_command("scripts/release-check --fresh long-page long-day long-pooler")
            self.wait_for_file("started")
            check.send_signal(number)
            self.wait_for_file("cleaning")
            check.send_signal(number)
            self.assertIn("Another release check is running", self.check("long-page", 1))
            for name in ("started", "cleaning", "bin/long-day"):
                (self.target / name).unlink()
            self.assertRegex(check.communicate(timeout=PATIENCE_SECONDS)[0], "long-day +interrupted")
            self.assertEqual(check.returncode, 128 + number)
            self.assertEqual((self.root / "source").read_text(), "original")
            self.assert_runs("long-page long-day long-pooler", ["long-day", "long-pooler"])

    def test_suite_of_killed_check_keeps_other_checks_out(self) -> None:
        self.write_program("long-day", WAITING_SUITE, "python3")
        with self.start_command("scripts/release-check long-day") as check:
            self.wait_for_file("started")
            check.kill()
        self.assertIn("Another release check is running", self.check("long-page", 1))

    def test_drawn_seeds_follow_commit_and_fixed_seeds_stay(self) -> None:
        self.check(" ".join(VIRTUAL_TIME))
        first = self.read_calls()
        self.assertEqual([call.split()[0] for call in first], 2 * VIRTUAL_TIME)
        self.assert_runs(f"--fresh {' '.join(VIRTUAL_TIME)}", first)
        self.commit()
        self.check(" ".join(VIRTUAL_TIME))
        self.assertEqual([call for call in self.read_calls() if call in first], first[: len(VIRTUAL_TIME)])

    def test_printed_command_repeats_drawn_seeds(self) -> None:
        output = self.check(" ".join(f"{name}-drawn" for name in VIRTUAL_TIME))
        commands = re.findall("to repeat it: (.*)", output)
        self.assertEqual(len(commands), len(VIRTUAL_TIME))
        for command, call in zip(commands, self.read_calls(), strict=True):
            self.assertIn(int(call.split()[1]), range(1_000_000, 2**31))
            self.run_command(command)
            self.assertEqual(self.read_calls(), [call])

    def test_skipped_advisory_check_makes_whole_check_incomplete(self) -> None:
        self.assertIn("unable to run", self.run_command("scripts/advisories", 77))
        output = self.check("", 77)
        self.assertRegex(output, "advisories +unable to run")
        self.assertIn("INCOMPLETE", output)

    def test_new_advisory_fails_check_that_passed_earlier(self) -> None:
        self.write_program("cargo-audit", "exit 0")
        self.check("advisories")
        self.write_program("cargo-audit", "exit 1")
        self.assertRegex(self.check("advisories", 1), "advisories +FAILED")

    def test_filter_that_matches_no_test_fails_suite(self) -> None:
        cargo = "cargo test --workspace --config .cargo/optimised.toml --quiet"
        self.write_program("long-day", f"for n in 1 0; do echo {cargo}; echo test result: ok. $n passed; done")
        self.assertIn("a filter matches no test", self.check("long-day", 1))
        self.assert_runs("long-day", ["long-day"], 1)

    def test_unknown_or_unlisted_suite_is_named(self) -> None:
        self.assert_runs("--check", [])
        self.assertIn("Unknown suites: long-new", self.check("long-new", 1))
        (self.root / "Makefile").write_text(f"{MAKEFILE}\nlong-new:\n")
        self.assertIn("long-new", self.check("--check", 1))
