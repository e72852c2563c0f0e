"""Posts prepared requests over HTTP/1.1, to servers on this machine.

wrk stops with requests under way, so their effects cannot be counted. h2load and hey have one
body for all requests. None of them sends at a fixed rate whether or not replies arrive.
"""

import contextlib
import math
import re
import select
import socket
import struct
import time
from collections import deque
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from processes import fail

SILENCE_SECONDS_MAX = 90
LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)


class Reply(NamedTuple):
    number: int  # Of its request.
    status: bytes
    body: bytes
    began: float  # In seconds since the start of the load.
    ended: float


def post_of(path: str, body: str) -> bytes:
    return (f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode("ascii")


def body_of(response: bytes) -> bytes | None:
    """None until all of it has arrived."""
    head, is_whole, body = response.partition(b"\r\n\r\n")
    if not is_whole:
        return None
    if not (length := LENGTH.search(head)):
        raise SystemExit(f"bench: a response has no Content-Length: {head!r}")
    return body if len(body) >= int(length[1]) else None


class Connections:
    """Each has one request under way at most. They go to the ports in turn."""

    def __init__(self, ports: Sequence[int]) -> None:
        self.ports = ports
        self.poll = select.epoll()
        self.sockets: dict[int, socket.socket] = {}
        self.idle: deque[int] = deque()
        self.busy: dict[int, tuple[int, float, bytes]] = {}  # Number, start, and bytes so far.
        self.since = time.monotonic()

    def close(self) -> None:
        self.poll.close()
        for each in self.sockets.values():
            each.close()

    def now(self) -> float:
        return time.monotonic() - self.since

    def open(self) -> None:
        port = self.ports[len(self.sockets) % len(self.ports)]
        new = socket.create_connection(("127.0.0.1", port), SILENCE_SECONDS_MAX)
        new.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        new.setblocking(True)  # With a timeout, Python would poll before each send and recv.
        new.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO,
                       struct.pack("ll", SILENCE_SECONDS_MAX, 0))
        self.sockets[new.fileno()] = new
        self.poll.register(new, select.EPOLLIN)
        self.idle.append(new.fileno())

    def send(self, number: int, request: bytes, began: float) -> None:
        if not self.idle:
            self.open()
        file = self.idle.popleft()
        self.busy[file] = number, began, b""
        self.sockets[file].sendall(request)

    def receive(self, seconds: float, replies: list[Reply]) -> bool:
        """Returns whether anything has arrived within these seconds."""
        events = self.poll.poll(seconds)
        for file, _ in events:
            if not (more := self.sockets[file].recv(65_536)):
                fail("a server has closed a connection")
            number, began, response = self.busy.pop(file)
            if (body := body_of(response := response + more)) is None:
                self.busy[file] = number, began, response
            else:
                replies.append(Reply(number, response[9:12], body, began, self.now()))
                self.idle.append(file)
        return bool(events)

    def must_receive(self, replies: list[Reply]) -> None:
        if not self.receive(SILENCE_SECONDS_MAX, replies):
            fail(f"no reply for {SILENCE_SECONDS_MAX} s")


def closed_loop(ports: Sequence[int], requests: Iterable[bytes], in_flight: int,
                seconds_max: float = math.inf) -> list[Reply]:
    """Sends the next request when a reply arrives. Each one that it takes gets its reply."""
    replies: list[Reply] = []
    with contextlib.closing(Connections(ports)) as connections:
        for number, request in enumerate(requests):
            connections.send(number, request, now := connections.now())
            if now >= seconds_max:
                break
            while len(connections.busy) >= in_flight:
                connections.must_receive(replies)
        while connections.busy:
            connections.must_receive(replies)
    return replies


def open_loop(ports: Sequence[int], requests: Iterable[bytes], rate: float,
              waits: bool = True) -> list[Reply]:
    """Sends at even intervals, on a new connection if all are busy. A request's time counts from
    when it was due, so a late sender hides no delay. `waits` is for the last replies."""
    replies: list[Reply] = []
    with contextlib.closing(Connections(ports)) as connections:
        for number, request in enumerate(requests):
            while (left := number / rate - connections.now()) > 0:
                select.select([connections.poll], [], [], left)  # epoll rounds up to whole ms.
                connections.receive(0, replies)
            connections.send(number, request, number / rate)
        while waits and connections.busy:
            connections.must_receive(replies)
    return replies
