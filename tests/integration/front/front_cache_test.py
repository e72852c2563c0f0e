"""The response cache on real nodes: single flight and purges on three of them; privacy, stale
pages and large bodies on one; and the same requests through nginx's proxy_cache.

SEED repeats a comparison."""

import asyncio
import base64
import collections
import email.utils
import gzip
import hashlib
import http.client
import json
import random
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from integration.front.site_front import SiteFrontTest, start_founder
from integration.lib import (TIMEOUT, OriginHandler, free_base_port, is_listening, main,
                             memory_bytes, run_program, troupe, wait_until)
from integration.lib.seeds import SEED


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


class ThreeNodes(CacheTest):
    def setUp(self):
        super().setUp()
        port = free_base_port()
        self.fronts = [port + i for i in range(3)]
        self.key = self.new_cluster_key("cluster.key")
        (self.folder / "routes.toml").write_text(
            f"[groups.app]\nservers = ['127.0.0.1:{self.server_port}']\n"
            + route("/", "cache = {for = '1 h', wait_max = '1 min', tags = ['n-{argument.n}']}")
            + route("/usual", "cache = {for = '1 h'}")
            + route("/strict", "cache = {for = '1 ms', stale_if_error = '1 h'}")
            + route("/lax", "cache = {for = '1 ms', stale_if_error = '1 h', strict_purges = false}")
            + route("/edit", ""), encoding="utf-8")
        self.running = [self.start(i) for i in range(3)]
        for i in range(3):
            wait_until(lambda: self.shell("front cache", i).returncode == 0, "a node")
            wait_until(lambda: is_listening(self.fronts[i]), "a front")
            self.await_cache(self.fronts[i])

    def start(self, i):
        return start_founder(self, i, self.fronts[i], TROUPE_CLUSTER_KEY_FILE=str(self.key),
                             TROUPE_FRONT_LOOPS="2",
                             TROUPE_FRONT_ROUTES=str(self.folder / "routes.toml"))

    def shell(self, command, node=0):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + node}", "--json",
                      "--key-file", self.key, "--timeout", "60 s", "-c", command)

    def json_of(self, command, node=0):
        return json.loads(self.succeeds(self.shell(command, node)).stdout)

    def bodies(self, path):
        return {ask(port, path).body for port in self.fronts}

    async def crowd(self, gate):
        """5,000 requests on 250 connections. All connections ask before the server answers."""
        request = b"GET /cold HTTP/1.1\r\nHost: shop.test\r\n\r\n"

        async def visit(reader, writer):
            result = []
            for i in range(20):
                writer.write(request if i else b"")
                head = await reader.readuntil(b"\r\n\r\n")
                result.append((head.split()[1], await reader.readexactly(1)))
            writer.close()
            return result

        streams = [await asyncio.open_connection("127.0.0.1", self.fronts[i % 3])
                   for i in range(250)]
        for _, writer in streams:
            writer.write(request)
        asyncio.get_running_loop().call_later(0.5, gate.set)
        return sum(await asyncio.wait_for(asyncio.gather(*(visit(*x) for x in streams)),
                                          TIMEOUT), [])

    def test_a_crowd_costs_one_request_for_each_node_and_purges_reach_all(self):
        answers = asyncio.run(self.crowd(self.held("/cold")))
        self.assertEqual([status for status, _ in answers], [b"200"] * 5_000)
        self.assertLessEqual(len(self.asked["/cold"]), 3)
        caches = self.json_of("front cache")
        self.assertEqual([(x["node"], x["state"], x["objects"]) for x in caches],
                         [(f"n{i}", "on", 2) for i in range(3)])
        self.assertGreater(sum(x["waited"] for x in caches), 0)
        self.assertGreaterEqual(sum(x["waited"] + x["hits"] for x in caches), 4_997)

        path = "/item?n=7"
        self.pages[path] = Page([("Surrogate-Key", "items red")])
        for i, what in enumerate((f"'http://Shop.test:81{path}'", f"'{path}'", "--tag red",
                                  "--tag n-7", "--all")):
            old, other = self.bodies(path), self.bodies("/other")
            self.assertEqual(self.bodies(path), old)
            self.assertEqual(self.json_of(f"front purge {what}", i % 3)["confirmed"], 3)
            self.assertFalse(self.bodies(path) & old, what)
            self.assertEqual(self.bodies("/other") == other, what != "--all")
        for wrong in ("", "shop.test", "/a --all", "/a*"):
            self.assertNotEqual(self.shell(f"front purge {wrong}").returncode, 0)

        old = self.bodies(path)
        self.pages["/edit"] = Page([("Troupe-Purge", "blue, red")])
        self.assertIsNone(ask(self.fronts[0], "/edit", method="POST").getheader("Troupe-Purge"))
        self.assertNotIn(ask(self.fronts[0], path).body, old)
        wait_until(lambda: not self.bodies(path) & old, "the purge of a server")

        gate = self.held("/slow")
        early = self.pool.submit(ask, self.fronts[1], "/slow")
        self.await_asked("/slow", 1)
        self.json_of("front purge /slow")
        late = send(self.fronts[1], "/slow")
        wait_until(lambda: is_read(late), "the late request")
        gate.set()
        self.assertEqual((early.result().body, receive(late).body), (b"1", b"2"))

    def test_slow_large_and_failing_pages_cost_few_fetches(self) -> None:
        large = random.Random(SEED).randbytes(5_000_000)
        before = [memory_bytes(x.pid, "VmHWM") for x in self.running]
        for name, count, page in (("slow", 200, {"seconds": 7}),
                                  ("failing", 200, {"status": 500, "seconds": 1}),
                                  ("large", 200, {"tail": large}),
                                  ("chunks", 20, {"tail": large, "is_chunked": True}),
                                  ("closed", 20, {"tail": large, "has_length": False})):
            with self.subTest(name):
                self.assertLessEqual(
                    self.fetches_for(self.fronts * count, f"/usual/{name}", **page), 10)
        growth = max(memory_bytes(x.pid, "VmHWM") - old for x, old in zip(self.running, before))
        print(f"the memory of a node has grown by {growth >> 20} MiB")
        self.assertLess(growth, 128 << 20)

    def test_the_last_node_shares_its_fetches_and_stops_with_waiters(self) -> None:
        port = self.fronts[0]
        for path in ("/strict", "/lax"):
            ask(port, path)
            self.pages[path] = Page(status=500)
        for node in self.running[1:]:
            node.kill()
        wait_until(lambda: "detail=catalog" in ask(port, "/item").cache, "the end of the lease")
        self.assertLessEqual(self.fetches_for([port] * 600, "/usual/alone"), 10)
        self.assertNotEqual(ask(port, "/usual/alone").body, ask(port, "/usual/alone").body)
        self.assertEqual([ask(port, x).status for x in ("/strict", "/lax")], [500, 200])
        self.pages["/lax/new"] = Page([("Cache-Control", "max-age=3600")])
        self.assertEqual([ask(port, "/lax/new").body for _ in range(2)], [b"1", b"1"])

        self.held("/never")
        waiting = [send(port, "/never") for _ in range(20)]
        wait_until(lambda: is_read(*waiting), "all requests")
        self.running[0].terminate()
        for connection in waiting:
            connection.close()
        self.assertEqual(self.running[0].wait(TIMEOUT), 0)

    def test_a_paused_node_sends_no_old_page_and_a_lonely_one_bypasses_its_cache(self):
        master = int(next(x["master"] for x in self.json_of("shards") if x["shard"] == 0)[1:])
        paused, third = (master + 1) % 3, (master + 2) % 3
        old = self.bodies("/item")
        began = time.monotonic()
        self.running[paused].send_signal(signal.SIGSTOP)
        purge = self.json_of("front purge /item", master)
        self.assertGreaterEqual(time.monotonic() - began, 2)
        self.assertEqual((purge["confirmed"], purge["silent"]), (2, 1))
        # These are the first that the node reads when it goes on.
        queued = [send(self.fronts[paused], "/item") for _ in range(8)]
        self.running[paused].send_signal(signal.SIGCONT)
        self.assertFalse({receive(x).body for x in queued} & old)
        self.await_cache(self.fronts[paused])
        self.assertFalse(self.bodies("/item") & old)

        for i in (paused, third):
            self.running[i].kill()
        wait_until(lambda: "fwd=bypass; detail=catalog" in ask(self.fronts[master], "/item").cache,
                   "the end of the lease")
        self.assertEqual([x["state"] for x in self.json_of("front cache", master)],
                         ["partly bypassed"])
        steps = self.json_of("front explain http://shop.test/lax", master)
        self.assertRegex(str(steps), "the catalog does not answer.*prefix = ./lax")


