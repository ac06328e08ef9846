"""Pairs the device over verified TLS, and keeps the kitchen's CA and brokers in kitchen.json up to date."""

import asyncio
import binascii
import json
import os
import ssl

from mqtt import open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

FILE = "kitchen.json"
REQUEST_S = 15
RETRY_S = 2
# A node closes a connection that has been idle for 15 s.
ASK_EVERY_S = 10
# A TLS handshake blocks all tasks for a second or more, and three missed heartbeats make a device suspect.
HEARTBEAT_MIN_MS = 1000
BROKERS_MAX = 16


class Pairing:
    def __init__(self, device: str) -> None:
        self.device = device
        # At most one connection, under its URL. It stays open, so that a request needs no handshake.
        self.streams: dict[str, tuple[asyncio.StreamReader, asyncio.StreamWriter]] = {}
        try:
            with open(FILE) as file:
                self.stored: Json = json.load(file)
        except (OSError, ValueError):
            raise RuntimeError(f"Can't read {FILE}: make it with `brigade ctl invite firmware`") from None

    async def establish(self) -> None:
        if "key" not in self.stored:
            # Store the key first. If the response gets lost, only a request with the same key gets it again.
            self.store({"key": binascii.hexlify(os.urandom(32)).decode()})
        while "kitchen" not in self.stored:
            body = json.dumps({"key": self.stored["key"], "devices": [self.device]})
            status, answer = await self.ask_any_node("POST /v1/enrolment/devices", self.stored["code"], body)
            if status == 200:
                self.store(answer)
                print("Paired with kitchen", answer["kitchen"])
            elif status:
                raise RuntimeError(f"The kitchen has refused the code: {answer.get('detail')}")
            else:
                await asyncio.sleep(RETRY_S)
        self.kitchen: str = self.stored["kitchen"]
        self.brokers: list[str] = self.stored["brokers"]
        self.password: str = self.stored.get("passwords", {}).get(self.device, "")
        self.heartbeat_ms: int = max(self.stored.get("hb_ms", 0), HEARTBEAT_MIN_MS)

    async def follow_keys(self) -> None:
        """`brigade rotate-keys` waits until this device has named the new keys, which it does once they are stored."""
        while self.password:
            status, answer = await self.ask_any_node(f"GET /v1/devices/{self.device}/pairing", self.password, "")
            if status == 200 and not answer["paired"]:
                raise RuntimeError("The kitchen has removed this device")
            if status == 200 and "device_ca" in answer:
                self.store({"device_ca": answer["device_ca"], "controller_keys": answer["controller_keys"]})
                print("Stored the kitchen's new keys")
            await asyncio.sleep(ASK_EVERY_S)

    def learn_brokers(self, announced: "list[str]") -> None:
        scheme = "mqtts://" if "device_ca" in self.stored else "mqtt://"
        new = [url for url in announced[:BROKERS_MAX] if url not in self.brokers and url.startswith(scheme)]
        if new:
            self.brokers = (self.brokers + new)[-BROKERS_MAX:]
            self.store({"brokers": self.brokers})

    def create_context(self) -> "ssl.SSLContext | None":
        """Returns None only for a test broker, whose file has no CA."""
        if "device_ca" not in self.stored:
            return None
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_mode = ssl.CERT_REQUIRED
        # Some builds of Mbed TLS read only DER. During a rotation, there are two CAs.
        for text in self.stored["device_ca"].split("-----")[2::4]:
            context.load_verify_locations(cadata=binascii.a2b_base64(text))
        return context

    def store(self, changes: "Json") -> None:
        self.stored.update(changes)
        with open(FILE + ".new", "w") as file:
            json.dump(self.stored, file)
        os.rename(FILE + ".new", FILE)

    async def ask_any_node(self, request: str, token: str, body: str) -> "tuple[int, Json]":
        """Returns the first definite answer, or the status 0. A new node has its API on the same port as the others."""
        urls: list[str] = self.stored["urls"]
        port = urls[0].rsplit(":", 1)[1]
        hosts = [url.split("/")[2].rsplit(":", 1)[0] for url in self.stored.get("brokers", [])]
        others = [url for url in (f"https://{host}:{port}" for host in hosts) if url not in urls]
        for url in list(self.streams) + urls + others:
            try:
                status, answer = await asyncio.wait_for(self.ask_node(url, request, token, body), REQUEST_S)
                if status < 500 and status != 429:
                    return status, answer
            except (OSError, EOFError, ValueError, IndexError, asyncio.TimeoutError) as error:
                print("Can't ask", url, repr(error))
            await self.close_stream()
        return 0, {}

    async def close_stream(self) -> None:
        if self.streams:
            _, (_, writer) = self.streams.popitem()
            writer.close()
            await writer.wait_closed()

    async def ask_node(self, url: str, request: str, token: str, body: str) -> "tuple[int, Json]":
        lines = [
            request + " HTTP/1.1",
            "Host: " + url.split("/")[2],
            "Authorization: Bearer " + token,
            "Brigade-Keys: " + ",".join(self.stored.get("controller_keys", [])),
            "Content-Type: application/json",
            f"Content-Length: {len(body)}",
        ]
        if url not in self.streams:
            self.streams[url] = await open_stream(url, self.create_context())
        reader, writer = self.streams[url]
        writer.write("\r\n".join(lines + ["", body]).encode())
        await writer.drain()
        status = int((await reader.readline()).split()[1])
        length = 0
        while header := (await reader.readline()).strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header.split(b":")[1])
        return status, json.loads(await reader.readexactly(length))
