"""Runs the code in the tutorial and in the README of the Python package."""

import os
import re
import shlex

from support import PROGRAM, ROOT, TIMEOUT, Case, wait_until

SCRIPT = ROOT / "examples/shell/move.sh"
ARMS = {"arm1": "before", "arm2": "after"}


def read_blocks(page, language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)


class Documents(Case):
    def write_script(self, name, text):
        (self.dir / name).write_text(text)
        (self.dir / name).chmod(0o755)

    def cook_in_cell(self, keys=""):
        robots = "".join(f'[[device]]\nid = "{id}"\nkind = "robot.{side}_oven"\nexec = "{SCRIPT}"\n' for id, side in ARMS.items())
        oven = read_blocks("docs/devices/tutorial.md", "toml")[0]
        self.open_kitchen()
        (self.dir / "cell.toml").write_text(f'kitchen = "k1"\nbrokers = ["{self.broker}"]\n{robots}{oven}{keys}')
        self.start_adapter("--file", self.dir / "cell.toml", env=os.environ | {"PATH": f"{self.dir}:{os.environ['PATH']}"})
        self.cook()

    def test_tutorial_robot_loads_oven_in_demo(self):
        script, commands, *_ = read_blocks("docs/devices/tutorial.md", "sh")
        self.assertEqual(script, SCRIPT.read_text())
        self.write_script("move.sh", script)
        self.start(PROGRAM, "demo", "--random-ports", "--keep", self.dir / "demo")
        port = wait_until(lambda: re.search(r"mqtt://127.0.0.1:(\d+)\D", self.read_log()))[1]
        _, *arguments = shlex.split(commands.splitlines()[-1].replace("7410", port))
        self.start(PROGRAM, *arguments, "--state-dir", "state", cwd=self.dir)
        wait_until(lambda: "load oven" in self.read_log())

    def test_oven_without_remote_start_bakes(self):
        self.cook_in_cell()

    def test_oven_with_timer_gets_baking_time(self):
        self.write_script("oven.sh", next(block for block in read_blocks("docs/devices/tutorial.md", "sh") if "ovenctl" in block))
        self.write_script("ovenctl", '#!/bin/sh\necho "$@" >>calls')
        self.cook_in_cell('exec = "./oven.sh"')
        self.assertRegex((self.dir / "calls").read_text(), r"start [01] 0.500")

    def test_python_readme_cooks_and_collects_order(self):
        robot, shop = read_blocks("clients/python/README.md", "python")
        self.open_kitchen("oven1")
        for kind in ("before-oven", "after-oven"):
            self.connect(kind, "--lines", shlex.join(["python3", "-c", robot]))
        self.assertEqual(self.start("python3", "-c", shop.replace("http://127.0.0.1:7400", self.url)).wait(TIMEOUT), 0)
        self.assertEqual(self.kitchen.get_order("web-8f3a61c2")["status"], "COLLECTED")
