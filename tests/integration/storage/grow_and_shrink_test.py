"""A cluster grows, loses its founders and hands masterships over, while clients write."""

import json
import subprocess
import sys
import time

from integration.lib import (TROUPE, Connection, LocalClusterTest, environment, is_gone, main,
                             troupe, wait_until)
from integration.lib.sharded_load import Load

TRANSFERS = 20
# Joined nodes get their share at once. Masterships would move during the measurement.
QUIET = {"TROUPE_STORAGE_BALANCE_AFTER": "1h"}


class GrowAndShrink(LocalClusterTest):
    asked = -1  # The node that the shell connects to.

    def shell(self, *words):
        return troupe("shell", "--connect", self.nodes()[self.asked]["link"], "--json", "-c",
                      " ".join(map(str, words)))

    def holders(self):
        """The names of all nodes with replicas, and whether all shards are at rest."""
        shards = json.loads(self.shell("shards").stdout or "[]")
        replicas = [replica for shard in shards for replica in shard["replicas"]]
        at_rest = len(shards) == 5 and all(shard["master"] for shard in shards) and all(
            replica["voter"] and not replica["progress"] for replica in replicas)
        return {replica["node"] for replica in replicas}, at_rest

    def await_holders(self, names):
        wait_until(lambda: self.holders() == (names, True), f"replicas are on {names} only")

    def join(self, name, number, seed):
        """Starts a node that knows nothing but the address of one member."""
        self.spawn(TROUPE, "node", "--name", name, "--data-dir", self.folder / name, "--join", seed,
                   "--listen", f"127.0.0.1:{self.base + number}",
                   "--resp", f"127.0.0.1:{self.base + 100 + number}",
                   "--http", f"127.0.0.1:{self.base + 200 + number}", stderr=subprocess.DEVNULL,
                   env=environment(**QUIET))

    def test_founders_are_replaced_while_clients_write(self):
        self.first_up(3, env=environment(**QUIET))
        slots = [x for x in self.ask("shards") if x["slots"]]
        with Load(slots, [node["resp"] for node in self.nodes()]) as load:
            self.succeeds(self.up("--nodes", 5, env=environment(**QUIET)))
            self.await_holders({"n1", "n2", "n3", "n4", "n5"})
            for name in ("n1", "n2"):
                # It is refused while n1 hands a mastership over.
                wait_until(lambda node=name: self.shell("drain", node).returncode == 0,
                           f"{name} is drained")
            self.await_holders({"n3", "n4", "n5"})
            n1, n2 = self.nodes()[:2]
            self.end(n1["pid"])
            self.succeeds(self.shell("leave", "n2"))
            wait_until(lambda: is_gone(n2["pid"]), "n2 has ended")
            time.sleep(0.5)
            load.wait_for(1000)
        self.assertGreater(load.count(), 1000)
        self.assertEqual([writer.refusals for writer in load.writers if writer.refusals], [])
        self.assertEqual(load.lost(self.nodes()[4]["resp"]), [])
        # The last node with room cannot be drained, and the answer says why.
        self.fails(self.shell("drain", "n5"), 1, "nothing was changed",
                   "n5 cannot be drained, because no other node can take")
        self.join("n6", 6, self.nodes()[3]["link"])
        self.await_holders({"n3", "n4", "n5", "n6"})
        with Connection(f"127.0.0.1:{self.base + 106}") as client:
            key, value = next(iter(load.writers[0].acknowledged.items()))
            self.assertEqual(client.command("GET", key), value)

    def test_a_node_leaves_while_it_receives_replicas(self):
        self.first_up(3, env=environment(**QUIET))
        self.succeeds(self.up("--nodes", 4, env=environment(**QUIET)))
        wait_until(lambda: "n4" in self.holders()[0], "a replica moves to n4")
        self.asked = 0
        self.ask("leave", "n4")
        self.await_holders({"n1", "n2", "n3"})

    def test_masterships_move_without_errors(self):
        self.first_up(3, env=environment(**QUIET))
        shard = next(x for x in self.ask("shards") if x["shard"] == 1)
        with Load([shard], [node["resp"] for node in self.nodes()]) as load:
            time.sleep(0.5)
            begin = time.monotonic()
            for _ in range(TRANSFERS):
                moved = self.ask("shard", "transfer", 1)
                self.assertNotEqual(moved["from"], moved["to"])
                time.sleep(0.1)
            end = time.monotonic()
        times = sorted(t for writer in load.writers for t in writer.times if begin <= t <= end)
        gaps = sorted((b - a for a, b in zip(times, times[1:])), reverse=True)[:TRANSFERS]
        print(f"{TRANSFERS} transfers; longest gaps between acknowledged writes, ms:",
              [round(1000 * x) for x in gaps], "median", round(1000 * gaps[len(gaps) // 2]),
              flush=True)
        self.assertEqual([writer.refusals for writer in load.writers if writer.refusals], [])
        self.assertEqual(sum(writer.unknown for writer in load.writers), 0)
        self.assertEqual(load.lost(self.nodes()[0]["resp"]), [])
        self.fails(self.shell("shard", "transfer", 1, "n9"), 1, "no member called n9")
        self.fails(self.shell("shard", "transfer", 99), 1, "there is no shard 99")


if __name__ == "__main__":
    sys.exit(main())
