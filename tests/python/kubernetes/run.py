"""Follows cluster/kubernetes/README.md, validates the manifests, and runs each pod as a process in its own read-only root directory.

scripts/kubernetes-test starts this as root, in a new network namespace.
"""

import base64
import contextlib
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

import kubernetes_validate
import yaml

PROGRAM = Path(sys.argv[1])
VERSIONS = ["1.31", "1.37"]
NODES = [1, 2, 3]


def render(site):
    """Returns the objects that `kubectl apply -k` would send, by kind and name."""
    shutil.copytree("cluster/kubernetes", site)
    commands = (site / "README.md").read_text().split("```sh")[1].split("```")[0]
    subprocess.check_output(["sh", "-ec", commands], cwd=site, env={"PATH": f"{PROGRAM.parent}:{os.environ['PATH']}"})
    return {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(subprocess.check_output(["kustomize", "build", site]))}


def validate(objects):
    for version in VERSIONS:
        for one in objects.values():
            kubernetes_validate.validate(one, version, strict=True)
    with contextlib.suppress(kubernetes_validate.ValidationError):
        kubernetes_validate.validate({**objects["Service", "brigade"], "spec": {"portz": []}}, VERSIONS[0], strict=True)
        raise AssertionError("the validator accepts a misspelt key")
    print(f"ok: {len(objects)} objects are valid in Kubernetes {' and '.join(VERSIONS)}")


def read_volume(objects, volume):
    if "secret" in volume:
        return {name: base64.b64decode(data).decode() for name, data in objects["Secret", volume["secret"]["secretName"]]["data"].items()}
    return objects["ConfigMap", volume["configMap"]["name"]]["data"] if "configMap" in volume else {}


class Pod:
    def __init__(self, objects, root, node):
        self.set = objects["StatefulSet", "brigade"]["spec"]
        self.spec = self.set["template"]["spec"]
        self.container, self.root, self.node = self.spec["containers"][0], root, node
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.user = self.spec["securityContext"]["runAsUser"]
        volumes = {claim["metadata"]["name"]: {} for claim in self.set["volumeClaimTemplates"]} | {v["name"]: v for v in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            directory = root / mount["mountPath"][1:]
            directory.mkdir(parents=True)
            shutil.chown(directory, 0 if mount.get("readOnly") else self.user)
            for name, text in read_volume(objects, volumes[mount["name"]]).items():
                (directory / name).write_text(text)

    def list_variables(self):
        variables = {"PATH": os.environ["PATH"], "BRIGADE_PORT": "tcp://10.43.0.7:7400", "BRIGADE_SERVICE_HOST": "10.43.0.7"}
        for variable in self.container["env"]:
            variables[variable["name"]] = variable.get("value", "$(BRIGADE_NODE)").replace("$(BRIGADE_NODE)", str(self.node))
        # Unlike real pods, these processes share a network, so they can't listen on 0.0.0.0.
        listeners = {"LISTEN_PEER": "peer", "LISTEN_API": "api", "EMBEDDED_BROKER": "mqtt"}
        return variables | {f"BRIGADE_{key}": f"{self.address}:{self.ports[port]}" for key, port in listeners.items()}

    @contextlib.contextmanager
    def run(self, subnet):
        self.address = f"{subnet}.{self.node}"
        (self.root / "etc/hosts").write_text("".join(f"{subnet}.{n} brigade-{n}.{self.set['serviceName']} broker{n}.example\n" for n in NODES))
        script = f"""for d in usr lib lib64; do [ ! -e /$d ] || {{ mkdir -p $d; mount --bind -r /$d $d; }}; done
            touch brigade; mount --bind -r "$0" brigade; exec chroot --userspec={self.user}:{self.user} . /brigade "$@" """
        command = ["unshare", "--mount", "sh", "-ec", script, PROGRAM, *self.container["args"]]
        with subprocess.Popen(command, cwd=self.root, env=self.list_variables()) as process:
            try:
                yield
            finally:
                process.kill()

    def get(self, path, port="api", scheme="HTTPS", token=""):
        """Like the kubelet, this does not verify the certificate."""
        request = urllib.request.Request(f"{scheme}://{self.address}:{self.ports[port]}{path}", headers={"authorization": f"Bearer {token}"})
        return urllib.request.urlopen(request, timeout=5, context=ssl._create_unverified_context()).read()


def wait_for(what, condition):
    until = time.monotonic() + 90
    while time.monotonic() < until:
        with contextlib.suppress(OSError):
            if condition():
                return print(f"ok: {what}")
        time.sleep(0.1)
    raise TimeoutError(what)


def check_kitchen(pods, token):
    def count_brokers(pod):
        return sum(broker["connected"] for broker in json.loads(pod.get("/v1/cluster", token=token))["tenure"]["brokers"])

    for probe in ["startupProbe", "livenessProbe", "readinessProbe"]:
        wait_for(f"every {probe} succeeds", lambda: all(pod.get(**pod.container[probe]["httpGet"]) for pod in pods))
    wait_for("the leader is connected to all brokers", lambda: any(count_brokers(pod) == 3 for pod in pods))
    wait_for("every pod has a backup", lambda: all(any(pod.root.glob("var/lib/brigade/backups/*.backup")) for pod in pods))


def main(directory):
    subprocess.check_call(["ip", "link", "set", "lo", "up"])
    objects = render(directory / "site")
    validate(objects)
    pods = [Pod(objects, directory / f"pod{node}", node) for node in NODES]
    # Pods get new IP addresses whenever they are recreated.
    for subnet in ["127.0.1", "127.0.2"]:
        with contextlib.ExitStack() as running:
            for pod in pods:
                running.enter_context(pod.run(subnet))
            check_kitchen(pods, (directory / "site/admin-token").read_text().strip())


with tempfile.TemporaryDirectory() as temporary:
    main(Path(temporary))
