"""Records a backend database as a release's own program writes it, with at least one row in every table.

    database.py PROGRAM SCHEMA

The files are in tests/golden/schemas/SCHEMA: an SQL dump for SQLite and for PostgreSQL, and beside each dump the tokens
and the program's responses. crates/backend/tests/backend/schemas.rs opens them. Needs root, to run PostgreSQL.
"""

import contextlib
import gzip
import json
import re
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

from chain import fill_chain_tables, list_unused_tables
from servers import Site, cook, wait_for

RECORDED = Path(__file__).resolve().parents[2] / "golden/schemas"
NOTE = 'Jürgen\'s "usual"; 半分 -- no onions'
ORDERS = ["ready", "by-operator", "cancelled", "open"]


def fill(site, database, schema):
    """Uses every feature that stores something. Returns the tokens, and what the API showed at the end."""
    backend = site.start_backend(database, 'webhooks.allow = ["127.0.0.1"]' if schema >= 4 else "")
    tokens = {role: site.create_backend_token(role, f"old-{role}") for role in ["client", "operator"]}
    place = {"lat": 45.4642, "lon": 9.19}
    tokens["kitchen"] = backend.call("PUT", "/v1/kitchens/k1", {"name": "Città Vecchia", "place": place})["token"]
    polled = {"mode": "poll", "urls": [f"http://{site.reserve_address()}"], "api_token": "token-for-the-kitchen"}
    backend.call("PUT", "/v1/kitchens/polled", polled)
    backend.call("PUT", "/v1/configuration", {"settings": {"promise_ms": 1_500_000}})
    backend.call("PUT", "/v1/kitchens/k1/configuration", {"settings": {"remakes_max": 3}})
    if schema >= 4:
        backend.call("PUT", "/v1/webhooks/shop", {"url": f"http://{site.reserve_address()}/hook"})
    kitchen = site.start_kitchen(backend, tokens["kitchen"])
    cook(backend, "ready", tokens["client"], **({"note": NOTE} if schema >= 4 else {}))
    cook(backend, "by-operator", tokens["operator"])
    leave_open_orders(backend, kitchen, tokens["client"], schema)
    escalate(backend, schema)
    paths = ["/v1/configuration", "/v1/kitchens/k1/configuration", "/v1/kitchens/k1", "/v1/kitchens/polled"]
    paths += fill_chain_tables(backend, tokens["client"], schema)
    paths += ["/v1/escalations", "/v1/logs?kitchen=k1"]
    paths += [f"/v1/orders/{order}{part}" for order in ORDERS for part in ["", "/history"]]
    paths += ["/v1/audit", "/v1/tokens"] * (schema >= 2) + ["/v1/webhooks"] * (schema >= 4)
    paths += ["/v1/kitchens/k1/menu"] * (schema >= 9)
    responses = {path: backend.get(path) for path in paths}
    backend.process.terminate()
    backend.process.wait()
    return {"tokens": tokens, "responses": responses}


def leave_open_orders(backend, kitchen, token, schema):
    # A kitchen on hold gets no orders, so the hold comes second. The orders are too large to be ready before it.
    for order in ["cancelled", "open"]:
        backend.call("PUT", f"/v1/orders/{order}", {"items": ["margherita"] * 12}, token)
        wait_for("the kitchen to have the order", lambda o=order: kitchen.find_status("GET", f"/v1/orders/{o}") == 200)
    backend.call("DELETE", "/v1/orders/cancelled", None, token)
    wait_for("the cancellation", lambda: backend.get("/v1/orders/cancelled")["status"] == "CANCELLED")
    kitchen.call("POST", "/v1/kitchen/hold", {})
    if schema >= 3:
        backend.find_status("POST", "/v1/orders/not-placed-yet/cancellation", {"reason": "changed their mind"}, token)
    wait_for("the kitchen's logs", lambda: backend.get("/v1/logs?kitchen=k1")["items"])
    kitchen.process.kill()
    kitchen.process.wait()


def escalate(backend, schema):
    """Reports a failing robot and a past day in the name of a third kitchen, with the documented sample request."""
    request = json.loads((RECORDED.parent / "backend_exchange.json").read_text())["request"]
    outcomes = [outcome | {"number": 1} for outcome in request["outcomes"] if outcome["news"] == "escalation"]
    token = backend.call("PUT", "/v1/kitchens/k3", {})["token"]
    request |= {"first": 1, "held": [], "outcomes": outcomes, "allergies": []}
    if schema >= 12:
        request["report"]["rules"] = 11
        request["health"] = {"finishable_rules": 12}
    if schema >= 11:
        request["days"] = {"20800": {"packed": 212, "wasted": 3, "kept": 90, "broken": 4, "sales": {"EUR": 190_800}}}
    backend.call("POST", "/v1/kitchens/k3/exchange?wait_ms=0", request, token)
    if schema >= 12:
        backend.call("POST", "/v1/kitchen-upgrades/finish", {"kitchen": "k3"})


def record_sqlite(site, schema):
    expected = fill(site, None, schema)
    with contextlib.closing(sqlite3.connect(site.folder / "backend.db")) as database:
        return "\n".join(database.iterdump()), expected


def record_postgres(site, schema):
    programs, data = max(Path("/usr/lib/postgresql").glob("*/bin")), site.folder / "postgres"
    site.folder.chmod(0o777)

    def run(*command):
        words = ["runuser", "-u", "postgres", "--", programs / command[0], *command[1:]]
        return subprocess.check_output(words, cwd=site.folder, text=True)

    run("initdb", "-D", data, "-A", "trust", "-E", "UTF8", "--no-sync")
    run("pg_ctl", "-D", data, "-l", data / "log", "-o", f"-k {site.folder} -c listen_addresses=", "start")
    site.callback(run, "pg_ctl", "-D", data, "-m", "immediate", "stop")
    expected = fill(site, f"postgres:///postgres?host={site.folder}&user=postgres", schema)
    dump = run("pg_dump", "-h", site.folder, "--inserts", "--no-owner", "postgres")
    # Only psql understands the commands that begin with a backslash.
    return re.sub(r"^(\\|--|SET |SELECT pg_catalog.set_config).*\n", "", dump, flags=re.MULTILINE), expected


def main(program, schema):
    folder = RECORDED / schema
    if folder.exists():
        sys.exit(f"{folder} exists. The database of a release never changes.")
    files = {}
    for name, record in [("sqlite", record_sqlite), ("postgres", record_postgres)]:
        with tempfile.TemporaryDirectory() as scratch, Site(program, Path(scratch)) as site:
            dump, expected = record(site, int(schema))
        tables = re.findall(r"CREATE TABLE (?:public\.)?(\w+)", dump)
        empty = set(tables) - set(re.findall(r'INSERT INTO (?:public\.|")(\w+)', dump))
        empty -= list_unused_tables(name, int(schema))
        assert not empty, f"these tables have no rows: {empty}"
        files |= {f"{name}.sql.gz": dump, f"{name}.json.gz": json.dumps(expected)}
    folder.mkdir(parents=True)
    for name, text in files.items():
        (folder / name).write_bytes(gzip.compress(text.encode(), mtime=0))


if __name__ == "__main__":
    main(*sys.argv[1:])
