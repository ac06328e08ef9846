"""A robot without sensors and without `home`, for `brigade robot --lines`. Every action succeeds at once.
While that file is empty, the action waits.

Usage: plain_robot.py NAME. A file NAME.ACTION in the working directory makes that action `jam` or `hang`, once.
While that file is empty, the action waits.
"""

import json
import sys
import time
from pathlib import Path

print(json.dumps({"mode": "AUTOMATIC"}), flush=True)
for request in map(json.loads, sys.stdin):
    if "do" not in request:
        continue
    fault = Path(f"{sys.argv[1]}.{request['do']}")
    if not fault.exists():
        print(json.dumps({"job": request["job"], "done": True}), flush=True)
        continue
    while not (kind := fault.read_text()):
        time.sleep(0.05)
    if kind == "jam":
        print(json.dumps({"job": request["job"], "failed": "JAMMED"}), flush=True)
    fault.unlink()
