"""Machines for the installation tests. Each has a network namespace, a home directory, and a cable to one switch.

The tests must run in network and PID namespaces of their own (see main.rs), so that nothing outlives them.
"""

import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

PATIENCE_S = int(os.environ.get("INSTALL_PATIENCE_S", "120"))
SWITCH = "switch"
UNIT_DIRECTORIES = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"]
# The commands that ask a person for confirmation. These machines have no terminal, so they get `--yes`.
ASKING = (
    r"(brigade (?:reset|rotate-keys|backend (?:revoke|restore)|certs revoke)"
    r"|brigade ctl .*?(?:devices (?:remove|retire|unenrol)|tokens revoke|cluster (?:leave|replace)|upgrade finish"
    r"|menu import|orders cancel|webhooks remove|backend disconnect))\b(?!.*--yes)"
)


def wait_for(what, probe):
    """Returns the first true result of `probe`."""
    limit = time.monotonic() + PATIENCE_S
    while not (found := probe()):
        assert time.monotonic() < limit, f"gave up waiting for {what}"
        time.sleep(0.05)
    return found


def configure(words, prefix=()):
    subprocess.run([*prefix, "ip", *words.split()], check=True)


class Process:
    """A shell command on a machine. Its output goes to a file."""

    def __init__(self, machine, command):
        command = re.sub(ASKING, r"\1 --yes", command)
        self.command = f"{machine.name}$ {command}"
        self.log = machine.network.folder / f"{len(machine.network.processes):03}-{machine.name}.log"
        with self.log.open("w") as log:
            self.child = subprocess.Popen(
                [*machine.prefix, "sh", "-c", f"exec {command}"],
                cwd=machine.home,
                env=machine.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        machine.network.processes.append(self)

    @property
    def output(self):
        return self.log.read_text(errors="replace")

    @property
    def is_running(self):
        return self.child.poll() is None

    def wait_for_output(self, text):
        wait_for(f"`{text}` from {self.command}", lambda: not self.is_running or text in self.output)
        assert text in self.output, f"{self.command} ended with: {self.output}"
        return self

    def wait(self):
        return self.child.wait(PATIENCE_S)

    def prints(self, text):
        self.wait()
        return text in self.output

    def stop(self, sent=signal.SIGKILL):
        if self.is_running:
            os.killpg(self.child.pid, sent)
        return self.wait()


class Machine:
    def __init__(self, network, name, address, round_trip_ms):
        self.network, self.name, self.address, self.processes = network, name, address, []
        self.home = network.folder / name
        self.home.mkdir()
        self.state = self.home / ".local/state/brigade/@node"
        self.environment = {"HOME": str(self.home), "PATH": f"{network.programs}:{os.environ['PATH']}"}
        if any(Path(folder, "brigade.service").exists() for folder in UNIT_DIRECTORIES):
            # Without this, the commands would use the real service's files.
            self.environment["BRIGADE_DIR"] = str(self.state)
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep inf"], stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.prefix = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]
        self.plug_in(round_trip_ms)

    def plug_in(self, round_trip_ms):
        if round_trip_ms:
            words = [sys.executable, Path(__file__).with_name("slow_link.py"), self.name, "eth0", str(round_trip_ms)]
            self.cable = subprocess.Popen(words, stdout=subprocess.PIPE)
            assert self.cable.stdout.readline(), "the slow link did not start"
        else:
            configure(f"link add {self.name} type veth peer name eth0")
        configure(f"link set eth0 netns {self.holder.pid}")
        configure(f"link set {self.name} master {SWITCH} up")
        for words in ["link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up"]:
            configure(words, self.prefix)

    def start(self, command):
        self.processes.append(Process(self, command))
        return self.processes[-1]

    def serve(self, command):
        """Runs a command that sets up a server, and returns once that server is ready."""
        return self.start(command).wait_for_output("Running in the foreground")

    def run(self, command):
        process = self.start(command)
        assert process.wait() == 0, f"{process.command} failed: {process.output}"
        return process.output

    def fail(self, command):
        """Runs a command that must fail, and returns its output."""
        process = self.start(command)
        assert process.wait() != 0, f"{process.command} succeeded: {process.output}"
        return process.output

    def write_script(self, name, text):
        (self.home / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.home / name).chmod(0o755)

    def read_files(self):
        return {path: path.read_bytes() for path in self.home.rglob("*") if path.is_file()}

    def set_address(self, address):
        self.address = address
        for words in ["address flush dev eth0", f"address add {address}/24 dev eth0"]:
            configure(words, ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"])

    def set_connected(self, is_connected):
        """Without its connection, a machine is silent: packets get lost, and no error is reported."""
        configure(f"link set {self.name} {f'master {SWITCH}' if is_connected else 'nomaster'}")

    def stop(self):
        for process in self.processes:
            process.stop()

    def destroy(self):
        self.set_connected(False)
        self.stop()
        shutil.rmtree(self.home)


class Network:
    """A switch, to which this process is connected too."""

    def __init__(self, folder, program):
        self.folder, self.programs, self.machines, self.processes = Path(folder), Path(program).parent, {}, []
        self.disks = []
        for words in [f"link add {SWITCH} type bridge", f"address add 10.0.0.1/24 dev {SWITCH}"]:
            configure(words)
        # A bridge would otherwise take its address from a port, and change it when that port is removed.
        configure(f"link set {SWITCH} address 02:00:00:00:00:01 up")
        configure("link set lo up")

    def add(self, name, round_trip_ms=0, address=None):
        self.machines[name] = Machine(self, name, address or f"10.0.0.{11 + len(self.machines)}", round_trip_ms)
        return self.machines[name]

    def __getitem__(self, name):
        return self.machines.get(name) or self.add(name)

    def mount_disk(self, path, size_mb=1024):
        """Returns the path, at which there is now a disk of its own."""
        path.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_mb}m,mode=700", "none", path], check=True)
        self.disks.append(path)
        return path

    def unmount_disk(self, path):
        self.disks.remove(path)
        subprocess.run(["umount", "--lazy", path], check=True)

    def print_logs(self):
        for process in self.processes:
            if not any(words in process.command for words in ("--json", "cluster status", "is-active")):
                print(f"\n{process.command}", *process.output.splitlines()[-40:], sep="\n    ")
