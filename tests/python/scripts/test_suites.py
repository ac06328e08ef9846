"""Runs scripts/suites and scripts/advisories in a small Git project, whose suites only record their calls."""

import shutil
import signal
import sys
import time
from pathlib import Path

import tomllib
from project import PATIENCE_SECONDS, ProjectTest

MAKEFILE = """
release-check:
\t@scripts/suites $(SUITES)

long-a:
\t@target/bin/record a $(ONLY) $(SEED)
"""
RECORD = 'echo "$@" >>target/calls; if [ -e "target/bin/$1" ]; then exec "target/bin/$1"; fi'
TABLE = """
a = { command = "make long-a", needs = [], minutes = 20, watches = ["a"], ci = "long" }
b = { command = "record b", needs = [], minutes = 5, watches = ["b", "tests"], ci = "long" }
b-drawn = { command = "record drawn $DRAWN", needs = [], minutes = 5, watches = ["b"] }
parts.command = "record part$SHARD of $SHARDS"
parts.needs = []
parts.minutes = 60
parts.watches = ["b"]
parts.shards = 2
parts.alone = true
rooted = { command = "record rooted", needs = ["root"], minutes = 1, watches = ["b"] }
advisories = { command = "scripts/advisories", needs = [], minutes = 1, watches = ["."] }
"""

# Like long-mutants, this suite restores the source when it is interrupted. The test decides when that ends.
EDITING_SUITE = """
import pathlib, time
try:
    pathlib.Path("a/source").write_text("defect")
    pathlib.Path("target/started").touch()
    time.sleep(60)
finally:
    pathlib.Path("target/cleaning").touch()
    while pathlib.Path("target/started").exists():
        time.sleep(0.01)
    pathlib.Path("a/source").write_text("original")
"""

# This suite runs until the test's directory is removed.
WAITING_SUITE = """
import pathlib, time
pathlib.Path("target/started").touch()
while pathlib.Path("target/started").exists():
    time.sleep(0.01)
"""


