"""Nodes without work hardly wake up."""

import sys
import time
from pathlib import Path

from integration.lib import LocalClusterTest, environment, free_base_port, main, troupe

SETTLING = 10  # Seconds after which a new cluster has nothing left to do.
SECONDS = 10  # The period of the slowest work of an idle node.

# Nodes write their metrics once a minute, in the first seconds of it.
MINUTE = 60
QUIET = range(20, MINUTE - SECONDS)

# Stores flush each write once. With the default of 30 s, the flushes after the start and after
# the metrics would fall into the measurement.
FLUSH_AFTER = "1 s"


def wakeups(pid):
    """How often the threads of the process have slept so far, by thread."""
    result = {}
    for status in Path("/proc", str(pid), "task").glob("*/status"):
        lines = dict(line.split(":", 1) for line in status.read_text("utf-8").splitlines())
        result[status.parent.name, lines["Name"].strip()] = int(
            lines["voluntary_ctxt_switches"])
    return result


class IdleNodes(LocalClusterTest):
    def start(self, nodes):
        """A cluster of its own. Returns its processes."""
        self.directory, self.base = self.folder / f"cluster{nodes}", free_base_port()
        self.addCleanup(troupe, "down", "--dir", self.directory)
        self.first_up(nodes, env=environment(TROUPE_STORAGE_FLUSH_AFTER=FLUSH_AFTER))
        return self.pids()

    def test_one_node_and_three(self):
        """Timers and links are on the node's loop. So each tick and each Beat of a replica on a
        further data loop wakes that thread, and its answer may wake the node's loop again."""
        # Both clusters share the waiting. Wake-ups in a second: of a node, and of a data thread.
        limits = {**dict.fromkeys(self.start(1), (20, 10)),
                  **dict.fromkeys(self.start(3), (100, 100))}
        time.sleep(SETTLING)
        second = int(time.time()) % MINUTE
        if second not in QUIET:
            time.sleep((QUIET.start - second) % MINUTE)
        before = {pid: wakeups(pid) for pid in limits}
        begin = time.monotonic()
        time.sleep(SECONDS)
        for pid, old in before.items():
            seconds = time.monotonic() - begin
            rates = {thread: (count - old.get(thread, 0)) / seconds
                     for thread, count in wakeups(pid).items()}
            busy = {thread: rate for thread, rate in rates.items() if rate > 0}
            data_threads = sum(name == "troupe-data" for _, name in rates)
            wakeups_max, per_data_thread = limits[pid]
            self.assertLess(sum(rates.values()), wakeups_max + data_threads * per_data_thread, busy)


if __name__ == "__main__":
    sys.exit(main())
