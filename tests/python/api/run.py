"""Runs Schemathesis against real processes: run.py PROGRAM SCHEMATHESIS [SECONDS] [SEED].

The kitchen's API is tested on a follower of a demo kitchen, so that writes are forwarded. The routes for members and tokens are tested on a
separate replica, and the main backend's API is tested last. All APIs require tokens, as at a real site. Each run prints its seed, which can be
used to repeat the same requests.
"""

import contextlib
import json
import os
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "page"))
from kitchen import Kitchen, request  # noqa: E402

MEMBERS = ["join_cluster", "leave_cluster", "set_address", "list_tokens", "add_token", "revoke_token"]
# Raise the rate limits, because all requests come from the same address, and many of them deliberately have no token.
PATIENT = {"BRIGADE_ACCESS__FAILURES_PER_MIN": "1000000", "BRIGADE_ACCESS__REQUESTS_PER_S": "1000000"}
TOKEN = "operator-of-a-test-of-32-characters"
PHASES = os.environ.get("API_PHASES", "")


def run(schemathesis, url, token, seconds, seed, *options):
    command = [schemathesis, "--config-file", f"{HERE}/schemathesis.toml", "run", f"{url}/openapi.json", "--seed", str(seed)]
    # All checks run by default. `--checks all` would override the exceptions in schemathesis.toml.
    command += ["--max-time", str(seconds), "--no-color", *options]
    if PHASES:
        command += ["--phases", PHASES]
    # Use a temporary working directory, because Schemathesis writes files to it.
    with tempfile.TemporaryDirectory() as folder:
        environment = {**os.environ, "SCHEMATHESIS_HOOKS": "checks", "PYTHONPATH": HERE, "BRIGADE_TEST_TOKEN": token}
        done = subprocess.run(command, cwd=folder, env=environment, check=False, stdout=subprocess.PIPE, text=True)
    print(done.stdout, flush=True)
    # Schemathesis succeeds even if the time was up before a phase could begin.
    return done.returncode == 0 and "No tests were run" not in done.stdout


class Undo:
    """Continuously undoes changes that would block further requests (drain, hold, hours, menu, settings), and places orders to create events."""

    def __init__(self, api, token):
        self.api, self.token, self.stop = api, token, threading.Event()
        self.settings = self.ask("/v1/kitchen/settings")
        self.recipe = {name: value for name, value in self.ask("/v1/recipes/margherita").items() if name not in ("id", "version")}
        self.thread = threading.Thread(target=self.work)

    def __enter__(self):
        self.thread.start()

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()
        self.ask("/v1/kitchen/hours", None, "DELETE")

    def ask(self, path, body=None, method=None):
        return request(self.api + path, body, method, self.token)

    def work(self):
        while not self.stop.wait(0.5):
            # If a request fails, for example because there is no leader, retry in the next round.
            with contextlib.suppress(OSError, urllib.error.HTTPError):
                kitchen = self.ask("/v1/kitchen?consistency=stale")
                if kitchen["draining"]:
                    self.ask("/v1/kitchen/undrain", {})
                for zone in kitchen["held_zones"]:
                    owners = [hold["owner"] for hold in kitchen["holds"] if hold["zone"] == zone]
                    self.ask("/v1/kitchen/resume", {"zone": zone, "override": owners, "reason": "a test"})
                self.ask("/v1/kitchen/hours", None, "DELETE")
                self.ask("/v1/kitchen/settings", self.settings, "PUT")
                self.ask("/v1/recipes/margherita", {**self.recipe, "uses": {}}, "PUT")
                self.ask("/v1/menu/available", {"kind": "recipe", "id": "margherita"})
                self.ask(f"/v1/orders/guest-{time.monotonic_ns()}", {"items": ["margherita"]}, "PUT")


def follower(kitchen):
    leader = kitchen.in_charge()
    return next(api for node, api in kitchen.apis.items() if node != leader)


def kitchen(program, schemathesis, seconds, seed):
    os.environ.update(PATIENT)
    with Kitchen(program, orders=5, speed=100) as demo:
        api = follower(demo)
        options = [option for name in MEMBERS for option in ("--exclude-operation-id", name)]
        # Cancelled orders and retired devices can still be read.
        options += ["--exclude-checks", "use_after_free"]
        with Undo(api, demo.token):
            fine = run(schemathesis, api, demo.token, seconds, seed, *options)
        # After all these requests, the kitchen must still accept an order.
        demo.put("/v1/orders/after-all", {"items": ["margherita"]})
        return fine


