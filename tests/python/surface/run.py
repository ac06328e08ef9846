"""Compares a program's surface with the frozen surface of every release, or freezes a new release.

    run.py check PROGRAM
    run.py freeze PROGRAM RELEASE COMMIT

A release's folder in tests/golden/surface has its facts, and its two OpenAPI documents. A fact is broken if the program
lacks it. A fact of the form `required X in Y` is a demand on users: it is a break if a release had Y without it.
"""

import gzip
import json
import re
import subprocess
import sys
from pathlib import Path

import openapi
from observe import observe

ROOT = Path(__file__).resolve().parents[3]
FROZEN = ROOT / "tests/golden/surface"
SERVERS = ["kitchen", "backend"]
SHOWN_MAX = 40
# The releases described these entries as any JSON value, although they took only recipes, their parts and settings.
CORRECTED = re.compile(r"request .*\.((recipes|dishes|sizes|options|settings)\.\*: accepts any|settings\.\*)")

# A label's language is now any code, so the program lists no values. Its tests of labels try the released ones.
LANGUAGES = re.compile(r".*(site\.language =|/label query:language =|ctl label --language) (en|de)")


def read_sources(commit=None):
    """Returns the Rust code of the program and its libraries, at a commit or in the working tree."""
    if commit is None:
        paths = [*ROOT.glob("src/**/*.rs"), *ROOT.glob("crates/*/src/**/*.rs")]
        return "\n".join(path.read_text(encoding="utf-8") for path in paths)
    command = ["git", "grep", "-h", "", commit, "--", "src/*.rs", "crates/*/src/*.rs"]
    return subprocess.check_output(command, cwd=ROOT, encoding="utf-8")


def combine(facts, documents):
    return facts | {fact for server in SERVERS for fact in openapi.list_facts(server, documents[server])}


def read_release(folder):
    documents = {server: json.loads(gzip.decompress((folder / f"{server}.json.gz").read_bytes())) for server in SERVERS}
    return combine(set((folder / "facts.txt").read_text().splitlines()), documents)


def find_breaks(old, new):
    removed = {fact for fact in old - new if not fact.startswith("required ") and not CORRECTED.fullmatch(fact)}
    removed = {fact for fact in removed if not LANGUAGES.fullmatch(fact)}
    demands = {fact for fact in new - old if fact.startswith("required ") and fact.split(" in ", 1)[1] in old}
    return removed | demands


def check(program):
    today = combine(*observe(program, read_sources()))
    first, second = (read_release(FROZEN / release) for release in ["0.1.0", "0.2.0"])
    # Where these two releases contradict each other, the second one counts (docs/operate/upgrades.md).
    superseded = set((FROZEN / "0.1.0/superseded.txt").read_text().splitlines()) & find_breaks(first, second)
    is_broken = False
    for folder in sorted(path for path in FROZEN.iterdir() if path.is_dir()):
        release = read_release(folder)
        breaks = sorted(find_breaks(release, today) - (superseded if folder.name == "0.1.0" else set()))
        print(
            f"Release {folder.name}: {len(breaks)} of {len(release)} facts are broken", *breaks[:SHOWN_MAX], sep="\n  "
        )
        is_broken |= bool(breaks)
    sys.exit("Programs that were written against a release would fail. Restore these facts." if is_broken else 0)


def freeze(program, release, commit):
    folder = FROZEN / release
    if folder.exists():
        sys.exit(f"{folder} exists. The surface of a release never changes.")
    facts, documents = observe(program, read_sources(commit))
    folder.mkdir(parents=True)
    (folder / "facts.txt").write_text("".join(f"{fact}\n" for fact in sorted(facts)))
    for server, document in documents.items():
        (folder / f"{server}.json.gz").write_bytes(gzip.compress(json.dumps(document).encode(), mtime=0))


if __name__ == "__main__":
    {"check": check, "freeze": freeze}[sys.argv[1]](*sys.argv[2:])
