"""Runs one stored program per action on a Universal Robots arm. Usage: arm.py HOST PORT ACTION"""

import os
import socket
import sys
import time

host, port, action = sys.argv[1:]
dashboard = socket.create_connection((host, int(port)), timeout=30).makefile("rw")
dashboard.readline()  # Skip the greeting.


def ask(command: str, *expected: str) -> str:
    print(command, file=dashboard, flush=True)
    reply = dashboard.readline()
    if not reply.startswith(expected):
        sys.exit(f"{command}: {reply or 'connection closed'}")
    return reply


def is_stopped() -> bool:
    time.sleep(0.05)
    # `running` would also be false for a paused program, which can move again.
    state = ask("programState", "STOPPED", "PLAYING", "PAUSED")
    if action != "stop":
        ask("safetystatus", "Safetystatus: NORMAL", "Safetystatus: REDUCED")
    return state.startswith("STOPPED")


if action == "stop":
    ask("stop", "Stopped")
else:
    parameters = [os.environ.get(f"DEVICE_{name}") for name in ("RECIPE", "OVEN", "SHELF", "SLOT")]
    program = f"{'_'.join(filter(None, [action, *parameters]))}.urp"
    ask(f"load {program}", "Loading program")
    # Until the new program is loaded, `play` would start the previous one.
    while os.path.basename(ask("programState", "STOPPED").split()[-1]) != program:
        time.sleep(0.05)
    ask("play", "Starting program")
    while is_stopped():  # The reply can arrive before the program starts.
        pass
while not is_stopped():
    pass
