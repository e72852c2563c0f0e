"""Clients of HTTP/2 and of HTTP/1.1 see the same through the load balancer, and so do servers.

LONG=1 and TROUPE_HTTP2_SEED choose more or other generated requests.
"""

import gzip
import os
import random
import socket
import socketserver
import ssl
import struct
import threading
from typing import NamedTuple

import hpack

from integration.front.site_front import SiteFrontTest
from integration.lib import LONG, TIMEOUT, main, wait_until

DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE, CANCEL = 4, 8
REQUESTS = 5_000 if LONG else 300
SEED = int(os.environ.get("TROUPE_HTTP2_SEED", 1))
ROUTES = """
[[sites]]
hosts = ["buffered.test"]
[[sites.routes]]
prefix = "/"
group = "app"

[[sites]]
hosts = ["streamed.test"]
buffer_request = false
buffer_response = false
gzip = false
[[sites.routes]]
prefix = "/"
group = "app"
"""
# They differ between two requests, or between the versions.
NOT_COMPARED = {"date", "traceparent", "connection", "transfer-encoding"}


class Request(NamedTuple):
    method: str = "GET"
    host: str = "streamed.test"
    target: str = "/"
    fields: tuple = ()
    cookies: tuple = ()
    body: bytes = b""
    has_length: bool = False


class Message(NamedTuple):
    start: str  # The request line, or the status.
    fields: list
    body: bytes = b""

    def compared(self):
        """The order of fields matters only among those with one name."""
        kept = (x for x in self.fields if x[0] not in NOT_COMPARED)
        return self.start, sorted(kept, key=lambda x: x[0]), self.body


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def chunked(body):
    pieces = (body[i:i + 7_000] for i in range(0, len(body), 7_000))
    return b"".join(b"%x\r\n%s\r\n" % (len(x), x) for x in pieces) + b"0\r\n\r\n"


def read_head(source):
    lines = []
    while (line := source.readline().decode("latin-1")) not in ("\r\n", ""):
        assert line.endswith("\r\n"), line
        lines.append(line[:-2])
    fields = (x.split(":", 1) for x in lines[1:])
    return lines and Message(lines[0], [(x.lower(), y.strip(" \t")) for x, y in fields])


def read_body(source, head):
    if ("transfer-encoding", "chunked") not in head.fields:
        return source.read(int(dict(head.fields).get("content-length", 0)))
    result = b""
    while size := int(source.readline(), 16):
        result += source.read(size + 2)[:-2]
    source.readline()
    return result


class ScriptedHandler(socketserver.StreamRequestHandler):
    """Notes each request in the server's `seen`, and answers with its `response`."""
    disable_nagle_algorithm = True

    def handle(self):
        try:
            while head := read_head(self.rfile):
                self.server.seen.append(head._replace(body=read_body(self.rfile, head)))
                closes = self.server.closes
                self.wfile.write(self.server.response)
                if closes:
                    break
        except ConnectionResetError:
            pass
        self.server.ended.release()


class Client:
    def __init__(self, test, protocol):
        context = ssl.create_default_context(cafile=test.certificate)
        context.set_alpn_protocols([protocol])
        plain = socket.create_connection(("127.0.0.1", test.tls), TIMEOUT)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = context.wrap_socket(plain, server_hostname="localhost")
        self.input = self.socket.makefile("rb")
        test.addCleanup(self.socket.close)
        test.addCleanup(self.input.close)
        test.assertEqual(self.socket.selected_alpn_protocol(), protocol)


class Http1Client(Client):
    def __init__(self, test):
        super().__init__(test, "http/1.1")

    def ask(self, x):
        """The interim responses, and the final one."""
        fields = [("Host", x.host), *x.fields]
        fields += [("Cookie", "; ".join(x.cookies))] if x.cookies else []
        body = x.body
        if x.has_length:
            fields.append(("Content-Length", len(body)))
        elif body:
            fields.append(("Transfer-Encoding", "chunked"))
            body = chunked(body)
        lines = "".join(f"{name}: {value}\r\n" for name, value in fields)
        text = f"{x.method} {x.target} HTTP/1.1\r\n{lines}\r\n"
        self.socket.sendall(text.encode("latin-1") + body)
        result = []
        while not result or result[-1].start < "200":
            head = read_head(self.input)
            result.append(head._replace(start=head.start.split()[1]))
        if x.method != "HEAD" and result[-1].start not in ("204", "304"):
            result[-1] = result[-1]._replace(body=read_body(self.input, result[-1]))
        return result


