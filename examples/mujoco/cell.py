"""Runs the whole example on loopback: the physics, three nodes, and one adapter for each machine."""

import shlex
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from brigade import Kitchen
from layout import OVEN
from server import serve_world
from world import World

EXAMPLE = Path(__file__).resolve().parent
# Outgoing connections come from 127.0.0.1, so they can't take a port that was chosen on this address.
HOST = "127.0.0.2"
NODES = (1, 2, 3)
MACHINES = {
    "arm1": ("arm.py", ["--kind", "before-oven", "--home"]),
    "arm2": ("arm.py", ["--kind", "after-oven", "--home"]),
    OVEN: ("oven.py", ["--kind", "oven"]),
}
TIMEOUT_SECONDS = 180
EXIT_SECONDS = 15
POLL_SECONDS = 0.25


class Cell:
    def __init__(self, program: str, directory: Path) -> None:
        self.program = program
        self.directory = directory
        self.socket = directory / "world.sock"
        self.world = World()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        addresses = find_addresses(3 * len(NODES))
        self.apis = {node: addresses.pop() for node in NODES}
        self.peers = {node: addresses.pop() for node in NODES}
        self.brokers = {node: addresses.pop() for node in NODES}
        self.broker_urls = [f"mqtt://{address}" for address in self.brokers.values()]
        self.urls = [f"http://{address}" for address in self.apis.values()]
        self.kitchen = Kitchen(*self.urls, timeout=TIMEOUT_SECONDS)

    def start_node(self, node: int) -> None:
        members = ", ".join(f'{{ id = {id}, peer = "{self.peers[id]}", api = "{self.apis[id]}" }}' for id in NODES)
        lines = [
            f"node = {node}",
            f"nodes = [{members}]",
            f'data_dir = "{self.directory}/node{node}"',
            f"brokers = {self.broker_urls}",
            f'embedded_broker = "{self.brokers[node]}"',
            (EXAMPLE / "kitchen.toml").read_text(),
        ]
        config = self.directory / f"node{node}.toml"
        config.write_text("\n".join(lines))
        self.start_process(f"node{node}", "controller", "--config", str(config))

    def start_adapter(self, name: str) -> None:
        script, options = MACHINES[name]
        command = shlex.join([sys.executable, str(EXAMPLE / script), str(self.socket), name])
        kitchen = ["--kitchen", "mujoco", "--broker", ",".join(self.broker_urls), "--state-dir", str(self.directory)]
        self.start_process(name, "robot", "--name", name, *options, *kitchen, "--lines", command)

    def start_process(self, name: str, *arguments: str) -> None:
        with (self.directory / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen([self.program, *arguments], stdout=log, stderr=log)

    def kill_process(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def end_processes(self) -> None:
        for process in self.processes.values():
            process.terminate()
            # The test may have frozen it.
            process.send_signal(signal.SIGCONT)
        for name, process in list(self.processes.items()):
            try:
                process.wait(EXIT_SECONDS)
            except subprocess.TimeoutExpired:
                self.kill_process(name)

    def read(self, path: str) -> Any:
        return self.kitchen.request("GET", f"/v1/{path}")

    def find_leader(self) -> int | None:
        """Returns None during a failover, although the other nodes may still name the killed leader."""
        leader: int | None = self.read("cluster").get("leader")
        return leader if f"node{leader}" in self.processes else None

    def kill_leader(self) -> int:
        leader: int = self.wait_until("a node leads", self.find_leader)
        self.kill_process(f"node{leader}")
        return leader

    def is_ready(self) -> bool:
        devices = self.read("devices")["items"]
        return {device["id"] for device in devices if device["up"]} == set(MACHINES)

    def wait_until(self, goal: str, condition: Callable[[], object]) -> Any:
        """Returns the condition's first true value. Fails as soon as two bodies touch, or a process exits."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            value = condition()
            if self.world.contacts:
                raise RuntimeError(f"MuJoCo reports contact: {sorted(self.world.contacts)}")
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"{name} has exited:\n{(self.directory / f'{name}.log').read_text()}")
            if value:
                return value
            time.sleep(POLL_SECONDS)
        raise TimeoutError(f"still false after {TIMEOUT_SECONDS} s: {goal}")


@contextmanager
def open_cell(program: str, directory: Path) -> Iterator[Cell]:
    cell = Cell(program, directory)
    with serve_world(cell.world, cell.socket):
        try:
            for node in NODES:
                cell.start_node(node)
            for name in MACHINES:
                cell.start_adapter(name)
            cell.wait_until("all machines are connected", cell.is_ready)
            yield cell
        finally:
            cell.end_processes()


def find_addresses(count: int) -> list[str]:
    with ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server((HOST, 0))) for _ in range(count)]
        return [f"{HOST}:{server.getsockname()[1]}" for server in servers]
