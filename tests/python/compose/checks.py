"""Checks the running project before any faults are injected."""

import http.client
import json
import socket
import urllib.error

from engine import docker, inspect
from project import CONTROLLERS, wait_for


def status(site, name, path, token):
    try:
        site.ask(name, path, token=token)
        return 200
    except urllib.error.HTTPError as error:
        return error.code


def check_access(site):
    """Checks that the APIs require a token and TLS, and that all published ports are on loopback."""
    for name, path in [(name, "/v1/orders") for name in CONTROLLERS] + [("backend", "/v1/orders")]:
        assert status(site, name, path, "none") == 401, f"{name} accepts an invalid token"
        plain = http.client.HTTPConnection("localhost", site.ports[name], timeout=5)
        try:
            plain.request("GET", "/livez")
            raise AssertionError(f"{name} responds with {plain.getresponse().status} without TLS")
        except (http.client.HTTPException, ConnectionError, socket.timeout):
            pass
    assert status(site, "controller1", "/v1/orders", site.operator) == 401, "the kitchen accepts the backend's token"
    opened = {}
    for name, identity in site.ids.items():
        for port, where in (inspect(identity)["NetworkSettings"]["Ports"] or {}).items():
            for binding in where or []:
                assert binding["HostIp"] == "127.0.0.1", f"{name} has a port that is not on loopback: {binding}"
                opened.setdefault(name, []).append(port)
    assert "postgres" not in opened and "line" not in opened
    return f"access: no response without token or TLS; {sum(map(len, opened.values()))} ports, all on 127.0.0.1"


def check_sandbox(site):
    for name, identity in site.ids.items():
        told = inspect(identity)
        host = told["HostConfig"]
        uid = docker("exec", identity, "id", "-u").stdout.strip()
        assert uid not in ("", "0"), f"{name} runs as {uid}"
        assert host["ReadonlyRootfs"] and host["CapDrop"] == ["ALL"] and not host["CapAdd"], name
        assert "no-new-privileges:true" in host["SecurityOpt"] and host["Memory"] > 0 and host["NanoCpus"] > 0 and host["PidsLimit"] > 0, name
        assert host["RestartPolicy"]["Name"] == "unless-stopped", name
        wrote = docker("exec", identity, "sh", "-c", "echo x >/usr/written", check=False)
        assert wrote.returncode != 0, f"{name} can write to its root file system"
    reads = {name: docker("exec", site.ids[name], "sh", "-c", "find /run/brigade -type f").stdout.split() for name in ["controller1", site.brokers[0], "line"]}
    assert not [path for paths in reads.values() for path in paths if "ca.key" in path], reads
    assert not [path for path in reads["line"] + reads[site.brokers[0]] if "token" in path or "peer" in path or "signing" in path], reads
    return f"sandbox: {len(site.ids)} containers without root, capabilities, new privileges or a writable root file system; all have resource limits"


def check_secrets(site):
    """Checks that logs and environment variables contain no secrets. Everyone with access to the Docker socket can read both."""
    files = ["certs/cluster-secret", "admin-token", "operator-token", "kitchen-token", "postgres-password"]
    files += [f"mosquitto/nodes/{name}" for name in ["signing-key", "password-1", "password-2", "password-3"]]
    secrets = [site.secret(file) for file in files]
    assert all(len(secret) >= 32 for secret in secrets) and len(set(secrets)) == len(secrets)
    logs = site.compose("logs", "--no-color").stdout
    shown = json.dumps([inspect(identity) for identity in docker("ps", "-aq", "--filter", f"label=com.docker.compose.project={site.project}").stdout.split()])
    assert "The APIs require tokens" in logs
    for file, secret in zip(files, secrets):
        assert secret not in logs and secret not in shown, f"a log or an environment variable contains {file}"
    return f"secrets: none of the {len(secrets)} secrets is in a log or an environment variable"


def check_second_start(site):
    """Checks that running `up` again keeps all containers and secrets."""
    before, token, ca = dict(site.ids), site.token, site.secret("certs/ca.pem")
    site.up()
    assert site.ids == before, "a second `up` replaced containers"
    assert (site.secret("admin-token"), site.secret("certs/ca.pem")) == (token, ca), "a second `up` replaced secrets"
    if "monitoring" in site.profiles:
        wait_for("Prometheus scrapes all four targets", lambda: scrape_results(site) == [1] * 4, 60)
    return "second `up`: nothing was changed" + ("; Prometheus scrapes three controllers and the backend" if "monitoring" in site.profiles else "")


def scrape_results(site):
    answer = docker("exec", site.ids["prometheus"], "promtool", "query", "instant", "http://localhost:9090", "up", check=False).stdout
    return [int(line.split("=>")[1].split()[0]) for line in answer.splitlines() if "=>" in line]