class Http2Client(Client):
    """Keeps to the windows of the front. Its own are smaller than some responses."""

    def __init__(self, test):
        super().__init__(test, "h2")
        self.encoder, self.decoder = hpack.Encoder(), hpack.Decoder()
        self.stream, self.responses, self.is_open = -1, [], False
        self.windows, self.first_window = {0: 65_535}, None
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
        while self.first_window is None:
            self.take_frame()

    def take_frame(self):
        size, kind, flags, stream = struct.unpack(">3sBBI", self.input.read(9))
        payload = self.input.read(int.from_bytes(size, "big"))
        assert kind != GOAWAY and (kind != RST_STREAM or payload == bytes(4)), (kind, payload)
        if kind == SETTINGS and not flags & ACK:
            self.first_window = dict(struct.iter_unpack(">HI", payload))[INITIAL_WINDOW_SIZE]
            self.socket.sendall(frame(SETTINGS, ACK, 0))
        elif kind == WINDOW_UPDATE:
            self.windows[stream] += int.from_bytes(payload, "big")
        elif kind == HEADERS:
            status, *fields = ((name.decode(), value.decode("latin-1"))
                               for name, value in self.decoder.decode(payload, raw=True))
            self.responses.append(Message(status[1], fields))
        elif kind == DATA and payload:
            last = self.responses[-1]
            self.responses[-1] = last._replace(body=last.body + payload)
            self.socket.sendall(b"".join(
                frame(WINDOW_UPDATE, 0, x, struct.pack(">I", len(payload))) for x in (0, stream)))
        if kind in (HEADERS, DATA) and flags & END_STREAM:
            self.is_open = False

    def send(self, x):
        self.stream, self.responses, self.is_open = self.stream + 2, [], True
        self.windows[self.stream] = self.first_window
        fields = [(":method", x.method), (":scheme", "https"), (":authority", x.host),
                  (":path", x.target), *x.fields, *(("cookie", y) for y in x.cookies)]
        fields += [("content-length", str(len(x.body)))] if x.has_length else []
        block = self.encoder.encode(
            [(name.lower(), value.encode("latin-1")) for name, value in fields], huffman=False)
        self.socket.sendall(
            frame(HEADERS, END_HEADERS | (0 if x.body else END_STREAM), self.stream, block))
        rest = x.body
        while rest:
            if count := min(self.windows[0], self.windows[self.stream], len(rest), 16_384):
                piece, rest = rest[:count], rest[count:]
                self.socket.sendall(frame(DATA, 0 if rest else END_STREAM, self.stream, piece))
                self.windows[0] -= count
                self.windows[self.stream] -= count
            else:
                self.take_frame()

    def ask(self, x):
        self.send(x)
        while self.is_open:
            self.take_frame()
        return self.responses


def some_body(draw):
    size = draw.choice([0, 1, 100, 100, 5_000, 5_000, 70_000, 600_000])
    return draw.choice([draw.randbytes(size), (b"some text " * size)[:size]])


def some_request(draw):
    method = draw.choice(["GET", "GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PROPFIND"])
    has_body = method in ("POST", "PUT", "PROPFIND")
    segments = ["a", "A.b", "%E4%B8%AD", "%2F", "x;y=1", "..", ".", "", "~", "%20", "a:b@c"]
    fields = [("Accept", "*/*"), ("Accept-Encoding", "gzip"), ("X-Twice", "1"), ("X-Twice", "2"),
              ("X-Empty", ""), ("X-Latin", "gr\xfc\xdf"), ("X-Blanks", "a \t b"), ("x_under", "1"),
              ("TE", "trailers"), ("X-Forwarded-For", "10.9.9.9"), ("X-Long", "x" * 6_000),
              ("Authorization", "Bearer a.b")]
    return Request(
        method, draw.choice(["buffered.test", "streamed.test", "Streamed.Test:443"]),
        "/a/a/a/" + "/".join(draw.choices(segments, k=draw.randint(0, 3)))
        + draw.choice(["", "?", "?a=1&b=%FF", "?u=http://b/?c"]),
        tuple(draw.sample(fields, draw.randint(0, 5))),
        tuple(draw.sample(["a=1", "b=", 'c="x y"'], draw.randint(0, 3))),
        some_body(draw) if has_body else b"", has_body and draw.random() < 0.5)


