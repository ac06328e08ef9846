"""The part of MQTT 3.1.1 that a device needs. `umqtt.simple` hides the retain flag, and blocks until each PUBACK."""

import asyncio
import ssl
import struct

CONNECT = 0x10
CONNACK = 0x20
PUBLISH = 0x30
PUBACK = 0x40
SUBSCRIBE = 0x82
# A clean session, and a retained will with QoS 1.
CONNECT_FLAGS = 0x2E
LOGIN_FLAGS = 0xC0
# Longer than the longest heartbeat interval, so heartbeats replace pings.
KEEP_ALIVE_S = 15
# A payload of 4,096 bytes, its topic and its header.
PACKET_BYTES_MAX = 4608


def encode_text(text: str) -> bytes:
    data = text.encode()
    return struct.pack("!H", len(data)) + data


async def open_stream(
    url: str, context: "ssl.SSLContext | None"
) -> "tuple[asyncio.StreamReader, asyncio.StreamWriter]":
    """With a context, the server's certificate must be valid for the URL's host."""
    host, port = url.split("/")[2].rsplit(":", 1)
    host = host.strip("[]")
    return await asyncio.open_connection(host, int(port), ssl=context, server_hostname=host if context else None)


class Client:
    """One connection. It never resends a message: after a new connection, the device publishes its whole state."""

    def __init__(self) -> None:
        self.is_open = False
        self.packet_id = 0
        self.unsent = b""

    async def open(self, url: str, context: "ssl.SSLContext | None") -> None:
        self.reader, self.writer = await open_stream(url, context)
        self.is_open = True

    async def log_in(self, client_id: str, user: str, password: str, will: "tuple[str, str]") -> None:
        flags = CONNECT_FLAGS | (LOGIN_FLAGS if password else 0)
        texts = [client_id, will[0], will[1]] + ([user, password] if password else [])
        header = encode_text("MQTT") + struct.pack("!BBH", 4, flags, KEEP_ALIVE_S)
        self.queue_packet(CONNECT, header + b"".join(encode_text(text) for text in texts))
        await self.flush()
        kind, body = await self.read_packet()
        if kind != CONNACK or body[1] != 0:
            raise OSError("the broker has refused the login")

    def subscribe(self, topics: "dict[str, int]") -> None:
        filters = b"".join(encode_text(topic) + bytes([qos]) for topic, qos in topics.items())
        self.queue_packet(SUBSCRIBE, self.draw_packet_id() + filters)

    def publish(self, topic: str, payload: str, is_kept: bool) -> None:
        """A kept message has QoS 1 and is retained. Any other has QoS 0."""
        packet_id = self.draw_packet_id() if is_kept else b""
        self.queue_packet(PUBLISH | (3 if is_kept else 0), encode_text(topic) + packet_id + payload.encode())

    async def flush(self) -> None:
        data, self.unsent = self.unsent, b""
        if data:
            self.writer.write(data)
            await self.writer.drain()

    async def read_message(self) -> "tuple[str, bytes, bool]":
        """Returns the next message's topic, its payload, and whether the broker had retained it."""
        while True:
            kind, body = await self.read_packet()
            if kind & 0xF0 == PUBLISH:
                end = 2 + struct.unpack("!H", body)[0]
                has_id = bool(kind & 6)
                if has_id:
                    self.queue_packet(PUBACK, body[end : end + 2])
                return body[2:end].decode(), body[end + 2 * has_id :], bool(kind & 1)

    async def close(self) -> None:
        """Sends no DISCONNECT, so the broker publishes the will."""
        if self.is_open:
            self.writer.close()
            await self.writer.wait_closed()

    async def read_packet(self) -> "tuple[int, bytes]":
        kind = (await self.reader.readexactly(1))[0]
        length = 0
        for shift in (0, 7, 14, 21):
            digit = (await self.reader.readexactly(1))[0]
            length |= (digit & 0x7F) << shift
            if digit < 0x80:
                break
        if length > PACKET_BYTES_MAX:
            raise OSError("the broker has sent a packet that is too large")
        return kind, await self.reader.readexactly(length) if length else b""

    def queue_packet(self, kind: int, body: bytes) -> None:
        header = [kind]
        length = len(body)
        while length >= 0x80:
            header.append(length & 0x7F | 0x80)
            length >>= 7
        self.unsent += bytes(header + [length]) + body

    def draw_packet_id(self) -> bytes:
        self.packet_id = self.packet_id % 0xFFFF + 1
        return struct.pack("!H", self.packet_id)
