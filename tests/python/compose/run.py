"""Tests docker-compose.yml while injecting faults: run.py FOLDER [PROFILE…].

The test lets Compose build the image from source, and stores Docker's layers in FOLDER, so that the next run is faster. With the profile
`embedded`, it uses Brigade's own brokers instead of mosquitto.

Containers are killed, suspended and disconnected while clients place orders with the kitchen and with the backend. At the end, every accepted
order must be READY, both in the kitchen and at the backend. According to the devices' own record, each pizza must have been packed once, and no
step may have failed.
"""

import os
import random
import sys
import threading
import time
import urllib.error
import urllib.request

from building import check_prebuilt_image, check_second_build, check_source_image
from engine import Engine, compose, docker, run
from images import SUBSTITUTES, provide
from backups import check_backups, check_dumps, check_restore
from checks import check_access, check_sandbox, check_second_start, check_secrets
from project import Site, wait_for

IMAGE = "brigade:compose-test"
# At five times normal speed, a baked pizza can stay in its oven for 12 s, which is enough for a failover on a busy two-core machine.
SPEED = 5
ORDERS_MIN = 20


class Customers:
    """Clients that place orders with the kitchen and with the backend. They retry failed requests, and record the accepted orders."""

    def __init__(self, site, client_token):
        self.site, self.client_token, self.stop = site, client_token, threading.Event()
        self.accepted, self.failed = {}, []
        self.threads = [threading.Thread(target=self.run, args=(where,)) for where in ("kitchen", "backend")]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        for thread in self.threads:
            thread.join()

    def run(self, where):
        menu, n, draw = ["margherita", "funghi"], 0, random.Random(where)
        while not self.stop.is_set():
            order = f"{where}-{n}"
            try:
                self.place(where, order, [draw.choice(menu) for _ in range(draw.randint(1, 2))])
            except AssertionError as error:
                self.failed.append(f"{order}: {error}")
            n += 1
            self.stop.wait(15)

    def place(self, where, order, items):
        body = {"items": items, "promise_ms": 3_600_000}
        if where == "kitchen":
            self.site.any(f"/v1/orders/{order}", body, "PUT")
        else:
            until = time.monotonic() + 120
            while True:
                try:
                    self.site.ask("backend", f"/v1/orders/{order}", body, "PUT", self.client_token)
                    break
                except urllib.error.HTTPError as error:
                    # Status 503 means that the outcome is unknown, or that no kitchen can be reached. Retry with the same order ID.
                    if error.code not in (429, 503) or time.monotonic() > until:
                        raise AssertionError(f"{error.code} {error.read().decode()}") from error
                except OSError as error:
                    if time.monotonic() > until:
                        raise AssertionError(str(error)) from error
                time.sleep(0.5)
        self.accepted[order] = len(items)


def in_charge(site):
    """Waits until a controller is in charge. Returns its name and epoch."""
    seen = []
    wait_for("a controller is in charge", lambda: seen.append(site.leader_and_epoch()) or seen[-1][0])
    return seen[-1]


def wait_for_later_epoch(site, epoch):
    """Waits until a controller has taken charge with a later epoch. Returns the elapsed time in seconds."""
    return wait_for("a controller has taken charge with a later epoch", lambda: site.leader_and_epoch()[1] > epoch)


def kill_leader(site):
    leader, epoch = in_charge(site)
    restarted = site.crash(leader)
    wait_for_later_epoch(site, epoch)
    return f"{leader} killed; Docker restarted it after {restarted:.1f} s"


def stop_machine(site):
    """Stops the leader with `docker kill`. Docker does not restart it, because it treats this as a manual stop."""
    leader, epoch = in_charge(site)
    docker("kill", site.ids[leader])
    took = wait_for_later_epoch(site, epoch)
    time.sleep(8)
    docker("start", site.ids[leader])
    return f"{leader} stopped for 8 s; another controller in charge after {took:.1f} s"