def some_response(draw, method):
    """Its bytes, its body, and whether the server closes the connection after it."""
    status = draw.choice([200, 200, 200, 201, 204, 302, 304, 404, 418, 599])
    lines = draw.sample(
        ["Set-Cookie: a=1", "set-cookie: b=2", "Content-Type: text/html", "X-Empty:", 'ETag: "1"',
         "X-UPPER:  Two  Words\t", "Keep-Alive: timeout=600", "Connection: X-Hop", "X-Hop: 1",
         "Date: Sun, 06 Nov 1994 08:49:37 GMT", "Proxy-Connection: x", "X-Latin: \xe4"],
        draw.randint(0, 6))
    has_body = status not in (204, 304)
    body = some_body(draw) if has_body else b""
    ending = draw.choice(["length", "chunks", "close"]) if has_body else ""
    lines += {"length": [f"Content-Length: {len(body)}"],
              "chunks": ["Transfer-Encoding: chunked"]}.get(ending, [])
    head = draw.choice(["\r\n", "\r\n", "\n"]).join([f"HTTP/1.1 {status} X", *lines, "", ""])
    hint = "HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n" if draw.random() < 0.2 else ""
    text = (hint + head).encode("latin-1")
    if method == "HEAD":
        return text, b"", False
    return text + (chunked(body) if ending == "chunks" else body), body, ending == "close"


def unpacked(x):
    """Where gzip is flushed, and whether its length is known, depends on the packets."""
    if ("content-encoding", "gzip") not in x.fields:
        return x
    return Message(x.start, [y for y in x.fields if y[0] != "content-length"],
                   x.body and gzip.decompress(x.body))


class FrontHttp2Test(SiteFrontTest):
    def test_both_versions_through_the_front(self):
        self.server = self.serve(ScriptedHandler, seen=[], response=b"", closes=False,
                                 ended=threading.Semaphore(0))
        self.start_front(ROUTES)
        for part in (self.check_a_client_that_leaves, self.check_generated_requests,
                     self.check_refused_requests):
            with self.subTest(part.__name__):
                part()

    def check_a_client_that_leaves(self):
        self.server.response = b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata\n\n"
        for leave in (lambda x: x.sendall(frame(RST_STREAM, 0, 1, struct.pack(">I", CANCEL))),
                      lambda x: x.shutdown(socket.SHUT_RDWR)):
            client = Http2Client(self)
            client.send(Request(host="buffered.test"))
            while not (client.responses and client.responses[0].body):
                client.take_frame()
            leave(client.socket)
            self.assertTrue(self.server.ended.acquire(timeout=TIMEOUT))
        client = Http1Client(self)
        client.socket.sendall(b"GET / HTTP/1.1\r\nHost: buffered.test\r\n\r\n")
        self.assertEqual(read_head(client.input).start, "HTTP/1.1 200 OK")
        client.socket.shutdown(socket.SHUT_RDWR)
        self.assertTrue(self.server.ended.acquire(timeout=TIMEOUT))

    def check_generated_requests(self):
        print(f"seed {SEED}")
        draw = random.Random(SEED)
        clients = Http1Client(self), Http2Client(self)
        for i in range(REQUESTS):
            request = some_request(draw)
            self.server.response, body, self.server.closes = some_response(draw, request.method)
            self.server.seen.clear()
            what = f"request {i}: {request._replace(body=len(request.body))}"[:1_000]
            one, two = ([unpacked(x) for x in client.ask(request)] for client in clients)
            self.assertEqual([x.compared()[:2] for x in one], [x.compared()[:2] for x in two], what)
            self.assertTrue(one[-1].body == two[-1].body == body, what)
            self.assertEqual(len(one) == 2, self.server.response.startswith(b"HTTP/1.1 103"), what)
            for response in (one[-1], two[-1]):
                self.assertEqual([name for name, _ in response.fields].count("date"), 1, what)
            first, second = self.server.seen
            self.assertEqual(first.compared()[:2], second.compared()[:2], what)
            self.assertTrue(first.body == second.body == request.body, what)
        for version in ("1.1", "2.0"):
            wait_until(lambda x=version: self.logged().count(f' HTTP/{x}" ') >= REQUESTS, "the log")

    def check_refused_requests(self):
        self.server.seen.clear()
        for request, status in ((Request(target="/refused#"), "400"),
                                (Request(host="a,b", target="/refused"), "400")):
            for client in (Http1Client(self), Http2Client(self)):
                self.assertEqual(client.ask(request)[0].start, status)
        with socket.create_connection(("127.0.0.1", self.tls), TIMEOUT) as plain:
            plain.sendall(b"DELETE /refused HTTP/1.1\r\nHost: a\r\n\r\n")
            with plain.makefile("rb") as answer:
                self.assertRegex(answer.read(), rb"(?s)^HTTP/1.1 400 .*https://")
        for line in ("GET /refused# HTTP/1.1", "GET /refused HTTP/2.0", "DELETE /refused HTTP/1.1"):
            wait_until(lambda x=line: f'"{x}" 400 ' in self.logged(), f"'{line}' in the log")
        client = Http2Client(self)
        client.send(Request(target="/blanks", fields=(("x-a", "b "),)))
        wait_until(lambda: '"GET /blanks HTTP/2.0" 400 ' in self.logged(), "the refusal")
        self.assertEqual(self.server.seen, [])


if __name__ == "__main__":
    main()
