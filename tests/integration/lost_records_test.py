"""What a failed master had alone is kept, and can be written again."""

import json
import subprocess
import sys

from local_cluster import TROUPE, LocalClusterTest, environment, main, troupe, wait_until
from resp_client import Connection


class LostRecordsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3, "--shards", 1, "--ack", "async")

    def start(self, node):
        process = subprocess.Popen(
            [TROUPE, "node", "--config", self.directory / node["name"] / "troupe.toml"],
            env=environment(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def ask(self, node, command):
        run = troupe("shell", "--connect", node["link"], "--json", "-c", command)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def master(self, node):
        """The master of the keys, as the node knows it."""
        for shard in self.ask(node, "shards") or []:
            if shard["shard"] == 1:
                return shard["master"]
        return None

    def test_lost_records_are_written_again(self):
        nodes = self.nodes()
        wait_until(lambda: self.master(nodes[0]), "a master")
        name = self.master(nodes[0])
        master = next(x for x in nodes if x["name"] == name)
        others = [x for x in nodes if x["name"] != name]
        with Connection(master["resp"]) as client:
            client.command("SET", "both", "old")
            for x in others:
                self.end(x["pid"])
            for i in range(5):
                self.assertEqual(client.command("SET", f"lost{i}", str(i)), "OK")
            self.assertEqual(client.command("SET", "both", "lost"), "OK")
        self.end(master["pid"])

        for x in others:
            self.start(x)
        wait_until(lambda: self.master(others[0]) not in (None, name), "another master")
        with Connection(others[0]["resp"]) as client:
            self.assertIsNone(client.command("GET", "lost1"))
            self.assertEqual(client.command("SET", "both", "newer"), "OK")
        self.start(master)
        wait_until(lambda: (self.ask(others[0], "shard lost list") or {}).get("ranges"),
                   "the lost records are listed")
        listed = self.ask(others[0], "shard lost list 1")["ranges"]
        self.assertEqual([(x["node"], x["rows"]) for x in listed], [(name, [])])
        shown = self.ask(others[0], "shard lost show 1")["ranges"]
        self.assertEqual([(x["node"], len(x["rows"])) for x in shown], [(name, 6)], shown)

        # What was written since then stays.
        result = self.ask(others[0], "shard lost replay 1")
        self.assertEqual((result["written"], result["changed"]), (5, 1))
        with Connection(others[0]["resp"]) as client:
            for i in range(5):
                self.assertEqual(client.command("GET", f"lost{i}"), str(i))
            self.assertEqual(client.command("GET", "both"), "newer")


if __name__ == "__main__":
    sys.exit(main())
