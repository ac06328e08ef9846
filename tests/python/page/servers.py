"""Starts the programs that serve the pages of head office and of the planner. kitchen.py starts a kitchen."""

import contextlib
import json
import os
import re
import signal
import subprocess
from typing import NamedTuple

from kitchen import request


class Chain(NamedTuple):
    url: str
    token: str

    @property
    def page_url(self):
        return f"{self.url}/#token={self.token}"

    def call(self, method, path, body=None, token=None):
        return request(self.url + path, body, method, token or self.token)


@contextlib.contextmanager
def run_chain(program):
    """Runs a demo with a main backend and two kitchens."""
    command = [program, "demo", "--random-ports", "--kitchens", "2", "--orders", "6", "--speed", "20"]
    # Kitchens that a test adds report only once.
    environment = {**os.environ, "BRIGADE_BACKEND_UNREACHABLE_MS": "600000"}
    environment["BRIGADE_BACKEND_IMPORTS__DELIVERECT__LOCATIONS__CENTRE"] = "kitchen1"
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=environment) as demo:
        try:
            found = (re.search(r"Open (\S+?)/?#token=(\S+) in your browser", line) for line in demo.stderr)
            yield Chain(*next(filter(None, found)).groups())
        finally:
            demo.send_signal(signal.SIGINT)
            demo.communicate()


@contextlib.contextmanager
def run_planner(program, folder):
    """Serves the page "What if". Yields the process and the page's address."""
    orders = folder / "orders.json"
    orders.write_text(json.dumps({"items": list_orders()}))
    command = [program, "simulate", "--replay", orders, "--line", "2/2/1", "--serve", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield server, server.stdout.readline().split()[1]
        finally:
            server.kill()


def list_orders():
    """Returns a busy Friday, a quiet Saturday, and a Sunday with a recipe that is not on the menu."""
    recipes = ["margherita", "funghi", "diavola"]
    minutes = [*range(0, 40, 8), *range(40, 100, 2), *range(100, 150, 8)]
    times = [f"24T{18 + minute // 60}:{minute % 60:02}" for minute in minutes] + ["25T18:00", "25T18:30"]
    orders = [{"id": at, "items": [recipes[n % 3]] * 2, "placed_at": f"2020-07-{at}:00Z"} for n, at in enumerate(times)]
    return [*orders, {"id": "<img src=x>", "items": ["hawaii"], "placed_at": "2020-07-26T18:00:00Z"}]
