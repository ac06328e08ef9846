"""A stand-in for a network printer. It answers `~HS` as Zebra's ZPL Programming Guide says, and keeps each label."""

import re
import socketserver
import threading
import time

from pages import scan_code

PARTS = ["030,{paper_out},0,{length:04},000,0,0,0,000,0,0,0", "001,0,0,0,1,2,6,{offers},00000000,1,000", "1234,0"]
STATUS = "".join(f"\x02{part}\x03\r\n" for part in PARTS)
LABEL = r"(?s)\^XA.*?\^XZ"
PICTURE = r"\^XA\^PW(\d+)\^LL(\d+)\n\^FO0,0\^GFA,[\d,]+,([\dA-F]+)\^FS\n\^XZ"


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        printer, received = self.server, ""
        while not printer.is_off and (chunk := self.request.recv(1 << 20)):
            received += chunk.decode()
            if printer.hangs_up and received.rstrip().endswith("^XZ"):
                printer.labels += re.findall(LABEL, received)
                return
            if not received.endswith("~HS"):
                continue
            printed = re.findall(LABEL, received)
            printer.labels += printed
            received = ""
            if printed:
                printer.offers_label = printer.peels
                time.sleep(printer.seconds_per_label)
            printer.is_off = len(printer.labels) == printer.fails_after
            if not printer.is_off:
                self.request.sendall(printer.write_status())


class Printer(socketserver.ThreadingTCPServer):
    """Loses its power after `fails_after` labels, before it has confirmed the last one."""

    daemon_threads = True
    # It closes the connection after each label.
    hangs_up = False
    # It offers each label to a person.
    peels = False
    offers_label = False
    # It answers only once it has printed.
    seconds_per_label = 0
    # The length of its labels, in dots.
    length = 600
    statuses = 0

    def __init__(self, fails_after=None):
        super().__init__(("127.0.0.1", 0), Connection)
        self.labels, self.fails_after, self.is_off, self.lacks_paper = [], fails_after, False, False
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def write_status(self):
        self.statuses += 1
        fields = {"paper_out": int(self.lacks_paper), "length": self.length, "offers": int(self.offers_label)}
        return STATUS.format(**fields).encode()

    def switch_on(self):
        self.fails_after, self.is_off = None, False


def scan_label(label, path):
    """Saves a label, and returns the text of its QR code. Fails if the label has anything but one picture."""
    width, height, dots = re.fullmatch(PICTURE, label).groups()
    path.write_bytes(f"P4 {width} {height}\n".encode() + bytes.fromhex(dots))
    return scan_code(path)
