"""Compares two sides in alternating rounds, and watches whether the machine is busy."""

import os
import resource
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Callable

ROUND_SECONDS = 2
BUSY = 0.05  # Share of the machine's CPU time that others may use before we warn.
HEAD = ("| what | per second | p50 us | CPU us | yardstick | per second | p50 us | CPU us "
        "| ratio | lowest to highest |\n|---|---:|---:|---:|---|---:|---:|---:|---:|---:|")


def tell(text):
    print(f"bench: {text}", file=sys.stderr, flush=True)


@dataclass
class Side:
    name: str
    run: Callable  # Takes a number of operations; returns their seconds and p50 in us.
    processes: list  # Their CPU time counts.
    clients: tuple = ()  # Other programs of the benchmark that run all the time: theirs does not.

    def measure(self, count):
        """Operations per second, p50 in us, and CPU time per operation in us."""
        before = cpu_seconds(self.processes)
        seconds, p50 = self.run(count)
        return count / seconds, p50, 1e6 * (cpu_seconds(self.processes) - before) / count


def cpu_seconds(processes):
    """What these have used so far, in user and kernel mode."""
    # The number of the clock that clock_getcpuclockid(3) returns.
    return sum(time.clock_gettime(~pid << 3 | 2)
               for process in processes for pid in process.pids())


def context_switches(process):
    """How often its threads have left a processor so far, willingly or not."""
    return sum(int(line.split()[1]) for pid in process.pids()
               for status in Path(f"/proc/{pid}/task").glob("*/status")
               for line in status.read_text(encoding="utf-8").splitlines()
               if "ctxt_switches" in line)


def machine_seconds():
    """CPU time of the whole machine so far, with what its host took away."""
    user, nice, system, _, _, irq, softirq, steal = map(
        int, Path("/proc/stat").read_text(encoding="utf-8").split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


class Others:
    """CPU time that other programs use, as a share of the machine's."""

    def __init__(self, *sides):
        self.known = [x for side in sides for x in (*side.processes, *side.clients)]
        self.since = time.monotonic()
        self.used = self.seconds()

    def seconds(self):
        own = (resource.getrusage(who) for who in
               (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        return (machine_seconds() - cpu_seconds(self.known)
                - sum(x.ru_utime + x.ru_stime for x in own))

    def share(self):
        available = (time.monotonic() - self.since) * os.cpu_count()
        return max(0, (self.seconds() - self.used) / available)


class Comparison:
    """The rows of one table."""

    def __init__(self, rounds):
        self.rounds = rounds
        self.rows = []
        self.notes = []  # Paragraphs below the table.
        self.busy = 0  # The highest share of others in any row.

    def count_for(self, side):
        """As many operations as fill a round. Warms up, too."""
        count = 1_000
        while True:
            seconds, _ = side.run(count)
            if seconds > ROUND_SECONDS / 4:
                return int(count * ROUND_SECONDS / seconds)
            count *= 4

    def add(self, what, ours, theirs):
        """Returns the CPU time of an operation of both sides, in each round."""
        tell(f"{what}, against {theirs.name}")
        sides = ours, theirs
        counts = [self.count_for(side) for side in sides]
        others = Others(ours, theirs)
        rounds = [[side.measure(count) for side, count in zip(sides, counts)]
                  for _ in range(self.rounds)]
        busy = others.share()
        if busy > BUSY:
            tell(f"the machine is busy: others used {busy:.0%} of its CPU time")
        self.busy = max(self.busy, busy)
        a, b = ("{:,.0f} | {:,.0f} | {:,.1f}".format(*map(median, zip(*taken)))
                for taken in zip(*rounds))
        ratios = [x[0] / y[0] for x, y in rounds]
        self.rows.append(f"| {what} | {a} | {theirs.name} | {b} | {median(ratios):.2f} "
                         f"| {min(ratios):.2f} to {max(ratios):.2f} |")
        return [(x[2], y[2]) for x, y in rounds]

    def table(self):
        return "\n\n".join(["\n".join([HEAD, *self.rows]), *self.notes])
