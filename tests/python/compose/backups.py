"""Checks that the kitchen in docker-compose.yml takes backups."""

from engine import docker
from project import CONTROLLERS, wait_for


def list_backups(site, name):
    return docker("exec", site.ids[name], "find", "/var/backups/brigade", "-name", "*.backup").stdout.split()


def check_backups(site):
    for name in CONTROLLERS:
        wait_for(f"{name} has a backup", lambda name=name: list_backups(site, name))
        docker("exec", site.ids[name], "brigade", "ctl", "verify", max(list_backups(site, name)))
    return "backups: each controller has taken one by itself, and it is intact"
