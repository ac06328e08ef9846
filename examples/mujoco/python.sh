#!/usr/bin/env bash
# Runs Python with the example's packages, which it first installs into the build directory.
# Usage: python.sh SCRIPT ARGUMENT...
set -euo pipefail
example=$(dirname "$(realpath "$0")")
root=$(realpath "$example/../..")
venv=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/python/mujoco")

wanted=$(python3 --version; echo "$venv"; cat "$example/requirements.txt")
if [ "$wanted" != "$(cat "$venv/installed" 2>/dev/null)" ]; then
    echo "Installing Python packages into $venv"
    python3 -m venv --clear "$venv"
    "$venv/bin/pip" install --quiet --disable-pip-version-check --no-deps --no-compile --only-binary :all: \
        --requirement "$example/requirements.txt"
    echo "$wanted" >"$venv/installed"
fi
export PYTHONPATH=$example:$root/clients/python/src
# Only the film needs OpenGL.
export MUJOCO_GL=${MUJOCO_GL:-disable}
exec "$venv/bin/python" "$@"
