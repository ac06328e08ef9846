"""Connects one arm to `brigade robot --home --lines`. It knows nothing of the other arm.

Usage: arm.py SOCKET NAME
"""

import sys
import time

from brigade import Failed, Job, Robot, Status, run
from layout import ABOVE_RAILS_Z, APPROACH_Y, BELOW_RAILS_Z, HOMES, SLOT, Pose, is_facing_oven, is_home
from link import Link

POLL_SECONDS = 0.03
SWING_SECONDS = 1.8
SLIDE_SECONDS = 1.5
LIFT_SECONDS = 0.5


class Arm(Robot):
    def __init__(self, link: Link) -> None:
        self.link = link

    def status(self) -> Status:
        state = self.link.read_arm()
        return {
            "mode": "INTERVENED" if state.has_protective_stop else "AUTOMATIC",
            "paused": state.is_paused,
            "occupied": [0] if self.link.has_pizza() else [],
            # The arms also share the space in front of the oven, so being outside the oven is not enough.
            "clear": is_home(self.link.name, state.pose) and not state.is_busy,
        }

    def hold(self, is_held: bool) -> None:
        self.link.send("pause", is_held)

    def stop(self) -> None:
        """Brakes, and leaves the arm wherever it is."""
        self.link.send("stop")
        while self.link.read_arm().is_busy:
            time.sleep(POLL_SECONDS)

    def home(self, job: Job) -> None:
        """Backs out at the present height, so that the peel neither lifts a pizza nor sets one down."""
        pose = self.link.read_arm().pose
        if is_facing_oven(pose):
            self.move_to(job, pose._replace(y=APPROACH_Y), SLIDE_SECONDS)
        self.move_to(job, HOMES[self.link.name], SWING_SECONDS)

    def prep(self, job: Job) -> None:
        job.sleep(job.seconds)
        self.link.send("dispense")
        self.check_peel(should_hold=True)

    def load(self, job: Job) -> None:
        self.enter_slot(job, ABOVE_RAILS_Z, BELOW_RAILS_Z)
        self.check_peel(should_hold=False)
        job.report_moved()
        self.home(job)

    def unload(self, job: Job) -> None:
        self.enter_slot(job, BELOW_RAILS_Z, ABOVE_RAILS_Z)
        self.check_peel(should_hold=True)
        job.report_moved()
        self.home(job)

    def finish(self, job: Job) -> None:
        self.check_peel(should_hold=True)
        job.sleep(job.seconds)
        self.link.send("pack")
        self.check_peel(should_hold=False)

    def discard(self, job: Job) -> None:
        if job.oven:
            self.enter_slot(job, BELOW_RAILS_Z, ABOVE_RAILS_Z)
            self.home(job)
        self.link.send("discard")
        self.check_peel(should_hold=False)

    def enter_slot(self, job: Job, first_z: float, last_z: float) -> None:
        self.move_to(job, Pose(SLOT.x, APPROACH_Y, first_z), SWING_SECONDS)
        self.move_to(job, Pose(SLOT.x, SLOT.y, first_z), SLIDE_SECONDS)
        self.move_to(job, Pose(SLOT.x, SLOT.y, last_z), LIFT_SECONDS)

    def move_to(self, job: Job, pose: Pose, seconds: float) -> None:
        # `sleep` raises once the job is stopped. A stopped job must neither start a motion nor count one as done.
        job.sleep(0)
        self.link.send("move", pose, seconds)
        while (state := self.link.read_arm()).is_busy:
            job.sleep(POLL_SECONDS)
        job.sleep(0)
        if not state.has_arrived:
            raise Failed("PROTECTIVE_STOP", holds=self.link.has_pizza())

    def check_peel(self, should_hold: bool) -> None:
        if self.link.has_pizza() != should_hold:
            raise Failed("PEEL_EMPTY" if should_hold else "PEEL_OCCUPIED", holds=not should_hold)


if __name__ == "__main__":
    run(Arm(Link(sys.argv[1], sys.argv[2])))
