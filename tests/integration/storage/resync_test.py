"""A node that was away for too long gets copies of its shards, whenever it is killed meanwhile.

LONG=1 in the environment runs it with a million keys, and takes some minutes.
RESYNC_KILLS says how often the node is killed while it gets the copies."""

import contextlib
import json
import os
import random
import sys
import time
from pathlib import Path

from integration.lib import (LONG, Connection, LocalClusterTest, RespError, environment, main,
                             troupe, wait_until)
from integration.lib.seeds import SEED

MIB = 1 << 20

KEEP = "32 MiB" if LONG else "1 MiB"       # storage.log_keep_bytes
LOG_MAX = 100_000_000 if LONG else 28 * MIB  # On disk, with the files that are prepared.
KEYS = 1_000_000 if LONG else 6_000
VALUE = 200 if LONG else 2_000
KILLS = int(os.environ.get("RESYNC_KILLS", 10 if LONG else 4))
RATE = "64 MiB" if LONG else "4 MiB"       # storage.resync_rate
BATCH = 500
draw = random.Random(SEED)


def settings(rate=RATE):
    return environment(TROUPE_STORAGE_LOG_KEEP_BYTES=KEEP, TROUPE_STORAGE_RESYNC_RATE=rate)


def value_of(i):
    return (f"{i}:" + f"{i * 2654435761:016x}" * (VALUE // 16 + 1))[:VALUE]


def write_all(address, keys, after_batch=lambda: None):
    """SETs the keys in pipelines. Keys that are refused are written again."""
    with Connection(address, timeout=60) as connection:
        begin = 0
        while batch := keys[begin:begin + BATCH]:
            begin += len(batch)
            connection.socket.sendall(b"".join(
                f"*3\r\n$3\r\nSET\r\n${len(f'k{i}')}\r\nk{i}\r\n${VALUE}\r\n{value_of(i)}\r\n"
                .encode() for i in batch))
            for i in batch:
                try:
                    connection.read()
                except RespError as busy:  # The cluster is at its limit.
                    if not str(busy).startswith("TRYAGAIN"):
                        raise
                    time.sleep(0.05)
                    keys.append(i)
            after_batch()


class ResyncTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3, "--shards", 1, env=settings())

    def start_again(self, rate=RATE):
        self.succeeds(self.up(env=settings(rate)))

    def ask(self, command):
        node = self.nodes()[0]
        run = troupe("shell", "--connect", node["link"], "--timeout", "1min", "--json", "-c",
                     command)
        return json.loads(run.stdout) if run.returncode == 0 else []

    def replicas_of(self, name):
        return [x for shard in self.ask("shards") for x in shard["replicas"] if x["node"] == name]

    def log_bytes(self, node):
        """The disk space of a node's log."""
        folder = Path(node["data_dir"], "shards", "log")
        while True:
            with contextlib.suppress(FileNotFoundError):  # A file was removed meanwhile.
                return sum(x.stat().st_size for x in folder.iterdir())

    def is_whole(self, name):
        replicas = self.replicas_of(name)
        return len(replicas) == 2 and all(
            x["role"] in ("slave", "master") and x["lag"] == 0 for x in replicas)

    def check_digests(self):
        """All replicas of each shard have the same rows."""
        shards = self.ask("shard digest")
        self.assertEqual(len(shards), 2)
        for shard in shards:
            self.assertTrue(shard["equal"], shard)
            self.assertEqual(len(shard["replicas"]), 3, shard)

    def await_stores(self):
        """Waits until all stores have the acknowledged writes. Equal digests do not show that:
        they can be of an earlier record."""
        def replicas():
            return [x for shard in self.ask("shards") if shard["shard"] == 1
                    for x in shard["replicas"]]

        commit = max(x["commit"] or 0 for x in wait_until(replicas, "the replicas answer"))
        wait_until(lambda: [(x["applied"] or 0) >= commit for x in replicas()] == [True] * 3,
                   "all replicas have applied the writes")

    def store_bytes(self, node):
        """The disk space of the table files of a node's data shard."""
        folder = Path(node["data_dir"], "shards")
        while True:
            with contextlib.suppress(FileNotFoundError):  # A file was removed meanwhile.
                return sum(x.stat().st_size for x in folder.glob("shard-1-*/db-*/*.sst"))

    def test_shard_compact_frees_the_space_of_deleted_keys_on_all_nodes(self):
        nodes, count = self.nodes(), 1_000
        with Connection(nodes[0]["resp"], timeout=60) as connection:
            for i in range(count // 10):
                connection.command("SET", f"k{i}", draw.randbytes(10 * VALUE).hex())
            self.await_stores()
            self.ask("shard compact")  # It begins with a flush.
            wait_until(lambda: all(self.store_bytes(x) > count * VALUE for x in nodes),
                       "the rows are in files")
            for i in range(count // 10):
                connection.command("DEL", f"k{i}")
        self.await_stores()
        self.assertEqual([x["shards"] for x in self.ask("shard compact 1")], [[1]] * 3)
        self.assertEqual(self.ask("shard compact 7"), [])
        wait_until(lambda: all(self.store_bytes(x) < count * VALUE / 10 for x in nodes),
                   "the files are small")
        self.check_digests()

    def test_a_node_that_was_away_for_too_long_gets_copies(self):
        first, other, away = self.nodes()
        self.end(away["pid"])
        sizes = []
        write_all(first["resp"], list(range(KEYS)),
                  lambda: sizes.extend(map(self.log_bytes, (first, other))))
        print(f"largest log: {max(sizes) / 1e6:.0f} MB", flush=True)
        if LONG:
            self.assertLess(max(sizes), LOG_MAX)
        for node in (first, other):
            wait_until(lambda node=node: self.log_bytes(node) < LOG_MAX, "the log is shortened")
        print("logs, MiB:", [self.log_bytes(x) // MIB for x in (first, other)], flush=True)

        for left in range(KILLS, 0, -1):
            # At the full rate the copy would be complete after the first few kills.
            self.start_again("1 MiB" if LONG and left > 3 else RATE)
            time.sleep(draw.uniform(0, 3 if LONG else 1))
            away = self.nodes()[2]
            self.assertNotIn("quarantined", [x["role"] for x in self.replicas_of(away["name"])])
            self.end(away["pid"])
        begin = time.monotonic()
        self.start_again()
        away = self.nodes()[2]
        wait_until(lambda: self.is_whole(away["name"]), "the node has everything")
        took = time.monotonic() - begin
        print(f"whole again after {took:.1f} s", flush=True)
        log = Path(self.directory, away["name"], "log").read_text(encoding="utf-8")
        self.assertIn("the store was replaced by a copy", log)
        self.check_digests()
        if LONG:
            self.assertLess(took, 60)

        # It serves what was written while it was away, and what is written now.
        with Connection(away["resp"]) as client:
            for i in draw.sample(range(KEYS), 20):
                self.assertEqual(client.command("GET", f"k{i}"), value_of(i))
        write_all(away["resp"], list(range(KEYS, KEYS + 2 * BATCH)))
        self.check_digests()


if __name__ == "__main__":
    sys.exit(main())
