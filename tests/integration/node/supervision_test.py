"""What happens to a node when one of its actors ends, a loop hangs, or a signal ends it."""

import itertools
import json
import os
import signal
import socket
import threading
import time
from unittest import mock

from integration.lib import LONG, PROGRAMS, TIMEOUT, Workers, main, wait_until
from integration.node.open_nodes import OpenNodesTest, fetch
from integration.zookeeper import client as zk

SWITCHBOARD = PROGRAMS / "switchboard_app"
CORE = {"injector", "links", "founding", "membership", "registry", "clocks", "shards", "data",
        "data-client", "service-router", "keys", "lifecycle"}
QUESTIONS = ["jobs", "alerts", "journal", "outbox", "providers", "stats", "series/calls",
             "rebalance?dry-run", "shard/lost/list", "sessions", "capacity"]


def leaves(tree):
    return [y for x in tree["children"] for y in leaves(x)] or [tree]


class Supervision(OpenNodesTest):
    def parts(self):
        status, text = fetch(self.cluster.http(1), "/api/tree")
        children = json.loads(text)["children"] if status == 200 else []
        return {x["name"]: x for x in children if x["name"] not in CORE}

    def actors(self):
        return {x["name"]: x for part in self.parts().values() for x in leaves(part)
                if x["name"] != "actors"}  # A supervisor without children.

    def end_actor(self, name):
        """Returns when it runs again, or stays off. The answer may have ended with the actor."""
        before = self.actors()[name]["restarts"]
        threading.Thread(
            target=self.post, args=("inject", "end_actor", "n1", name), daemon=True).start()

        def has_settled():
            now = self.actors()
            return (name in now
                    and (now[name]["restarts"] > before or now[name]["state"] == "off")
                    and all(x["state"] in ("running", "off") for x in now.values()))

        wait_until(has_settled, f"the restart of {name}")

    def use_all_parts(self, number):
        http = self.cluster.http(1)
        for path in ["/health?data&caught_up", *(f"/api/{x}" for x in QUESTIONS)]:
            wait_until(lambda x=path: fetch(http, x)[0] == 200, path)
        wait_until(lambda: fetch(http, "/svc/shop.Item/Books", '{"item": "a"}')[0] < 500, "a call")
        if number > 0:
            self.assertEqual(fetch(self.front(), "/"), (200, str(number - 1)))
        self.ask("front", "set", f"[[routes]]\nprefix = '/'\ntext = '{number}'")
        wait_until(lambda: fetch(self.front(), "/")[1] == str(number), "the new routes")
        self.ask("jobs", "add", f"j{number}", "in 50 ms", "post", f"http://{self.front()}/")
        wait_until(lambda: "finished" in str(self.ask("jobs", "show", f"j{number}")), "the job")
        wait_until(lambda: f"j{number}" in json.dumps(self.ask("journal")), "the journal")
        with self.redis() as one, self.redis(self.cluster.numbers[-1]) as other:
            digest = one.command("SCRIPT", "LOAD", f"return {number}")
            self.assertEqual(other.command("EVALSHA", digest, 0), number)
            self.assertIn("keys=", one.command("INFO", "keyspace"))
            one.command("SUBSCRIBE", "c")
            other.command("PUBLISH", "c", number)
            self.assertEqual(one.read(), ["message", "c", str(number)])
        wait_until(lambda: self.creates_znode(f"/z{number}"), "the ZooKeeper port")

    def creates_znode(self, path):
        try:
            session = zk.Session(self.zookeeper())
            code = session.create(path)
        except ConnectionError:
            return False
        session.disconnect()
        return code in (0, -110)  # It exists after an earlier attempt.

    def test_each_actor_outside_the_core_starts_again(self):
        self.start(3 if LONG else 1, "--allow-inject")
        writer = self.redis()

        def write(is_over):
            for count in itertools.count(1):
                self.assertEqual(writer.command("INCR", "count"), count)
                if is_over.wait(0.005):
                    return count

        with Workers(write) as load:
            try:
                self.use_all_parts(0)
                seconds = {}
                for number, name in enumerate(self.actors(), 1):
                    begin = time.monotonic()
                    print(name, end=" ", flush=True)
                    self.end_actor(name)
                    self.use_all_parts(number)
                    seconds[name] = time.monotonic() - begin
            finally:
                self.check_all_live()
            self.assertEqual(str(load.results()[0]), writer.command("GET", "count"))
        slowest = max(seconds, key=seconds.get)
        print(f"\n{len(seconds)} actors; {slowest} took longest: {seconds[slowest]:.1f} s")
        self.assertGreater(len(seconds), 40)
        if LONG:
            self.assertLess(seconds[slowest], 5)
        self.assertEqual(self.cluster.stop(1), 0)

    def test_a_part_that_keeps_ending_stays_off(self):
        self.start(1, "--allow-inject", program="troupe")
        self.assertEqual(self.parts()["courier"]["part"], "entities")  # A child of the root.
        self.assertEqual(self.post("inject", "end_actor", "n1", "nobody")[0], 404)
        for _ in range(6):
            for name in "redis-scripts", "jobs", "pubsub", "documents":
                self.end_actor(name)
        self.assertEqual(self.parts()["redis-scripts"]["state"], "off")
        self.assertEqual(self.parts()["documents"]["state"], "running")
        wait_until(lambda: "part_off" in json.dumps(self.ask("alerts")), "the alert")
        self.assertIn("restarts: n1 jobs", self.post("jobs", "run", "a")[1])
        self.assertEqual(self.redis().command("SUBSCRIBE", "a"), ["subscribe", "a", 1])
        client = self.redis()
        self.assertRaisesRegex(Exception, "has ended", client.command, "SCRIPT", "LOAD", "return 1")
        self.assertEqual(client.command("INCR", "a"), 1)
        self.assertEqual(self.cluster.stop(1), 0)

    def hold_a_loop(self):
        http, path = self.cluster.http(1), "/svc/switchboard.Board/sleep"
        wait_until(lambda: fetch(http, path, "{}")[0] == 200, "the service")
        self.redis().socket.sendall(b"CALL switchboard.Board sleep '{\"value\": -600000}'\r\n")

    def test_health_fails_while_the_app_hangs(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.folder / "notify"))
        manager.settimeout(TIMEOUT)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=manager.getsockname(), WATCHDOG_USEC="1"):
            self.start(1, "--engine.hang_max", "3s", program=SWITCHBOARD)
        self.hold_a_loop()
        wait_until(lambda: b"WATCHDOG=1" in manager.recv(999)
                   and fetch(self.cluster.http(1), "/health")[0] == 503, "the failure of /health")
        self.assertEqual(self.redis().command("INCR", "a"), 1)

    def test_a_node_that_hangs_prints_its_stacks_and_exits(self):
        self.start(1, "--loops", "1", "--engine.hang_max", "3s", program=SWITCHBOARD)
        self.hold_a_loop()
        self.assertEqual(self.cluster.processes[1].wait(TIMEOUT), 1)
        self.assertRegex(self.cluster.log(1), r"\(troupe-loop\), actor \S+:\n(  .*\n)*  .*sleep")

    def test_a_fatal_signal_prints_a_stack(self):
        self.start(1, program="troupe")
        self.cluster.processes[1].send_signal(signal.SIGSEGV)
        self.assertEqual(self.cluster.processes[1].wait(TIMEOUT), -signal.SIGSEGV)
        self.assertRegex(self.cluster.log(1), r"fatal signal SIGSEGV in thread (.*\n)*  .*run_node")


if __name__ == "__main__":
    main()
