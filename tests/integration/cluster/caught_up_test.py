"""`/health?caught_up` says when the next node may be restarted."""

import http.client
import json
import shutil
import sys
from pathlib import Path

from integration.lib import (TIMEOUT, TROUPE, Connection, LocalClusterTest, RespError, environment,
                             main, troupe, wait_until)

SMALL = {"TROUPE_STORAGE_SEGMENT_BYTES": "4 MiB", "TROUPE_LIMITS_DISK_RESERVE": "8 MiB"}


class CaughtUp(LocalClusterTest):
    def begin(self, count):
        self.first_up(count, "--shards", 1, env=environment(**SMALL))
        self.all = self.nodes()
        for number in range(1, count + 1):
            self.awaits(number)
        wait_until(lambda: self.writes("first"), "a master")

    def probe(self, number, query="?caught_up"):
        client = http.client.HTTPConnection(self.all[number - 1]["http"], timeout=TIMEOUT)
        try:
            client.request("GET", "/health" + query)
            response = client.getresponse()
            return response.status, json.loads(response.read())
        except OSError:
            return 0, {}
        finally:
            client.close()

    def awaits(self, number):
        wait_until(lambda: self.probe(number)[0] == 200, f"n{number} has caught up")

    def writes(self, key):
        try:
            with Connection(self.all[0]["resp"], TIMEOUT) as client:
                return client.command("SET", key, "x" * 100_000) == "OK"
        except RespError:
            return False

    def start(self, number):
        folder = self.directory / f"n{number}"
        return self.spawn(TROUPE, "node", "--config", folder / "troupe.toml", log=folder / "log",
                          env=environment(**SMALL))

    def replicas(self):
        run = troupe("shell", "--connect", self.all[0]["link"], "--json", "--timeout", "2 min",
                     "-c", "shards")
        return [x for shard in json.loads(self.succeeds(run).stdout) for x in shard["replicas"]]

    def test_a_node_that_lost_its_disk_waits_for_its_new_replicas(self):
        self.begin(3)
        self.assertEqual(self.probe(3), (
            200, {"phase": "ready", "caught_up": True, "shards_behind": []}))
        for query in "?caught-up", "?caughtup", "?x=1&Caught_Up":
            self.assertIn("caught_up", self.probe(3, query)[1])
        self.assertIn("data", self.probe(3, "?Data")[1])
        self.assertEqual(self.probe(3, "?database"), (200, {"phase": "ready"}))
        self.end(self.all[2]["pid"])
        shutil.rmtree(Path(self.all[2]["data_dir"]))
        wait_until(lambda: self.writes("second"), "a write that n3 misses")
        self.start(3)
        self.awaits(3)
        own = [(x["node"], x["voter"]) for x in self.replicas() if x["node"].startswith("n3")]
        self.assertEqual(own, [("n3", True)] * 2)
        self.end(self.all[1]["pid"])
        wait_until(lambda: self.writes("third"), "a write that needs n3")
        self.assertEqual(self.probe(3)[0], 200)

    def test_shards_without_a_master_hold_up_nobody(self):
        self.begin(4)
        for node in self.all[:3]:
            self.end(node["pid"])
        self.start(1)  # With n4 it is ready, but the catalog has no majority.
        self.awaits(1)
        self.assertEqual(self.probe(1, "?caught_up&data")[0], 503)
        self.assertEqual(self.probe(1, ""), (200, {"phase": "ready"}))


if __name__ == "__main__":
    sys.exit(main())
