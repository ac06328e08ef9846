"""Generates typed clients from both OpenAPI documents, and fails on any warning: clients.py TOOLS.

TOOLS is the directory that contains the generators, in bin/ and node_modules/.bin/.
"""

import json
import os
import re
import subprocess
import sys
import tempfile

GOLDEN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "golden")
# The Python generator skips a response whose media type it does not know.
OVERRIDES = {"application/x-x509-ca-cert": "text/plain", "application/x-ndjson": "text/plain",
             "image/jpeg": "application/octet-stream"}


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0 and not re.search("warn|⚠", done.stdout, re.IGNORECASE), f"{command[0]}:\n{done.stdout[-6000:]}"


def check_error_answers(document, package):
    """The Python generator omits responses that it can't process, so check that every status is there."""
    modules = {name.removesuffix(".py"): os.path.join(folder, name) for folder, _, names in os.walk(f"{package}/api") for name in names}
    for operation in (operation for path in document["paths"].values() for operation in path.values()):
        with open(modules[operation["operationId"]], encoding="utf-8") as file:
            code = file.read()
        missing = [status for status in operation["responses"] if f"status_code == {status}" not in code]
        assert not missing, f"{operation['operationId']} lacks {missing}"


def check(name, folder):
    path = os.path.abspath(f"{GOLDEN}/{name}.json")
    run("openapi-typescript", path, "--output", f"{folder}/types.ts")
    run("openapi-ts", "--input", path, "--output", f"{folder}/client", "--no-log-file")
    run("tsc", "--strict", "--noEmit", "--target", "es2022", "--module", "preserve", f"{folder}/types.ts", f"{folder}/client/index.ts")
    with open(f"{folder}/config.json", "w", encoding="utf-8") as file:
        json.dump({"content_type_overrides": OVERRIDES}, file)
    run("openapi-python-client", "generate", "--fail-on-warning", "--meta", "none", "--path", path, "--output-path", f"{folder}/python",
        "--config", f"{folder}/config.json")
    with open(path, encoding="utf-8") as file:
        check_error_answers(json.load(file), f"{folder}/python")
    print(f"{name}: three clients were generated without warnings")


if __name__ == "__main__":
    tools = os.path.abspath(sys.argv[1])
    os.environ["PATH"] = f"{tools}/bin:{tools}/node_modules/.bin:{os.environ['PATH']}"
    for api in ["openapi", "backend_openapi"]:
        with tempfile.TemporaryDirectory(dir=tools) as output:
            check(api, output)
