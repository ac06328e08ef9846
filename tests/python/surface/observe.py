"""Collects a program's surface: everything that other programs may depend on. Each fact is one line of text."""

import re
import tempfile
from pathlib import Path

import commands
import keys
import openapi
from servers import ROOT_TOKEN, Site, cook, wait_for


def observe(program, sources):
    """Returns the facts outside OpenAPI, and the OpenAPI document of each server. `sources` is the program's code."""
    with tempfile.TemporaryDirectory() as name, Site(program, Path(name)) as site:
        facts = {*commands.list_facts(program), *keys.list_facts(program, site.folder), *list_source_facts(sources)}
        limits = (
            "requests_per_s = 1000000\nfailures_per_min = 1000000"
            if "key backend requests_per_s: integer" in facts
            else ""
        )
        backend = site.start_backend(more=limits)
        kitchen_token = backend.call("PUT", "/v1/kitchens/k1", {})["token"]
        kitchen = site.start_kitchen(backend, kitchen_token)
        cook(backend, "first")
        wait_for("the first backup", lambda: "brigade_backup_last_success" in kitchen.get("/metrics"))
        servers = {"kitchen": kitchen, "backend": backend}
        documents = {server: api.get("/openapi.json") for server, api in servers.items()}
        callers = {
            "kitchen": {role: add_kitchen_token(kitchen, role) for role in list_kitchen_roles(facts)},
            "backend": {role: site.create_backend_token(role, role) for role in ["client", "operator"]},
        }
        # A second kitchen, because the routes are tried with the ID `x`, and a kitchen may use only its own.
        callers["backend"]["kitchen"] = backend.call("PUT", "/v1/kitchens/x", {})["token"]
        for server, api in servers.items():
            facts |= set(list_metrics(server, api.get("/metrics")))
        for server, api in servers.items():
            tokens = {"nobody": None, **dict(reversed(callers[server].items())), "root": ROOT_TOKEN}
            facts |= set(list_permissions(server, api, documents[server], tokens))
        return facts, documents


def list_kitchen_roles(facts):
    prefix = "value brigade ctl tokens add --role "
    return sorted(fact.removeprefix(prefix) for fact in facts if fact.startswith(prefix))


def add_kitchen_token(kitchen, role):
    return kitchen.call("POST", "/v1/tokens", {"name": role, "role": role}, key=f"for-{role}")["token"]


def list_source_facts(sources):
    """Yields what a short run can't show: metrics that need a fault or an option, and undocumented spellings."""
    yield from (f"metric {name}" for name in re.findall(r'"(?:# HELP )?(brigade_[a-z_]+)[" ]', sources))
    yield from (f"alias {name}" for name in re.findall(r'\balias = "([^"]+)"', sources))


def list_metrics(server, page):
    yield from (f"metric {server} {name}: {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", page, re.M))
    for name, labels in re.findall(r"^(\w+)\{(.*)\} ", page, re.MULTILINE):
        yield from (
            f"metric {server} {name} has label {label}" for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels)
        )


def list_permissions(server, api, document, tokens):
    """Tries every route with every role. IDs are unknown and bodies are invalid, so few requests have an effect."""
    for role, token in tokens.items():
        for method, path, _ in openapi.list_operations(document):
            body = None if method == "GET" else b"{"
            status = api.find_status(method, re.sub(r"\{\w+\}", "x", path), body, token)
            assert status not in (0, 429), f"{method} {path} as {role}: {status}"
            if status not in (401, 403):
                yield f"role {server} {role} {method} {path}"
