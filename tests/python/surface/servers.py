"""Runs a backend, a kitchen and its devices on loopback. Works with the program of any release."""

import contextlib
import json
import os
import socket
import subprocess
import time
import urllib.error
import urllib.request

ROOT_TOKEN = "root-token-of-the-release-tests-0123456789"
PATIENCE_S = 120
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# The program reads every BRIGADE_* variable as a setting.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("BRIGADE_")}


def wait_for(what, probe):
    """Returns the first true result of `probe`."""
    deadline = time.monotonic() + PATIENCE_S
    while not (result := probe()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.05)
    return result


class Api:
    def __init__(self, address):
        self.address, self.url = address, f"http://{address}"

    def open(self, method, path, body, token, key=None):
        """Returns the response, also for an error status. `body` is JSON data, or bytes to send as they are."""
        headers = {"content-type": "application/json"}
        headers |= {"authorization": f"Bearer {token}"} if token else {}
        headers |= {"idempotency-key": key} if key else {}
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        try:
            return DIRECT.open(urllib.request.Request(self.url + path, data, headers, method=method), timeout=30)
        except urllib.error.HTTPError as error:
            return error

    def find_status(self, method, path, body=None, token=ROOT_TOKEN):
        """Returns 0 if the server is not listening. Does not read the body, which may be an endless stream."""
        try:
            with self.open(method, path, body, token) as response:
                return response.status
        except OSError:
            return 0

    def call(self, method, path, body=None, token=ROOT_TOKEN, key=None):
        with self.open(method, path, body, token, key) as response:
            text = response.read().decode()
            assert response.status < 300, f"{method} {path}: {response.status} {text}"
            return json.loads(text) if "json" in response.headers.get("content-type", "") else text

    def get(self, path):
        return self.call("GET", path)


class Site(contextlib.ExitStack):
    """The processes and files of one run. Leaving the `with` block ends the processes."""

    def __init__(self, program, folder):
        super().__init__()
        self.program, self.folder = program, folder

    def reserve_address(self):
        """Keeps the port bound, so that no other test gets it. The servers also set SO_REUSEADDR, and can listen."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{holder.getsockname()[1]}"

    def start(self, name, *arguments):
        log = self.enter_context((self.folder / f"{name}.log").open("a"))
        command = [self.program, *map(str, arguments)]
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def start_server(self, name, command, address, config):
        path = self.folder / f"{name}.toml"
        path.write_text(config)
        api = Api(address)
        api.process = self.start(name, command, "--config", path)

        def is_ready():
            assert api.process.poll() is None, (self.folder / f"{name}.log").read_text()
            return api.find_status("GET", "/readyz") == 200

        wait_for(f"{name} to be ready", is_ready)
        return api

    def start_backend(self, database=None, more=""):
        address, database = self.reserve_address(), database or f"sqlite://{self.folder}/backend.db"
        config = f'listen = "{address}"\ndatabase = "{database}"\noperator_token = "{ROOT_TOKEN}"\n{more}'
        return self.start_server("backend", "backend", address, config)

    def start_kitchen(self, backend, backend_token):
        """Starts the kitchen `k1` with one node and simulated devices, and waits until the backend can use it."""
        peer, address, broker = (self.reserve_address() for _ in range(3))
        (self.folder / "root-token").write_text(ROOT_TOKEN)
        config = f"""
            kitchen = "k1"
            node = 1
            nodes = [{{ id = 1, peer = "{peer}", api = "{address}" }}]
            data_dir = "{self.folder}/data"
            brokers = ["mqtt://{broker}"]
            embedded_broker = "{broker}"
            menu.speed = 60
            backup.dir = "{self.folder}/backups"
            backend = {{ urls = ["{backend.url}"], token = "{backend_token}" }}
            access.admin_token_file = "{self.folder}/root-token"
            access.requests_per_s = 1000000
            access.failures_per_min = 1000000
        """
        kitchen = self.start_server("kitchen", "controller", address, config)
        self.start("devices", "device", "--kitchen", "k1", "--broker", f"mqtt://{broker}", "--speed-pct", "6000")
        wait_for("the devices", lambda: len(kitchen.get("/v1/devices")["items"]) == 11)
        wait_for("the kitchen to be NORMAL", lambda: start_arms(kitchen))
        quote = {"items": ["margherita"]}
        wait_for("a quote", lambda: backend.find_status("POST", "/v1/quotes", quote) == 200)
        return kitchen

    def create_backend_token(self, role, name):
        command = [self.program, "backend", "token", "--config", self.folder / "backend.toml"]
        return subprocess.check_output([*command, "--role", role, "--name", name], text=True, env=ENVIRONMENT).strip()


def start_arms(kitchen):
    """Gives the all-clear if the release asks for it. Returns whether all devices work."""
    answer = {"decision": "resolved", "actor": "test", "reason": "clear"}
    for question in kitchen.get("/v1/incidents?open=true")["items"]:
        if question["kind"] == "all_clear":
            kitchen.call("POST", f"/v1/incidents/{question['id']}/decision", answer)
    return kitchen.get("/v1/kitchen")["state"] == "NORMAL"


def cook(backend, order, token=ROOT_TOKEN, **fields):
    """Places an order at the backend, and waits until it is ready."""
    backend.call("PUT", f"/v1/orders/{order}", {"items": ["margherita"], **fields}, token)
    wait_for(f"order {order} to be READY", lambda: backend.get(f"/v1/orders/{order}")["status"] == "READY")
