"""Adds this machine's toolchain and all crates to the substitute for Rust's image, so that it needs no network."""

import hashlib
import shutil
from pathlib import Path

from engine import docker, run

IMAGE = "rust:1.100-bookworm"
ROOT = Path(__file__).resolve().parents[3]
LOCK_DIGEST = hashlib.sha256((ROOT / "Cargo.lock").read_bytes()).hexdigest()
CHANGES = [
    "ENV PATH=/usr/local/cargo/bin:/usr/local/rust/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "ENV CARGO_HOME=/usr/local/cargo",
    f"ENV BRIGADE_LOCK={LOCK_DIGEST}",
]
VENDORED_CRATES = """
source.crates-io.replace-with = "vendored"
source.vendored.directory = "/usr/local/cargo/vendor"
"""


def install_rust(root):
    local = Path(root, "usr/local")
    sysroot = Path(run(["rustc", "--print", "sysroot"]).stdout.strip())
    for folder in ["bin", "lib", "libexec"]:
        shutil.copytree(sysroot / folder, local / "rust" / folder, symlinks=True)
    (local / "cargo/bin").mkdir(parents=True)
    run(["cargo", "vendor", "--locked", local / "cargo/vendor"], cwd=ROOT)
    (local / "cargo/config.toml").write_text(VENDORED_CRATES)
    # Inside the image, this script could not download cargo-about.
    shutil.copy(run([ROOT / "scripts/licences/install"]).stdout.strip(), local / "cargo/bin")


def remove_outdated():
    """Removes a substitute that has the crates of another Cargo.lock. The original image stays."""
    variables = docker("image", "inspect", "--format", "{{.Config.Env}}", IMAGE, check=False).stdout
    if "BRIGADE_LOCK=" in variables and LOCK_DIGEST not in variables:
        docker("rmi", "--force", IMAGE)
