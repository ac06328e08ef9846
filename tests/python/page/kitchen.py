"""Runs a demo kitchen for testing its APIs and pages, and gives access to its processes."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import time
import urllib.error
import urllib.request


def request(url, body=None, method=None, token=None, key=None):
    data = None if body is None else json.dumps(body).encode()
    headers = {"content-type": data and "application/json", "authorization": token and f"Bearer {token}", "idempotency-key": key}
    asked = urllib.request.Request(url, data, {name: value for name, value in headers.items() if value}, method=method)
    with urllib.request.urlopen(asked, timeout=10) as answer:
        return json.load(answer)


class Kitchen:
    """Runs `brigade demo` for a `with` block. If `closed` is true, its three replicas require tokens, as at a real site.

    The demo places only one order, and this class places the others. Killed replicas stay dead.
    """

    def __init__(self, program, orders=40, speed=10, closed=True, options=()):
        command = [program, "demo", "--random-ports", "--no-restart", "--orders", "1", "--speed", str(speed), *options] + ["--closed"] * closed
        self.process = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        assert any(line.startswith("The kitchen accepted") for line in self.process.stderr), "the demo did not start"
        config = pathlib.Path(self.child("node1.toml")[1][-1])
        self.apis = {n: f"http://{api}" for n, api in enumerate(re.findall(r'^api = "(.+)"', config.read_text(), re.MULTILINE), start=1)}
        self.token = config.with_name("admin-token").read_text() if closed else None
        # This order is due soon, but has the lowest priority, so it will be late.
        self.put("/v1/orders/table-0", {"items": ["margherita"] * 4, "promise_ms": 20_000, "priority": -10})
        menu = [offer["recipe"] for offer in self.get("/v1/menu")["items"] if not offer.get("sold_out")]
        for n in range(orders):
            items = [menu[(n + i) % len(menu)] for i in range(1 + n % 4)]
            self.put(f"/v1/orders/table-{n + 1}", {"items": items})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        try:
            self.process.communicate(timeout=20)
        except subprocess.TimeoutExpired:
            self.process.kill()

    def get(self, path):
        return self.ask(path)

    def put(self, path, body):
        return self.ask(path, body, "PUT")

    def add_token(self, name, role):
        return self.ask("/v1/tokens", {"name": name, "role": role}, key=name)["token"]

    def ask(self, path, body=None, method=None, key=None):
        """Sends a request to each replica in turn until one responds."""
        for api in self.apis.values():
            try:
                return request(api + path, body, method, self.token, key)
            except urllib.error.HTTPError as error:
                # On a busy machine, one replica may miss the leader's answer.
                if error.code == 503 and body is None and method in (None, "GET") and api != self.apis[len(self.apis)]:
                    continue
                raise AssertionError(f"{path}: {error.read().decode()}") from error
            except OSError:
                continue
        raise TimeoutError(f"no replica responds to {path}")

    def in_charge(self):
        until = time.monotonic() + 30
        while time.monotonic() < until:
            try:
                if charge := self.get("/v1/kitchen")["in_charge"]:
                    return charge["node"]
            except AssertionError:
                pass  # There is no leader yet.
            time.sleep(0.1)
        raise TimeoutError("no replica is in charge after 30 s")

    def find_charge(self, api):
        """Returns the node in charge according to one replica, or None if that has no answer."""
        with contextlib.suppress(OSError):
            return (request(f"{api}/v1/kitchen", token=self.token)["in_charge"] or {}).get("node")
        return None

    def wait_for_own_order(self):
        """Waits until the demo has finished its own order. Before that, it ends as soon as a replica dies."""
        assert any("keeps running" in line for line in self.process.stderr), "the demo has ended"

    def kill(self, words):
        """Kills (SIGKILL) the demo's child process whose command line contains `words`."""
        os.kill(self.child(words)[0], signal.SIGKILL)

    def stopped(self, node):
        """Suspends a replica for the duration of a `with` block."""
        return self.suspended(f"node{node}.toml")

    @contextlib.contextmanager
    def suspended(self, words):
        """Suspends the child process whose command line contains `words`, for the duration of a `with` block."""
        pid, _ = self.child(words)
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def twin(self):
        """Starts the same devices a second time, as if their configuration had been copied. The caller must stop the process."""
        _, command = self.child("brigade device")
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    @contextlib.contextmanager
    def person(self, name):
        """Serves the tablet page for a person who replaces an after-oven robot, for the duration of a `with` block. Yields the page's URL."""
        _, command = self.child("brigade device")
        where = [part for n, word in enumerate(command) if word in ("--kitchen", "--broker") for part in command[n:n + 2]]
        command = [command[0], "human", "--id", name, "--listen", "127.0.0.1:0", "--simulated", *where]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                yield re.search(r"http://\S+", process.stdout.readline())[0]
            finally:
                process.terminate()

    def child(self, words):
        """Returns the process ID and command line of the demo's child whose command line contains `words`."""
        tasks = f"/proc/{self.process.pid}/task"
        for thread in os.listdir(tasks):
            with open(f"{tasks}/{thread}/children") as file:
                children = file.read().split()
            for pid in children:
                with open(f"/proc/{pid}/cmdline") as file:
                    command = file.read().split("\0")[:-1]
                if words in " ".join([os.path.basename(command[0]), *command[1:]]) if command else False:
                    return int(pid), command
        raise AssertionError(f"the demo has no process with {words!r} in its command line")
