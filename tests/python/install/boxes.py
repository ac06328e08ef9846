"""Machines that boot Debian with systemd, for month.py. Each has a copy of one root file system."""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from clocks import build_shim, write_shift
from machines import Machine, wait_for

sys.path.append(str(Path(__file__).parents[1] / "compose"))
from engine import install  # noqa: E402
from images import mirror  # noqa: E402

PACKAGES = "systemd,systemd-sysv,dbus,adduser,libstdc++6,ca-certificates,rclone,python3-venv"
SHIFT = {"LD_PRELOAD": "/usr/local/lib/clockshift.so", "CLOCKSHIFT_FILE": "/usr/local/lib/clock"}


def build_base(root):
    """Call this outside the test's namespaces, because it downloads packages."""
    install("systemd-nspawn")
    if not (root / "complete").exists() or (root / "complete").read_text() != PACKAGES:
        install("debootstrap")
        shutil.rmtree(root, ignore_errors=True)
        root.parent.mkdir(parents=True, exist_ok=True)
        words = ["debootstrap", "--variant=minbase", f"--include={PACKAGES}", "bookworm", root, mirror()]
        subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["chroot", root, "apt-get", "clean"], check=True)
        (root / "complete").write_text(PACKAGES)


def list_hierarchies():
    """Returns the mount points of the control groups that systemd uses."""
    mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    return [Path(at) for _, at, kind, options, *_ in mounts if kind == "cgroup2" or "name=systemd" in options]


class Box(Machine):
    def __init__(self, network, name, address, base):
        super().__init__(network, name, address, 0)
        self.root, self.spawner = self.home, None
        subprocess.run(["cp", "--archive", "--no-target-directory", base, self.root], check=True)
        (self.root / "etc/machine-id").write_text("")
        self.home, self.state = self.root / "root", self.root / "var/lib/brigade"
        self.environment = {"HOME": "/root", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
        self.groups = [at / f"brigade-month-{network.folder.name}-{name}" for at in list_hierarchies()]
        shutil.copy(build_shim(network.folder), self.root / SHIFT["LD_PRELOAD"][1:])
        self.set_clock(0)
        settings = (
            self.root / "etc/systemd/system/brigade.service.d",
            self.root / "etc/systemd/system/brigade-.service.d",
        )
        for folder in settings:
            folder.mkdir()
            (folder / "clock.conf").write_text(
                "[Service]\n" + "".join(f"Environment={k}={v}\n" for k, v in SHIFT.items())
            )
        self.boot()

    def set_clock(self, shift_s):
        write_shift(self.root / SHIFT["CLOCKSHIFT_FILE"][1:], shift_s)

    def boot(self):
        def enter_groups():
            for group in self.groups:
                group.mkdir(exist_ok=True)
                (group / "cgroup.procs").write_text(str(os.getpid()))

        world = self.network.folder
        options = "--quiet --boot --register=no --keep-unit --console=passive --link-journal=no --resolv-conf=off"
        place = [
            f"--directory={self.root}",
            f"--network-namespace-path=/proc/{self.holder.pid}/ns/net",
            f"--bind={world}/shared:/srv/shared",
        ]
        # Without systemd on the host, each systemd-nspawn needs a /run of its own.
        private = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /run && exec "$@"', "-"]
        self.spawner = subprocess.Popen(
            [*private, "systemd-nspawn", *options.split(), *place],
            preexec_fn=enter_groups,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
        )
        self.init = wait_for(f"systemd on {self.name}", self.find_init)
        self.prefix = [
            "nsenter",
            f"--target={self.init}",
            "--mount",
            "--uts",
            "--ipc",
            "--net",
            "--pid",
            "--root",
            "--wdns=/root",
        ]
        self.prefix += ["env", *(f"{name}={value}" for name, value in SHIFT.items())]
        wait_for(f"{self.name} to boot", lambda: self.start("systemctl is-active multi-user.target").wait() == 0)
        self.set_connected(True)

    def find_init(self):
        assert self.spawner.poll() is None, f"{self.name} did not boot"
        found = subprocess.run(
            ["pgrep", "--parent", str(self.spawner.pid), "--exact", "systemd"], capture_output=True, text=True
        )
        return found.stdout.strip()

    def shut_down(self):
        self.start("systemctl poweroff")
        self.spawner.wait(120)

    def serve(self, command):
        process = self.start(command)
        assert process.wait() == 0 and "Started the service" in process.output, process.output
        return process

    def stop(self):
        """Pulls the plug."""
        if self.spawner.poll() is None:
            self.set_connected(False)
            os.kill(int(self.init), signal.SIGKILL)
            self.spawner.wait()
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)

    def install(self, package):
        shutil.copy(package, self.root / "var/tmp/package.deb")
        self.run("dpkg --install /var/tmp/package.deb")


if __name__ == "__main__":
    build_base(Path(sys.argv[1]))
