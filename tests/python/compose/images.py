"""Provides the public images used by docker-compose.yml and cluster/Dockerfile. If no registry is available, builds substitutes from Debian packages.

A substitute has the same name, user ID, entry point and paths as the original image, but contains the program from Debian 12. There is no
substitute for Grafana, because Debian has no package for it. The substitute for Rust's image is completed by toolchain.py.
"""

import os
import shutil
import subprocess

import toolchain
from engine import docker, install, run

BASE = "debian:bookworm-slim"
# For each image name: Debian packages, a script to run in the new root file system, and Dockerfile instructions for `docker import`.
SUBSTITUTES = {
    BASE: ([], "", ["CMD [\"bash\"]"]),
    # Without package sources, the Dockerfile's `apt-get` needs no network.
    toolchain.IMAGE: (["g++", "make", "ca-certificates", "libclang1-14", "libclang-common-14-dev"], ": >/etc/apt/sources.list", toolchain.CHANGES),
    "eclipse-mosquitto:2.0.22": (
        ["mosquitto", "mosquitto-clients"],
        "install -d -o 1883 -g 1883 /mosquitto/config /mosquitto/data /mosquitto/log",
        ["CMD [\"/usr/sbin/mosquitto\", \"-c\", \"/mosquitto/config/mosquitto.conf\"]"],
    ),
    "postgres:15.14-bookworm": (
        ["postgresql-15"],
        """sed -i 's/^postgres:x:[0-9]*:[0-9]*:/postgres:x:999:999:/' /etc/passwd
        rm -rf /var/lib/postgresql/15 /etc/postgresql/15
        install -d -o 999 -g 999 -m 1777 /var/lib/postgresql/data /var/run/postgresql
        ln -sf /usr/lib/postgresql/15/bin/* /usr/local/bin/
        cat >/usr/local/bin/docker-entrypoint.sh <<'SCRIPT'
#!/bin/sh
# Implements the parts of the official image's entry point that the compose file needs.
set -eu
export PGDATA=/var/lib/postgresql/data
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    chmod 0700 "$PGDATA"
    initdb --username="$POSTGRES_USER" --pwfile="$POSTGRES_PASSWORD_FILE" --auth-local=trust --auth-host=scram-sha-256
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    pg_ctl -o "-c listen_addresses=''" -w start
    createdb -U "$POSTGRES_USER" "$POSTGRES_DB"
    pg_ctl -m fast -w stop
fi
exec "$@" -c 'listen_addresses=*'
SCRIPT
        chmod 0755 /usr/local/bin/docker-entrypoint.sh""",
        ["ENTRYPOINT [\"docker-entrypoint.sh\"]", "CMD [\"postgres\"]", "VOLUME /var/lib/postgresql/data"],
    ),
    "prom/prometheus:v2.55.1": (
        ["prometheus"],
        "install -d -o 65534 -g 65534 /prometheus",
        ["ENTRYPOINT [\"/usr/bin/prometheus\"]", "USER 65534", "WORKDIR /prometheus"],
    ),
}
# Directories in /usr/share to leave out, as in Debian's own slim image. Of `doc`, only the licences stay.
LEFT_OUT = ["man", "locale", "info", "lintian", "groff", "linda"]


def mirror():
    """Returns the URL of the Debian mirror that this machine uses."""
    lines = run(["apt-get", "indextargets", "--format", "$(SITE) $(CODENAME)", "Created-By: Packages"]).stdout.split("\n")
    sites = [line.split()[0] for line in lines if line.endswith(" bookworm")]
    return sites[0] if sites else "http://deb.debian.org/debian"


def build_substitute(name, folder):
    """Builds a substitute, and imports it with the name of the original image."""
    install("debootstrap")
    packages, script, changes = SUBSTITUTES[name]
    root, cache = os.path.join(folder, "root"), os.path.join(folder, "packages")
    shutil.rmtree(root, ignore_errors=True)
    os.makedirs(cache, exist_ok=True)
    include = [f"--include={','.join(packages)}"] if packages else []
    run(["debootstrap", "--variant=minbase", f"--cache-dir={os.path.abspath(cache)}", *include, "bookworm", root, mirror()])
    if script:
        run(["chroot", root, "/bin/sh", "-euc", script])
    if name == toolchain.IMAGE:
        toolchain.install_rust(root)
    run(["find", f"{root}/usr/share/doc", "-type", "f", "!", "-name", "copyright", "-delete"])
    left_out = [f"--exclude=./usr/share/{name}/*" for name in LEFT_OUT]
    left_out += ["--exclude=./var/cache/apt/*", "--exclude=./var/lib/apt/lists/*", "--exclude=./var/log/*", "--exclude=./proc/*", "--exclude=./sys/*"]
    tar = subprocess.Popen(["tar", "-C", root, "--one-file-system", *left_out, "-c", "."], stdout=subprocess.PIPE)
    docker("import", *[word for change in changes for word in ("--change", change)], "-", name, stdin=tar.stdout)
    tar.stdout.close()
    if tar.wait() != 0:
        raise AssertionError(f"tar can't pack {root}")
    shutil.rmtree(root)


def provide(folder, names=SUBSTITUTES):
    """Ensures that all images exist. Returns two lists of names: all substitutes, and the substitutes that this call built."""
    made = []
    toolchain.remove_outdated()
    missing = [name for name in names if docker("image", "inspect", name, check=False).returncode != 0]
    for name in missing:
        if docker("pull", "--quiet", name, check=False).returncode == 0:
            continue
        print(f"{name}: not available from a registry; building a substitute from Debian packages", flush=True)
        build_substitute(name, folder)
        made.append(name)
    return [name for name in names if not docker("image", "inspect", "--format", "{{.RepoDigests}}", name).stdout.strip("[]\n")], made
