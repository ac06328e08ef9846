"""slow_link.py NAME NAME ROUND_TRIP_MS: creates two network interfaces, and carries frames between them with a delay.

This needs only the kernel's TAP driver. Many kernels for virtual machines lack netem.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


def open_interface(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return device


def carry(one, other, delay_s):
    opposite, travelling = {one: other, other: one}, collections.deque()
    while True:
        pause = max(0, travelling[0][0] - time.monotonic()) if travelling else None
        for device in select.select(opposite, [], [], pause)[0]:
            travelling.append((time.monotonic() + delay_s, opposite[device], os.read(device, 65536)))
        while travelling and travelling[0][0] <= time.monotonic():
            _, device, frame = travelling.popleft()
            # An interface that is down refuses frames.
            with contextlib.suppress(OSError):
                os.write(device, frame)


if __name__ == "__main__":
    ends = [open_interface(name) for name in sys.argv[1:3]]
    print("ready", flush=True)
    carry(*ends, int(sys.argv[3]) / 2000)
