"""The response cache on one node: privacy, stale pages, ranges and large bodies."""

import base64
import gzip
import hashlib
import random
import socket
import time

from integration.front.cached_pages import OneNodeTest, Page, is_read, receive, route, send
from integration.lib import main, run_program, troupe, wait_until
from integration.lib.seeds import SEED


class OneNode(OneNodeTest):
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


if __name__ == "__main__":
    main()
