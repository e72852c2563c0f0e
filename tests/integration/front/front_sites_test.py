"""Sites of the load balancer on a real node: files, error pages, passwords, buffering,
compression, and what happens when a server or a client leaves early."""

import base64
import gzip
import http.client
import json
import os
import random
import socket
from pathlib import Path

from integration.lib import (TIMEOUT, LocalClusterTest, Origin, OriginHandler, environment,
                             free_base_port, main, wait_until)

MIB = 1 << 20
NOISE = random.Random(1).randbytes(MIB)
TEXT = b"".join(b"line %d\n" % i for i in range(60_000))

ROUTES = """
[groups.app]
servers = [{address = "127.0.0.1:PORT"}]
[groups.quick]
servers = [{address = "127.0.0.1:PORT"}]
read_deadline = "300 ms"
[groups.two]
servers = [{address = "127.0.0.1:SICK", max_fails = 0}, {address = "127.0.0.1:PORT"}]
[groups.gone]
servers = [{address = "127.0.0.1:GONE"}]

[[sites]]
response_fields = {"X-Site" = "{host}"}
error_pages.502 = {file = "FOLDER/www/50x.html"}
error_pages.403 = "<h1>à bientôt</h1>"
routes = [
  {prefix = "/", root = "FOLDER/www", try = ["{path}", "{path}/"], go_to = "/index.html"},
  {exact = "/index.html", root = "FOLDER/www", expires = "now"},
  {prefix = "/app/", group = "app", new_prefix = "/"},
  {prefix = "/small/", group = "app", body_max = "1 KiB"},
  {prefix = "/quick/", group = "quick", new_prefix = "/"},
  {prefix = "/two/", group = "two", retry_statuses = [503]},
  {prefix = "/gone/", group = "gone"},
  {prefix = "/both/", directory = "FOLDER/www", group = "app"},
  {prefix = "/hidden/", directory = "FOLDER/www", internal = true},
  {prefix = "/closed/", deny = ["all"], group = "app"},
  {prefix = "/secret/", passwords = "FOLDER/passwords", realm = "Staff", group = "app"},
  {prefix = "/nice/", group = "app", new_prefix = "/", replace_errors = true, PAGES},
  {prefix = "/spare/", group = "gone", error_pages.502 = {go_to = "@app", own_status = true}},
  {prefix = "/lost/", status = 410, error_pages.410 = {file = "/no/ne", status = 200}},
  {prefix = "/later/", root = "FOLDER/www", go_to = "/small/"},
  {name = "app", group = "app"},
  {exact = "/drop", status = 444},
]
""".replace("PAGES", 'error_pages = {404 = {go_to = "/index.html", status = 200}, '
                     '410 = {go_to = "@app", own_status = true}}')


class Handler(OriginHandler):
    protocol_version = "HTTP/1.1"

    def begin_stream(self, kind, first):
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Type: {kind}\r\n\r\n".encode() + first)
        self.close_connection = True
        self.rfile.read(1)  # Until the load balancer closes the connection.
        self.server.events.append("closed " + self.path)

    def do_GET(self):
        path = self.path.partition("?")[0]
        if self.server.is_sick:
            self.reply(b"sick", 503)
        elif path == "/text":
            self.reply(TEXT, Content_Type="text/plain", ETag='"a"')
        elif path == "/large":
            self.reply(NOISE * 24)
            self.server.events.append("sent " + self.path)
        elif path == "/events":
            self.begin_stream("text/event-stream", b"data: 1\n\n")
        elif path == "/pause":
            self.begin_stream("text/html", b"first part")
        elif path == "/download":
            self.reply(b"", X_Accel_Redirect="/hidden/a.txt", Content_Disposition="attachment")
        elif path == "/hints":
            self.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n")
            self.reply(b"", 426, Upgrade="h2c")
        elif path[1:].isdigit():
            self.reply(b"from the server", int(path[1:]))
        else:
            self.reply(self.path.encode())

    def do_POST(self):
        self.server.events.append("began " + self.path)
        self.reply(self.read_body())


