"""Many shards elect their masters, although each node has only a quarter of a core.

LONG=1 uses 256 shards instead of 32."""

import contextlib
import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from integration.lib import (LONG, TROUPE, BareNodes, Connection, LocalClusterTest, RespError,
                             Workers, main, troupe, wait_until)
from integration.lib.sharded_load import tag_in

SHARDS = 256 if LONG else 32
SHARE = 0.25
PERIOD = 0.1  # As that of a cgroup's quota.
STEP = 0.005


def cpu_seconds_of(process):
    return time.clock_gettime(~process.pid << 3 | 2)  # As clock_getcpuclockid(3) names that clock.


def limit(process, stopping):
    """Stops the process when it has used its share of a period, until the debt is paid. Returns
    the share of a core that it has used. Unlike a cgroup, this needs no root."""
    begin = period_end = time.monotonic()
    allowed = first = cpu_seconds_of(process)
    try:
        while not stopping.wait(STEP):
            used = cpu_seconds_of(process)
            while time.monotonic() >= period_end:
                period_end += PERIOD
                allowed = min(allowed, used) + SHARE * PERIOD
            process.send_signal(signal.SIGSTOP if used >= allowed else signal.SIGCONT)
    finally:
        process.send_signal(signal.SIGCONT)
    return (cpu_seconds_of(process) - first) / (time.monotonic() - begin)


class ManyShardsTest(LocalClusterTest):
    def led_shards(self):
        """The shards of clients, if all shards have a master that runs."""
        run = troupe("shell", "--connect", self.cluster.link(min(self.cluster.processes)),
                     "--timeout", "30s", "--json", "-c", "shards")
        shards = json.loads(run.stdout) if run.returncode == 0 else []
        running = [f"n{x}" for x in self.cluster.processes]
        if sum(x["master"] in running for x in shards) == SHARDS + 1:
            return [x for x in shards if x["slots"]]
        time.sleep(1)  # The question costs the nodes some of their share.
        return None

    def write(self, shard):
        def is_acknowledged():
            with (contextlib.suppress(OSError, RespError),
                  Connection(self.cluster.resp(max(self.cluster.processes))) as client):
                return client.command("SET", tag_in(shard["slots"], "key"), 1)

        wait_until(is_acknowledged, f"a write to shard {shard['shard']}")

    def check_elections(self, when):
        begin = time.monotonic()
        with Workers(*(partial(limit, x) for x in self.cluster.processes.values())) as limits:
            shards = wait_until(self.led_shards, f"a master for each shard {when}")
            elected = time.monotonic()
            with ThreadPoolExecutor(8) as pool:
                list(pool.map(self.write, shards))
        shares = limits.results()
        print(f"{when}: {SHARDS} masters after {elected - begin:.1f} s, a write to each after "
              f"{time.monotonic() - begin:.1f} s, shares of a core:",
              *(f"{x:.2f}" for x in shares), flush=True)
        self.assertLess(max(shares), 1.5 * SHARE, "the limit is in effect")

    def start_all(self):
        for number in self.cluster.numbers:
            self.cluster.start(TROUPE, number)

    def test_each_shard_gets_a_master_and_takes_a_write(self):
        self.cluster = self.enterContext(BareNodes(self.folder, 3, SHARDS))
        self.start_all()
        self.check_elections("in a new cluster")
        self.cluster.kill(1, 2, 3)
        self.start_all()
        self.check_elections("after a kill of all nodes")


if __name__ == "__main__":
    main()
