"""A client for a kitchen's HTTP API. It never repeats a request that could take effect twice, and never follows a redirect."""

import http.client
import json
import ssl
import time
from collections.abc import Iterable, Sequence
from contextlib import closing
from typing import Any, TypedDict, cast
from urllib.parse import quote, urlsplit

from .allergy import Allergy, Conflict, ItemAllergens, Line, build_allergy_fields

PAUSE_SECONDS = 0.2
ATTEMPT_SECONDS = 10
# A frozen or unplugged replica completes no handshake. The time doubles with each attempt, so that a slow link works too.
CONNECT_SECONDS = 1

# A recipe ID, or an object with `recipe`, `size`, `options` and `note`.
Item = str | dict[str, Any]


class OptionalOrderFields(TypedDict, total=False):
    promised_in_ms: int | None
    reason: str | None
    note: str
    lines: list[Line]
    allergy: Allergy
    item_allergens: list[ItemAllergens]
    staff_notes: list[str]
    doubts: list[str]
    unread_notes: list[str]


class Order(OptionalOrderFields):
    """The main fields of an order. `/openapi.json` describes all of them."""

    id: str
    number: int
    status: str
    items: list[Item]
    pizzas: list[dict[str, Any]]
    promised_at: str


class Quote(TypedDict):
    ready_in_p50_ms: int
    ready_in_p95_ms: int
    pizzas_ahead: int
    in_time: bool


