"""`make bench-witness`: measures a kitchen with two boxes and a distant witness."""

import http.client
import json
import ssl
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import kitchen
from machines import wait_for
from witness import ROUND_TRIP_MS

ORDERS, TRIALS = 200, 5


def report(what, spans_s):
    print(
        f"{what}: median {1000 * statistics.median(spans_s):.1f} ms, maximum {1000 * max(spans_s):.1f} ms", flush=True
    )


def time_orders(what, box):
    """Places orders one at a time over one connection, and cancels each."""
    keys, spans_s = box.state / "keys", []
    link = http.client.HTTPSConnection(box.address, 7400, context=ssl.create_default_context(cafile=keys / "ca.pem"))
    headers = {"authorization": f"Bearer {(keys / 'token').read_text().strip()}", "content-type": "application/json"}

    def send(method, path, body):
        link.request(method, path, json.dumps(body), headers)
        response = link.getresponse()
        answer = response.read()
        assert response.status < 300, answer

    link.connect()
    for _ in range(ORDERS):
        path, began = f"/v1/orders/{time.time_ns()}", time.monotonic()
        send("PUT", path, {"items": ["margherita"]})
        spans_s.append(time.monotonic() - began)
        send("POST", f"{path}/cancellation", {})
    report(f"order, {what}", spans_s)


def time_failover(network, boxes, is_silent):
    """Returns the time from the fault until a robot starts a pizza that was ordered after it."""
    kitchen.wait_until_redundant(boxes[0])
    time.sleep(3)
    leader, order = kitchen.find_leader(boxes), str(time.time_ns())
    (other,) = set(boxes) - {leader}
    known, keys = len(kitchen.list_motions(network)), other.state / "keys"
    url, token = f"https://{other.address}:7400/v1/orders/{order}", (keys / "token").read_text().strip()
    leader.set_connected(not is_silent)
    began = time.time()
    leader.stop()
    # A request that was forwarded to a silent leader is stuck for seconds, so send them side by side.
    with ThreadPoolExecutor(100) as pool:

        def order_again():
            pool.submit(kitchen.send, url, keys / "ca.pem", token, {"items": ["margherita"]}, "PUT")
            return len(kitchen.list_motions(network)) > known

        wait_for("the next pizza", order_again)
    kitchen.cook(other, order)
    leader.set_connected(True)
    kitchen.restart(leader).wait_for_output("Running in the foreground")
    return float(kitchen.list_motions(network)[known][2]) - began


def measure(network):
    boxes, witness = kitchen.open_boxes(network), network.add("witness", ROUND_TRIP_MS)
    time_orders("three boxes", kitchen.find_leader(boxes))
    third = boxes.pop()
    third.destroy()
    kitchen.read(boxes[0], "cluster leave --node 3")
    witness.serve(f"brigade join {kitchen.invite(boxes[0], 'node')} --witness")
    kitchen.wait_until_redundant(boxes[0])
    time_orders("two boxes and a witness", kitchen.find_leader(boxes))
    kitchen.pair_devices(network, boxes[0])
    for what, is_silent in [("killed", False), ("silent", True)]:
        report(f"leading box {what}", [time_failover(network, boxes, is_silent) for _ in range(TRIALS)])
    # This comes last, because a witness that has missed beats waits longer in the next failovers.
    kitchen.wait_until_redundant(boxes[0])
    witness.set_connected(False)
    time_orders("two boxes, witness cut off", kitchen.find_leader(boxes))
