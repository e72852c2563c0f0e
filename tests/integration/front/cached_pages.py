"""A server whose pages count their fetches, and clients, for the tests of the response cache."""

import collections
import http.client
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from integration.front.site_front import SiteFrontTest
from integration.lib import TIMEOUT, OriginHandler, wait_until


@dataclass
class Page:
    """The body of an answer is its number, and then `tail`."""
    fields: list = field(default_factory=list)
    status: int = 200
    tail: bytes = b""
    is_chunked: bool = False
    has_length: bool = True
    has_ranges: bool = False
    gate: threading.Event = None  # The answer waits for it.
    seconds: float = 0  # And then takes so long.


class Handler(OriginHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    disable_nagle_algorithm = True

    def do_GET(self):
        self.read_body()
        with self.server.lock:
            page = self.server.pages[self.path]
            self.server.asked[self.path].append(self.headers)
            parts = [b"%d" % len(self.server.asked[self.path]), page.tail]
        size = sum(map(len, parts))
        if page.gate:
            page.gate.wait(TIMEOUT)
        time.sleep(page.seconds)
        tag = dict(page.fields).get("ETag", "none").removeprefix("W/")
        is_known = tag == self.headers.get("If-None-Match", "").removeprefix("W/")
        status = 304 if is_known and page.status == 200 else page.status
        if page.has_ranges and self.headers["Range"] == "bytes=1-2":
            self.send_response(206)
            self.send_header("Content-Range", f"bytes 1-2/{size}")
            parts, size = [page.tail[:2]], 2
        else:
            self.send_response(status)
        for name, value in page.fields:
            self.send_header(name, value)
        if page.is_chunked:
            self.send_header("Transfer-Encoding", "chunked")
            parts = [b"%x\r\n" % size, *parts, b"\r\n0\r\n\r\n"]
        elif not page.has_length:
            self.close_connection = True
        elif status != 304:
            self.send_header("Content-Length", size)
        self.end_headers()
        if self.command != "HEAD" and status != 304:
            self.wfile.writelines(parts)

    do_HEAD = do_POST = do_GET


def send(port, path, fields=None, method="GET"):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
    # With the large segments of loopback, the kernel keeps megabytes for each slow reader.
    connection.sock = socket.socket()
    connection.sock.settimeout(TIMEOUT)
    connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)
    connection.sock.connect(("127.0.0.1", port))
    connection.request(method, path, headers={"Host": "shop.test", **(fields or {})})
    return connection


def is_read(*connections):
    """Whether the front has taken the requests: no end of a connection has one in a queue."""
    ends = [(f"{x.sock.getsockname()[1]:04X}", f"{x.port:04X}") for x in connections]
    rows = map(str.split, Path("/proc/net/tcp").read_text(encoding="ascii").splitlines()[1:])
    queues = {(x[1][-4:], x[2][-4:]): x[4].split(":") for x in rows if x[3] == "01"}  # Open.
    unknown = ["1", "1"]
    return all(int(queues.get(x, unknown)[0], 16) == int(queues.get(x[::-1], unknown)[1], 16) == 0
               for x in ends)


def receive(connection):
    try:
        response = connection.getresponse()
        response.body = response.read()
        response.cache = response.getheader("Cache-Status", "").removeprefix("troupe; ")
        return response
    finally:
        connection.close()


def ask(port, path, fields=None, method="GET"):
    return receive(send(port, path, fields, method))


def route(prefix, keys):
    return f"[[routes]]\nprefix = '{prefix}'\ngroup = 'app'\n{keys}\n"


class CacheTest(SiteFrontTest):
    def setUp(self):
        super().setUp()
        self.pages, self.asked = collections.defaultdict(Page), collections.defaultdict(list)
        self.origin = self.serve(Handler, pages=self.pages, asked=self.asked, lock=threading.Lock())
        self.pool = ThreadPoolExecutor(16)
        self.addCleanup(self.pool.shutdown)

    def held(self, path, **more):
        """Lets the answers to `path` wait for the event that it returns."""
        self.pages[path] = Page(gate=threading.Event(), **more)
        self.addCleanup(self.pages[path].gate.set)
        return self.pages[path].gate

    def await_asked(self, path, count):
        wait_until(lambda: len(self.asked[path]) >= count, f"request {count} for {path}")

    def fetches_for(self, ports: list[int], path: str, **more: object) -> int:
        """Sends a request to each port before the server answers. The clients read in turns."""
        gate = self.held(path, **more)
        page = self.pages[path]
        waiting = [send(port, path) for port in ports]
        wait_until(lambda: is_read(*waiting), "all requests")
        gate.set()
        answers = [x.getresponse() for x in waiting]
        self.assertEqual({x.status for x in answers}, {page.status})
        for answer in answers:
            answer.readline()  # Its number, and the first line of the tail.
        rest, step = page.tail.partition(b"\n")[2], 100_000
        for part in (rest[at:at + step] for at in range(0, len(rest), step)):
            self.assertTrue(all(x.read(step) == part for x in answers), path)
        for connection in waiting:
            connection.close()
        print(f"{path}: {len(ports)} requests, {len(self.asked[path])} fetches")
        return len(self.asked[path])

    def await_cache(self, port):
        wait_until(lambda: ask(port, "/warm").cache.startswith("hit"), "a hit")


class OneNodeTest(CacheTest):
    def start(self, routes):
        self.start_front(routes + route("/", "cache = {for = '1 h'}"))
        self.await_cache(self.plain)

    def get(self, path, fields=None, method="GET"):
        return ask(self.plain, path, fields, method)

    def bodies(self, path, *requests):
        return [int(self.get(path, x).body) for x in requests]