NGINX = """
daemon off;
master_process off;
pid "{folder}/nginx.pid";
error_log stderr error;
events {{}}
http {{
  access_log off;
  client_body_temp_path "{folder}/t1";
  proxy_temp_path "{folder}/t2";
  fastcgi_temp_path "{folder}/t3";
  uwsgi_temp_path "{folder}/t4";
  scgi_temp_path "{folder}/t5";
  proxy_cache_path "{folder}/pages" keys_zone=pages:1m;
  server {{
    listen 127.0.0.1:{port};
    location / {{
      proxy_pass http://127.0.0.1:{server};
      proxy_http_version 1.1;
      proxy_cache pages;
      proxy_cache_valid 200 203 300 301 308 404 410 1h;
      # What troupe does without being told:
      proxy_cache_bypass $http_authorization $http_cookie;
      proxy_no_cache $http_authorization $http_cookie;
    }}
  }}
}}
"""


def drawn_page(draw):
    hour = time.time() + 3_600
    choices = {
        "Cache-Control": ["max-age=600", "public, max-age=600", "s-maxage=600", "max-age=0",
                          "no-store", "No-Cache", "private", "max-age=600, private", "public",
                          "max-age=0, s-maxage=600", "max-age=600, s-maxage=0", "max-age=x",
                          "must-revalidate, max-age=600", 'private="X-User"'],
        "Expires": [email.utils.formatdate(x, usegmt=True) for x in (hour, 1e9)] + ["0"],
        "Vary": ["Accept-Language", "accept-language, X-Theme", "*"],
        "ETag": ['"a"', 'W/"a"'],
        "Last-Modified": ["Sun, 09 Sep 2001 01:46:40 GMT"]}
    fields = [(name, draw.choice(values)) for name, values in choices.items()
              if draw.random() < 0.4]
    fields += [x for x in (("Set-Cookie", "a=b"), ("Age", "9000")) if draw.random() < 0.08]
    return Page(fields, draw.choice([200] * 8 + [203, 301, 302, 403, 404, 410, 500]),
                is_chunked=draw.random() < 0.3)