@contextlib.contextmanager
def process(command, environment=None):
    """Runs a process for the duration of a `with` block. Prints the end of its output if the block fails."""
    with tempfile.TemporaryFile() as log:
        running = subprocess.Popen(command, stdout=log, stderr=log, env={**os.environ, **(environment or {})})
        try:
            yield running
            assert running.poll() is None, f"{command[1]} exited with {running.poll()}"
        except BaseException:
            log.seek(0)
            sys.stderr.buffer.write(log.read()[-4000:])
            raise
        finally:
            running.send_signal(signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                running.wait(20)
            running.kill()


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


def wait_for(what, condition):
    until = time.monotonic() + 60
    while time.monotonic() < until:
        with contextlib.suppress(OSError, urllib.error.HTTPError):
            if condition():
                return
        time.sleep(0.05)
    raise TimeoutError(f"timed out after 60 s waiting for {what}")


def members(program, schemathesis, seconds, seed):
    """Tests the routes for members and tokens on a single replica. Its admin token comes from the configuration, so no request can revoke it."""
    peer, api, broker = free_port(), free_port(), free_port()
    with tempfile.TemporaryDirectory() as folder:
        config = f"""
            kitchen = "api"
            node = 1
            data_dir = "{folder}/data"
            brokers = ["mqtt://127.0.0.1:{broker}"]
            embedded_broker = "127.0.0.1:{broker}"
            nodes = [{{ id = 1, peer = "127.0.0.1:{peer}", api = "127.0.0.1:{api}" }}]
            access.admin_token_file = "{folder}/token"
        """
        for name, text in [("node.toml", config), ("token", TOKEN)]:
            with open(f"{folder}/{name}", "w", encoding="utf-8", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
                file.write(text)
        url = f"http://127.0.0.1:{api}"
        with process([program, "controller", "--config", f"{folder}/node.toml"]):
            wait_for("a leader", lambda: request(f"{url}/readyz")["ready"])
            options = [option for name in MEMBERS for option in ("--include-operation-id", name)]
            return run(schemathesis, url, TOKEN, seconds, seed, *options)


def backend(program, schemathesis, seconds, seed):
    url = f"http://127.0.0.1:{free_port()}"
    with tempfile.TemporaryDirectory() as folder:
        limits = {key.replace("ACCESS__", "BACKEND_"): value for key, value in PATIENT.items()}
        command = [program, "backend", "--listen", url.removeprefix("http://"), "--database", f"sqlite://{folder}/brigade.db"]
        with process(command, {"BRIGADE_BACKEND_OPERATOR_TOKEN": TOKEN, **limits}):
            wait_for("the backend", lambda: subprocess.run(["curl", "-sf", f"{url}/readyz"], capture_output=True, check=False).returncode == 0)
            register(url)
            return run(schemathesis, url, TOKEN, seconds, seed)


def register(url):
    """Registers a kitchen, and sends one report for it, so that the backend can assign orders to it. The orders are never made."""
    import urllib.request

    def ask(method, path, token, body):
        asked = urllib.request.Request(f"{url}{path}", json.dumps(body).encode(), {"content-type": "application/json", "authorization": f"Bearer {token}"}, method=method)
        with urllib.request.urlopen(asked, timeout=10) as answer:
            return json.load(answer)

    token = ask("PUT", "/v1/kitchens/k1", TOKEN, {"name": "Mitte"})["token"]
    with open(f"{HERE}/../../golden/backend_exchange.json", encoding="utf-8") as file:
        told = json.load(file)["request"]
    told["report"]["rules"] = 11
    ask("POST", "/v1/kitchens/k1/exchange", token, {**told, "allergies": [], "held": [], "outcomes": [], "first": 1})


def main():
    program, schemathesis = (os.path.abspath(path) for path in sys.argv[1:3])
    seconds = int(sys.argv[3]) if len(sys.argv) > 3 and sys.argv[3] else 120
    seed = int(sys.argv[4]) if len(sys.argv) > 4 and sys.argv[4] else random.randrange(1, 10**6)
    failed = []
    for name, work, share in [("kitchen", kitchen, 1.0), ("members", members, 0.25), ("backend", backend, 0.75)]:
        print(f"=== {name}: seed {seed}, at most {int(seconds * share)} s", flush=True)
        if not work(program, schemathesis, int(seconds * share), seed):
            failed.append(name)
    if failed:
        print(f"Failed: {', '.join(failed)}. To repeat the same requests: make long-api SEED={seed} SECONDS={seconds} PHASES={PHASES}")
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
