"""A link with a long round trip, for a script that has a network namespace of its own.

What is sent to FAR arrives at NEAR, and the answers return the same way. A TUN device delays the
IP packets, so the kernel's TCP meets the delay with its slow start and its windows. A relay of
bytes would acknowledge them at once, and not every kernel has netem."""

import collections
import contextlib
import fcntl
import multiprocessing
import os
import select
import struct
import time
from collections.abc import Iterator

from processes import run

NEAR, FAR = "10.79.0.1", "10.79.0.2"
DEVICE = "distant"
MTU = 65_000  # With fewer packets, Python is not the limit of the rate.
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def reflect(device: int, delay: float) -> None:
    """Returns each IPv4 packet with its addresses swapped, which keeps the checksums valid."""
    waiting: collections.deque[tuple[float, bytearray]] = collections.deque()
    while True:
        timeout = max(waiting[0][0] - time.monotonic(), 0) if waiting else None
        if select.select([device], [], [], timeout)[0]:
            packet = bytearray(os.read(device, MTU))
            if packet[0] >> 4 == 4:
                packet[12:20] = packet[16:20] + packet[12:16]
                waiting.append((time.monotonic() + delay, packet))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(device, waiting.popleft()[1])


@contextlib.contextmanager
def distant_link(round_trip: float) -> Iterator[None]:
    with open("/dev/net/tun", "r+b", buffering=0) as device:
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
        run("ip", "address", "add", NEAR, "peer", FAR, "dev", DEVICE)
        run("ip", "link", "set", DEVICE, "mtu", MTU, "txqueuelen", 10_000, "up")
        reflector = multiprocessing.get_context("fork").Process(
            target=reflect, args=(device.fileno(), round_trip / 2))
        reflector.start()
        try:
            yield
        finally:
            reflector.kill()
            reflector.join()
