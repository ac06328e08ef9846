"""Tests examples/square with a real backend and kitchen, and a stand-in for Square's API."""

import base64
import hmac
import json
import os
import subprocess
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from brigade import Kitchen
from support import HOST, KINDS, PROGRAM, TIMEOUT, Case, find_port, wait_for_port, wait_until

KEY, PUBLIC_URL = "signature-key", "https://pizza.example/square"


class Orders(BaseHTTPRequestHandler):
    """Each order's ID is the name of its dish."""

    def do_GET(self):
        name = self.path.removeprefix("/v2/orders/")
        order = {"id": name, "location_id": "L", "state": "OPEN", "line_items": [{"name": name, "quantity": "1"}]}
        self.send_response(200 if name != "down" and self.headers["authorization"] == "Bearer square" else 503)
        self.end_headers()
        self.wfile.write(json.dumps({"order": order | {"fulfillments": [{"uid": "f", "state": "PROPOSED"}]}}).encode())

    def log_message(self, *_):
        pass


class Square(Case):
    def setUp(self):
        command, port = [PROGRAM, "backend", "--database", f"sqlite://{self.dir}/backend.db"], find_port()
        self.start(*command, "--listen", f"{HOST}:{port}")
        wait_until(lambda: "listens at" in self.read_log())
        self.kitchen_token, operator, client = (
            subprocess.check_output(command + words.split(), text=True).strip()
            for words in ("register k1", "token --role operator --name ann", "token --role client --name square")
        )
        self.backend_url, self.port = f"http://{HOST}:{port}", find_port()
        self.backend = Kitchen(self.backend_url, token=operator, timeout=TIMEOUT)
        self.open_kitchen(*KINDS)
        square = f"http://{HOST}:{self.serve(ThreadingHTTPServer((HOST, 0), Orders))}"
        settings = {"SQUARE_API": square, "SQUARE_TOKEN": "square", "SQUARE_SIGNATURE_KEY": KEY, "no_proxy": HOST}
        settings |= {"RELAY_URL": PUBLIC_URL, "BRIGADE_API": self.backend_url, "BRIGADE_TOKEN": client}
        self.start("python3", "examples/square/relay.py", HOST, str(self.port), env=os.environ | settings)
        wait_for_port(self.port)
        wait_until(lambda: any(self.list_values("menu", "ready_in_ms")))

    def write_config(self, gate="none"):
        path = super().write_config(gate)
        path.write_text(f'{path.read_text()}[backend]\nurls = ["{self.backend_url}"]\ntoken = "{self.kitchen_token}"')
        return path

    def list_values(self, path, field):
        return [item[field] for item in self.backend.request("GET", f"/v1/{path}")["items"]]

    def send_event(self, order, key=KEY):
        body = json.dumps({"type": "order.updated", "data": {"object": {"order_updated": {"order_id": order}}}})
        signature = base64.b64encode(hmac.digest(key.encode(), (PUBLIC_URL + body).encode(), "sha256"))
        connection = HTTPConnection(HOST, self.port, timeout=TIMEOUT)
        connection.request("POST", "/square", body, {"x-square-hmacsha256-signature": signature})
        return connection.getresponse().status

    def test_signed_order_is_cooked_once_and_refused_one_is_kept(self):
        self.assertEqual(self.send_event("Margherita", "forged"), 401)
        statuses = [self.send_event(order) for order in ("Margherita", "Margherita", "Calzone", "down")]
        self.assertEqual(statuses, [200, 200, 200, 502])
        wait_until(lambda: self.list_values("orders", "status") == ["READY"])
        self.assertEqual(self.list_values("refused-imports", "reference"), ["square/Calzone/L/f"])
