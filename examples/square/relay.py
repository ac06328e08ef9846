"""Receives Square's events, fetches their orders, and passes these to the main backend. Usage: relay.py HOST PORT"""

import base64
import hmac
import json
import os
import sys
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

NAMES = ("SQUARE_API", "SQUARE_TOKEN", "SQUARE_SIGNATURE_KEY", "RELAY_URL", "BRIGADE_API", "BRIGADE_TOKEN")
if missing := [name for name in NAMES if not os.environ.get(name, "").strip()]:
    sys.exit(f"Set {', '.join(missing)}: see README.md")
SQUARE, SQUARE_TOKEN, KEY, OWN_URL, BACKEND, BACKEND_TOKEN = (os.environ[name].strip() for name in NAMES)
BODY_BYTES_MAX = 1 << 20


def call(base: str, path: str, token: str, body: bytes | None = None) -> bytes:
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    with urlopen(Request(base.rstrip("/") + path, body, headers), timeout=20) as response:
        return bytes(response.read())


def forward_order(order_id: str) -> None:
    order = call(SQUARE, f"/v2/orders/{quote(order_id, safe='')}", SQUARE_TOKEN)
    try:
        call(BACKEND, "/v1/imports/square", BACKEND_TOKEN, order)
    except HTTPError as refusal:
        # The backend has kept such an order for an operator, so Square need not repeat the event.
        if refusal.code not in (409, 422):
            raise
        print(f"Order {order_id} was refused: {json.load(refusal)['detail']!r}", file=sys.stderr)


def handle_event(body: bytes, signature: str) -> int:
    """Returns the HTTP status. Square repeats an event until it gets 2xx, so the relay needs no queue."""
    expected = base64.b64encode(hmac.digest(KEY.encode(), OWN_URL.encode() + body, "sha256"))
    if not hmac.compare_digest(expected, signature.encode()):
        return 401
    try:
        for subject in json.loads(body)["data"].get("object", {}).values():
            if isinstance(subject, dict) and subject.get("order_id"):
                forward_order(subject["order_id"])
    except (OSError, HTTPException) as error:
        print(f"The order was not passed on: {error}", file=sys.stderr)
        return 502
    return 200


class Relay(BaseHTTPRequestHandler):
    timeout = 15

    def do_POST(self) -> None:
        length = self.headers.get("content-length", "")
        body = self.rfile.read(min(int(length), BODY_BYTES_MAX)) if length.isdecimal() else b""
        self.send_response(handle_event(body, self.headers.get("x-square-hmacsha256-signature", "")))
        self.end_headers()


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Relay).serve_forever()
