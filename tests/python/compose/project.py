"""Runs the project in docker-compose.yml, and gives access to its containers, networks, APIs and tokens."""

import json
import os
import shutil
import signal
import socket
import ssl
import tempfile
import threading
import time
import urllib.error
import urllib.request

from engine import docker, inspect, run

CONTROLLERS = ["controller1", "controller2", "controller3"]
MOSQUITTOS = ["mosquitto1", "mosquitto2", "mosquitto3"]

GRAFANA = "grafana/grafana:11.4.0"


def free_port():
    with socket.socket() as claim:
        claim.bind(("127.0.0.1", 0))
        return claim.getsockname()[1]


def wait_for(what, condition, limit_s=90):
    """Waits until a condition is true. Returns the elapsed time in seconds."""
    begun = time.monotonic()
    while not condition():
        if time.monotonic() > begun + limit_s:
            raise TimeoutError(f"timed out after {limit_s} s: {what}")
        time.sleep(0.1)
    return time.monotonic() - begun


class Site:
    """The running project. It is removed at the end of the `with` block, including its volumes and networks."""

    def __init__(self, compose, image, speed, profiles=("line",)):
        self.project, self.profiles = f"brigade-test-{os.getpid()}", profiles
        is_embedded = "embedded" in profiles
        self.brokers = ["broker1", "broker2", "broker3"] if is_embedded else MOSQUITTOS
        services = [*CONTROLLERS, *MOSQUITTOS, "backend", "prometheus", "grafana"]
        self.ports = {name: free_port() for name in services}
        self.env = {**os.environ, "KITCHEN_SPEED": str(speed), "BRIGADE_IMAGE": image, "MOSQUITTOS": "0" if is_embedded else "1", "COMPOSE_HTTP_TIMEOUT": "300"}
        self.env.update({f"PORT_{name.upper()}": str(port) for name, port in self.ports.items()})
        flags = [word for profile in profiles for word in ("--profile", profile)]
        self.plain_words = [*compose, "--project-name", self.project, "--file", "docker-compose.yml"]
        self.words = [*self.plain_words, *flags]
        # A copy counts only on another disk.
        self.copies = self.env["BACKUP_COPIES"] = tempfile.mkdtemp(dir="/dev/shm")
        os.chown(self.copies, 7300, 7300)
        self.ids, self.tls, self.alone = {}, None, threading.Lock()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind:
            logs = self.compose("logs", "--no-color", "--tail", "60", check=False)
            print(logs.stdout[-15000:], self.compose("ps", check=False).stdout)
        self.compose("down", "--volumes", "--timeout", "10", check=False)
        shutil.rmtree(self.copies)

    def compose(self, *words, check=True):
        return run([*self.words, *words], check, env=self.env)

    def up(self):
        """Starts the project, and waits until all services are healthy (or running, if they have no health check). Returns the elapsed seconds."""
        begun = time.monotonic()
        self.compose("up", "--detach", "--no-build", *self.services())
        self.ids = {name: self.compose("ps", "--quiet", name).stdout.strip() for name in self.services()}
        for name in self.services():
            wait_for(f"{name} is healthy", lambda name=name: self.is_well(name), 180)
        return time.monotonic() - begun

    def services(self):
        """Returns the names of all long-running services. Leaves out Grafana if its image is not available, because it has no substitute."""
        names = [*CONTROLLERS, *self.brokers, "postgres", "postgres-backups", "backend", *(["line"] if "line" in self.profiles else [])]
        if "monitoring" in self.profiles:
            names.append("prometheus")
            if docker("image", "inspect", GRAFANA, check=False).returncode == 0:
                names.append("grafana")
        return names

    def is_well(self, name):
        state = inspect(self.ids[name])["State"]
        return state["Running"] and state.get("Health", {}).get("Status", "healthy") == "healthy"

    def container(self, name):
        return inspect(self.ids[name])

    def secret(self, file):
        """Reads a secret with the command from the documentation."""
        return self.compose("run", "--rm", "--no-deps", "site", "-c", f"cat /site/{file}").stdout.strip()

    def read_credentials(self):
        """Reads the tokens and the CA certificate, as an operator does."""
        self.token, self.operator = self.secret("admin-token"), self.secret("operator-token")
        self.trust(self.secret("certs/ca.pem"))

    def trust(self, pem):
        self.tls = ssl.create_default_context(cadata=pem)
        with tempfile.NamedTemporaryFile("w", suffix=".pem", delete=False) as file:
            file.write(pem)
        self.ca = file.name

    def url(self, name):
        return f"https://localhost:{self.ports[name]}"

    def ask(self, name, path, body=None, method=None, token=None, limit_s=10):
        """Sends a request to a service. Raises HTTPError for an error status, and another OSError if there is no response."""
        headers = {"content-type": "application/json", "authorization": f"Bearer {token or self.token}"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url(name) + path, data, headers, method=method)
        with urllib.request.urlopen(request, timeout=limit_s, context=self.tls) as answer:
            return json.load(answer)

    def any(self, path, body=None, method=None):
        """Sends a request to each controller in turn until one responds. The request must be idempotent."""
        until, why = time.monotonic() + 60, None
        while time.monotonic() < until:
            for name in CONTROLLERS:
                try:
                    return self.ask(name, path, body, method, limit_s=3)
                except urllib.error.HTTPError as error:
                    if error.code not in (429, 500, 502, 503, 504):
                        raise AssertionError(f"{path}: {error.code} {error.read().decode()}") from error
                    why = error
                except OSError as error:
                    why = error
            time.sleep(0.2)
        raise TimeoutError(f"no controller responds to {path}: {why}")

    def everything(self, name, path, token=None):
        """Returns all items of a paginated list."""
        items, cursor = [], ""
        while True:
            page = self.ask(name, f"{path}{cursor}", token=token) if name else self.any(f"{path}{cursor}")
            items += page["items"]
            if not page.get("next"):
                return items
            cursor = f"&cursor={page['next']}"

    def leader_and_epoch(self):
        """Returns the service in charge and its epoch, or (None, 0) if there is none. If the controllers disagree, uses the highest epoch."""
        seen = [(None, 0)]
        for name in CONTROLLERS:
            try:
                charge = self.ask(name, "/v1/kitchen", limit_s=1)["in_charge"]
                seen += [(f"controller{charge['node']}", charge["epoch"])] if charge else []
            except OSError:
                continue
        return max(seen, key=lambda one: one[1])

    def crash(self, name):
        """Kills the process from outside the container, so that Docker restarts it. The restart policy does not apply after `docker kill`."""
        before = self.container(name)
        os.kill(before["State"]["Pid"], signal.SIGKILL)
        return wait_for(f"Docker restarts {name}", lambda: self.container(name)["State"]["StartedAt"] != before["State"]["StartedAt"] and self.container(name)["State"]["Running"])

    def network(self, name):
        return f"{self.project}_{name}"

    def cut(self, name, network):
        docker("network", "disconnect", self.network(network), self.ids[name])

    def join(self, name, network):
        # Embedded brokers use the same host names as the mosquitto containers.
        alias = dict(zip(self.brokers, MOSQUITTOS)).get(name, name)
        docker("network", "connect", "--alias", alias, self.network(network), self.ids[name])

    def record(self):
        """Returns the simulated devices' record of physical events, which is independent of the controllers."""
        text = docker("exec", self.ids["line"], "cat", "/var/lib/brigade/record.jsonl").stdout
        return [json.loads(line) for line in text.splitlines() if line.endswith("}")]
