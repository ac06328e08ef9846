"""Runs a single-replica kitchen for each test. Its recipe is quick, but has generous deadlines, so no pizza burns on a slow machine."""

import os
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

from brigade import Kitchen

PROGRAM, ROOT = os.environ["PROGRAM"], Path(__file__).resolve().parents[3]
TIMEOUT = 90
# Outgoing connections come from 127.0.0.1, so they can't take a port that a test has chosen on this address.
HOST = "127.0.0.2"
KINDS = {"robot1": "robot.before_oven", "oven1": "oven", "robot2": "robot.after_oven"}
NODE = """
kitchen = "k1"
node = 1
data_dir = "{dir}/data"
brokers = ["mqtt://{broker}"]
embedded_broker = "{broker}"
nodes = [{{ id = 1, peer = "{peer}", api = "{api}" }}]
access.mode = "open"
settings.guarded_cell = true
[[menu.recipes]]
id = "margherita"
title = "Margherita"
oven_program = "stone"
prep_ms = 200
transfer_ms = 200
bake_ms = 500
finish_ms = 200
window_ms = 600000
stale_ms = 600000
gates.prep = "{gate}"
"""
used_ports = set()


class Case(unittest.TestCase):
    """Stops each test's processes afterwards, and prints their log if the test failed."""

    def run(self, result):
        with tempfile.TemporaryDirectory() as directory, open(f"{directory}/log", "a") as self.log:
            self.dir, problems = Path(directory), len(result.errors + result.failures)
            super().run(result)
            if len(result.errors + result.failures) > problems:
                print(self.read_log())

    def read_log(self):
        return (self.dir / "log").read_text()

    def start(self, *command, **options):
        process = subprocess.Popen(command, **{"cwd": ROOT, "stdout": self.log, "stderr": self.log, "text": True, **options})
        self.addCleanup(end_process, process)
        return process

    def serve(self, server):
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def write_config(self, gate="none"):
        api, peer, broker = (f"{HOST}:{find_port()}" for _ in range(3))
        (self.dir / "node.toml").write_text(NODE.format(dir=self.dir, api=api, peer=peer, broker=broker, gate=gate))
        self.url, self.broker = f"http://{api}", f"mqtt://{broker}"
        return self.dir / "node.toml"

    def open_kitchen(self, *simulated, gate="none"):
        self.start(PROGRAM, "controller", "--config", self.write_config(gate))
        self.kitchen = Kitchen(self.url, timeout=TIMEOUT)
        wait_until(lambda: self.get("recipes")["items"])
        if simulated:
            devices = "".join(f'[[device]]\nid = "{id}"\nkind = "{KINDS[id]}"\n' for id in simulated)
            (self.dir / "line.toml").write_text(f'kitchen = "k1"\nbrokers = ["{self.broker}"]\nspeed_pct = 10000\n{devices}')
            self.start(PROGRAM, "device", "--line", self.dir / "line.toml")
            wait_until(lambda: all(self.find_device(id).get("up") for id in simulated))

    def start_adapter(self, *arguments, **options):
        return self.start(PROGRAM, "robot", "--broker", self.broker, "--state-dir", self.dir / "state", *arguments, **options)

    def connect(self, kind, *arguments):
        """Connects a device alongside the simulated devices, using `kind` as its ID."""
        adapter = self.start_adapter("--kind", kind, "--kitchen", "k1", "--simulated", *arguments)
        wait_until(lambda: self.find_device(kind).get("up"))
        return adapter

    def get(self, path):
        return self.kitchen.request("GET", f"/v1/{path}")

    def find_device(self, id):
        return next((device for device in self.get("devices")["items"] if device["id"] == id), {})

    def order(self):
        return self.kitchen.place_order("table-1", ["margherita"])

    def cook(self):
        self.assertEqual(self.kitchen.wait_for_order(self.order()["id"], TIMEOUT)["status"], "READY")

    def read_history(self, section, field):
        return [entry[field] for pizza in self.get("orders/table-1/history")["pizzas"] for entry in pizza[section]]

    def wait_for_outcome(self, word):
        wait_until(lambda: any(word in outcome for outcome in self.read_history("attempts", "outcome")))


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (value := condition()):
        assert time.monotonic() < deadline, f"the condition is still false after {TIMEOUT} s"
        time.sleep(0.05)
    return value


def find_port():
    with socket.create_server((HOST, 0)) as server:
        port = server.getsockname()[1]
    if port in used_ports:
        return find_port()
    used_ports.add(port)
    return port


def end_process(process):
    process.terminate()
    try:
        process.wait(20)
    finally:
        process.kill()


def wait_for_port(port):
    def is_open():
        with socket.socket() as probe:
            return probe.connect_ex((HOST, port)) == 0

    wait_until(is_open)
