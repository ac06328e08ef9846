"""Runs one stored program per action on a Universal Robots arm. Usage: arm.py HOST PORT ACTION"""

import json
import math
import os
import signal
import socket
import struct
import sys
import time
from typing import NoReturn, TextIO

# The actual joint angles and the digital outputs, in a packet of the real-time interface.
STATE = struct.Struct(">252x6d744xd")
OUTPUT_COUNT = 18
TOLERANCE_DEGREES = 1
host, port, action = sys.argv[1:]


def fail(reason: str, detail: str) -> NoReturn:
    print(json.dumps({"failed": reason, "detail": detail}))
    sys.exit(1)


def connect_dashboard() -> TextIO:
    dashboard = socket.create_connection((host, int(port)), timeout=30).makefile("rw")
    dashboard.readline()  # Skip the greeting.
    return dashboard


def ask(dashboard: TextIO, command: str, *expected: str) -> str:
    print(command, file=dashboard, flush=True)
    reply = dashboard.readline()
    if not reply.startswith(expected):
        sys.exit(f"{command}: {reply or 'connection closed'}")
    return reply


def is_stopped(dashboard: TextIO, checks_safety: bool = True) -> bool:
    time.sleep(0.05)
    # `running` would also be false for a paused program, which can move again.
    state = ask(dashboard, "programState", "STOPPED", "PLAYING", "PAUSED")
    if checks_safety:
        ask(dashboard, "safetystatus", "Safetystatus: NORMAL", "Safetystatus: REDUCED")
    return state.startswith("STOPPED")


def stop_arm() -> None:
    dashboard = connect_dashboard()
    # In Local mode, the server refuses even `stop`. That is harmless if no program runs.
    if not ask(dashboard, "stop", "").startswith("Stopped") and not is_stopped(dashboard, checks_safety=False):
        sys.exit("stop: the arm has refused; switch it to Remote Control")
    while not is_stopped(dashboard, checks_safety=False):
        pass


def play_program() -> None:
    names = ["RECIPE"] if action in ("prep", "finish") else ["OVEN", "SHELF", "SLOT"]
    parameters = [os.environ.get(f"DEVICE_{name}") for name in names]
    program = f"{'_'.join(filter(None, [action, *parameters]))}.urp"
    dashboard = connect_dashboard()
    ask(dashboard, f"load {program}", "Loading program")
    # Until the new program is loaded, `play` would start the previous one.
    while os.path.basename(ask(dashboard, "programState", "STOPPED").split()[-1]) != program:
        time.sleep(0.05)
    ask(dashboard, "play", "Starting program")
    while is_stopped(dashboard):  # The reply can arrive before the program starts.
        pass
    while not is_stopped(dashboard):
        pass


def read_state() -> tuple[list[float], int]:
    with socket.create_connection((host, int(os.environ.get("UR_STATE_PORT", 30013))), timeout=5) as state:
        *angles, outputs = STATE.unpack(state.makefile("rb").read(STATE.size))
    return angles, int(outputs)


def read_end_marker() -> bool:
    output = os.environ.get("UR_DONE_OUTPUT", "")
    if output not in map(str, range(OUTPUT_COUNT)):
        fail("NO_DONE_OUTPUT", "set UR_DONE_OUTPUT to the digital output that each program inverts last, from 0 to 17")
    return bool(read_state()[1] >> int(output) & 1)


def is_at_home() -> bool:
    home = os.environ.get("UR_HOME") or sys.exit("home: set UR_HOME to six joint angles in degrees")
    pairs = zip(read_state()[0], home.split(","), strict=True)
    return all(abs(math.degrees(actual) - float(wanted)) <= TOLERANCE_DEGREES for actual, wanted in pairs)


def end_overdue_action(*_: object) -> None:
    stop_arm()
    fail("WATCHDOG", "the program did not end in time")


if action == "stop":
    stop_arm()
    sys.exit()
signal.signal(signal.SIGALRM, end_overdue_action)
signal.setitimer(signal.ITIMER_REAL, int(os.environ.get("DEVICE_MAX_MS", 0)) / 1000)
if action == "home":
    if not is_at_home():
        play_program()
    if not is_at_home():
        fail("NOT_CLEAR", "the arm is not at UR_HOME")
    print('{"clear": true}')
else:
    # The Dashboard server does not say why a program has ended. A marker that is merely set could be left from the last one.
    marker = read_end_marker()
    play_program()
    if read_end_marker() == marker:
        fail("UNFINISHED", "the program has ended without inverting UR_DONE_OUTPUT, so someone may have stopped it")
