"""Entities send each other messages while their cluster is upgraded node by node.

`make test-upgrade` runs it. EARLIER_TILL is the path of a program with the services Item and
Account of till_app.cpp, built with the libraries of an earlier release."""

import http.client
import itertools
import json
import os
import sys
import time
from functools import partial

from integration.backups.backed_up import BackedUpTest
from integration.lib import PROGRAMS, TIMEOUT, Workers, main, run_program, wait_until

EARLIER = os.path.realpath(os.environ.get("EARLIER_TILL", ""))
CURRENT = os.path.realpath(PROGRAMS / "till_app")
ITEMS = [f"item{i}" for i in range(8)]
BUYERS = [f"buyer{i}" for i in range(5)]


def post(addresses, method, request, key):
    """Repeats the request until a node has executed it."""
    end = time.monotonic() + TIMEOUT
    while time.monotonic() < end:
        connection = http.client.HTTPConnection(next(addresses), timeout=TIMEOUT)
        try:
            connection.request("POST", f"/svc/till.{method}", json.dumps(request),
                               {"Idempotency-Key": key})
            if connection.getresponse().status == 200:
                return
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()
        time.sleep(0.05)
    raise AssertionError(f"no node has executed {method} {request}")


class MessagesUpgradeTest(BackedUpTest):
    def buy(self, item, addresses, stopping):
        for number in itertools.count():
            if stopping.is_set():
                return
            post(addresses, "Item/Buy", {"item": item, "buyer": BUYERS[number % len(BUYERS)]},
                 f"{item}-{number}")
            self.bought[item] += 1

    def sale_goes_on(self):
        before = dict(self.bought)
        wait_until(lambda: all(self.bought[x] > before[x] + 20 for x in ITEMS), "more orders")

    def make_master(self, name, shard):
        node = self.nodes()[0]

        def has_moved():
            run_program(CURRENT, "shell", "--connect", node["link"],
                        "-c", f"shard transfer {shard} {name}")
            return any((x["shard"], x.get("master")) == (shard, name)
                       for x in self.ask(node, "shards"))

        wait_until(has_moved, f"{name} is the master of shard {shard}")

    def upgrade(self):
        for count in (1, 2, 3):
            self.sale_goes_on()
            self.succeeds(self.up("--rolling", "--program", CURRENT, "--watch", "1 s",
                                  "--only", f"n{count}"))
            self.assertEqual([os.readlink(f"/proc/{x}/exe") for x in self.pids()],
                             [CURRENT] * count + [EARLIER] * (3 - count))
            # Each version repeats messages that the other one has sent.
            for to, shard in itertools.product(("n1", "n3", "n1", "n3"), (1, 2)):
                self.make_master(to, shard)
            self.sale_goes_on()

    def test_no_message_is_lost_or_doubled(self):
        self.succeeds(run_program(EARLIER, "up", "--dir", self.directory, "--nodes", 3,
                                  "--shards", 2, "--base-port", self.base))
        self.bought = dict.fromkeys(ITEMS, 0)
        addresses = [x["http"] for x in self.nodes()]
        with Workers(*(partial(self.buy, x, itertools.cycle(addresses)) for x in ITEMS)) as workers:
            self.upgrade()
        workers.results()

        node = self.nodes()[0]

        def books(field):
            return {x: self.call(node, "till.Item", "Read", item=x)[field] for x in ITEMS}

        total = sum(self.bought.values())
        print(f"{total} orders, each with two messages", flush=True)
        wait_until(lambda: sum(books("confirmed").values()) >= total
                   and not self.ask(node, "outbox"), "all messages are delivered")
        self.assertEqual(books("sold"), self.bought)
        self.assertEqual(books("confirmed"), self.bought)
        self.assertEqual(
            sum(self.call(node, "till.Account", "Read", buyer=x)["charged"] for x in BUYERS), total)
        self.assertEqual(self.ask(node, "outbox failed"), [])


if __name__ == "__main__":
    if not os.path.isfile(EARLIER):
        sys.exit("set EARLIER_TILL to the till_app of an earlier release")
    sys.exit(main())
