#!/usr/bin/env python3
"""Compares for how long a shard takes no write after `kill -9` of its master, in two builds.

Each kill has a new cluster of three nodes with default settings. The builds take turns."""

import argparse
import math
import os
import signal
import sys
import time
from pathlib import Path
from statistics import mean, median, variance

from bars import judged
from earlier import NO_WORSE, program_of
from measure import tell
from processes import Cluster, fail

sys.path.append(str(Path(__file__).resolve().parents[1]))
from integration.lib import wait_until  # noqa: E402
from integration.lib.sharded_load import Load  # noqa: E402

NODES = (1, 2, 3)
WRITES_BEFORE = 500


def pause_after_kill(program: Path) -> float:
    """The mean for the shards of the node that leads most."""
    with Cluster(program, len(NODES)) as cluster:
        cluster.rebalance()
        shards = [x for x in cluster.shell(1, "shards") if x["slots"]]
        led = {x: [y["shard"] for y in shards if y["master"] == f"n{x}"] for x in NODES}
        victim = max(NODES, key=lambda x: len(led[x]))
        survivors = [f"127.0.0.1:{cluster.port + x - 1}" for x in NODES if x != victim]
        with Load(shards, survivors) as load:
            load.wait_for(WRITES_BEFORE)
            killed = time.monotonic()
            os.kill(cluster.pids()[victim - 1], signal.SIGKILL)
            # The first reply of each writer may still come from the old master.
            counts = [len(x.times) + 2 for x in load.writers]
            wait_until(lambda: all(len(x.times) > y for x, y in zip(load.writers, counts)),
                       "writes after the kill")
            end = time.monotonic()
        if lost := load.lost(survivors[0]):
            fail(f"{program} has lost {len(lost)} acknowledged writes")
        return mean(load.pause(x, killed, end) for x in led[victim])


def ratio_of(now: list[float], earlier: list[float]) -> str:
    """Elections wait for a random time, so the ratio needs its error."""
    ratio = mean(now) / mean(earlier)
    error = ratio * math.sqrt(sum(variance(x) / len(x) / mean(x) ** 2 for x in (now, earlier)))
    return (f"ratio of the means: {judged(f'{ratio:.2f}', round(ratio, 2) <= NO_WORSE.at_most)} "
            f"(at most {NO_WORSE.at_most}), with a standard error of {error:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--earlier", type=Path, metavar="BUILD", required=True,
                        help="a build, a folder of programs, or the program troupe")
    parser.add_argument("--rounds", type=int, default=20, help="kills for each build")
    options = parser.parse_args()
    if options.rounds < 2:
        parser.error("--rounds must be at least 2")
    programs = {"this build": program_of(options.build, "bin/troupe").resolve(),
                "the earlier build": program_of(options.earlier, "bin/troupe").resolve()}
    if missing := [x for x in programs.values() if not x.is_file()]:
        parser.error(f"{missing[0]} does not exist")
    pauses: dict[str, list[float]] = {x: [] for x in programs}
    for turn in range(options.rounds):
        for name in sorted(programs, reverse=turn % 2 == 1):
            pauses[name].append(1000 * pause_after_kill(programs[name]))
            tell(f"{name}: {pauses[name][-1]:,.0f} ms")
    print("| pause of writes, ms | mean | median | lowest to highest |\n|---|---:|---:|---:|")
    for name, x in pauses.items():
        print(f"| {name} | {mean(x):,.0f} | {median(x):,.0f} | {min(x):,.0f} to {max(x):,.0f} |")
    print(f"\n{ratio_of(*pauses.values())}")


if __name__ == "__main__":
    main()
