"""Reads and checks tests/suites.toml, for scripts/suites and scripts/test."""

import re
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import tomllib

ROOT = Path(__file__).resolve().parent.parent
TABLE = ROOT / "tests/suites.toml"
SHARD_MINUTES_MAX = 30
ALWAYS_WATCHED = ["Cargo.toml", "Cargo.lock", ".cargo", ":!tests/results.toml", ":!tests/suites.toml"]
IGNORED_TEST = re.compile(
    r'^ *(?:#\[.*\] *)?#\[(?:cfg_attr\(.*)?ignore\b(?! = "not a test)(?s:.*?)\bfn (\$?\w+)', re.MULTILINE
)

# What a suite can need from the machine, and a command that succeeds if the machine has it.
NEEDS = {
    "root": "unshare --net --pid --fork --mount-proc true",
    "conda": "command -v micromamba || command -v conda",
    "history": "git rev-parse --is-shallow-repository | grep false",
    "x86-64": "uname -m | grep x86_64",
    "ORDER_EXPORT": 'test -f "$ORDER_EXPORT"',
}


class Suite(NamedTuple):
    name: str
    command: str
    needs: Sequence[str]
    minutes: float
    watches: Sequence[str]
    shards: int = 1
    alone: bool = False
    ci: str = ""
    tests: Sequence[str] = ()
    ignored: Sequence[str] = ()

    def list_recipes(self, makefile: str) -> list[str]:
        rules = re.findall(r"^([\w-]+):.*((?:\n\t.*)+)", makefile, re.MULTILINE)
        return [recipe for target, recipe in rules if target in self.command.split()]

    def is_unchanged_since(self, commit: str) -> bool:
        """Compares the checkout, including uncommitted files. A commit that the checkout lacks counts as different."""
        old = read_suites(run_git("show", f"{commit}:tests/suites.toml")).get(self.name)
        paths = ["--", *self.watches, *ALWAYS_WATCHED]
        return (
            old is not None
            and self == old._replace(minutes=self.minutes, alone=self.alone, ci=self.ci)
            and self.list_recipes(run_git("show", f"{commit}:Makefile")) == self.list_recipes(read_makefile())
            and not run_git("diff", "--name-only", commit, *paths)
            and not run_git("ls-files", "--others", "--exclude-standard", *paths)
        )


def run_git(*arguments: str) -> str:
    """Returns the output, which is empty after an error. With a session of its own, Git is safe from Ctrl-C."""
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, start_new_session=True).stdout


def read_makefile() -> str:
    return (ROOT / "Makefile").read_text()


def read_suite(name: str, keys: dict[str, Any]) -> Suite:
    types: dict[str, Any] = {"command": str, "ci": str, "minutes": (int, float), "shards": int, "alone": bool}
    try:
        suite = Suite(name, **keys)
    except TypeError as error:
        raise ValueError(f"{name}: {str(error).removeprefix('Suite.__new__() ')}") from error
    if wrong := [key for key, value in keys.items() if not isinstance(value, types.get(key, list))]:
        raise ValueError(f"{name}.{wrong[0]} has the wrong type")
    return suite


def read_suites(text: str) -> dict[str, Suite]:
    try:
        return {name: read_suite(name, keys) for name, keys in tomllib.loads(text).items()}
    except ValueError as error:
        sys.exit(f"tests/suites.toml is invalid: {error}")


def list_mistakes(suites: dict[str, Suite]) -> Iterator[str]:
    files = run_git("grep", "--untracked", "--files-with-matches", "ignore", "--", "*.rs").splitlines()
    ignored = {test: file for file in files for test in IGNORED_TEST.findall((ROOT / file).read_text())}
    claimed = {test for suite in suites.values() for test in suite.ignored}
    yield from (f"The ignored test {test} in {ignored[test]} belongs to no suite" for test in ignored.keys() - claimed)
    yield from (f"No ignored test is named {test}" for test in claimed - ignored.keys())
    targets = set(re.findall(r"^(long-(?!ci:)[\w-]+|example-[\w-]+|[\w-]+-test):", read_makefile(), re.MULTILINE))
    words = {word for suite in suites.values() for word in suite.command.split()}
    yield from (f"No suite runs `make {target}`" for target in targets - words)
    for name, suite in suites.items():
        yield from (f"{name} watches {path}, which is missing" for path in suite.watches if not (ROOT / path).exists())
        yield from (f"{name} needs {need}, which is none of {list(NEEDS)}" for need in set(suite.needs) - set(NEEDS))
        if suite.ci not in ("", "static", "long"):
            yield f"{name} names an unknown stage of CI"
        if suite.minutes > SHARD_MINUTES_MAX * suite.shards:
            yield f"{name} needs more shards, so that each takes at most {SHARD_MINUTES_MAX} minutes"
