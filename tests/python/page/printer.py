"""A stand-in for a network printer. It answers `~HS` as Zebra's ZPL Programming Guide says, and keeps each label."""

import re
import socketserver
import threading

from pages import scan_code

PARTS = ["030,{paper_out},0,0600,000,0,0,0,000,0,0,0", "001,0,0,0,1,2,6,0,00000000,1,000", "1234,0"]
STATUS = "".join(f"\x02{part}\x03\r\n" for part in PARTS)
PICTURE = r"\^XA\^PW(\d+)\^LL(\d+)\n\^FO0,0\^GFA,[\d,]+,([\dA-F]+)\^FS\n\^XZ"


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        printer, received = self.server, ""
        while not printer.is_off and (chunk := self.request.recv(1 << 20)):
            received += chunk.decode()
            if not received.endswith("~HS"):
                continue
            printer.labels += re.findall(r"(?s)\^XA.*?\^XZ", received)
            received = ""
            printer.is_off = len(printer.labels) == printer.fails_after
            if not printer.is_off:
                self.request.sendall(STATUS.format(paper_out=int(printer.lacks_paper)).encode())


class Printer(socketserver.ThreadingTCPServer):
    """Loses its power after `fails_after` labels, before it has confirmed the last one."""

    daemon_threads = True

    def __init__(self, fails_after=None):
        super().__init__(("127.0.0.1", 0), Connection)
        self.labels, self.fails_after, self.is_off, self.lacks_paper = [], fails_after, False, False
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def switch_on(self):
        self.fails_after, self.is_off = None, False


def scan_label(label, path):
    """Saves a label, and returns the text of its QR code. Fails if the label has anything but one picture."""
    width, height, dots = re.fullmatch(PICTURE, label).groups()
    path.write_bytes(f"P4 {width} {height}\n".encode() + bytes.fromhex(dots))
    return scan_code(path)
