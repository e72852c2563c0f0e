"""How soon real nodes know that one of them stands still, for the table `membership`."""

import os
import signal
import time
from pathlib import Path
from statistics import median

from bars import judged
from processes import Cluster, fail

PATIENCE = 60
SECONDS_MAX = 3


def seconds_until(cluster: Cluster, state: str) -> float:
    """Until the first two nodes show the third one in this state."""
    began = time.monotonic()
    for node in 1, 2:
        while not any(x["name"] == "n3" and x["state"] == state
                      for x in cluster.shell(node, "members")):
            if time.monotonic() > began + PATIENCE:
                fail(f"n3 is not {state} for n{node} after {PATIENCE} s")
            time.sleep(0.02)
    return time.monotonic() - began


def bench_stopped_node(build: Path, rounds: int) -> str:
    times = []
    with Cluster(build / "bin" / "troupe", 3) as cluster:
        victim = cluster.pids()[-1]
        for _ in range(rounds):
            time.sleep(10)  # Nodes that have missed answers are more patient for a while.
            os.kill(victim, signal.SIGSTOP)
            try:
                times.append(seconds_until(cluster, "dead"))
            finally:
                os.kill(victim, signal.SIGCONT)
            seconds_until(cluster, "alive")
    longest = judged(f"{max(times):.1f} s", max(times) <= SECONDS_MAX)
    return (f"Of three real nodes, one that was stopped with SIGSTOP was dead for both others "
            f"after {median(times):.1f} s; the longest of {rounds} rounds took {longest} "
            f"(at most {SECONDS_MAX} s).")
