"""run.py PROGRAM MODULE FUNCTION: runs one installation test. main.rs gives it namespaces of its own."""

import importlib
import os
import sys
import tempfile

from machines import Network


def main(program, module, function):
    assert os.getpid() == 1, "run this with `cargo heavy --test system install::`, because it changes the network"
    with tempfile.TemporaryDirectory() as folder:
        network = Network(folder, os.path.abspath(program))
        try:
            getattr(importlib.import_module(module), function)(network)
        except BaseException:
            network.print_logs()
            raise
        finally:
            for machine in network.machines.values():
                machine.stop()
            for disk in list(network.disks):
                network.unmount_disk(disk)


if __name__ == "__main__":
    main(*sys.argv[1:])