def freeze_leader(site):
    leader, epoch = in_charge(site)
    docker("pause", site.ids[leader])
    took = wait_for_later_epoch(site, epoch)
    time.sleep(5)
    docker("unpause", site.ids[leader])
    return f"{leader} suspended for 5 s; another controller in charge after {took:.1f} s"


def cut_leader(site):
    """Disconnects the leader from everything: brokers, other controllers, backend and clients."""
    leader, epoch = in_charge(site)
    for network in ["kitchen", "backend"]:
        site.cut(leader, network)
    took = wait_for_later_epoch(site, epoch)
    time.sleep(8)
    for network in ["kitchen", "backend"]:
        site.join(leader, network)
    return f"{leader} disconnected for 8 s; another controller in charge after {took:.1f} s"


def cut_brokers(site):
    """Disconnects the leader from the brokers. It must hand over leadership, even though the other controllers can still reach it through
    the backend's network."""
    leader, epoch = in_charge(site)
    site.cut(leader, "kitchen")
    took = wait_for_later_epoch(site, epoch)
    time.sleep(8)
    site.join(leader, "kitchen")
    return f"{leader} disconnected from the brokers for 8 s; another controller in charge after {took:.1f} s"


def kill_broker(site):
    """Kills the broker that all clients prefer."""
    took = site.crash(site.brokers[0])
    return f"{site.brokers[0]} killed; Docker restarted it after {took:.1f} s"


def cut_broker(site):
    site.cut(site.brokers[0], "kitchen")
    time.sleep(8)
    site.join(site.brokers[0], "kitchen")
    return f"{site.brokers[0]} disconnected for 8 s"


def kill_backend(site):
    return f"backend killed; Docker restarted it after {site.crash('backend'):.1f} s"


def kill_database(site):
    return f"postgres killed; Docker restarted it after {site.crash('postgres'):.1f} s"


def cut_backend(site):
    """Disconnects the backend from the kitchen, which must continue to accept local orders."""
    site.cut("backend", "backend")
    time.sleep(8)
    site.join("backend", "backend")
    return "backend disconnected from the kitchen for 8 s"


FAULTS = [kill_leader, kill_broker, kill_backend, cut_leader, kill_database, cut_brokers, freeze_leader, cut_broker, stop_machine, cut_backend]


def inject_faults(site):
    for fault in FAULTS:
        print("  ", fault(site), flush=True)
        for name in site.services():
            wait_for(f"{name} is healthy", lambda name=name: site.is_well(name), 120)
        in_charge(site)
        time.sleep(4)


def declare_guard(site):
    """Lets the simulated arms start now, and after each fault."""
    site.any("/v1/kitchen/settings", site.any("/v1/kitchen/settings") | {"guarded_cell": True}, "PUT")
    answer = {"decision": "resolved", "actor": "test", "reason": "clear"}
    for question in site.any("/v1/incidents?open=true")["items"]:
        if question["kind"] == "all_clear":
            site.any(f"/v1/incidents/{question['id']}/decision", answer, "POST")


def client_token(site):
    return docker("exec", site.ids["backend"], "brigade", "backend", "token", "--config", "/run/brigade/backend.toml", "--role", "client", "--name", "shop").stdout.strip()


def restart(site, accepted):
    """Stops and restarts all services. Each process must exit with code 0, and no orders may be lost."""
    site.compose("stop", "--timeout", "30")
    codes = {name: site.container(name)["State"]["ExitCode"] for name in ["controller1", "controller2", "controller3", "backend", "line"]}
    assert set(codes.values()) == {0}, codes
    took = site.up()
    in_charge(site)
    orders = {order["id"]: order["status"] for order in site.everything(None, "/v1/orders?limit=100")}
    assert all(orders.get(order) == "READY" for order in accepted), "an order was lost"
    print(f"stopped all services (exit code 0) and restarted them in {took:.0f} s; all {len(accepted)} orders still exist")


