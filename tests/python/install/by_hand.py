"""The manual installation page, with mosquitto and the services' own users."""

import re
import shlex
import shutil

import kitchen
from machines import wait_for

# Gives a machine its own /etc, /run and /var, as the packages leave them. `systemctl` runs the units' commands.
SYSTEM = """set -e
cp -a /etc etc && mount --bind etc /etc
mount -t tmpfs tmpfs /run && touch /run/brigade && mount --bind "$(command -v brigade)" /run/brigade
for top in /var/lib /var/log; do mount -t tmpfs tmpfs $top; done
getent passwd brigade > /dev/null || useradd --system --user-group brigade
rm -rf /etc/brigade /etc/mosquitto/conf.d && mkdir /etc/brigade /etc/mosquitto/conf.d
install -d -o mosquitto /run/mosquitto /var/lib/mosquitto /var/log/mosquitto
install -d -o brigade -g brigade -m 0700 /var/lib/brigade
systemctl() {
    case $* in
        "restart mosquitto") mosquitto -c /etc/mosquitto/mosquitto.conf & ;;
        "enable --now brigade")
            setpriv --reuid brigade --regid brigade --init-groups \\
                /run/brigade controller --config /etc/brigade/node.toml & ;;
        *) return 1 ;;
    esac
}
cd for-node
"""


def manual_procedure_opens_kitchen(network):
    create, start, check = re.findall(r"```sh\n(.*?)```", (kitchen.DOCS / "start/manual.md").read_text(), re.DOTALL)
    nodes, workstation, robot = [network[f"node{n}"] for n in (1, 2, 3)], network["workstation"], network["robot"]
    for example in (kitchen.DOCS.parent / "cluster").glob("node?.toml"):
        shutil.copy(example, workstation.home)
    workstation.run(f"sh -ec {shlex.quote(create)}")
    shells = []
    for n, node in enumerate(nodes, 1):
        shutil.copytree(workstation.home / f"for-node-{n}", node.home / "for-node")
        node.environment["PATH"] += ":/usr/sbin"
        shells.append(node.start(f"unshare --mount sh -c {shlex.quote(f'{SYSTEM}{start}wait')}"))
    for node, shell in zip(nodes, shells, strict=True):
        shell.wait_for_output("is listening on")
        command = f"nsenter --mount=/proc/{shell.child.pid}/ns/mnt {check}"
        wait_for("a healthy node", lambda node=node, command=command: node.start(command).wait() == 0)
        assert "UNSAFE" not in node.processes[-1].output
    shutil.copytree(workstation.home / "mosquitto/devices/robot1", robot.home, dirs_exist_ok=True)
    robot.start("brigade robot --file device.toml --exec true").wait_for_output("is connected to kitchen")
