"""Checks the backups of docker-compose.yml, and restores a lost machine with the commands from the manual."""

import re
import shlex
import tempfile
import textwrap
from pathlib import Path

from engine import docker, run
from project import CONTROLLERS, wait_for

MANUAL = Path("docs/start/compose.md").read_text(encoding="utf-8")


def list_files(site, name, *tests):
    return docker("exec", site.ids[name], "find", *tests).stdout.split()


def check_backups(site):
    for name in CONTROLLERS:
        pattern = ["/var/backups/brigade", "-maxdepth", "1", "-name", "*.backup"]
        wait_for(f"{name} has a backup", lambda name=name, pattern=pattern: list_files(site, name, *pattern))
        docker("exec", site.ids[name], "brigade", "ctl", "verify", max(list_files(site, name, *pattern)))
    return "backups: each controller has taken one by itself, and it is intact"


def check_dumps(site, order):
    """An erasure must remove the older dumps."""
    docker("exec", site.ids["postgres-backups"], "touch", "backend-2001-01-01.dump")
    path = f"/v1/orders/{order}"
    site.any(f"{path}/collection", {}, "POST")
    wait_for("the hand-out", lambda: site.ask("backend", path, token=site.operator)["status"] == "COLLECTED")
    site.ask("backend", f"{path}/erasure", {"reason": "asked"}, "POST", site.operator)
    wait_for("only a new dump is left", lambda: len(list_files(site, "postgres-backups", "-name", "*.dump")) == 1)
    return "dumps: an erasure has replaced the older ones"


def follow_manual(site, home, first_words, file=""):
    """Runs the block of commands that has these words."""
    blocks = [textwrap.dedent(block) for block in re.findall(r"(?m)(?:^    .*\n)+", MANUAL)]
    ctl, commands = (next(block for block in blocks if words in block) for words in ["ctl() {", first_words])
    compose = f'docker() {{ shift; command {shlex.join(site.plain_words)} "$@"; }}\n'
    script = f"HOME={home}\n{compose}{ctl}{commands.replace('FILE', file)}"
    run(["bash", "-euc", script], env=site.env, input="")


def check_restore(site, accepted):
    with tempfile.TemporaryDirectory() as home:
        follow_manual(site, home, "ctl backup --copy")
        site.compose("down", "--volumes", "--timeout", "10")
        follow_manual(site, home, "pg_restore", max(Path(site.copies, "node1").iterdir()).name)
    keep = ["brigade", "backend", "--config", "/run/brigade/backend.toml", "keep", "--all"]
    site.compose("exec", "-T", "backend", *keep)
    site.up()
    assert site.any("/v1/kitchen")["in_charge"]
    assert {order["id"] for order in site.everything(None, "/v1/orders?limit=100")} == set(accepted)
    known = {order["id"] for order in site.everything("backend", "/v1/orders?limit=100", site.operator)}
    assert known == {order for order in accepted if order.startswith("backend-")}
    return f"restore: new volumes have all {len(accepted)} orders again"
