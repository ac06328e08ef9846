"""A kitchen of one node, with two arms and an oven. Each machine has its own adapter, and all use one interface."""

import json
import os
import shlex
import socket
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from brigade import Kitchen
from machine import Machine

PATIENCE_S = 60
MOTION_LIMIT_S = 8
BAKE_S = 4
WINDOW_S = 8
NODE = """kitchen = "k1"
node = 1
nodes = [{{ id = 1, peer = "{peer}", api = "{api}" }}]
data_dir = "node"
access.mode = "open"
brokers = ["mqtt://{broker}"]
embedded_broker = "{broker}"
[[menu.recipes]]
id = "margherita"
title = "Margherita"
oven_program = "stone"
prep_ms = 300
transfer_ms = 300
finish_ms = 300
bake_ms = {bake_s}000
window_ms = {window_s}000
stale_ms = 600000
"""
DEVICES = {
    "arm1": f"kind = 'robot.before_oven'\nmax_ms = {{ prep = {MOTION_LIMIT_S}000 }}",
    "arm2": "kind = 'robot.after_oven'",
    "oven": "kind = 'oven'\nlanes = [0, 1]",
}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(self.server.machine.read_status())

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        machine = self.server.machine
        # The manual asks every server to keep an arm's time limit itself.
        limit = threading.Timer(request.get("max_ms", 0) / 1000, machine.halt)
        if machine.name != "oven":
            limit.start()
        machine.perform(request["do"], request.get("slot"))
        limit.cancel()
        self.respond({"done": True})

    def respond(self, message):
        with suppress(OSError):
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(message).encode())

    def log_message(self, *_):
        pass


def wait_until(what, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.02)
    return value


class Cell(ExitStack):
    def open(self, program, form):
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.log = self.enter_context((self.folder / "log").open("w"))
        self.machines = {name: Machine(self.folder, name) for name in DEVICES}
        peer, api, broker = (self.reserve_address() for _ in range(3))
        config = NODE.format(peer=peer, api=api, broker=broker, bake_s=BAKE_S, window_s=WINDOW_S)
        (self.folder / "node.toml").write_text(config)
        self.processes = {"node": self.start(program, "controller", "--config", "node.toml")}
        self.kitchen = Kitchen(f"http://{api}", timeout=PATIENCE_S)
        for name, keys in DEVICES.items():
            head = f"kitchen = 'k1'\nbrokers = ['mqtt://{broker}']\n[[device]]\nid = '{name}'"
            (self.folder / f"{name}.toml").write_text(f"{head}\n{keys}\n{self.describe_form(name, form)}")
            self.processes[name] = self.start(program, "robot", "--file", f"{name}.toml", "--state-dir", "state")
        self.give_all_clear()

    def reserve_address(self):
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{holder.getsockname()[1]}"

    def start(self, *command):
        streams = {"stdin": subprocess.DEVNULL, "stdout": self.log, "stderr": self.log}
        variables = os.environ | {"HOME": str(self.folder)}
        process = self.enter_context(subprocess.Popen(command, cwd=self.folder, env=variables, **streams))
        self.callback(process.kill)
        return process

    def describe_form(self, name, form):
        program = shlex.join([sys.executable, "-B", "-S", str(Path(__file__).with_name("machine.py")), name])
        if form == "exec":
            return f"exec = {json.dumps(program)}\nstatus = {json.dumps(program + ' status')}"
        if form == "lines":
            return f"lines = {json.dumps(program + ' lines')}"
        server = self.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        server.machine = self.machines[name]
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.callback(server.shutdown)
        return f"http = 'http://127.0.0.1:{server.server_port}'"

    def get(self, path):
        return self.kitchen.request("GET", f"/v1/{path}")

    def post(self, path, **body):
        return self.kitchen.request("POST", f"/v1/{path}", body)

    def list_questions(self):
        return self.get("incidents?open=true")["items"]

    def give_all_clear(self):
        def find_question():
            return next((it for it in self.list_questions() if it.get("devices") == ["arm1", "arm2"]), None)

        question = wait_until("the question about both arms", find_question)
        self.post(f"incidents/{question['id']}/decision", decision="resolved", actor="test", reason="clear")
        wait_until("the devices", lambda: sum(it["up"] for it in self.get("devices")["items"]) == len(DEVICES))

    def order(self):
        wait_until("the menu", lambda: self.get("recipes")["items"])
        self.kitchen.place_order("one", ["margherita"])

    def wait_until_active(self, name):
        """Returns the time at which the machine was seen moving or heating."""
        wait_until(f"the start of {name}", self.machines[name].active.exists)
        return time.time()

    def wait_for_halt(self, name):
        """Returns the time of the halt, from the machine's own record."""
        wait_until(f"the halt of {name}", self.machines[name].halted.exists)
        return self.machines[name].halted.stat().st_mtime