def drawn_request(draw):
    choices = (("Accept-Language", ["de", "en"], 0.5), ("X-Theme", ["dark"], 0.2),
               ("Cookie", ["a=b"], 0.1), ("Authorization", ["Bearer a"], 0.1),
               ("Cache-Control", ["no-cache", "max-age=0"], 0.1),
               ("If-None-Match", ['"b"', '"a"'], 0.15))
    return ({name: draw.choice(values) for name, values, share in choices if draw.random() < share},
            draw.choice(["GET"] * 5 + ["HEAD"]))


def declared_difference(page):
    """Why nginx keeps a response that troupe asks for again. docs/proxy/cache.md lists these."""
    fields = dict(page.fields)
    names_time = "Expires" in fields or "age=" in fields.get("Cache-Control", "")
    if page.status >= 500 and names_time:
        return "nginx keeps errors of the server"
    if "Age" in fields and names_time:
        return "nginx ignores Age"
    return None


class OneNode(CacheTest):
    def start(self, routes):
        self.start_front(routes + route("/", "cache = {for = '1 h'}"))
        self.await_cache(self.plain)

    def get(self, path, fields=None, method="GET"):
        return ask(self.plain, path, fields, method)

    def bodies(self, path, *requests):
        return [int(self.get(path, x).body) for x in requests]

    def test_no_user_gets_the_page_of_another(self):
        digest = base64.b64encode(hashlib.sha1(b"secret").digest()).decode()
        self.write_file("users", f"ann:{{SHA}}{digest}\n")
        shared = "cache = {for = '1 h', with_cookies = true}\n"
        self.start(
            f"[groups.sticky]\nservers = ['127.0.0.1:{self.server_port}']\nsticky_cookie = 'at'\n"
            "[[routes]]\nprefix = '/sticky'\ngroup = 'sticky'\ncache = {for = '1 h'}\n"
            + route("/shared", shared)
            + route("/told", shared + "request_fields = {X-User = '{cookie.user}'}")
            + route("/moved", shared + "new_path = '/of/{cookie.user}'")
            + route("/locked", shared + f"passwords = '{self.folder}/users'"))
        ann, bob = {"Cookie": "user=ann"}, {"Cookie": "user=bob"}
        self.assertEqual(self.bodies("/a", ann, {}, bob, {}), [1, 2, 3, 2])
        self.assertEqual(self.bodies("/shared", ann, bob, {"Authorization": "a"}, {}), [1, 1, 2, 1])
        self.assertEqual(self.bodies("/told", ann, bob, ann), [1, 2, 1])
        self.pages["/of/bob"] = Page(tail=b"0")
        self.assertEqual(self.bodies("/moved", ann, bob, ann), [1, 10, 1])
        self.assertEqual(self.bodies("/host", {}, {"Host": "other.test"}, {}), [1, 2, 1])
        login = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()}
        self.assertEqual(self.bodies("/locked", login, login), [1, 2])
        self.assertEqual(self.get("/locked").status, 401)
        self.pages["/shared/vary"] = Page([("Vary", "Cookie")])
        hidden = {"Connection": "cookie", **ann}
        self.assertEqual(self.bodies("/shared/vary", hidden, ann, bob, {}, ann), [1, 2, 3, 4, 2])

        keys = [{"X-Api-Key": x} for x in ("ann", "bob")]
        self.assertEqual(self.bodies("/api", *keys, {}), [1, 2, 3])

        self.pages["/tenant"] = Page([("Vary", "X-Tenant")])
        self.assertEqual(self.bodies("/tenant", {"X_Tenant": "b"}, {}, {}), [1, 2, 2])

        first, second = self.get("/sticky"), self.get("/sticky")
        self.assertEqual((second.body, second.getheader("Set-Cookie")), (b"1", None))
        cookie = first.getheader("Set-Cookie").split(";")[0]
        self.assertEqual(self.bodies("/sticky", {"Cookie": cookie}), [1])

        for i, secret in enumerate((("Set-Cookie", "a=b"), ("Cache-Control", "private"),
                                    ("Cache-Control", "no-store"), ("Vary", "*"),
                                    ("Vary", "X-Real-IP"), ("Vary", "Cookie"))):
            path = f"/shared/{i}"
            gate = self.held(path, fields=[secret])
            waiting = [send(self.plain, path, {"Cookie": f"user={x}"}) for x in range(6)]
            self.await_asked(path, 1)
            wait_until(lambda: is_read(*waiting), "all requests")
            gate.set()
            self.assertEqual(sorted(int(receive(x).body) for x in waiting), [1, 2, 3, 4, 5, 6])

    def test_stale_pages_cover_a_refresh_and_a_failure_and_waits_end(self):
        self.start(route("/stale", "cache = {for = '50 ms', stale = '1 h'}")
                   + route("/error", "cache = {for = '50 ms', stale_if_error = '1 h'}")
                   + route("/brief", "cache = {for = '1 h', wait_max = '200 ms'}"))
        self.pages["/error/tag"] = Page([("ETag", '"a"')])
        for path in ("/stale", "/error", "/error/tag"):
            self.get(path)
        time.sleep(0.1)
        gate = self.held("/stale")
        self.assertEqual(self.bodies("/stale", {}, {}, {}), [1, 1, 1])
        self.await_asked("/stale", 2)
        self.assertEqual(len(self.asked["/stale"]), 2)
        gate.set()
        wait_until(lambda: self.get("/stale").body != b"1", "the new page")
        self.get("/stale/refused")
        self.pages["/stale/refused"] = Page(status=400)
        wait_until(lambda: self.assertEqual(self.get("/stale/refused").status, 200)
                   or len(self.asked["/stale/refused"]) > 2, "refreshes that are refused")
        validated = self.get("/error/tag")
        self.assertEqual((validated.status, validated.body), (200, b"1"))
        self.assertIn("fwd-status=304", validated.cache)
        tail = b"x" * 2**21
        for more in ([], [("Cache-Control", "private")]):  # The 304 forbids sharing.
            self.pages["/error/own"] = Page([("ETag", '"a"'), *more], tail=tail)
            self.assertTrue(self.get("/error/own").body == b"1" + tail)
            time.sleep(0.1)
        self.pages["/error"] = Page(status=503)
        self.assertEqual(self.bodies("/error", {}, {}), [1, 1])
        self.pages["/error"] = Page(status=403)
        self.assertEqual(self.get("/error").status, 403)

        gate = self.held("/left")
        with socket.create_connection(("127.0.0.1", self.plain)) as client:
            client.sendall(b"GET /left HTTP/1.1\r\nHost: shop.test\r\n\r\n")
            self.await_asked("/left", 1)
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1] + [0] * 7))
        time.sleep(0.1)
        gate.set()
        self.assertEqual(self.bodies("/left", {}), [1])

        gate = self.held("/brief")
        hanging = send(self.plain, "/brief")
        self.await_asked("/brief", 1)
        self.pages["/brief"] = Page()
        self.assertEqual(self.bodies("/brief", {}), [2])
        gate.set()
        self.assertEqual(receive(hanging).body, b"1")

        self.origin.stop()
        self.pages["/error/tag"] = Page(status=0)  # For connections that are still open.
        self.assertEqual(self.get("/error/tag").body, b"1")

    def test_pages_outlast_a_change_of_servers_but_not_one_of_routes(self):
        self.start("")
        self.assertEqual(self.bodies("/a?n=%37", {}, {}), [1, 1])
        rules = f"[groups.app]\nservers = ['127.0.0.1:{self.server_port}']\n"
        tagged = route("/", "cache = {for = '1 h', tags = ['n-{argument.n}']}")
        self.set_rules(rules + tagged)
        wait_until(lambda: self.get("/a?n=%37").body == b"2", "the page of the new route")
        self.set_rules(rules + "[groups.more]\nservers = ['127.0.0.1:1']\n" + tagged)
        wait_until(lambda: "more" in self.shell("front servers").stdout, "the new group")
        self.assertEqual(self.bodies("/a?n=%37", {}), [2])
        self.succeeds(self.shell("front purge --tag n-7"))
        self.assertEqual(self.bodies("/a?n=%37", {}), [3])
        for path, typed in (("/c/%E4%B8%AD", "/c/中"), ("/d/%e4%b8%ad", "/d/%E4%B8%AD"),
                            ("/e~?q=%C3%A4", "http://shop.test/e%7E?q=ä")):
            self.assertEqual(self.bodies(path, {}, {}), [1, 1])
            self.succeeds(self.shell(f"front purge '{typed}'"))
            self.assertEqual(self.bodies(path, {}), [2], typed)

    def test_any_status_is_kept_and_a_field_tells_what_the_cache_did(self) -> None:
        self.start(route("/any", "cache = {for = '1 h', statuses = 'any'}\n"
                                 "response_fields = {X-Cache = '{cache_status}'}"))
        brief = [("Cache-Control", "max-age=0, stale-while-revalidate=3600")]
        for page, second in ((Page(status=403), "HIT"), (Page(status=500), "MISS"),
                             (Page(brief), "STALE")):
            self.pages[f"/any/{second}"] = page
            answers = [self.get(f"/any/{second}", x) for x in ({}, {}, {"Cookie": "a=b"})]
            self.assertEqual([x.getheader("X-Cache") for x in answers], ["MISS", second, "BYPASS"])

    def shell(self, command):
        return troupe("shell", "--connect", self.nodes()[0]["link"], "-c", command)

    def set_rules(self, text):
        self.write_file("new.toml", text)
        self.succeeds(self.shell(f"front set '{self.folder}/new.toml'"))

    def test_ranges_fetch_a_whole_page_only_if_it_can_be_kept(self) -> None:
        self.start("")
        part = "bytes=1-2"
        for path, more, ranges in (
                ("/small", {}, [part, None]), ("/plain", {"has_ranges": False}, [part]),
                ("/large", {"tail": b"abc" * 3_000_000}, [part] * 8),
                ("/own", {"fields": [("Cache-Control", "private")]}, [part] * 8)):
            gate = self.held(path, **{"tail": b"abc", "has_ranges": True, **more})
            waiting = [send(self.plain, path, {"Range": part}) for _ in range(8)]
            wait_until(lambda: is_read(*waiting), "all requests")
            gate.set()
            self.assertEqual({(x.status, x.body) for x in map(receive, waiting)}, {(206, b"ab")})
            self.assertEqual([x["Range"] for x in self.asked[path]], ranges)

        gate = self.held("/turns", tail=b"abc", has_ranges=True)
        first = send(self.plain, "/turns", {"Range": part})
        self.await_asked("/turns", 1)
        self.pages["/turns"] = Page([("Set-Cookie", "a=1")], tail=b"abc", has_ranges=True)
        gate.set()
        self.assertEqual(receive(first).body, b"ab")
        self.pages["/odd"] = Page(status=404)
        self.assertEqual(self.bodies("/odd", {"Range": part}, {}), [1, 2])

    def test_each_client_gets_the_form_that_it_asks_for(self):
        self.start(route("/zip", "cache = {for = '1 h'}\ngzip = true")
                   + route("/small", "cache = {for = '1 h', page_max = '1 MiB'}"))
        text = b"0123456789" * 20_000
        self.pages["/zip"] = Page([("Content-Type", "text/html"), ("ETag", '"a"')], tail=text)
        self.assertEqual(self.get("/zip", method="HEAD").getheader("Content-Length"), "200001")
        packed = self.get("/zip", {"Accept-Encoding": "gzip"})
        self.assertEqual(gzip.decompress(packed.body), b"1" + text)
        self.assertEqual(self.get("/zip").body, b"1" + text)
        for coding in ({"Accept-Encoding": "gzip"}, {}):
            whole = self.get("/zip", coding)
            known = self.get("/zip", {"If-None-Match": whole.getheader("ETag"), **coding})
            self.assertEqual((known.status, known.getheader("ETag"), known.getheader("Vary")),
                             (304, whole.getheader("ETag"), "Accept-Encoding"))
        part = self.get("/zip", {"Range": "bytes=3-5", "Accept-Encoding": "gzip"})
        self.assertEqual((part.status, part.body), (206, b"234"))
        self.assertEqual(self.get("/zip", {"Range": "bytes=65001-140000"}).body, text[65000:140000])
        over_http2 = run_program("curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge",
                                 "-H", "Host: shop.test", f"http://127.0.0.1:{self.plain}/zip",
                                 check=True, text=False)
        self.assertEqual(over_http2.stdout, b"1" + text)
        self.assertEqual(self.get("/zip", method="POST").cache, "fwd=method")
        self.assertEqual(self.get("/zip").body, b"3" + text)

        for is_chunked in (False, True):
            for size, second in ((2**20, b"1"), (2**20 + 1, b"2"), (2**23, b"2")):
                path = f"/small/{size}/{is_chunked}"
                tail = random.Random(SEED).randbytes(size - 1)
                self.pages[path] = Page(tail=tail, is_chunked=is_chunked)
                self.assertTrue(self.get(path).body == b"1" + tail, path)
                self.assertTrue(self.get(path).body == second + tail, path)
            self.assertEqual(self.fetches_for([self.plain] * 25, f"/small/{is_chunked}",
                                              tail=tail[:2**21], is_chunked=is_chunked), 25)
        self.pages["/cut"] = Page(has_length=False)
        self.assertEqual(self.bodies("/cut", {}, {}), [1, 2])
        self.pages["/head"] = Page([("Cache-Control", "private")], tail=text)
        self.assertEqual(self.get("/head", method="HEAD").status, 200)

    def test_nginx_asks_the_server_for_the_same_requests(self):
        self.start("")
        config = self.folder / "nginx.conf"
        config.write_text(NGINX.format(folder=self.folder, port=self.spare_port,
                                       server=self.server_port), encoding="utf-8")
        self.spawn("/usr/sbin/nginx", "-p", self.folder, "-c", config, stop=signal.SIGTERM)
        wait_until(lambda: is_listening(self.spare_port), "nginx")
        draw, hits = random.Random(SEED), 0
        for i in range(150):
            page = drawn_page(draw)
            requests = [({}, "GET")] + [drawn_request(draw) for _ in range(5)]
            seen = []
            for port in (self.plain, self.spare_port):
                path = f"/{port}/{i}"
                self.pages[path] = page
                answers = [(ask(port, path, *x), len(self.asked[path])) for x in requests]
                seen.append([(x.status, x.body, count) for x, count in answers])
            ours, theirs = seen
            hits += len(requests) - ours[-1][2]
            if ours[-1][2] > theirs[-1][2] and declared_difference(page):
                continue
            for request, one, other in zip(requests, ours, theirs):
                # Where nothing is stored, each may leave a condition to the server or drop it.
                if "If-None-Match" in request[0] and ours[-1][2] == len(requests):
                    one, other = one[2], other[2]
                self.assertEqual(one, other, f"{request} in {requests} for {page}")
        self.assertGreater(hits, 75)


if __name__ == "__main__":
    main()
