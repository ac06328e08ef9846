"""An RTSP camera on loopback. It sends H.265 over TCP, and a viewer joins it between two key frames."""

import base64
import re
import socketserver
import struct
from contextlib import suppress
from fractions import Fraction

import av

FRAMES_PER_KEY = 10
PACKET_BYTES_MAX = 1400
PARAMETER_SETS = {32: "vps", 33: "sps", 34: "pps"}


def encode_frames(picture):
    """Returns the NAL units of each frame of a video that shows one picture."""
    codec = av.CodecContext.create("libx265", "w")
    codec.height, codec.width = picture.shape[:2]
    codec.pix_fmt, codec.time_base = "yuv420p", Fraction(1, 25)
    codec.options = {"x265-params": f"keyint={FRAMES_PER_KEY}:bframes=0:open-gop=0:pools=none:log-level=none"}
    packets = []
    for number in range(6 * FRAMES_PER_KEY):
        frame = av.VideoFrame.from_ndarray(picture, "bgr24")
        frame.pts = number
        packets += codec.encode(frame)
    return [re.split(b"\0?\0\0\1", bytes(packet))[1:] for packet in packets + codec.encode(None)]


def split_unit(unit):
    """Returns the RTP payloads for a NAL unit (RFC 7798)."""
    if len(unit) <= PACKET_BYTES_MAX:
        return [unit]
    parts = [unit[at : at + PACKET_BYTES_MAX] for at in range(2, len(unit), PACKET_BYTES_MAX)]
    marks = [0x80, *[0] * (len(parts) - 2), 0x40]
    return [bytes([49 << 1, unit[1], mark | unit[0] >> 1]) + part for mark, part in zip(marks, parts, strict=True)]


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        with suppress(ConnectionError):
            while request := "".join(iter(lambda: self.rfile.readline().decode().removeprefix("\r\n"), "")):
                self.respond(request)
                if request.startswith("PLAY"):
                    self.send_frames()
                    return

    def respond(self, request):
        headers, body = ["RTSP/1.0 200 OK", re.search(r"CSeq: \d+", request)[0], "Session: 1"], ""
        if request.startswith("DESCRIBE"):
            body = self.describe_stream()
        elif request.startswith("SETUP") and "/TCP" in request:
            headers.append("Transport: RTP/AVP/TCP;unicast;interleaved=0-1")
        elif request.startswith("SETUP"):
            headers[0] = "RTSP/1.0 461 Unsupported Transport"
        self.wfile.write("\r\n".join([*headers, f"Content-Length: {len(body)}", "", body]).encode())

    def describe_stream(self):
        units = [unit for unit in self.server.frames[0] if unit[0] >> 1 in PARAMETER_SETS]
        sets = ";".join(f"sprop-{PARAMETER_SETS[unit[0] >> 1]}={base64.b64encode(unit).decode()}" for unit in units)
        return f"v=0\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\na=rtpmap:96 H265/90000\r\na=fmtp:96 {sets}\r\n"

    def send_frames(self):
        sequence = 0
        for number, units in enumerate(self.server.frames[FRAMES_PER_KEY // 2 :]):
            payloads = [payload for unit in units for payload in split_unit(unit)]
            for index, payload in enumerate(payloads, 1):
                sequence += 1
                header = struct.pack("!BBHII", 0x80, (index == len(payloads)) << 7 | 96, sequence, number * 3600, 1)
                self.wfile.write(struct.pack("!cBH", b"$", 0, len(header + payload)) + header + payload)


class Camera(socketserver.TCPServer):
    def __init__(self, picture):
        super().__init__(("127.0.0.1", 0), Session)
        self.frames, self.url = encode_frames(picture), f"rtsp://127.0.0.1:{self.server_address[1]}/pizza"
