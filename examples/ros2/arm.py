"""Sends one ROS 2 action goal per motion through rosbridge. Usage: arm.py URL GOALS.json"""

import json
import sys
import time
from contextlib import closing
from pathlib import Path
from typing import Any

from brigade import Failed, Job, Robot, run
from websocket import create_connection

SUCCEEDED = 4  # From action_msgs/msg/GoalStatus.
config = json.loads(Path(sys.argv[2]).read_text())


def call(job: Job | None = None, **request: Any) -> Any:
    with closing(create_connection(sys.argv[1])) as bridge:
        if job:
            job.sleep(0)  # Connecting may have taken long.
            if field := config.get("limit_field"):
                request["args"] = request["args"] | {field: max(1, int((job.deadline - time.monotonic()) * 1000))}
        bridge.send(json.dumps({"id": "brigade", **request}))
        return json.loads(bridge.recv())


def is_at_home() -> bool:
    reply = call(op="call_service", service=config["at_home"], type="std_srvs/srv/Trigger", args={}, timeout=5)
    if not reply.get("result"):
        raise Failed("NO_POSITION", str(reply))
    return bool(reply["values"]["success"])


class Arm(Robot):
    def move(self, job: Job) -> None:
        keys = ("do", "recipe") if job.action in ("prep", "finish") else ("do", "oven", "shelf", "slot")
        name = "_".join(str(job.request[key]) for key in keys if key in job.request)
        goal = config["goals"][name]
        reply = call(job, op="send_action_goal", action=config["action"], action_type=config["type"], args=goal)
        if reply.get("status") != SUCCEEDED:
            raise Failed("GOAL_FAILED", str(reply))

    def home(self, job: Job) -> None:
        if not is_at_home():
            self.move(job)
        if not is_at_home():
            raise Failed("NOT_CLEAR", "the goal succeeded, but the arm is not at home")

    def stop(self) -> None:
        reply = call(op="call_service", service=config["stop"], type="std_srvs/srv/Trigger", args={}, timeout=5)
        if not (reply.get("result") and reply["values"]["success"]):
            raise Failed("NOT_STOPPED", str(reply))


run(Arm())
