"""Runs a demo in which leaders are killed, and keeps its history for draw.py.

Usage: record.py BRIGADE DIRECTORY
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

DEMO = "demo --random-ports --orders 7 --speed 20 --kill-leader-every 16 --exit --json"


def record_kills(lines):
    """Yields a history record for each kill that the demo announces. The demo's own history does not include kills."""
    for line in lines:
        if found := re.match(r"Killed node (\d+)", line):
            now_ms = time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000
            yield json.dumps({"t_ms": now_ms, "fault": "kill", "nodes": [int(found[1])]}) + "\n"
        sys.stderr.write(line)


def record_demo(program, output):
    with tempfile.TemporaryDirectory() as scratch, open(output / "result.json", "w") as result:
        replicas, site = Path(scratch, "replicas.jsonl"), Path(scratch, "site")
        command, environment = [program, *DEMO.split(), "--keep", site], os.environ | {"BRIGADE_HISTORY": str(replicas)}
        with subprocess.Popen(command, env=environment, stdout=result, stderr=subprocess.PIPE, text=True) as demo:
            kills = "".join(record_kills(demo.stderr))
        if demo.returncode != 0:
            sys.exit("The demo failed, so no history was recorded")
        (output / "history.jsonl").write_text(kills + replicas.read_text() + (site / "record.jsonl").read_text())


if __name__ == "__main__":
    os.makedirs(sys.argv[2], exist_ok=True)
    record_demo(sys.argv[1], Path(sys.argv[2]))