class SitesTest(LocalClusterTest):
    def serve(self, port, is_sick=False):
        self.enterContext(Origin(Handler, port, events=self.events, is_sick=is_sick))

    def setUp(self):
        super().setUp()
        self.port, self.events = free_base_port(), []
        self.serve(self.port + 1)
        self.serve(self.port + 2, is_sick=True)
        for name, content in {
                "www/index.html": b"the app", "www/50x.html": b"soon", "www/a.txt": b"a file",
                "www/big.js": TEXT, "www/b.css": b"plain", "www/b.css.br": b"brotli",
                "www/docs/index.html": b"docs", "www/empty/a": b"",
                "passwords": b"ann:{PLAIN}pw\r\n"}.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(content)
        text = ROUTES
        for name, value in {"PORT": self.port + 1, "SICK": self.port + 2, "GONE": self.port + 3,
                            "FOLDER": self.folder}.items():
            text = text.replace(name, str(value))
        self.write_file("routes.toml", text)
        self.succeeds(self.up("--nodes", 1, "--base-port", self.base, env=environment(
            TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.port}", TROUPE_FRONT_BUFFER_MAX="256 MiB",
            TROUPE_FRONT_ROUTES=str(self.folder / "routes.toml"))))

    def connect(self):
        client = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        self.addCleanup(client.close)
        return client

    def ask(self, path, method="GET", body=None, **fields):
        client = self.connect()
        client.request(method, path, body, {k.replace("_", "-"): v for k, v in fields.items()})
        answer = client.getresponse()
        self.fields = answer.headers
        return answer.status, answer.read()

    def send(self, text):
        client = socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT)
        self.addCleanup(client.close)
        client.sendall(text)
        return client

    def buffer_files(self):
        node, result = self.nodes()[0], []
        for link in Path(f"/proc/{node['pid']}/fd").iterdir():
            try:
                result.append(os.readlink(link))
            except FileNotFoundError:  # It was closed meanwhile.
                continue
        return [x for x in result if x.endswith("(deleted)") and "/shards/" not in x
                and ("/#" in x or "/body-" in x)]

    def test_files_pages_and_passwords(self):
        self.assertEqual(self.ask("/deep/link?a"), (200, b"the app"))
        self.assertEqual(self.fields["Cache-Control"], "no-cache")
        self.assertEqual(self.ask("/"), (200, b"the app"))
        self.assertEqual(self.fields["Cache-Control"], "no-cache")
        self.assertEqual(self.ask("/docs/"), (200, b"docs"))
        self.assertEqual(self.ask("/docs?a")[0], 301)
        self.assertEqual((self.fields["Location"], self.fields["X-Site"]),
                         ("/docs/?a", "127.0.0.1"))
        self.assertEqual(self.ask("/empty/"), (403, "<h1>à bientôt</h1>".encode()))
        self.assertEqual(self.fields["Content-Type"], "text/html; charset=utf-8")
        self.assertEqual(self.ask("/big.js", Range="bytes=200000-200009"),
                         (206, TEXT[200_000:200_010]))
        self.assertEqual(self.ask("/both/a.txt"), (200, b"a file"))
        self.assertEqual(self.ask("/both/b.txt"), (200, b"/both/b.txt"))
        self.assertEqual(self.ask("/both/b.txt", "POST", NOISE), (200, NOISE))
        self.assertEqual(self.ask("/both/a.txt", "POST", b"a")[0], 405)

        self.assertEqual(self.ask("/hidden/a.txt")[0], 404)
        self.assertEqual(self.ask("/app/download"), (200, b"a file"))
        self.assertEqual((self.fields["Content-Disposition"], self.fields["X-Accel-Redirect"]),
                         ("attachment", None))
        self.assertEqual(self.ask("/gone/", "POST", b"a", Range="bytes=0-1"), (502, b"soon"))
        self.assertEqual(self.fields["X-Site"], "127.0.0.1")
        self.assertEqual(self.ask("/app/404"), (404, b"from the server"))
        self.assertEqual(self.ask("/nice/404"), (200, b"the app"))
        self.assertEqual(self.ask("/nice/410?a"), (200, b"/nice/410?a"))
        for _ in range(4):
            self.assertEqual(self.ask("/two/"), (200, b"/two/"))
        self.assertEqual(self.ask("/spare/", "POST", b"order"), (200, b"order"))
        self.assertEqual(self.ask("/lost/")[0], 410)
        self.assertEqual((self.ask("/a%00")[0], self.fields["X-Site"]), (400, "127.0.0.1"))
        self.assertEqual(self.ask("/later/", "POST", iter([b"a" * 1_025]))[0], 413)
        self.assertEqual(self.ask("/closed/")[0], 403)
        self.assertRaises(ConnectionError, self.ask, "/drop")

        for login, status in ((b"", 401), (b"ann:pw", 200), (b"ann:pw", 200), (b"ann:p", 401)):
            self.assertEqual(self.ask("/secret/", "POST", b"a", Authorization="Basic "
                                      + base64.b64encode(login).decode())[0], status)
        self.assertEqual(self.fields["WWW-Authenticate"], 'Basic realm="Staff"')

        steps = json.loads(self.succeeds(self.shell("front explain http://a.test/app/x?y")).stdout)
        self.assertEqual(steps[-1], {"step": "server", "text": "GET /x?y"})
        for path, last in (("deep/link", "www/index.html is sent"), ("empty/", "403, with its"),
                           ("docs/", "docs/index.html is sent"), ("docs", "301 to /docs/")):
            steps = json.loads(self.succeeds(self.shell("front explain http://a/" + path)).stdout)
            self.assertIn(last, steps[-1]["text"])
        self.write_file("new.toml", f"[[sites]]\ntls.certificate = '{self.folder}/www/a.txt'\n")
        self.assertRegex(self.shell(f'front set "{self.folder}/new.toml"').stderr,
                         "new.toml:1: .*a.txt")
        self.write_file("new.toml", "[[routes]]\nprefix = '/'\nroot = '/no/ne'\n")
        self.assertIn("new.toml:1: warning: this node has no /no/ne",
                      self.succeeds(self.shell(f'front set "{self.folder}/new.toml"')).stdout)
        steps = json.loads(self.succeeds(self.shell("front explain http://a.test/app/x")).stdout)
        self.assertEqual(steps[-1], {"step": "answer", "text": "404"})

    def test_compression_buffering_and_streams(self):
        for path in ("/app/text", "/big.js"):
            status, body = self.ask(path, Accept_Encoding="gzip")
            self.assertEqual((status, gzip.decompress(body)), (200, TEXT))
            self.assertTrue(self.fields["ETag"].startswith("W/"))
            self.assertEqual(self.ask(path), (200, TEXT))
            self.assertEqual(self.fields["Vary"], "Accept-Encoding")
        self.assertEqual(self.ask("/b.css", Accept_Encoding="gzip, br"), (200, b"brotli"))
        self.assertEqual((self.fields["Content-Encoding"], self.fields["Content-Type"]),
                         ("br", "text/css"))
        self.assertEqual(self.ask("/b.css", Accept_Encoding="gzip"), (200, b"plain"))
        client = self.connect()
        client.request("GET", "/app/pause", headers={"Accept-Encoding": "gzip"})
        self.assertEqual(gzip.GzipFile(fileobj=Pieces(client.getresponse())).read(10),
                         b"first part")

        # No server hears of a request before its body is complete, and then it has a length.
        slow = self.send(b"POST /app/slow HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
                         b"Transfer-Encoding: chunked\r\n\r\n100000\r\n" + NOISE + b"\r\n")
        wait_until(self.buffer_files, "the body is in a file")
        self.assertNotIn("began /slow", self.events)
        slow.sendall(b"0\r\n\r\n")
        self.assertTrue(slow.makefile("rb").read().endswith(b"\r\n\r\n" + NOISE))
        self.assertEqual(self.ask("/small/", "POST", iter([b"a" * 1_025]))[0], 413)
        self.assertEqual(self.ask("/small/", "POST", iter([b"a" * 1_024])), (200, b"a" * 1_024))

        # The server is free before the client has read anything.
        slow = self.send(b"GET /app/large HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        wait_until(lambda: "sent /large" in self.events, "the server has sent all")
        self.assertTrue(slow.makefile("rb").read().endswith(b"\r\n\r\n" + NOISE * 24))
        wait_until(lambda: not self.buffer_files(), "the files are closed")

        stream = self.send(b"GET /app/events?left HTTP/1.1\r\nHost: a\r\n\r\n")
        while b"data: 1" not in stream.recv(1_000):
            pass
        stream.close()
        wait_until(lambda: "closed /events?left" in self.events, "the server's stream ends")

        hints = self.send(b"GET /app/hints HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        self.assertRegex(hints.makefile("rb").read(),
                         rb"(?s)^HTTP/1.1 103 .*Link: </a.css>.*HTTP/1.1 426 .*Upgrade: h2c")

    def test_a_quiet_stream_is_no_failure_of_its_server(self):
        def failures():
            rows = json.loads(self.succeeds(self.shell("front servers")).stdout)
            return [x["failed"] for x in rows if x["group"] == "quick"]

        def count_quiet_stream():
            """None if the machine was so slow that even the head was late."""
            before = failures()
            text = self.send(b"GET /quick/events HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
                             ).makefile("rb").read()
            return (before, failures()) if b"data: 1" in text else None

        before, after = wait_until(count_quiet_stream, "a stream begins")
        self.assertEqual(before, after)


class Pieces:
    """Reads what has arrived of a response, without waiting for more."""

    def __init__(self, response):
        self.read = response.read1


if __name__ == "__main__":
    main()
