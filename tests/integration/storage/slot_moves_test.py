"""Slots move between shards, and a shard is added, while clients write."""

import json
import random
import sys
import time
from functools import partial

from integration.lib import (Connection, LocalClusterTest, Workers, environment, main, slot_of,
                             troupe, wait_until)
from integration.lib.seeds import SEED
from integration.lib.sharded_load import Load

MOVED = {"shard": 1, "slots": [{"first": 0, "last": 999}]}
KEYS = [key for key in (f"stock:{i}" for i in range(40_000)) if slot_of(key) <= 999]
HASH = next(key for key in (f"cart:{i}" for i in range(1000)) if slot_of(key) <= 999)
draw = random.Random(SEED)


def send_all(client, commands):
    """Sends the commands in one piece, and returns their replies."""
    client.socket.sendall("".join(" ".join(map(str, x)) + "\r\n" for x in commands).encode())
    return [client.read() for _ in commands]


def count_up(node, stopping):
    """Pipelines of INCR: their replies show a command that is lost, doubled or out of order."""
    keys = [f"{{{key}}}{node['name']}" for key in KEYS[:12]]
    with Connection(node["resp"]) as client:
        count = 0
        while not stopping.is_set():
            replies = send_all(client, [("INCR", key) for _ in range(4) for key in keys])
            if replies != [count + i for i in (1, 2, 3, 4) for _ in keys]:
                raise ValueError(f"after {count}: {replies}")
            count += 4


