"""Implements the JSON lines protocol of `brigade robot --lines`. A stop must never be confirmed while an action could still move the machine."""

import json
import math
import os
import select
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from typing import TextIO

from .devices import Camera, Device, Oven, Robot
from .job import Failed, Job, Message, Stopped
from .optional import require_declared, run_optional
from .pipes import send_report
from .watchdog import Watchdog

STATUS_SECONDS = 0.2
# Keeps the message of any exception within the adapter's line limit.
DETAIL_MAX = 500


def run(device: Device) -> None:
    """Serves requests until standard input ends, and then stops the device if it is a robot. Call this from the main thread."""
    output = os.fdopen(os.dup(1), "w")
    # Send other output to the log, even if it comes from a C library.
    os.dup2(2, 1)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    Server(device, output).serve(read_lines())


def read_lines() -> Iterator[bytes]:
    """Yields lines from standard input. Polls with a timeout, because Python would not handle a signal that arrives just before a blocking read."""
    with open(0, "rb", buffering=0, closefd=False) as stdin:
        while True:
            if select.select([stdin], [], [], 0.1)[0]:
                if not (line := stdin.readline()):
                    return
                yield line


def refuse_false(result: object) -> None:
    """Many robot libraries return False instead of raising an exception."""
    if result is False:
        raise Failed("NOT_DONE", "the method returned False")


class Server:
    def __init__(self, device: Device, output: TextIO) -> None:
        self.device, self.output = device, output
        self.jobs: dict[Job, threading.Thread] = {}
        # Also held while reading sensors, so that a stale reading is never sent after a response.
        self.lock = threading.RLock()
        halt = device.stop if isinstance(device, Robot) else lambda: None
        self.watchdog = Watchdog(lambda: refuse_false(self.end_jobs(list(self.jobs), halt)), self.send)

    def serve(self, requests: Iterator[bytes]) -> None:
        try:
            require_declared(self.device)
            self.send_status()
            self.send({"telem": {}})  # An oven stays in STARTUP until its first message.
            threading.Thread(target=self.watch_status, daemon=True).start()
            if isinstance(self.device, Robot):
                self.watchdog.start_threads()
            for line in requests:
                self.dispatch(json.loads(line))
        finally:
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            if isinstance(self.device, Robot):
                with self.watchdog.motion_lock:
                    self.end_jobs(list(self.jobs), self.device.stop)

    def dispatch(self, request: Message) -> None:
        if "hold" in request:
            if not request["hold"]:
                self.watchdog.enforce_limits()  # Stop an overdue motion before it can resume.
            self.device.hold(request["hold"])
        elif request.get("do") in ("stop", "heat_off"):
            self.answer(Job(request, self.send))
        elif "do" in request:
            job: Job = Job(request, lambda message: send_report(job, message, self.output, self.lock))
            if isinstance(self.device, Robot) and request.get("max_ms") is not None:
                job.deadline = time.monotonic() + request["max_ms"] / 1000
            with self.watchdog.motion_lock:
                if self.watchdog.enforce_limits():
                    if isinstance(self.device, Robot):
                        self.watchdog.watch_job(job)
                    self.jobs = {other: thread for other, thread in self.jobs.items() if thread.is_alive()}
                    self.jobs[job] = threading.Thread(target=self.answer, args=[job], daemon=True)
                    self.jobs[job].start()
                    return
            self.send({"job": job.id, "failed": "NOT_STOPPED", "detail": "an earlier action exceeded max_ms, and stop fails"})

    def answer(self, job: Job) -> None:
        try:
            job.sleep(0)
            result = self.perform(job)
        except Stopped:
            return
        except Failed as error:
            result = {"failed": error.code, "detail": str(error.detail)[:DETAIL_MAX], "holds": error.holds}
        except Exception as error:
            traceback.print_exc()
            result = {"failed": "EXCEPTION", "detail": repr(error)[:DETAIL_MAX]}
        if self.watchdog.claim_answer(job, "done" in result):
            self.send({"job": job.id, **result})

    def perform(self, job: Job) -> Message:
        match self.device, job.action:
            case Robot(), "stop":
                self.watchdog.stop_robot()
            case Robot() as robot, "home":
                refuse_false(run_optional(robot, job))
                return {"done": True, "clear": True}
            case _, "selftest":
                refuse_false(run_optional(self.device, job))
            case Oven() as oven, "heat_off":
                bakes = [bake for bake in self.jobs if bake.action == "bake" and bake.lane == job.lane]
                refuse_false(self.end_jobs(bakes, lambda: oven.heat_off(job.lane)))
            case Camera() as camera, "inspect":
                verdict = camera.inspect(job)
                return {"done": True, "verdict": verdict, **({"photo": job.photo} if job.photo else {})}
            case Oven(), "set_program":
                refuse_false(getattr(self.device, job.action)(job.program))
            case (Robot(), "prep" | "load" | "unload" | "finish" | "shelve" | "discard") | (Oven(), "bake"):
                refuse_false(getattr(self.device, job.action)(job))
            case _:
                raise Failed("UNSUPPORTED", f"{type(self.device).__name__} can't {job.action}: check --kind")
        if job.celsius is None or not math.isfinite(job.celsius):
            return {"done": True}
        return {"done": True, "temp_dc": round(job.celsius * 10)}

    def end_jobs(self, jobs: list[Job], halt: Callable[[], object]) -> object:
        """Halts again after all jobs have returned, because a job can start another motion right after a halt. The adapter enforces the timeout."""
        for job in jobs:
            job.stopped.set()
        for job in jobs:
            while self.jobs[job].is_alive():
                halt()
                self.jobs[job].join(0.1)
        return halt()

    def watch_status(self) -> None:
        try:
            while True:
                time.sleep(STATUS_SECONDS)
                self.send_status()
        except Exception:
            traceback.print_exc()
            os.kill(os.getpid(), signal.SIGTERM)

    def send_status(self) -> None:
        with self.lock:
            if status := self.device.status():
                self.send(dict(status))

    def send(self, message: Message) -> None:
        with self.lock:
            print(json.dumps(message), file=self.output, flush=True)
