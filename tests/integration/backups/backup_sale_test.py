"""Backups during a sale whose entities send messages across shards, while masters die and slots
move. Each restores to a cluster whose books add up.

LONG=1 makes 20 backups instead of 4, and limits the pause of writes to 100 ms. That needs
a machine with nothing else to do. BACKUPS=scheduled adds a sale with scheduled backups."""

import json
import os
import random
import shutil
import sys
import time
from functools import partial

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import (LONG, PROGRAMS, Connection, Workers, environment, free_base_port, main,
                             troupe, wait_until)
from integration.lib.seeds import SEED

BACKUPS = 20 if LONG else 4
TILL = PROGRAMS / "till_app"
ITEMS = [f"item{i}" for i in range(8)]
BUYERS = [f"buyer{i}" for i in range(16)]
JOB_DELAYS_MS = (100, 200, 400, 800)  # Some run before the cut, and some after it.
JOB_ORDER = json.dumps({"item": "ITEM-OF-JOB", "buyer": BUYERS[0]})
draw = random.Random(SEED)


def buyers_at(node, count):
    """Each buys through a shell, one order after the other."""
    def buy(own, stopping):
        while not stopping.is_set():  # A shell ends with its first error.
            orders = ({"item": own.choice(ITEMS), "buyer": own.choice(BUYERS)} for _ in range(200))
            troupe("shell", "--connect", node["link"], timeout=None,
                   input="".join(f"call till.Item Buy {json.dumps(x)}\n" for x in orders))

    # Threads would take turns with a shared generator.
    return Workers(*(partial(buy, random.Random(draw.random())) for _ in range(count)))


def time_writes(client, seconds, stopping):
    """Writes to each shard in turn, and notes how long each write took."""
    with client:
        while not stopping.wait(0.001):
            for key in "abcd":
                began = time.monotonic()
                client.command("INCR", key)
                seconds.append(time.monotonic() - began)


