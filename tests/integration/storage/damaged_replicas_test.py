"""Replicas that have lost or damaged files are replaced, and nobody has to do anything.

One fault at a time, each after the cluster has recovered from the one before.
LONG=1 in the environment scrubs once a minute, and allows two minutes for each repair.
"""

import json
import os
import shutil
import signal
import sys
import time
from pathlib import Path

from integration.lib import (LONG, Connection, LocalClusterTest, RespError, environment, main,
                             troupe, wait_until)
from integration.storage.table_files import flip

KEYS = 400
SETTINGS = environment(
    TROUPE_STORAGE_SCRUB_INTERVAL="1 min" if LONG else "3s", TROUPE_STORAGE_FLUSH_AFTER="500ms")
VALUE = "a value that can be found in the files " * 8


class DamagedReplicasTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3, env=SETTINGS)
        self.write("first")

    def shards(self, node):
        run = troupe("shell", "--connect", node["link"], "--json", "-c", "shards")
        return json.loads(run.stdout) if run.returncode == 0 else []

    def write(self, word):
        with Connection(self.nodes()[0]["resp"]) as client:
            for i in range(KEYS):
                self.assertEqual(client.command("SET", f"{word}:{i}", VALUE + str(i)), "OK")

    def check(self, word):
        for node in self.nodes():
            with Connection(node["resp"]) as client:
                for i in range(0, KEYS, 7):
                    self.assertEqual(client.command("GET", f"{word}:{i}"), VALUE + str(i))

    def ids(self, node):
        """shard -> the replica that the node has of it."""
        return {shard["shard"]: replica["replica"] for shard in self.shards(node)
                for replica in shard["replicas"] if replica["node"] == node["name"]}

    def is_whole(self, asked):
        """Whether each shard has three voters on three nodes, and none lags."""
        shards = self.shards(asked)
        return len(shards) == 5 and all(
            shard.get("master") and len(shard["replicas"]) == 3
            and {x["node"] for x in shard["replicas"]} == {"n1", "n2", "n3"}
            and all(x["role"] in ("master", "slave") and x.get("voter") and x.get("lag") == 0
                    and not x.get("progress") for x in shard["replicas"])
            for shard in shards)

    def recovers(self, asked, what, fault_at=None):
        begin = fault_at or time.monotonic()
        try:
            wait_until(lambda: self.is_whole(asked), what)
        except TimeoutError:
            logs = "".join(f"\n{x['name']}:\n{self.log_of(x)[-4000:]}" for x in self.nodes())
            self.fail(f"timed out: {what}\n{self.shards(asked)}{logs}")
        took = time.monotonic() - begin
        print(f"{what}: {took:.1f} s", flush=True)
        if LONG:
            self.assertLess(took, 120)
        self.check("first")

    def start_again(self, node, timeout="20s"):
        self.up("--timeout", timeout, env=SETTINGS)
        return next(x for x in self.nodes() if x["name"] == node["name"])

    def log_of(self, node):
        return Path(self.directory, node["name"], "log").read_text(encoding="utf-8")

    def test_each_loss_is_repaired(self):
        asked, _, victim = self.nodes()
        self.recovers(asked, "the cluster is complete")

        self.end(victim["pid"])
        shutil.rmtree(victim["data_dir"])
        fault_at = time.monotonic()
        victim = self.start_again(victim)
        self.recovers(asked, "a node without its data directory has all replicas again", fault_at)

        # The replica is replaced only if its database does not have the record yet.
        self.write("second")
        self.recovers(asked, "all logs have the new records")
        segment, offset = self.record_in_the_log(victim)
        flip(segment, offset)
        fault_at = time.monotonic()
        wait_until(lambda: "damage was found in the log" in self.log_of(victim),
                   "the damage of the log is found")
        self.recovers(asked, "a flipped bit in the log is repaired", fault_at)

        before = self.ids(victim)
        table = max(Path(victim["data_dir"], "shards").glob("shard-*/db-*/*.sst"),
                    key=lambda x: x.stat().st_size)
        flip(table, table.stat().st_size // 3)
        fault_at = time.monotonic()
        wait_until(lambda: table.name in self.log_of(victim), "the damaged file is found")
        wait_until(lambda: self.ids(victim) != before, "the damaged replica is replaced")
        self.recovers(asked, "a flipped bit in a database is repaired", fault_at)

    def record_in_the_log(self, node):
        """A segment with a record of a shard, and the place of its value.

        It is not in the last block, which the next append writes again from memory."""
        for path in Path(node["data_dir"], "shards", "log").glob("*.seg"):
            content = path.read_bytes()
            found = content.rfind(VALUE.encode(), 0, max(content.rfind(b"second:") - 16_384, 0))
            if found >= 0:
                return path, found
        return self.fail("no record is in the log")

    def test_a_replica_without_files_votes_for_nobody(self):
        asked, third, victim = self.nodes()
        self.recovers(asked, "the cluster is complete")
        self.end(victim["pid"])
        shutil.rmtree(Path(victim["data_dir"], "shards"))
        os.kill(third["pid"], signal.SIGSTOP)
        self.addCleanup(os.kill, third["pid"], signal.SIGCONT)
        victim = self.start_again(victim, "3s")
        wait_until(lambda: "replica is quarantined" in self.log_of(victim),
                   "the replicas are quarantined")

        # With a vote or an acknowledgement of theirs there would be a majority.
        with Connection(asked["resp"]) as client:
            with self.assertRaises(RespError) as refusal:
                while True:
                    client.command("SET", "first:0", "lost")
            self.assertRegex(str(refusal.exception), "^(CLUSTERDOWN|UNKNOWN|TRYAGAIN)")
        os.kill(third["pid"], signal.SIGCONT)
        self.recovers(asked, "the replicas are replaced when there is a majority")


if __name__ == "__main__":
    sys.exit(main())
