"""Checks both ways to build the image in cluster/Dockerfile."""

import os
import shutil
import tempfile
from pathlib import Path

from engine import docker, inspect, run

# The most that the image may add to the program.
OVERHEAD_MB_MAX = 40


def check_contents(image):
    """Returns the image's size in MB."""
    files = ["/THIRD-PARTY-LICENSES.txt", "/ca-certificates.copyright", "/etc/ssl/certs/ca-certificates.crt"]
    text = docker("run", "--rm", "--network", "none", "--entrypoint", "cat", image, *files).stdout
    assert "librocksdb-sys" in text and "BEGIN CERTIFICATE" in text, f"{image} lacks the licences or the CAs"
    size = inspect(image)["Size"] / 1e6
    program = docker("run", "--rm", "--network", "none", "--entrypoint", "stat", image, "--format", "%s", "/brigade")
    overhead = size - int(program.stdout) / 1e6
    assert overhead < OVERHEAD_MB_MAX, f"{image} adds {overhead:.0f} MB to the program, more than {OVERHEAD_MB_MAX} MB"
    return size


def check_source_image(image):
    return f"image from source: {check_contents(image):.0f} MB, with licences"


def build_stage(stage, context):
    """Returns the layers of a stage."""
    built = docker("build", "--quiet", "--target", stage, "--file", f"{context}/cluster/Dockerfile", context)
    return inspect(built.stdout.strip())["RootFS"]["Layers"]


def list_libraries(stage):
    """Returns the file and the time of each compiled library in a stage."""
    image = docker("build", "--quiet", "--target", stage, "--file", "cluster/Dockerfile", ".").stdout.strip()
    find = ["find", "target/release/deps", "-name", "*.rlib", "!", "-name", "libbrigade*", "-printf", "%p %T@\n"]
    return sorted(docker("run", "--rm", "--network", "none", image, *find).stdout.splitlines())


def check_second_build():
    """A changed line must keep the stage with the libraries, and the next stage must compile none of them again."""
    with tempfile.TemporaryDirectory() as folder:
        changed = shutil.copytree(".", f"{folder}/source", ignore=shutil.ignore_patterns("target", ".git", "data"))
        with Path(changed, "crates/types/src/lib.rs").open("a") as file:
            file.write("// A change.\n")
        assert build_stage("libraries", changed) == build_stage("libraries", "."), "a change rebuilds the libraries"
    libraries = list_libraries("libraries")
    assert libraries and libraries == list_libraries("builder"), "the program's stage compiles libraries again"
    return f"second build: a changed line compiles none of the {len(libraries)} libraries again"


def check_prebuilt_image(source_image):
    """Gives the program to `scripts/image` twice, as `make image` does."""
    image = f"{source_image}-prebuilt"
    layers = []
    with tempfile.TemporaryDirectory() as folder:
        container = docker("create", source_image).stdout.strip()
        docker("cp", f"{container}:/brigade", folder)
        docker("rm", container)
        for options in ["", "--no-cache"]:
            run(["scripts/image", image], env={**os.environ, "PROGRAM": f"{folder}/brigade", "BUILD_OPTIONS": options})
            layers.append(inspect(image)["RootFS"]["Layers"])
    assert layers[0] == layers[1], "two builds of the same image have different layers"
    assert docker("run", "--rm", "--network", "none", image, "--version").stdout.startswith("brigade ")
    size = check_contents(image)
    docker("rmi", image)
    return f"image from a built program: {size:.0f} MB, with licences; two builds have identical layers"
