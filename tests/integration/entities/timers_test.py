"""Timers and erasure on real nodes, backups of timers, and requests that must be refused.

LONG=1 uses 100,000 entities."""

import os
from concurrent.futures import ThreadPoolExecutor

from integration.backups.backed_up import BackedUpTest
from integration.entities.till_client import TILL, Client
from integration.lib import LONG, environment, main, wait_until

COUNT = 100_000 if LONG else 100
CLIENTS = 16
os.environ["TILL_TIMERS"] = "1"


class TimersTest(BackedUpTest):
    def up(self, *arguments):
        """With LONG, repeats can come after the default retention of ten minutes."""
        settings = {"TROUPE_ENTITY_RETENTION": "1 h"} if LONG else {}
        return super().up(*arguments, env=environment(**settings))

    def client(self, nodes):
        result = Client(nodes)
        self.addCleanup(result.close)
        return result

    def call_all(self, method, **fields):
        """Calls each basket. A second time, the calls are repeats."""
        nodes = self.nodes()

        def call_some(first):
            client = self.client(nodes[first % 3:] + nodes[:first % 3])
            return [client.post(f"Basket/{method}", {"buyer": f"buyer {i}", **fields},
                                None if method == "Read" else str(i))
                    for i in range(first, COUNT, CLIENTS)]

        with ThreadPoolExecutor(CLIENTS) as pool:
            answers = [x for some in pool.map(call_some, range(CLIENTS)) for x in some]
        self.assertEqual([x for x in answers if x[0] != 200], [])
        return [body for _, body in answers]

    def kill_a_master(self):
        self.wait_for_masters(self.nodes()[0])
        masters = [x.get("master") for x in self.ask(self.nodes()[0], "shards")]
        self.end(max(self.nodes(), key=lambda x: masters.count(x["name"]))["pid"])
        self.succeeds(self.up())

    def stored(self):
        return self.ask(self.nodes()[0], "stored till.Basket")["items"]

    def test_each_timer_takes_effect_once_and_no_repeat_revives_an_erased_entity(self):
        self.first_up(3, "--program", TILL)
        delay = 1000 + COUNT // 5
        self.call_all("Hold", ms=delay)
        self.kill_a_master()
        wait_until(lambda: all(x["charged"] for x in self.call_all("Read")), "all timers")
        self.kill_a_master()
        wait_until(lambda: not self.ask(self.nodes()[0], "outbox"), "an empty outbox")
        self.assertEqual({x["charged"] for x in self.call_all("Read")}, {1})
        self.assertTrue(self.stored())
        self.call_all("Forget")
        self.assertEqual(self.stored(), [])
        self.call_all("Hold", ms=delay)
        self.assertEqual(self.stored(), [])

    def test_a_restored_timer_takes_effect(self):
        self.first_up(1, "--program", TILL)
        node = self.nodes()[0]
        client = self.client([node])
        for delay in (3000, 10000, 60000):  # Until the backup is faster than the timer.
            buyer = {"buyer": str(delay)}
            self.assertEqual(client.post("Basket/Hold", {**buyer, "ms": delay})[0], 200)
            backup = self.back_up(node, f"backup{delay}")
            if client.post("Basket/Read", buyer)[1]["charged"] == 0:
                break
        else:
            self.fail("each backup took longer than its timer")
        other = self.another_cluster("restored", 1, "--shards", 2, "--program", TILL)
        self.succeeds(self.restore(other[0], backup))
        client = self.client(other)
        wait_until(lambda: client.post("Basket/Read", buyer)[1]["charged"] == 1, "the timer")

    def test_a_missing_key_and_a_reused_idempotency_key_are_refused(self):
        self.first_up(1, "--program", TILL)
        client = self.client(self.nodes())
        status, body = client.post("Basket/Charge", {"ms": 7})
        self.assertEqual((status, body.get("code")), (400, "invalid_argument"))
        self.assertIn("the field 'buyer'", body["why"])
        for method, request, other in (
                ("Basket/Charge", {"buyer": "ann"}, {"buyer": "ann", "ms": 1}),
                ("Counter/Count", {"item": "tea"}, {"item": "rum"})):
            with self.subTest(method):
                first = client.post(method, request, "k")
                self.assertEqual(first[0], 200)
                status, body = client.post(method, other, "k")
                self.assertEqual((status, body.get("code")), (422, "key_reused"))
                self.assertEqual(client.post(method, request, "k"), first)


if __name__ == "__main__":
    main()