class Kitchen:
    """Tries the replicas at `urls` in turn, for up to `timeout` seconds per call. `ca` is the path of the kitchen's CA certificate."""

    def __init__(self, *urls: str, token: str | None = None, ca: str | None = None, timeout: float = 30) -> None:
        self._urls = [urlsplit(url.rstrip("/")) for url in urls]
        if not urls or any(url.scheme not in ("http", "https") or not url.hostname for url in self._urls):
            raise ValueError("specify each replica as http://HOST:PORT or https://HOST:PORT")
        self._headers = {"authorization": f"Bearer {token.strip()}"} if token else {}
        self._tls, self._timeout, self._current = ssl.create_default_context(cafile=ca), timeout, 0

    def place_order(
        self, id: str, items: Sequence[Item], *, note: str = "", priority: int = 0, promise_ms: int | None = None,
        avoid_allergens: Iterable[str] = (), accept_allergen_conflicts: bool = False,
        avoid_by_item: Sequence[Sequence[str]] = (), accepted_conflicts: Sequence[Conflict] = (), **fields: str
    ) -> Order:
        """Orders one pizza per recipe in `items`. Repeating the call with the same ID never creates a second order.

        `fields` can be `ready_at`, `display_number`, `guest_name` and `reference`. A dish that conflicts with `avoid_allergens`
        raises `allergen-conflict`, unless `accepted_conflicts` has that problem's `conflicts`, or `accept_allergen_conflicts` is true.
        `avoid_by_item` has one list for each dish, if only its own guest has the allergy.
        """
        allergy = build_allergy_fields(avoid_allergens, accept_allergen_conflicts, avoid_by_item, accepted_conflicts)
        body = {"items": items, "priority": priority, "promise_ms": promise_ms, **allergy, **fields}
        return self._request_order("PUT", id, body={**body, "note": note} if note else body)

    def edit_order(
        self, id: str, *, items: Sequence[Item] | None = None, note: str | None = None,
        avoid_allergens: Iterable[str] = (), accept_allergen_conflicts: bool = False,
        avoid_by_item: Sequence[Sequence[str]] = (), accepted_conflicts: Sequence[Conflict] = (), staff_note: str | None = None
    ) -> Order:
        """Replaces the items or the note, and adds allergens to avoid. A note or an allergy can be added until the hand-out.

        A late allergy is never refused for a conflict, so check `allergy["conflicts"]` in the result.
        """
        changes = {name: value for name, value in [("items", items), ("note", note), ("staff_note", staff_note)] if value is not None}
        allergy = build_allergy_fields(avoid_allergens, accept_allergen_conflicts, avoid_by_item, accepted_conflicts)
        return self._request_order("PATCH", id, body={**changes, **allergy})

    def get_order(self, id: str) -> Order:
        return self._request_order("GET", id)

    def cancel_order(self, id: str, reason: str) -> Order:
        return self._request_order("POST", id, "/cancellation", {"reason": reason})

    def collect_order(self, id: str, *, read_notes: Sequence[str] = (), allergy_asked: bool = False) -> Order:
        """Hands the order out. Pass its `unread_notes` once a person has read them, and `allergy_asked` once they have asked the guest."""
        confirmed = {"read_notes": list(read_notes), "allergy_asked": allergy_asked}
        return self._request_order("POST", id, "/collection", {name: value for name, value in confirmed.items() if value} or None)

    def wait_for_order(self, id: str, timeout: float = 3600) -> Order:
        """Waits until the order is ready or can no longer become ready, and returns it. Check its `status`."""
        deadline = time.monotonic() + timeout
        while (order := self.get_order(id))["status"] in ("ACCEPTED", "IN_PROGRESS"):
            if time.monotonic() >= deadline:
                raise TimeoutError(f"order {id} is still {order['status']} after {timeout} s")
            time.sleep(PAUSE_SECONDS)
        return order

    def get_quote(self, items: Sequence[Item]) -> Quote:
        return cast(Quote, self.request("POST", "/v1/quotes", {"items": items}, idempotent=True))

    def request(self, method: str, path: str, body: object = None, *, idempotent: bool = False) -> Any:
        """Calls any JSON route.

        An error response raises `ApiError`. A missing response raises `ConnectionError`.
        A call that may have reached a replica is retried only if it is a GET or `idempotent`.
        """
        deadline = time.monotonic() + self._timeout
        connect_seconds = CONNECT_SECONDS
        while True:
            attempt_seconds = min(ATTEMPT_SECONDS, max(deadline - time.monotonic(), PAUSE_SECONDS))
            may_retry = True
            try:
                with closing(self._connect(min(connect_seconds, attempt_seconds))) as connection:
                    may_retry = idempotent or method == "GET"
                    connection.sock.settimeout(attempt_seconds)
                    return self._send(connection, method, path, body)
            except (ApiError, ConnectionError) as error:
                if isinstance(error, ApiError) and not error.is_transient:
                    raise
                self._current = (self._current + 1) % len(self._urls)
                if not may_retry or time.monotonic() >= deadline:
                    raise
            connect_seconds *= 2
            time.sleep(PAUSE_SECONDS)

    def _request_order(self, method: str, id: str, suffix: str = "", body: object = None) -> Order:
        return cast(Order, self.request(method, f"/v1/orders/{quote(id, safe='')}{suffix}", body, idempotent=True))

    def _connect(self, timeout: float) -> http.client.HTTPConnection:
        url = self._urls[self._current]
        connection = http.client.HTTPConnection(url.netloc, timeout=timeout)
        if url.scheme == "https":
            connection = http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            raise ConnectionError(f"no response from {url.geturl()}: {error}") from error
        return connection

    def _send(self, connection: http.client.HTTPConnection, method: str, path: str, body: object) -> Any:
        url = self._urls[self._current]
        data, headers = (None, {}) if body is None else (json.dumps(body), {"content-type": "application/json"})
        try:
            connection.request(method, url.path + path, data, self._headers | headers)
            response = connection.getresponse()
            content = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise ConnectionError(f"no response from {url.geturl()}: {error}") from error
        if response.status >= 300:
            raise ApiError(response.status, content)
        return json.loads(content) if content else None


class ApiError(Exception):
    """An error response. `type` is the problem type, such as `unknown-recipe`; it is empty if a proxy responded."""

    def __init__(self, status: int, content: bytes) -> None:
        try:
            self.problem: dict[str, Any] = dict(json.loads(content))
        except (ValueError, TypeError):
            self.problem = {}
        self.status, self.type = status, str(self.problem.get("type", "")).removeprefix("urn:brigade:problem:")
        self.is_transient = status in (502, 503, 504) and self.type not in ("kitchen-draining", "kitchen-out-of-order")
        super().__init__(f"{status} {self.type}: {self.problem.get('detail', content[:200])}")
