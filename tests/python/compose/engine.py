"""Provides a Docker Engine for the test. If none is running, starts one for the duration of the test.

That engine has a network namespace of its own, so its firewall rules and its containers don't touch the machine's network.
"""

import ctypes
import json
import os
import shutil
import subprocess
import tempfile
import time

PACKAGES = {"dockerd": "docker.io", "docker-compose": "docker-compose", "debootstrap": "debootstrap", "systemd-nspawn": "systemd-container"}


def run(command, check=True, **more):
    """Runs a command, and waits until it has finished. Returns the result, including the output."""
    done = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **more)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))} exited with {done.returncode}:\n{done.stdout[-2000:]}{done.stderr[-3000:]}")
    return done


def docker(*words, check=True, **more):
    return run(["docker", *words], check, **more)


def inspect(what):
    return json.loads(docker("inspect", what).stdout)[0]


def install(*programs):
    """Installs the Debian packages for programs that are missing."""
    missing = [PACKAGES[name] for name in programs if not shutil.which(name) and not os.path.exists(f"/usr/sbin/{name}")]
    if missing:
        print("Installing:", *missing, flush=True)
        run(["apt-get", "update", "-qq"], check=False)
        run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *missing], env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


class Engine:
    """A Docker Engine for a `with` block. If the test starts its own engine, images and layers stay in `folder`, so that the next run is faster."""

    def __init__(self, folder):
        self.folder, self.process, self.images = os.path.abspath(folder), None, []

    def __enter__(self):
        if docker("info", check=False).returncode == 0 if shutil.which("docker") else False:
            print("Docker Engine: using the existing one")
            return self
        install("dockerd")
        # Use a short directory name, because the length of a Unix socket's path is limited.
        self.short = tempfile.mkdtemp(prefix="brigade-docker-")
        os.environ["DOCKER_HOST"] = f"unix://{self.short}/docker.sock"
        for driver in ["overlay2", "vfs"]:
            if self.start(driver):
                return self
        with open(f"{self.folder}/dockerd.log") as log:
            raise AssertionError(f"can't start dockerd, which requires root. End of its log:\n{log.read()[-3000:]}")

    def start(self, driver):
        os.makedirs(self.folder, exist_ok=True)
        where = ["--data-root", f"{self.folder}/data", "--exec-root", f"{self.short}/exec", "--pidfile", f"{self.short}/pid"]
        with open(f"{self.folder}/dockerd.log", "a") as log:
            command = ["unshare", "--net", "dockerd", "-H", os.environ["DOCKER_HOST"], "--storage-driver", driver, *where]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)
        until = time.monotonic() + 60
        while time.monotonic() < until and self.process.poll() is None:
            if docker("info", check=False).returncode == 0:
                print(f"Docker Engine: started for this test, with storage driver {driver}")
                return True
            time.sleep(0.2)
        self.stop()
        return False

    def enter_network(self):
        """Moves this process to the engine's network, where the containers' ports are. It can't download anything afterwards."""
        if self.process:
            with open(f"/proc/{self.process.pid}/ns/net") as namespace:
                assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "can't enter the engine's network"
            run(["ip", "link", "set", "lo", "up"])

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
        self.process = None

    def remove_at_end(self, images):
        """Marks images for removal at the end if the engine was already running. The test's own engine keeps them for the next run."""
        self.images += images

    def __exit__(self, *_):
        if self.process:
            self.stop()
            shutil.rmtree(self.short, ignore_errors=True)
        elif self.images:
            docker("rmi", "--force", *self.images, check=False)


def compose():
    """Returns the command for Compose. Prefers version 2, and falls back to version 1.29, installing it if necessary."""
    if docker("compose", "version", check=False).returncode == 0:
        return ["docker", "compose"]
    install("docker-compose")
    return ["docker-compose"]
