"""Stops a robot at a job's `max_ms`. It must never wait for the adapter, or report a job while the robot may move."""

import math
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress

from .job import Job, Message
from .pipes import unblock_log

POLL_SECONDS = 0.02
RETRY_SECONDS = 0.1


class Watchdog:
    """Watches each job until it succeeds or the robot has stopped. After a failure, the robot may still be moving.

    `halt` ends all jobs, and raises an exception unless the robot is at rest. `send` may block.
    """

    def __init__(self, halt: Callable[[], None], send: Callable[[Message], None]) -> None:
        self._halt = halt
        self._send = send
        self._watched: set[Job] = set()
        self._unanswered: set[Job] = set()
        self._jobs_lock = threading.Lock()
        # Keeps stops from overlapping, and from hitting a job that starts later.
        self.motion_lock = threading.RLock()
        self._last_error = ""

    def start_threads(self) -> None:
        for target in (self._watch_limits, self._watch_log):
            threading.Thread(target=target, daemon=True).start()

    def watch_job(self, job: Job) -> None:
        with self._jobs_lock:
            self._watched.add(job)
            self._unanswered.add(job)

    def claim_answer(self, job: Job, is_success: bool) -> bool:
        """Returns whether the job's own result may be sent."""
        with self._jobs_lock:
            if job.stopped.is_set() or is_overdue(job):
                return False
            self._unanswered.discard(job)
            if is_success:
                self._watched.discard(job)
            return True

    def stop_robot(self) -> set[Job]:
        """Returns the interrupted jobs."""
        with self.motion_lock:
            self._halt()
            with self._jobs_lock:
                interrupted = self._unanswered
                self._unanswered = set()
                self._watched.clear()
            self._last_error = ""
            return interrupted

    def enforce_limits(self) -> bool:
        """Stops the robot if a job is overdue. Returns False if that stop fails."""
        with self.motion_lock:
            if not self._expire_jobs():
                return True
            try:
                interrupted = self.stop_robot()
            except Exception as error:
                self._log_error(error)
                return False
        threading.Thread(target=self._report_jobs, args=[interrupted], daemon=True).start()
        return True

    def _expire_jobs(self) -> bool:
        """Returns whether a job is overdue. That ends the time of all jobs, because `stop` halts all lanes."""
        with self._jobs_lock:
            if not any(map(is_overdue, self._watched)):
                return False
            for job in self._watched:
                job.deadline = -math.inf
            return True

    def _report_jobs(self, jobs: set[Job]) -> None:
        for job in jobs:
            self._send({"job": job.id, "failed": "WATCHDOG", "detail": "stopped, because an action exceeded max_ms"})

    def _log_error(self, error: BaseException) -> None:
        if repr(error) != self._last_error:
            self._last_error = repr(error)
            with suppress(OSError):
                print(f"The watchdog can't stop the robot, and keeps trying: {error!r}", file=sys.stderr)

    def _watch_limits(self) -> None:
        while True:
            try:
                time.sleep(POLL_SECONDS if self.enforce_limits() else RETRY_SECONDS)
            except BaseException as error:  # For example, `stop` has called `sys.exit`.
                self._log_error(error)
                time.sleep(RETRY_SECONDS)

    def _watch_log(self) -> None:
        """`stop` may print, or need a lock that a printing thread holds."""
        while True:
            time.sleep(POLL_SECONDS)
            if self._expire_jobs():
                unblock_log()


def is_overdue(job: Job) -> bool:
    return time.monotonic() >= job.deadline