class BackupSaleTest(BackedUpTest):
    def books(self, node):
        calls = [f'call till.Item Read {{"item": "{x}"}}' for x in ("ITEM-OF-JOB", *ITEMS)]
        calls += [f'call till.Account Read {{"buyer": "{x}"}}' for x in BUYERS]
        run = troupe("shell", "--connect", node["link"], "--json", input="\n".join(calls))
        return [json.loads(x)["reply"] for x in self.succeeds(run).stdout.splitlines()]

    def total(self, node, field):
        return sum(x.get(field, 0) for x in self.books(node))

    def check_restored(self, backup, sold_before, job_count, base, flags=()):
        node = self.another_cluster("restored", 1, "--shards", 3, "--program", TILL, base=base)[0]
        self.assertNotIn("waiting", self.succeeds(self.restore(node, backup, *flags)).stdout)
        states = [None]

        def is_at_rest():
            time.sleep(0.3)
            states.append((len(self.ask(node, "outbox")), self.books(node)))
            return (states[-1][0] == 0 and states[-1] == states[-2]
                    and not any(x.get("next") for x in self.ask(node, "jobs")))

        wait_until(is_at_rest, "all messages are delivered")
        books = states[-1][1]
        items = books[:len(ITEMS) + 1]
        sold = sum(x.get("sold", 0) for x in items)
        self.assertGreaterEqual(sold, sold_before)
        self.assertEqual(sum(x.get("charged", 0) for x in books), sold)
        for item in items:
            self.assertEqual(item.get("confirmed", 0), item.get("sold", 0))
            self.assertTrue(item["orders_match"])
        self.assertEqual(items[0].get("sold", 0), job_count)
        self.succeeds(troupe("down", "--dir", self.folder / "restored"))
        shutil.rmtree(self.folder / "restored")
        return sold

    def back_up_while_a_master_dies(self, node, backup):
        last = self.ask(node, "shards")[-1]
        victim = next(x for x in self.nodes() if x["name"] == last["master"])
        if victim["name"] == node["name"]:
            self.ask(node, f"shard transfer {last['shard']} n2")
            victim = self.nodes()[1]
        process = self.start("backup", "--connect", node["link"], "--to", backup)
        self.stop_at(process, "shard 0")
        self.end(victim["pid"])
        self.assertIn("the backup makes new copies", self.finish(process))
        self.succeeds(self.up())
        self.wait_for_masters(node)

    def test_force_executes_no_message_that_it_has_deleted(self):
        self.first_up(1, "--program", TILL, env=environment(TROUPE_OUTBOX_DEADLINE="3s"))
        node = self.nodes()[0]
        for item, buyer in zip(ITEMS * 2, BUYERS):  # So the restore replaces all entities.
            self.call(node, "till.Item", "Buy", item=item, buyer=buyer)
        wait_until(lambda: self.total(node, "confirmed") == len(BUYERS), "the first charges")
        backup = self.back_up(node)
        buyers = self.enterContext(buyers_at(node, 4))
        wait_until(lambda: self.total(node, "confirmed") > 50, "the sale")
        began = time.monotonic()
        self.succeeds(self.restore(node, backup, "--force"))
        self.assertGreater(time.monotonic() - began, 3)
        buyers.stop()
        sold = self.total(node, "sold")
        wait_until(lambda: self.total(node, "confirmed") >= sold and not self.ask(node, "outbox"),
                   "all messages are delivered")
        self.assertEqual([self.total(node, x) for x in ("charged", "confirmed")],
                         [self.total(node, "sold")] * 2)

    def test_the_books_of_each_backup_add_up(self):
        self.first_up(3, "--program", TILL)
        node = self.nodes()[0]
        # So that a transfer lasts long enough for a master to die during it.
        send_all(node["resp"], [("SET", f"k{i}", draw.randbytes(2000).hex()) for i in range(1000)])
        buyers = self.enterContext(buyers_at(node, 2))
        wait_until(lambda: self.total(node, "confirmed") > 20, "the sale")

        made, pauses = [], []
        for number in range(BACKUPS):
            backup = self.folder / f"backup{number}"
            made.append((backup, self.total(node, "sold"), (number + 1) * len(JOB_DELAYS_MS)))
            self.succeeds(troupe("shell", "--connect", node["link"], input="".join(
                f'jobs add job{number}-{x} "in {x} ms" message till.Item Buy {JOB_ORDER}\n'
                for x in JOB_DELAYS_MS)))
            if number % 4 == 3:
                self.back_up_while_a_master_dies(node, backup)
            elif number % 4 == 2:
                self.ask(node, f"slots move 0-2047 {2 if number % 8 == 2 else 1}")
                self.back_up(node, backup.name)
                wait_until(lambda: not self.ask(node, "slots moves")["moves"], "the move")
            else:
                seconds = [0]
                with Workers(partial(time_writes, Connection(node["resp"], 60), seconds)):
                    self.back_up(node, backup.name)
                pauses.append(round(max(seconds) * 1000))
        buyers.stop()
        self.succeeds(self.down())

        base = free_base_port()
        sold = [self.check_restored(*x, base) for x in made]
        print(f"sold in each backup: {sold}\nslowest writes in ms: {pauses}", flush=True)
        self.assertGreater(sold[-1], sold[0])
        if LONG:
            self.assertLessEqual(max(pauses), 100)

    def check_the_books_of_scheduled_backups(self):
        store, key = self.folder / "store", self.folder / "backup.key"
        self.succeeds(troupe("backup", "key", key))
        settings = environment(TROUPE_BACKUP_TO=str(store), TROUPE_BACKUP_KEY_FILE=str(key),
                               TROUPE_BACKUP_SCHEDULE="@every 1 s", TROUPE_BACKUP_KEEP="1000",
                               TROUPE_BACKUP_PAUSE_MAX="1s")
        self.first_up(3, "--shards", 4, "--program", TILL, env=settings)
        node = self.nodes()[0]
        send_all(node["resp"], [("SET", f"k{i}", draw.randbytes(2000).hex()) for i in range(1000)])
        buyers = self.enterContext(buyers_at(node, 1))
        wait_until(lambda: self.total(node, "confirmed") > 20, "the sale")

        def next_backup():
            """The first one whose cut is still to come."""
            now_ms = time.time() * 1000
            return wait_until(lambda: [x["id"] for x in self.ask(node, "backups")["backups"]
                                       if x["time_ms"] > now_ms], "a backup")[-1]

        made = []
        for victim in self.nodes()[1:]:
            sold = self.total(node, "sold")
            self.ask(node, f"slots move 0-2047 {2 if not made else 1}")
            made.append((next_backup(), sold))
            wait_until(lambda: not self.ask(node, "slots moves")["moves"], "the move")
            sold = self.total(node, "sold")
            wait_until(lambda: self.ask(node, "backups")["running"], "a run")
            self.end(victim["pid"])
            made.append((next_backup(), sold))
            self.succeeds(self.up(env=settings))
            self.wait_for_masters(node)
        buyers.stop()
        print(troupe("shell", "--connect", node["link"], "-c", "journal --kind backup").stdout)
        self.succeeds(self.down())
        self.succeeds(troupe("backup", "verify", store, "--backup-key-file", key, "--all"))
        base = free_base_port()
        sold = [self.check_restored(store, x, 0, base, ("--backup-key-file", key, "--name", name))
                for name, x in made]
        self.assertGreater(sold[-1], sold[0])

    if os.environ.get("BACKUPS") == "scheduled":
        test_the_books_of_scheduled_backups = check_the_books_of_scheduled_backups


if __name__ == "__main__":
    sys.exit(main())