def main(folder, *more):
    os.makedirs(folder, exist_ok=True)
    with Engine(os.path.join(folder, "engine")) as engine:
        words = compose()
        is_prebuilt = "PROGRAM" in os.environ
        substitutes, made = provide(folder, [name for name in SUBSTITUTES if not (is_prebuilt and name.startswith("rust:"))])
        if substitutes:
            print("substitutes built from Debian packages:", ", ".join(substitutes))
        # Substitutes have the names of public images, so don't leave them in an engine that was already running.
        engine.remove_at_end(made)
        engine.remove_at_end([IMAGE])
        docker("rmi", "--force", "--no-prune", IMAGE, check=False)
        for profile in ["monitoring", "embedded"]:
            run([*words, "--profile", "line", "--profile", profile, "config", "--quiet"])
        with Site(words, IMAGE, SPEED, ("line", "monitoring", *more)) as site:
            if is_prebuilt:
                run(["scripts/image", IMAGE])
            else:
                print("building the image from source; the first build takes about an hour on two cores", flush=True)
                # Like a user's first `up`, this builds the missing image.
                site.compose("up", "--detach", "site")
                print(check_source_image(IMAGE), check_second_build(), check_prebuilt_image(IMAGE), sep="\n", flush=True)
            engine.enter_network()
            print(f"started: all services are healthy after {site.up():.0f} s", flush=True)
            site.read_credentials()
            in_charge(site)
            for check in [check_access, check_sandbox, check_secrets, check_second_start]:
                print(check(site), flush=True)
            declare_guard(site)
            with Customers(site, client_token(site)) as customers:
                inject_faults(site)
                wait_for(f"{ORDERS_MIN} orders", lambda: len(customers.accepted) >= ORDERS_MIN, 300)
            judge(site, customers)
            print(check_backups(site), flush=True)
            restart(site, customers.accepted)
            print(check_dumps(site, "backend-0"), check_restore(site, customers.accepted), sep="\n", flush=True)


def judge(site, customers):
    accepted = customers.accepted
    assert not customers.failed, customers.failed
    ends = lambda: [order for order in site.everything(None, "/v1/orders?limit=100") if order["status"] != "READY"]
    wait_for("every order is READY", lambda: not ends(), 300)
    orders = {order["id"]: order for order in site.everything(None, "/v1/orders?limit=100")}
    assert set(orders) == set(accepted), (set(orders) ^ set(accepted))
    at_backend = {order["id"]: order["status"] for order in site.everything("backend", "/v1/orders?limit=100", site.operator)}
    wait_for("the backend reports every order as READY", lambda: all(o["status"] == "READY" for o in site.everything("backend", "/v1/orders?limit=100", site.operator)), 60)
    assert set(at_backend) == {order for order in accepted if order.startswith("backend-")}
    facts = site.record()
    packed = [fact["pizza"] for fact in facts if fact["event"] == "packed"]
    starts = [(fact.get("task"), fact.get("att")) for fact in facts if fact["event"] == "started"]
    bad = [fact for fact in facts if fact["event"] in ("burnt", "failed")]
    assert not bad, bad
    assert len(packed) == len(set(packed)) == sum(accepted.values()), (len(packed), len(set(packed)), sum(accepted.values()))
    assert all(pizza.endswith(".0") for pizza in packed), "a pizza was remade"
    assert len(starts) == len(set(starts)), "a step was started twice"
    told = site.any("/v1/statistics")
    assert (told["pizzas_packed"], told["pizzas_discarded"], told["steps_failed"]) == (len(packed), 0, 0), told
    # The arms ask for the all-clear once, at their pairing.
    assert [incident["kind"] for incident in site.any("/v1/incidents")["items"]] in ([], ["all_clear"]), told
    print(f"{len(accepted)} orders accepted ({len(at_backend)} by the backend), all READY; {len(packed)} pizzas, each packed once, none burnt, failed or remade")


if __name__ == "__main__":
    main(*sys.argv[1:])
