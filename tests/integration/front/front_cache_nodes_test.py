"""The response cache on three nodes: shared fetches and purges."""

import asyncio
import json
import random
import signal
import time

from integration.front.cached_pages import CacheTest, Page, ask, is_read, receive, route, send
from integration.front.site_front import start_founder
from integration.lib import (TIMEOUT, free_base_port, is_listening, main, memory_bytes, troupe,
                             wait_until)
from integration.lib.seeds import SEED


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


if __name__ == "__main__":
    main()
