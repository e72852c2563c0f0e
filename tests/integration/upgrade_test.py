"""A cluster of an earlier version is updated node by node, while clients write.

Run by hand: EARLIER_TROUPE in the environment is the path of the earlier program. Its
format level may be lower than ours, or the same."""

import json
import os
import subprocess
import sys
import time

from local_cluster import (TIMEOUT, TROUPE, LocalClusterTest, environment, main, troupe,
                           wait_until)
from sharded_load import Load

EARLIER = os.path.realpath(os.environ.get("EARLIER_TROUPE", ""))
CURRENT = os.path.realpath(TROUPE)


class UpgradeTest(LocalClusterTest):
    def ask(self, command):
        run = troupe("shell", "--connect", self.nodes()[1]["link"], "--json", "-c", command)
        return json.loads(self.succeeds(run).stdout)

    def programs(self):
        return [os.readlink(f"/proc/{pid}/exe") for pid in self.pids()]

    def roll(self, *arguments):
        self.succeeds(self.up("--rolling", "--program", CURRENT, "--watch", "2 s", *arguments))

    def holders(self):
        """The names of all nodes with replicas; None while a replica moves."""
        replicas = [x for shard in self.ask("shards") for x in shard["replicas"]]
        at_rest = all(x["voter"] and not x["progress"] for x in replicas)
        return {x["node"] for x in replicas} if at_rest else None

    def each_writer_continues(self, load):
        now = time.monotonic()
        wait_until(lambda: all(x.times and x.times[-1] > now for x in load.writers),
                   "each writer gets an acknowledgement")

    def test_no_write_is_refused_or_lost(self):
        self.succeeds(subprocess.run(
            [EARLIER, "up", "--dir", self.directory, "--nodes", "3", "--base-port",
             str(self.base)],
            capture_output=True, text=True, timeout=TIMEOUT, check=False, env=environment()))
        self.assertEqual(self.programs(), [EARLIER] * 3)
        shards = [x for x in self.ask("shards") if x["slots"]]
        with Load(shards, [node["resp"] for node in self.nodes()]) as load:
            self.each_writer_continues(load)
            for count in (1, 2):
                self.roll("--only", f"n{count}")
                self.assertEqual(self.programs(), [CURRENT] * count + [EARLIER] * (3 - count))
                self.each_writer_continues(load)
            self.roll()
            self.assertEqual(self.programs(), [CURRENT] * 3)
            self.each_writer_continues(load)

            # The members of shards that the earlier version has created can change.
            self.succeeds(self.up("--nodes", 4))
            self.ask("drain n1")
            wait_until(lambda: self.holders() == {"n2", "n3", "n4"}, "n1 has no replica")
            self.each_writer_continues(load)
        print(f"{load.count()} writes were acknowledged", flush=True)
        self.assertEqual([x.refusals for x in load.writers if x.refusals], [])
        self.assertEqual(load.lost(self.nodes()[3]["resp"]), [])
        self.assertEqual([x for x in self.ask("shard digest") if not x["equal"]], [])


if __name__ == "__main__":
    if not os.path.isfile(EARLIER) or EARLIER == CURRENT:
        sys.exit("set EARLIER_TROUPE to the program of an earlier version")
    sys.exit(main())
