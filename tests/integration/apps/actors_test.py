"""Actors without a .proto file, and results of other threads, on a real node."""

import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from integration.lib import (PROGRAMS, LocalClusterTest, environment, http_reply, main, troupe,
                             wait_until)


class Actors(LocalClusterTest):
    def start(self, deadline):
        self.first_up(1, "--program", PROGRAMS / "switchboard_app",
                      env=environment(TROUPE_CALL_DEADLINE=deadline))

    def http(self, path, body=None):
        return http_reply(f"http://{self.nodes()[0]['http']}{path}", body)[1]

    def call(self, method, value=0):
        """The number in the reply, or the code of the failure."""
        reply = json.loads(self.http(f"/svc/switchboard.Board/{method}",
                                     json.dumps({"value": value}).encode()))
        return reply.get("code") or int(reply.get("value", 0))

    def shell(self, command):
        return self.succeeds(
            troupe("shell", "--connect", self.nodes()[0]["link"], "-c", command)).stdout

    def test_an_actor_gets_all_messages_and_is_supervised(self):
        self.start("20 s")
        with ThreadPoolExecutor(4) as pool:
            totals = list(pool.map(lambda _: self.call("call", 500), range(40)))
            self.assertEqual(max(totals), 20000)
            self.assertEqual(list(pool.map(lambda x: self.call("sleep", x), range(20))),
                             list(range(20)))
        before = int(time.time())
        self.assertTrue(before <= self.call("now") <= time.time())
        self.assertIn("actor/adder", self.shell("tree"))
        self.assertNotIn("adder", self.shell("services"))

        self.assertEqual(self.call("delete"), "internal")
        self.assertEqual(self.call("call", 3), 3)
        self.assertRegex(self.http("/metrics"),
                         r'troupe_actors_restarts_total{.*supervisor="actor/adder".*} 1\n')
        for _ in range(5):
            self.call("delete")
        wait_until(lambda: self.call("call", 1) == "not_found", "the actor is withdrawn")
        wait_until(lambda: "adder has failed too often" in self.shell("alerts"), "the alert")
        self.assertIn("the actor adder threw: as ordered",
                      (self.directory / "n1" / "log").read_text("utf-8"))

    def test_a_node_ends_while_a_thread_has_a_promise(self):
        self.start("1 s")
        self.assertEqual(self.call("sleep", 600_000), "deadline_exceeded")
        self.succeeds(self.down())


if __name__ == "__main__":
    sys.exit(main())
