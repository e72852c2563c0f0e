"""A node that returns with an empty disk gets what it had, and blocks no new key."""

import shutil
import signal
import sys

from integration.lib import main, troupe, wait_until
from integration.monitor.watched_nodes import WatchedNodesTest


class ReplacedNode(WatchedNodesTest):
    def places(self):
        """The numbers of the replicas, by shard and node; None while something changes."""
        shards = self.ask(1, "shards")
        replicas = [(x["shard"], y) for x in shards for y in x["replicas"]]
        settled = len(replicas) > 8 and all(x["master"] for x in shards) and all(
            y["state"] == "alive" and y["voter"] and not y["progress"] for _, y in replicas)
        return {(shard, y["node"]): y["replica"] for shard, y in replicas} if settled else None

    def gets_only_what_it_had(self, before):
        def renewed():
            now = self.places()
            return now and all(before.get(at) != x for at, x in now.items() if at[1] == "n3")
        wait_until(renewed, "new replicas on n3")
        after = wait_until(self.places, "rest")
        self.assertEqual(after.keys(), before.keys())
        for at in before:
            self.assertEqual(after[at] == before[at], at[1] != "n3", at)
        for number in self.cluster.numbers:
            self.assertNotIn("a replica moves", self.cluster.log(number))

    def test_within_seconds(self):
        self.found(3)
        before = wait_until(self.places, "all replicas")
        self.cluster.kill(3)
        shutil.rmtree(self.cluster.data(3))
        self.start(3)
        self.gets_only_what_it_had(before)

    def test_it_dies_again(self):
        self.test_within_seconds()
        self.cluster.kill(3)
        wait_until(lambda: [x["state"] for x in self.ask(1, "members n3")] == ["dead"] * 2, "death")
        table = troupe("shell", "--connect", self.cluster.link(1), "-c", "members").stdout
        for member in self.ask(1, "members n3"):
            self.assertIn(f"n3 ({member['id'][:8]})", table)
        wait_until(lambda: "n3 is down" in self.problems(1), "the right problem")
        # The name is understood. Only a fourth node is missing.
        self.assertIn("n3 cannot be drained", str(self.shell(1, "drain n3")))

    def test_a_sole_founder_gets_its_charter_from_a_later_member(self):
        self.found(1)
        cluster = self.ask(1, "status")["cluster_id"]
        self.start(2, more=("--join", self.cluster.link(1)))
        wait_until((self.cluster.data(1) / "SEEDS").exists, "the address of n2")
        self.cluster.kill(1)
        (self.cluster.data(1) / "CHARTER").write_bytes(b"")
        self.start(1)
        wait_until(lambda: self.ask(1, "status")["phase"] == "ready", "the start")
        self.assertEqual(self.ask(1, "status")["cluster_id"], cluster)
        self.cluster.wait_until_served(1)

    def test_across_a_restart_of_all_nodes(self):
        self.found(3)
        before = wait_until(self.places, "all replicas")
        self.cluster.kill(1, 2, 3)
        shutil.rmtree(self.cluster.data(3))
        self.start(1, 2)
        wait_until(lambda: "n3 is down" in self.problems(1), "the name of the missing node")
        self.start(3)
        self.gets_only_what_it_had(before)

    def test_the_key_is_replaced_on_all_nodes_or_on_none(self):
        key = self.new_cluster_key("key")
        self.first_up(4, "--shards", 1, "--key-file", key)
        where = "--key-file", key, "--connect", self.nodes()[0]["link"]

        def rotate(*flags):
            return troupe("key", "rotate", *where, *flags)

        def sees(text):
            wait_until(lambda: text in troupe("shell", *where, "-c", "members").stdout, text)

        first = key.read_bytes()
        self.end(self.pids()[2], signal.SIGTERM)
        sees("left")
        self.fails(rotate(), 1, "n3 is down", "--without n3")
        self.assertEqual(key.read_bytes(), first)
        self.succeeds(self.up())

        self.end(self.pids()[1])
        shutil.rmtree(self.directory / "n2" / "data")
        self.succeeds(self.up())
        self.succeeds(rotate())  # The former n2 may still count as alive.
        sees("dead")
        self.succeeds(rotate())
        self.assertNotEqual(key.read_bytes(), first)

        self.succeeds(troupe("shell", *where, "--timeout", "100s", "-c", "leave n4 --yes"))
        self.succeeds(rotate())
        self.end(self.pids()[2], signal.SIGTERM)
        for flags in ("--without", "n3"), ("--force",):
            self.assertIn("n3 is down and was left out", self.succeeds(rotate(*flags)).stdout)


if __name__ == "__main__":
    sys.exit(main())
