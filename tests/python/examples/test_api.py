"""Tests the Python package's HTTP client."""

import http.server
import json
import re
import socket
import ssl

from brigade import ApiError, Kitchen, Order, Quote
from support import HOST, KINDS, PROGRAM, TIMEOUT, Case, find_port, wait_until


class LossyProxy(http.server.BaseHTTPRequestHandler):
    """Forwards a request, and drops the response."""

    def do_PUT(self):
        self.server.kitchen.request(self.command, self.path, json.loads(self.rfile.read(int(self.headers["content-length"]))))

    do_POST = do_PUT


class Api(Case):
    def assert_problem(self, type, call, *arguments):
        with self.assertRaises(ApiError) as caught:
            call(*arguments)
        self.assertEqual(caught.exception.type, type)

    def connect_through_lossy_proxy(self):
        proxy = http.server.HTTPServer((HOST, 0), LossyProxy)
        proxy.kitchen = self.kitchen
        return Kitchen(f"http://{HOST}:{self.serve(proxy)}", f"http://{HOST}:{find_port()}", self.url)

    def test_order_is_quoted_cooked_and_collected(self):
        self.open_kitchen(*KINDS)
        self.assertLessEqual(Quote.__required_keys__, set(self.kitchen.get_quote(["margherita"])))
        self.assertLessEqual(Order.__required_keys__, set(self.order()))
        self.cook()
        for _ in range(2):
            self.assertEqual(self.kitchen.collect_order("table-1")["status"], "COLLECTED")

    def test_lost_response_retries_only_idempotent_requests(self):
        self.open_kitchen()
        self.connect_through_lossy_proxy().place_order("table-1", ["margherita"])
        self.assertEqual(len(self.get("orders")["items"]), 1)
        self.assertEqual(self.connect_through_lossy_proxy().cancel_order("table-1", "guest left")["status"], "CANCELLED")
        self.assertRaises(ConnectionError, self.connect_through_lossy_proxy().request, "POST", "/v1/kitchen/drain", {})

    def test_frozen_replica_is_skipped_even_by_request_that_is_not_idempotent(self):
        self.open_kitchen()
        # The kernel accepts connections for a frozen process, but no handshake follows.
        with socket.create_server((HOST, 0)) as frozen:
            kitchen = Kitchen(f"https://{HOST}:{frozen.getsockname()[1]}", self.url)
            kitchen.request("POST", "/v1/kitchen/drain", {})
        self.assert_problem("kitchen-draining", kitchen.place_order, "table-1", ["margherita"])

    def test_mistakes_raise_typed_errors(self):
        self.open_kitchen()
        self.assert_problem("unknown-recipe", self.kitchen.place_order, "table-1", ["soup"])
        self.assert_problem("bad-id", self.kitchen.get_order, "../kitchen?")
        self.assertRaises(TimeoutError, self.kitchen.wait_for_order, self.order()["id"], 0)
        self.assertRaises(ValueError, Kitchen, "localhost:7400")

    def test_closed_kitchen_requires_token(self):
        self.start(PROGRAM, "demo", "--random-ports", "--closed", "--orders", "1", "--speed", "100", "--keep", self.dir / "demo")
        urls, path = wait_until(lambda: re.search(r"--api (\S+) --token-file (\S+) ", self.read_log())).groups()
        self.assert_problem("unauthenticated", Kitchen(*urls.split(",")).get_order, "demo-0")
        self.assertEqual(Kitchen(*urls.split(","), token=(self.dir / path).read_text()).get_order("demo-0")["id"], "demo-0")

    def test_https_requires_trusted_certificate(self):
        config = self.write_config()
        self.assertEqual(self.start(PROGRAM, "certs", "issue", "--config", config, "--out", self.dir / "certs").wait(TIMEOUT), 0)
        config.write_text(f'tls.dir = "{self.dir}/certs/node-1"{config.read_text()}')
        self.start(PROGRAM, "controller", "--config", config)
        url = self.url.replace("http:", "https:")
        self.assert_problem("unknown-order", Kitchen(url, ca=f"{self.dir}/certs/ca.pem", timeout=TIMEOUT).get_order, "table-1")
        wait_until(lambda: isinstance(self.find_connection_error(url), ssl.SSLCertVerificationError))

    def find_connection_error(self, url):
        with self.assertRaises(ConnectionError) as caught:
            Kitchen(url, timeout=0).get_order("table-1")
        return caught.exception.__cause__
