"""Handles the pipes that a frozen adapter no longer reads. A full pipe must never keep a robot from stopping."""

import json
import os
import select
import stat
import threading
import time
from contextlib import suppress
from typing import TextIO

from .job import Job, Message, Stopped

LOG = 2
PIPE_BYTES = 65536
WAIT_SECONDS = 0.02


def send_report(job: Job, message: Message, output: TextIO, lock: "threading.RLock") -> None:
    """Gives up at the job's deadline, because the action may hold a lock that `stop` needs."""
    while not try_write(json.dumps(message), output, lock):
        if time.monotonic() >= job.deadline:
            raise Stopped


def try_write(line: str, output: TextIO, lock: "threading.RLock") -> bool:
    """Writes a short line, unless that would block. All writers of `output` must hold `lock`."""
    if not has_room(output.fileno(), WAIT_SECONDS) or not lock.acquire(timeout=WAIT_SECONDS):
        return False
    try:
        if not has_room(output.fileno(), 0):
            return False
        print(line, file=output, flush=True)
        return True
    finally:
        lock.release()


def unblock_log() -> None:
    """Discards unread log output if its pipe is full, which releases all blocked writers. Works only on Linux."""
    with suppress(OSError):
        if stat.S_ISFIFO(os.fstat(LOG).st_mode) and not has_room(LOG, 0):
            reader = os.open(f"/proc/self/fd/{LOG}", os.O_RDONLY | os.O_NONBLOCK)
            try:
                os.read(reader, PIPE_BYTES)
            finally:
                os.close(reader)


def has_room(descriptor: int, timeout_seconds: float) -> bool:
    return bool(select.select([], [descriptor], [], timeout_seconds)[1])
