"""Runs one node, and a cell without sensors and without `home`, which needs a person after a fault."""

import contextlib
import shlex
import socket
import subprocess
import sys
from pathlib import Path

from kitchen import request
from pages import wait_until

HOST = "127.0.0.1"
CELL = """kitchen = "plain"
brokers = ["mqtt://{broker}"]
device = [
    {{ id = "loader", kind = "robot.before_oven", lines = "{robot} loader" }},
    {{ id = "unloader", kind = "robot.after_oven", lines = "{robot} unloader" }},
    {ovens}
]
"""
OVEN = '{{ id = "{id}", kind = "oven", lanes = {lanes}, filled_by = ["loader"], emptied_by = ["unloader"] }}'
# No pizza burns, however slow the test is.
CONFIG = """kitchen = "plain"
node = 1
nodes = [{{ id = 1, peer = "{peer}", api = "{api}" }}]
data_dir = "{folder}/node"
access.mode = "open"
brokers = ["mqtt://{broker}"]
embedded_broker = "{broker}"

[[menu.recipes]]
id = "margherita"
title = "Margherita"
oven_program = "stone"
prep_ms = 200
transfer_ms = 200
bake_ms = 3000
finish_ms = 200
window_ms = 600000
stale_ms = 600000
"""


class PlainKitchen:
    def __init__(self, program, folder, **slots_by_oven):
        # The ports stay bound, also during a power cut, so that no other process gets one. The node can still listen,
        # because it sets SO_REUSEADDR too.
        self.holders = [socket.socket() for _ in range(3)]
        for holder in self.holders:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind((HOST, 0))
        api, peer, broker = (f"{HOST}:{holder.getsockname()[1]}" for holder in self.holders)
        self.url = f"http://{api}"
        self.folder = folder
        self.device_count = 2 + len(slots_by_oven)
        self.processes = []
        config = folder / "node.toml"
        config.write_text(CONFIG.format(api=api, peer=peer, broker=broker, folder=folder))
        cell = folder / "cell.toml"
        robot = shlex.join([sys.executable, str(Path(__file__).with_name("plain_robot.py"))])
        ovens = [OVEN.format(id=id, lanes=list(range(slots))) for id, slots in slots_by_oven.items()]
        cell.write_text(CELL.format(broker=broker, robot=robot, ovens=", ".join(ovens)))
        self.commands = [
            [program, "controller", "--config", config],
            [program, "robot", "--file", cell, "--state-dir", folder / "adapter"],
        ]

    def switch_on(self):
        self.processes = [subprocess.Popen(command, stdin=subprocess.DEVNULL) for command in self.commands]
        wait_until("all devices have connected", self.is_connected)

    def give_all_clear(self):
        def find_question():
            questions = self.get("incidents?open=true")["items"]
            return next((it for it in questions if it.get("devices") == ["loader", "unloader"]), None)

        answer = {"decision": "resolved", "actor": "test", "reason": "clear"}
        request(f"{self.url}/v1/incidents/{wait_until('both arms wait', find_question)['id']}/decision", answer, "POST")

    def switch_off(self):
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()

    def is_connected(self):
        with contextlib.suppress(OSError):
            return len(self.get("devices")["items"]) == self.device_count
        return False

    def get(self, path):
        return request(f"{self.url}/v1/{path}")

    def put(self, path, body):
        return request(f"{self.url}/v1/{path}", body, "PUT")

    def order_with_fault(self, order, robot, action, fault):
        """Orders a pizza, and returns once the robot has met the fault."""
        file = self.folder / f"{robot}.{action}"
        file.write_text(fault)
        self.put(f"orders/{order}", {"items": ["margherita"]})
        wait_until(f"{robot} begins to {action}", lambda: not file.exists())

    def wait_until_ready(self, order):
        wait_until(f"{order} is ready", lambda: self.get(f"orders/{order}")["status"] == "READY")
