"""Runs `brigade-robot` on a terminal of its own, with one machine and without a kitchen."""

import fcntl
import json
import os
import pty
import select
import shlex
import socket
import subprocess
import sys
import threading
import time
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from machine import Machine

HERE = Path(__file__).resolve().parent
PATIENCE_S = 60
# Longer than any test, so that no time limit halts the machine.
ENDLESS_MS = 600_000


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(self.server.machine.read_status())

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.respond({"done": self.server.machine.perform(self.path[1:], request["lane"])})

    def respond(self, message):
        with suppress(OSError):
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(message).encode())

    def log_message(self, *_):
        pass


class Rig(ExitStack):
    def __init__(self, folder, form, kind):
        super().__init__()
        self.folder = folder
        self.form = form
        self.kind = kind
        self.machine = Machine(folder)
        self.output = ""
        self.keyboard, self.terminal = (self.enter_context(os.fdopen(fd, "r+b", 0)) for fd in pty.openpty())

    def describe_form(self, has_status):
        program = shlex.join([sys.executable, "-B", "-S", str(HERE / "machine.py")])
        if self.form == "lines":
            return {"lines": f"{program} lines {self.kind}"}
        if self.form == "exec":
            return {"exec": program} | ({"status": f"{program} status"} if has_status else {})
        server = self.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        server.machine = self.machine
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.callback(server.shutdown)
        return {"http": f"http://127.0.0.1:{server.server_port}"}

    def write_cell(self, has_status):
        # This broker refuses every connection.
        broker = self.enter_context(socket.socket())
        broker.bind(("127.0.0.1", 0))
        lines = ["kitchen = 'k1'", f"brokers = ['mqtt://127.0.0.1:{broker.getsockname()[1]}']"]
        lines += ["[[device]]", "id = 'ending'"]
        if self.kind == "oven":
            lines += ["kind = 'oven'", "lanes = [0, 1]"]
        else:
            lines += ["kind = 'robot.before_oven'", f"max_ms = {{ load = {ENDLESS_MS} }}"]
        lines += [f"{key} = {json.dumps(text)}" for key, text in self.describe_form(has_status).items()]
        (self.folder / "cell.toml").write_text("\n".join(lines))

    def start(self, options, *, has_status=False, output=None):
        self.write_cell(has_status)
        variables = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "PYTHONPATH": str(HERE.parents[3] / "clients/python/src"),
            "TASK_FAULT_FILE": str(self.folder / "fault"),
        }
        command = ["setsid", "--ctty", sys.argv[1], "--file", "cell.toml", "--state-dir", "state", *options.split()]
        streams = {"stdin": self.terminal, "stdout": output or self.terminal, "stderr": output or self.terminal}
        self.process = self.enter_context(subprocess.Popen(command, cwd=self.folder, env=variables, **streams))
        self.callback(self.process.kill)

    def wait_for(self, what, condition):
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            assert time.monotonic() < deadline, f"waited in vain for {what}"
            if select.select([] if self.keyboard.closed else [self.keyboard], [], [], 0.02)[0]:
                self.output += self.keyboard.read(4096).decode(errors="replace")

    def wait_for_text(self, text):
        self.wait_for(repr(text), lambda: text in self.output)

    def wait_for_exit(self):
        self.wait_for("the exit", lambda: self.process.poll() is not None)
        return self.process.returncode

    def wait_for_helpers(self):
        """Each process that outlives the adapter holds the device's lock, or that of its sentinel."""
        (device,) = self.folder.glob("state/*/ending/lock")

        def try_lock(path):
            with path.open() as lock, suppress(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                return True

        paths = [device, *device.parent.glob("sentinel")]
        self.wait_for("the end of all helper processes", lambda: all(map(try_lock, paths)))
