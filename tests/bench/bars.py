"""A table of CPU time per operation, troupe divided by a peer, with the limit of each ratio."""

import contextlib
import os
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from typing import NamedTuple

from measure import Comparison, Others, Side, cpu_seconds, tell

KTHREADD = "2"
DISK_THREADS = ("kworker", "jbd2", "xfs", "btrfs")
HEAD = ("| work | CPU us | per second | peer | CPU us | per second | ratio | lowest to highest "
        "| at most | goal |\n|---|---:|---:|---|---:|---:|---:|---:|---:|---:|")


class Bar(NamedTuple):
    at_most: float
    goal: float


class Round(NamedTuple):
    cpu_us: float
    rate: float


def kernel_threads() -> dict[str, float]:
    """The CPU time of each thread of the kernel. They do a part of each write to a disk."""
    result = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # It has ended.
            name, rest = (process / "stat").read_text().rsplit(")", 1)
            if rest.split()[1] == KTHREADD and any(x in name for x in DISK_THREADS):
                result[process.name] = int((process / "schedstat").read_text().split()[0]) / 1e9
    return result


def seconds_of(side: Side) -> float:
    """With the children that have ended, in which Redis and Valkey rewrite their logs."""
    ticks = sum(int(x) for process in side.processes for pid in process.pids()
                for x in Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[13:15])
    return cpu_seconds(side.processes) + ticks / os.sysconf("SC_CLK_TCK")


def alternate(sides: list[Side], rounds: int) -> list[list[Round]]:
    """The rounds of each side. Work that a server does after its round, such as writing its
    files, counts for its next round, unless another side uses the same processes."""
    counts = [Comparison(rounds).count_for(side) for side in sides]
    result: list[list[Round]] = [[] for _ in sides]
    is_shared = sides[0].processes == sides[-1].processes
    used = []
    for side, count in zip(sides, counts):
        side.run(count)  # So the first round, too, inherits from one.
        used.append(seconds_of(side))
    for _ in range(rounds):
        for i, (side, count) in enumerate(zip(sides, counts)):
            before = seconds_of(side) if is_shared else used[i]
            kernel = kernel_threads()
            seconds, _ = side.run(count)
            used[i] = seconds_of(side)
            in_kernel = sum(x - kernel.get(pid, 0) for pid, x in kernel_threads().items())
            result[i].append(Round(1e6 * (used[i] - before + in_kernel) / count, count / seconds))
    return result


def mean_cpu_us(rounds: list[Round]) -> float:
    """Not the median, which would leave out work that only some rounds have."""
    return sum(x.cpu_us for x in rounds) / len(rounds)


def judged(figure: str, holds: bool) -> str:
    return figure if holds else f"**{figure}, missed**"


@dataclass
class Bars:
    rounds: int
    rows: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)  # Paragraphs below the table.
    busy: float = 0  # The highest share of other programs in any row.

    def compare(self, what: str, ours: Side, theirs: Side, bar: Bar) -> None:
        tell(f"{what}, against {theirs.name}")
        others = Others(ours, theirs)
        a, b = alternate([ours, theirs], self.rounds)
        self.busy = max(self.busy, others.share())
        own, other = (f"{mean_cpu_us(x):,.2f} | {median(y.rate for y in x):,.0f}" for x in (a, b))
        self.add(f"{what} | {own} | {theirs.name} | {other}", mean_cpu_us(a) / mean_cpu_us(b),
                 [x.cpu_us / y.cpu_us for x, y in zip(a, b)], bar)

    def add(self, cells: str, ratio: float, of_rounds: list[float], bar: Bar) -> None:
        text = judged(f"{ratio:.2f}", round(ratio, 2) <= bar.at_most)
        self.rows.append(f"| {cells} | {text} | {min(of_rounds):.2f} to {max(of_rounds):.2f} "
                         f"| {bar.at_most} | {bar.goal} |")
        tell(self.rows[-1])

    def table(self) -> str:
        return "\n\n".join(["\n".join([HEAD, *self.rows]), *self.notes])