class SuitesTest(ProjectTest):
    def setUp(self):
        self.create_project("suites", "suite_table.py", "advisories")
        for folder in ("bin", "database/crates"):
            (self.target / folder).mkdir(parents=True)
        # The path has only these programs, and the database is local, so that nothing can be downloaded.
        for program in ("bash", "dirname", "git", "grep", "make"):
            (self.target / "bin" / program).symlink_to(shutil.which(program))
        (self.target / "bin/python3").symlink_to(Path(sys.executable).resolve())
        self.environment = {
            "PATH": str(self.target / "bin"),
            "HOME": str(self.target),
            "ADVISORY_DB": str(self.target / "database"),
        }
        self.write_program("record", RECORD)
        self.write("Makefile", MAKEFILE)
        self.write("tests/suites.toml", TABLE)
        self.days = 0
        self.commit({"a/source": "original", "b/source": "original"})

    def commit(self, files):
        for name, text in files.items():
            self.write(name, text)
        self.days += 1
        self.environment["GIT_COMMITTER_DATE"] = f"2026-01-{self.days:02}T12:00:00Z"
        self.run_command("git add --all")
        self.run_command("git -c user.name=Test -c user.email=test@example.invalid commit --allow-empty -m change")

    def check(self, arguments, code=0):
        self.write("target/calls", "")
        return self.run_command(f"scripts/suites {arguments}", code)

    def read_calls(self):
        return (self.target / "calls").read_text().splitlines()

    def read_results(self):
        return tomllib.loads((self.root / "tests/results.toml").read_text())

    def assert_runs(self, arguments, calls, code=0):
        self.check(arguments, code)
        self.assertEqual(self.read_calls(), calls)

    def write_program(self, name, text, interpreter="bash"):
        self.write(f"target/bin/{name}", f"#!/usr/bin/env {interpreter}\n{text}\n")
        (self.target / "bin" / name).chmod(0o755)

    def wait_for_file(self, name):
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (self.target / name).exists():
            self.assertLess(time.monotonic(), deadline, f"{name} was not created")
            time.sleep(0.01)

    def test_new_run_replaces_failed_and_unable_entries(self):
        self.write_program("part0", "exit 1")
        self.check("a parts rooted", 1)
        results = {name: entry["result"] for name, entry in self.read_results().items()}
        self.assertEqual(results, {"a": "passed", "parts": "failed", "rooted": "unable"})
        self.write_program("part0", "exit 0")
        self.write_program("unshare", "exit 0")
        self.assert_runs("a parts rooted", ["part0 of 2", "rooted"])
        for entry in self.read_results().values():
            self.assertEqual(entry["result"], "passed")
            self.assertTrue(self.run_command("git rev-parse HEAD").startswith(entry["commit"]))
            self.assertIsInstance(entry["minutes"], float)

    def test_pass_lasts_until_watched_folder_changes_also_in_new_clone(self):
        self.check("a parts")
        self.commit({"b/new": "text", "README.md": "text"})
        shutil.rmtree(self.target / "suites")
        self.assert_runs("a parts", ["part0 of 2", "part1 of 2"])
        self.commit({"Cargo.lock": "text"})
        self.assert_runs("a", ["a"])

    def test_committed_results_end_no_pass(self):
        self.check("b")
        self.commit({})
        self.assert_runs("b", [])

    def test_changed_command_or_recipe_ends_pass(self):
        self.check("a")
        self.commit({"tests/suites.toml": TABLE.replace("= 20", "= 25"), "Makefile": f"{MAKEFILE}\nnew:\n\ttrue\n"})
        self.assert_runs("a", [])
        self.commit({"tests/suites.toml": TABLE.replace("long-a", "long-a SEED=8")})
        self.assert_runs("a", ["a 8"])
        self.commit({"Makefile": MAKEFILE.replace("$(ONLY)", "more")})
        self.assert_runs("a", ["a more 8"])

    def test_pass_of_unknown_commit_is_stale(self):
        self.write("tests/results.toml", 'a = { commit = "0123456789ab", minutes = 1.0, result = "passed" }')
        self.assert_runs("a", ["a"])

    def test_damaged_results_are_named(self):
        for text in ("<<<<<<< HEAD", "a = 3", 'a.result = "passed"', "parts.shard-0.minutes = 1"):
            self.write("tests/results.toml", text)
            self.assertIn("tests/results.toml is damaged", self.check("--check", 1))

    def test_uncommitted_source_is_tested_but_not_recorded(self):
        self.check("a")
        recorded = self.read_results()
        self.write("a/new", "text")
        self.write_program("a", "exit 1")
        self.assertIn("not recorded", self.check("a", 1))
        self.assertEqual(self.read_results(), recorded)

    def test_oldest_suite_runs_first(self):
        self.check("parts")
        self.commit({})
        self.check("a")
        self.commit({"a/source": "new", "b/source": "new"})
        self.write_program("unshare", "exit 0")
        self.assert_runs("a parts rooted", ["rooted", "part0 of 2", "part1 of 2", "a"])

    def test_suite_that_does_not_fit_is_postponed(self):
        self.write_program("unshare", "exit 0")
        self.assert_runs("--minutes 10 a rooted", ["rooted"], 77)
        self.assertEqual(list(self.read_results()), ["rooted"])

    def test_suite_has_no_pass_until_every_shard_has_run(self):
        self.write_program("part1", WAITING_SUITE, "python3")
        run = self.start_command("scripts/suites parts")
        self.wait_for_file("started")
        run.terminate()
        run.communicate(timeout=PATIENCE_SECONDS)
        self.assertNotIn("result", self.read_results()["parts"])
        self.write_program("part1", "exit 0")
        self.assert_runs("parts", ["part1 of 2"])
        self.assertEqual(self.read_results()["parts"]["result"], "passed")

    def test_fresh_run_replaces_pass(self):
        self.check("a")
        self.write_program("a", "exit 1")
        self.assert_runs("--fresh a", ["a"], 1)
        self.assert_runs("a", ["a"], 1)

    def test_options_of_caller_do_not_reach_suites(self):
        self.environment["SEED"] = "3"
        self.run_command("make release-check SUITES=a ONLY=hand_out")
        self.assertEqual(self.read_calls(), ["a"])

    def test_source_changed_during_suite_stops_run_without_pass(self):
        self.write_program("a", "echo defect >a/source")
        self.assert_runs("a parts", ["a"], 1)
        self.assertFalse((self.root / "tests/results.toml").exists())

    def test_interrupted_suite_restores_source_and_runs_again(self):
        # The runner would inherit an ignored SIGHUP from nohup.
        self.addCleanup(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_DFL))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            self.write_program("a", EDITING_SUITE, "python3")
            run = self.start_command("scripts/suites a")
            self.wait_for_file("started")
            run.send_signal(number)
            self.wait_for_file("cleaning")
            run.send_signal(number)
            self.assertIn("Another run is in progress", self.check("b", 1))
            for name in ("started", "cleaning", "bin/a"):
                (self.target / name).unlink()
            self.assertRegex(run.communicate(timeout=PATIENCE_SECONDS)[0], "a +interrupted")
            self.assertEqual(run.returncode, 128 + number)
            self.assertEqual((self.root / "a/source").read_text(), "original")
        self.assert_runs("a", ["a"])

    def test_suite_of_killed_runner_keeps_other_runs_out(self):
        self.write_program("a", WAITING_SUITE, "python3")
        with self.start_command("scripts/suites a") as run:
            self.wait_for_file("started")
            run.kill()
        self.assertIn("Another run is in progress", self.check("b", 1))

    def test_runs_beside_each_other_keep_both_results(self):
        self.write_program("a", WAITING_SUITE, "python3")
        with self.start_command("scripts/suites --beside a") as run:
            self.wait_for_file("started")
            self.check("--beside b")
            for arguments in ("--fresh b", "--beside parts"):
                self.assertIn("Another run is in progress", self.check(arguments, 1))
            (self.target / "started").unlink()
            run.communicate(timeout=PATIENCE_SECONDS)
        results = {name: entry["result"] for name, entry in self.read_results().items()}
        self.assertEqual(results, {"a": "passed", "b": "passed", "b-drawn": "passed"})

    def test_drawn_seed_follows_commit_and_is_in_the_log(self):
        self.check("b")
        first = self.read_calls()
        seed = int(first[1].removeprefix("drawn "))
        self.assertIn(seed, range(1_000_000, 2**31))
        self.assertIn(f"DRAWN={seed}", (self.target / "suites/b-drawn.log").read_text())
        self.assert_runs("--fresh b", first)
        self.commit({})
        self.check("--fresh b-drawn")
        self.assertNotEqual(self.read_calls(), first[1:])

    def test_advisory_check_is_unable_without_its_tool_and_fails_on_advisory(self):
        self.assertRegex(self.check("advisories", 77), "advisories +unable")
        self.write_program("cargo-audit", "exit 1")
        self.assertRegex(self.check("advisories", 1), "advisories +failed")

    def test_ci_ignores_results_and_stops_at_first_failure(self):
        self.check("a")
        recorded = self.read_results()
        self.assert_runs("--ci long", ["a", "b"])
        self.write_program("a", "exit 1")
        self.assert_runs("--ci long", ["a"], 1)
        self.assertEqual(self.read_results(), recorded)

    def test_ignored_test_needs_suite_that_runs_it(self):
        self.write("a/lib.rs", '#[test] #[ignore = "slow"]\nasync fn sweep() {}\n')
        self.assertIn("The ignored test sweep in a/lib.rs belongs to no suite", self.check("--check", 1))
        self.commit({"tests/suites.toml": TABLE.replace('["a"]', '["a"], ignored = ["sweep"]')})
        self.assertIn("its command did not run sweep", self.check("a", 1))
        self.write_program("a", "echo module::sweep: test")
        self.check("a")
        self.write("a/lib.rs", "")
        self.assertIn("No ignored test is named sweep", self.check("--check", 1))

    def test_mistakes_in_table_are_named(self):
        self.assert_runs("--check", [])
        self.assertIn("Unknown suites: new", self.check("new", 1))
        mistakes = [
            ("make long-a", "true", "No suite runs `make long-a`"),
            ("minutes = 20", "minutes = 31", "a needs more shards"),
            ('["a"]', '["moved"]', "a watches moved, which is missing"),
            ('["root"]', '["rot"]', "rooted needs rot"),
            ("shards = 2", "shard = 2", "parts: got an unexpected keyword argument 'shard'"),
            ('["a"]', '"a"', "a.watches has the wrong type"),
        ]
        for right, wrong, message in mistakes:
            self.write("tests/suites.toml", TABLE.replace(right, wrong))
            self.assertIn(message, self.check("--check", 1))
