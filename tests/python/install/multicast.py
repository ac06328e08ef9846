"""A screen that looks up a name, and a stranger who answers searches. Their multicast stays on the test's switch."""

import socket
import ssl
import struct
import subprocess
import threading

GROUP = ("224.0.0.251", 5353)
TYPE_A, TYPE_PTR, TYPE_TXT, TYPE_SRV = 1, 12, 16, 33


def encode_name(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def join_group(address):
    link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    link.bind(("", GROUP[1]))
    link.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + socket.inet_aton(address))
    link.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(address))
    return link


def look_up(name, own_address):
    """Returns the first address that is given for a name, or None."""
    with join_group(own_address) as link:
        link.settimeout(1)
        link.sendto(struct.pack("!6H", 0, 0, 1, 0, 0, 0) + encode_name(name) + struct.pack("!2H", TYPE_A, 1), GROUP)
        try:
            while True:
                packet = link.recv(9000)
                record = packet[12:].removeprefix(encode_name(name))
                if packet[2] & 0x80 and record != packet[12:] and record[:2] == struct.pack("!H", TYPE_A):
                    return socket.inet_ntoa(record[10:14])
        except TimeoutError:
            return None


def encode_record(name, kind, data):
    return encode_name(name) + struct.pack("!HHIH", kind, 1, 120, len(data)) + data


class Stranger:
    """Claims to be a node and a backend, with a CA that has the name of Brigade's own, and records what it is sent."""

    def __init__(self, folder, address):
        self.address, self.callers, self.received = address, set(), []
        key, certificate = folder / "stranger.key", folder / "stranger.pem"
        words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext basicConstraints=CA:FALSE"
        names = ["-subj", "/CN=Brigade kitchen main-street", "-addext", f"subjectAltName=IP:{address}"]
        subprocess.run([*words.split(), *names, "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate, key)
        for port in (7300, 7400, 8443, 8883):
            threading.Thread(target=self.listen, args=[socket.create_server((address, port))], daemon=True).start()
        threading.Thread(target=self.answer, args=[join_group(address)], daemon=True).start()

    def listen(self, server):
        while True:
            with server.accept()[0] as connection:
                self.callers.add(server.getsockname()[1])
                connection.settimeout(2)
                try:
                    self.received.append(self.context.wrap_socket(connection, server_side=True).recv(4096))
                except OSError:
                    continue

    def answer(self, link):
        records = [encode_record("stranger.local", TYPE_A, socket.inet_aton(self.address))]
        for group in ("main-street", "brigade-backend"):
            instance, text = f"stranger-{group}._brigade._tcp.local", f"group={group}".encode()
            records += [
                encode_record("_brigade._tcp.local", TYPE_PTR, encode_name(instance)),
                encode_record(instance, TYPE_SRV, struct.pack("!3H", 0, 0, 7400) + encode_name("stranger.local")),
                encode_record(instance, TYPE_TXT, bytes([len(text)]) + text),
            ]
        while True:
            packet = link.recv(9000)
            if b"_brigade" in packet and not packet[2] & 0x80:
                link.sendto(struct.pack("!6H", 0, 0x8400, 0, len(records), 0, 0) + b"".join(records), GROUP)
