"""Sends one ROS 2 action goal per motion through rosbridge. Usage: arm.py URL GOALS.json"""

import json
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

from brigade import Failed, Job, Robot, run
from websocket import create_connection

SUCCEEDED = 4  # From action_msgs/msg/GoalStatus.
config = json.loads(Path(sys.argv[2]).read_text())


def call(**request: object) -> Any:
    with closing(create_connection(sys.argv[1])) as bridge:
        bridge.send(json.dumps({"id": "brigade", **request}))
        return json.loads(bridge.recv())


class Arm(Robot):
    def move(self, job: Job) -> None:
        name = "_".join(str(job.request[key]) for key in ("do", "recipe", "oven", "shelf", "slot") if key in job.request)
        reply = call(op="send_action_goal", action=config["action"], action_type=config["type"], args=config["goals"][name])
        if reply.get("status") != SUCCEEDED:
            raise Failed("GOAL_FAILED", str(reply))

    def stop(self) -> None:
        reply = call(op="call_service", service=config["stop"], type="std_srvs/srv/Trigger", args={}, timeout=5)
        if not (reply.get("result") and reply["values"]["success"]):
            raise Failed("NOT_STOPPED", str(reply))


run(Arm())
