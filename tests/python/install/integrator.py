"""The Debian packages under real systemd, from a bare machine to its purge. `make long-robots` runs it."""

import os
import re
import shutil
from pathlib import Path

import kitchen
from boxes import Box
from kitchen import invite, read
from machines import wait_for

PACKAGES = Path(os.environ["ROBOT_PACKAGES"])
WORLD = "/srv/shared"
PYTHON_ARM = """import subprocess

from brigade import Robot, run


class Arm(Robot):
    def move(self, job):
        subprocess.run(["env", f"DEVICE_JOB={job.id}", f"DEVICE_OVEN={job.oven}", "./move.sh", job.action], check=True)

    def selftest(self, job):
        open("tested", "w").close()

    def stop(self):
        open("stopped", "w").close()


run(Arm())
"""


def add_box(network, name):
    address = f"10.0.0.{100 + len(network.machines)}"
    box = network.machines[name] = Box(network, name, address, Path(os.environ["BOX_BASE"]))
    box.write_script("move.sh", kitchen.MOVE.format(world=WORLD))
    box.write_script("sensor.sh", kitchen.SENSOR.format(world=WORLD))
    return box


def find_package(name):
    return next(PACKAGES.glob(f"{name}_*.deb"))


def list_adapters(box):
    """Returns the program of each running adapter."""
    script = "for p in /proc/[0-9]*; do grep -qs -e --start= $p/cmdline && readlink $p/exe; done; true"
    return [line for line in box.run(f"sh -c '{script}'").splitlines() if "brigade" in line]


def reach_first_motion(arm):
    """Types the manual's commands."""
    page = (kitchen.DOCS / "devices/tutorial.md").read_text()
    commands = re.findall(r"^arm\$ (.*)$", page.split("## 3. Try one action\n")[1].split("\n## ")[0], re.MULTILINE)
    assert len(commands) <= 5
    shutil.copy(find_package("brigade-robot"), arm.home)
    for command in commands:
        output = arm.run(f"sh -c 'yes | {command}'")
    assert "Done in" in output and '"slot":1' in output, output
    assert [action for action, *_ in kitchen.list_motions(arm.network)] == ["load"]
    assert "R13.2" in arm.run("brigade-conform --list")
    assert "on a node" in arm.fail("brigade init main-street")


def commission(arm, box):
    settings = arm.run("brigade robot --kind before-oven --name arm1 --exec ./move.sh --commission --ms 600 --yes")
    (arm.home / "cell.toml").write_text(settings[settings.index("[[device]]") :])
    for name in ("pizza", "motions"):
        (arm.network.folder / "shared" / name).unlink(missing_ok=True)
    arm.serve(f"brigade robot --join {invite(box, 'device')} --file cell.toml")
    refusal = arm.fail("brigade robot --kind before-oven --exec /root/move.sh --try load --yes")
    assert "is working for kitchen" in refusal


def pair_python_robot(arm, box):
    arm.install(find_package("brigade-robot"))
    arm.run("python3 -m venv --without-pip venv")
    (arm.home / "arm.py").write_text(PYTHON_ARM)
    command = f"brigade robot --join {invite(box, 'device')} --kind after-oven --selftest --lines 'python3 arm.py'"
    output = arm.fail(command)
    assert "not ready" in output and "ModuleNotFoundError" in output and "Traceback" in output, output
    assert "ModuleNotFoundError" in arm.fail("brigade doctor")
    packages = next(arm.home.glob("venv/lib/*/site*"))
    shutil.copytree(kitchen.DOCS.parent / "clients/python/src/brigade", packages / "brigade")
    arm.serve(f'sh -c ". venv/bin/activate; {command}"')
    assert "after-oven is ready" in arm.run("brigade doctor")


def upgrade_while_cooking(arms, box):
    read(box, "orders place margherita --id upgraded")
    for arm in arms:
        arm.install(find_package("brigade-robot"))
        assert list_adapters(arm) == ["/usr/bin/brigade-robot (deleted)"], "the pause has not come yet"
    wait_for("the order", lambda: read(box, "orders show upgraded")["status"] == "READY")
    for arm in arms:
        wait_for("the new program", lambda arm=arm: list_adapters(arm) == ["/usr/bin/brigade-robot"])


def robots_go_from_bare_machine_to_purge(network):
    network.mount_disk(network.folder / "shared").chmod(0o777)
    (network.folder / "motions").symlink_to("shared/motions")
    box, shell, python = (add_box(network, name) for name in ("box1", "arm1", "arm2"))
    reach_first_motion(shell)

    # This machine has both packages, and its oven is paired through the large one.
    for name in ("brigade-robot", "brigade"):
        box.install(find_package(name))
    box.serve("brigade init main-street --sample-menu")
    kitchen.shorten_recipe(box)
    commission(shell, box)
    pair_python_robot(python, box)
    box.serve(f"brigade robot --join {invite(box, 'device')} --kind oven --status ./sensor.sh")
    kitchen.cook(box, "paired")

    (python.home / "tested").unlink(missing_ok=True)
    for arm in (shell, python):
        arm.shut_down()
        arm.boot()
    kitchen.cook(box, "rebooted")
    assert (python.home / "tested").exists()
    upgrade_while_cooking([shell, python], box)
    kitchen.cook(box, "after")
    kitchen.check_motions(network, 4)

    (python.home / "stopped").unlink()
    assert "Stopped brigade-robot@after-oven" in python.run("dpkg --purge brigade-robot")
    assert (python.home / "stopped").exists() and not list_adapters(python)
    for pattern in ("etc/systemd/**/brigade-robot*", "usr/bin/brigade*", "var/lib/brigade*"):
        assert not list(python.root.glob(pattern))

    box.run("dpkg --purge brigade-robot")
    assert list_adapters(box) == ["/usr/bin/brigade"]
    assert box.start("brigade doctor").prints("oven is ready")
    box.install(find_package("brigade-robot"))
    assert "/var/lib/brigade was not deleted" in box.run("dpkg --purge brigade")
    assert not list_adapters(box) and "--commission" in box.run("brigade robot --help")
