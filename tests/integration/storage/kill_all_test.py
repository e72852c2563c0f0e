"""All nodes are killed at once, under load. No acknowledged write is lost, and each node is
ready again within seconds.

CI does it twice, and allows for a busy machine. On a machine that does nothing else, use
`LONG=1 ../tests/integration/run kill_all_test` in the build directory."""

import os
import signal
import sys
import time
from pathlib import Path

from integration.lib import LONG, LocalClusterTest, main, troupe, wait_until
from integration.lib.sharded_load import Load

KILLS = 10 if LONG else 2
WRITES = 2_000  # Before each kill.
READY_WITHIN = 10 if LONG else 60  # Seconds.


def cpu_seconds(pid):
    """The processor time that a process has used."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class KillAllTest(LocalClusterTest):
    def shards(self):
        """The slots of each shard, as two nodes could tell them."""
        size = 16_384 // 4
        return [{"shard": i + 1, "slots": [{"first": i * size, "last": (i + 1) * size - 1}]}
                for i in range(4)]

    def phase(self, node):
        run = troupe("shell", "--connect", node["link"], "-c", "status")
        return run.returncode == 0 and "ready" in run.stdout

    def test_no_acknowledged_write_is_lost(self):
        self.first_up(3)
        addresses = [node["resp"] for node in self.nodes()]
        slowest = 0
        with Load(self.shards(), addresses) as load:
            for kill in range(1, KILLS + 1):
                wanted = load.count() + WRITES
                wait_until(lambda: load.count() >= wanted, "writes are acknowledged")
                pids = self.pids()
                for pid in pids:
                    os.kill(pid, signal.SIGKILL)
                begin = time.monotonic()
                self.succeeds(self.up("--timeout", f"{READY_WITHIN}s"))
                took = time.monotonic() - begin
                used = sum(cpu_seconds(pid) for pid in self.pids())
                slowest = max(slowest, took)
                self.assertLess(took, READY_WITHIN, "until all nodes were ready")
                self.assertTrue(all(self.phase(node) for node in self.nodes()))
                self.assertTrue(set(pids).isdisjoint(self.pids()))
                print(f"kill {kill}: all nodes ready after {took:.1f} s, with {used:.1f} s "
                      "of processor time", flush=True)
            wanted = load.count() + WRITES
            wait_until(lambda: load.count() >= wanted, "writes continue")
        for address in addresses:
            self.assertEqual(load.lost(address), [], address)
        print(f"{load.count()} writes acknowledged, {KILLS} kills; slowest start {slowest:.1f} s")


if __name__ == "__main__":
    sys.exit(main())
