"""programs.py PATH...: checks that installed programs work outside the checkout.

Each PATH is a Debian package, a tarball, or a program such as the one that `cargo install` has built.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PATIENCE_S = 120
ANY_PORTS = ["--api-port=0", "--peer-port=0", "--mqtt-port=0"]


def unpack(path, folder):
    """Returns the program in a package or a tarball."""
    if path.suffix == ".deb":
        subprocess.run(["dpkg-deb", "--extract", path, folder], check=True)
    elif ".tar" in path.name:
        subprocess.run(["tar", "--directory", folder, "--extract", "--file", path], check=True)
    else:
        return path
    assert "librocksdb-sys" in next(folder.rglob("THIRD-PARTY-LICENSES.txt")).read_text(), f"{path} lacks licences"
    return next(found for found in folder.rglob("brigade") if found.is_file())


def build_environment(home):
    return {"HOME": str(home), "BRIGADE_DIR": str(home / "node"), "PATH": os.defpath}


def run_until(words, text, home):
    """Runs a command until it prints `text`. It must then stop cleanly."""
    log, limit = home / "log", time.monotonic() + PATIENCE_S
    environment = build_environment(home)
    with log.open("w") as file, subprocess.Popen(words, cwd=home, env=environment, stdout=file, stderr=file) as process:
        while text not in log.read_text() and process.poll() is None and time.monotonic() < limit:
            time.sleep(0.1)
        process.terminate()
    assert text in log.read_text() and process.returncode == 0, log.read_text()


def cook_through_killed_leader(program, home):
    """Ignores the exit code, because a burnt pizza fails the demo, and one can burn on a busy machine."""
    words = [program, "demo", "--random-ports", "--orders=3", "--pizzas=2", "--kill-leader-times=1", "--exit", "--json"]
    demo = subprocess.run(words, cwd=home, env=build_environment(home), capture_output=True, text=True)
    assert demo.stdout.endswith("}\n"), demo.stdout + demo.stderr
    report = json.loads(demo.stdout.splitlines()[-1])
    assert report["completed"] == 3 and report["pizzas_delivered"] == 6 and report["failovers"] > 0, report
    assert not any(report[key] for key in ("lost", "made_twice", "unfit_handed_out", "invariants_broken")), report


def main(paths):
    for path in paths:
        with tempfile.TemporaryDirectory() as folder:
            home = Path(folder)
            program = unpack(Path(path).absolute(), home)
            run_until([program, "demo", "--random-ports"], "http://127.0.0.1:", home)
            cook_through_killed_leader(program, home)
            run_until([program, "init", "main-street", "--address=127.0.0.1", *ANY_PORTS], "in the foreground", home)
            print(f"{Path(path).name}: `brigade demo` cooks through a killed leader, and `brigade init` works")


if __name__ == "__main__":
    main(sys.argv[1:])