class SlotMoves(LocalClusterTest):
    def shell(self, *words, asked=0):
        return troupe("shell", "--connect", self.nodes()[asked]["link"], "--json", "-c",
                      " ".join(map(str, words)))

    def await_moves(self):
        def are_done():
            time.sleep(0.1)
            return json.loads(self.shell("slots moves").stdout or "{}").get("moves") == []
        wait_until(are_done, "all slots have moved")

    def owners(self):
        return [(x["first"], x["last"], x["shard"]) for x in self.ask("slots")]

    def fill(self):
        with Connection(self.nodes()[0]["resp"]) as client:
            send_all(client, [("SET", key, key * 10) for key in KEYS])
            send_all(client, [("HSET", HASH, i, i) for i in range(500)])
            client.command("SET", f"{{{HASH}}}expires", 1, "EX", 1000)

    def check_filled(self):
        with Connection(self.nodes()[1]["resp"]) as client:
            self.assertEqual(send_all(client, [("GET", key) for key in KEYS]),
                             [key * 10 for key in KEYS])
            self.assertEqual(len(client.command("HGETALL", HASH)), 1000)
            self.assertGreater(client.command("TTL", f"{{{HASH}}}expires"), 0)

    def count_with(self, nodes):
        return self.enterContext(Workers(*(partial(count_up, x) for x in nodes)))

    def test_slots_move_and_a_shard_is_added_under_load(self):
        self.first_up(3)
        self.fill()
        counters = self.count_with(self.nodes())
        with Load([MOVED], [node["resp"] for node in self.nodes()]) as load:
            begin = time.monotonic()
            self.assertEqual(self.ask("slots move 0-999 2")["moves"],
                             [{"first": 0, "last": 999, "from": 1, "to": 2}])
            self.await_moves()
            print(f"moved in {time.monotonic() - begin:.1f} s; longest pause of the writers: "
                  f"{1000 * load.pause(1, begin, time.monotonic()):.0f} ms", flush=True)
            self.assertEqual(self.owners()[:2], [(0, 999, 2), (1000, 4095, 1)])
            with Connection(self.nodes()[0]["resp"]) as client:
                client.command("DEL", KEYS[0])
                self.assertEqual(self.ask("shard add"), {"shard": 5})
                self.assertEqual(self.ask("slots rebalance --dry-run")["moves"][-1]["to"], 5)
                self.ask("slots rebalance")
                self.await_moves()
                # The slot is back in shard 1, which had the key when the slot left.
                self.ask("slots move", slot_of(KEYS[0]), 1)
                self.await_moves()
                self.assertEqual(client.command("SET", KEYS[0], KEYS[0] * 10, "NX"), "OK")
        counters.results()
        self.assertEqual([x.refusals for x in load.writers if x.refusals or x.unknown], [])
        self.assertEqual(load.lost(self.nodes()[2]["resp"]), [])
        self.check_filled()
        for shard in range(1, 6):
            size = sum(last - first + 1 for first, last, owner in self.owners() if owner == shard)
            self.assertAlmostEqual(size, 16384 / 5, delta=2)
        self.fails(self.shell("slots move 0-9 6"), 1, "there is no shard 6", "shard add")
        self.fails(self.shell("slots move 0-9 0"), 1, "shard 0 is the catalog")
        self.fails(self.shell("slots move 9-16384 1"), 2, "within 0-16383")

    def test_jobs_go_on_in_their_new_shard_and_moves_can_be_cancelled(self):
        self.first_up(3)
        names = sorted(f"job{i}" for i in range(6))
        url = f"http://{self.nodes()[0]['http']}/health"
        for name in names:
            self.ask("jobs add", name, '"every 1 s" get', url)
        self.ask("slots move 0-16383 2")
        self.await_moves()
        begin = time.monotonic()
        wait_until(lambda: sorted(x["name"] for x in self.ask("jobs")) == names, "all jobs, once")
        before = {name: self.ask("jobs history", name) for name in names}
        wait_until(lambda: all(self.ask("jobs history", x) != before[x] for x in names), "runs")
        print(f"all jobs have run {time.monotonic() - begin:.1f} s after the moves", flush=True)
        self.ask("slots rebalance")
        self.ask("slots cancel")
        self.await_moves()
        self.assertGreater(len(self.ask("slots rebalance --dry-run")["moves"]), 0)
        self.fails(self.shell("slots rebalnce"), 2, "did you mean 'slots rebalance'?")

    def test_status_shows_a_move_until_it_ends(self):
        self.first_up(1, env=environment(TROUPE_SLOTS_AT_ONCE="1", TROUPE_SLOTS_RATE="128 KiB"))
        self.fill()
        status = lambda: self.succeeds(
            troupe("shell", "--connect", self.nodes()[0]["link"], "-c", "status")).stdout
        self.ask("slots move 0-3999 2")
        self.assertRegex(status(), r"moving +slots \d+-\d+ from shard 1 to shard 2")
        self.ask("slots cancel")
        self.await_moves()
        self.assertNotIn("slots", status())

    def test_the_master_of_source_target_or_catalog_dies(self):
        slow = environment(TROUPE_SLOTS_AT_ONCE="16", TROUPE_SLOTS_PAGE_BYTES="1 KiB",
                           TROUPE_SLOTS_RATE="128 KiB")
        self.first_up(3, env=slow)
        self.fill()

        def is_moving():
            """On a busy machine, the move can end before the test looks."""
            if self.ask("slots moves")["moves"]:
                return True
            self.ask("slots move 0-999", 3 if self.owners()[0][2] == 2 else 2)
            return False
        with Load([MOVED], [node["resp"] for node in self.nodes()]) as load:
            self.ask("slots move 0-999 2")
            for shard in (1, 2, 0):
                time.sleep(draw.uniform(0, 0.1))
                master = next(x["master"] for x in self.ask("shards") if x["shard"] == shard)
                wait_until(is_moving, "a move")
                self.end(next(node["pid"] for node in self.nodes() if node["name"] == master))
                self.succeeds(self.up(env=slow))
                self.ask("slots move 0-999", 2 if self.ask("slots moves")["moves"] else 3)
            self.ask("slots move 0-999 2")
            self.await_moves()
        self.assertEqual(self.owners()[0], (0, 999, 2))
        self.assertEqual(load.lost(self.nodes()[0]["resp"]), [])
        self.check_filled()


if __name__ == "__main__":
    sys.exit(main())
