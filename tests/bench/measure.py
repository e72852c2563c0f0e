"""Measures CPU time in alternating rounds, and watches whether the machine is busy."""

import contextlib
import os
import resource
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple, Protocol

ROUND_SECONDS = 1.5
COUNT_MIN = 250  # Some clients refuse fewer operations than connections.
KTHREADD = "2"
DISK_THREADS = ("kworker", "jbd2", "xfs", "btrfs")


def tell(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


class Running(Protocol):
    def pids(self) -> list[int]: ...


class Round(NamedTuple):
    cpu_us: float
    rate: float
    p50_us: float = 0  # If the client tells it.


@dataclass(eq=False)
class Side:
    name: str
    run: Callable[..., Any]  # Takes a number of operations; returns their seconds and p50 in us.
    processes: Sequence[Running]  # Their CPU time counts.
    clients: Sequence[Running] = ()  # Other programs that run all the time: theirs does not.
    remark: str = ""  # For its row.
    has_disk: bool = True  # False for a proxy, since the writes are those of its servers.
    prepare: Callable[[], None] | None = None  # Runs when the servers of all sides are ready.

    def warm_up(self, seconds: float) -> None:
        """Finds the count that fills a round. Ends with a round, whose late work the next gets."""
        count = COUNT_MIN
        self.run(count)  # It may wait for a replica or a link, and so says nothing of the rate.
        # Short runs mislead: with a cluster, redis-benchmark takes 250 ms for any small count.
        while (took := self.run(count)[0]) < seconds / 3:
            count *= 4 if took < seconds / 5 else 2
        count = max(COUNT_MIN, int(count * seconds / took))
        self.count = max(COUNT_MIN, int(count * seconds / self.run(count)[0]))
        self.used = seconds_with_children(self.processes)

    def take_round(self, is_shared: bool) -> Round:
        """Work that a server does after a round, such as writing its files, counts for its next
        round, unless another side uses the same processes."""
        before = seconds_with_children(self.processes) if is_shared else self.used
        kernel = disk_threads()
        seconds, p50 = self.run(self.count)
        self.used = seconds_with_children(self.processes)
        cpu = self.used - before + (disk_seconds_since(kernel) if self.has_disk else 0)
        return Round(1e6 * cpu / self.count, self.count / seconds, p50)


class TimedSide(Side):
    """Its `run` takes seconds and returns a Round. For clients that take no count, and for work
    of which only a part counts."""

    def warm_up(self, seconds: float) -> None:
        self.seconds = seconds
        self.run(seconds / 2)

    def take_round(self, is_shared: bool) -> Round:
        return self.run(self.seconds)


def alternate(sides: Sequence[Side], rounds: int, seconds: float) -> dict[Side, list[Round]]:
    processes = [x for side in sides for x in side.processes]
    # A new node prepares its log files, and a used one may still merge those of the last load.
    becomes_idle(processes, seconds / 6, tries=20, share=0.15)
    for side in sides:
        if side.prepare:
            side.prepare()
        side.warm_up(seconds)
    result: dict[Side, list[Round]] = {side: [] for side in sides}
    for side in list(sides) * rounds:
        result[side].append(side.take_round(any(processes.count(x) > 1 for x in side.processes)))
    return result


def mean_cpu_us(rounds: list[Round]) -> float:
    """Not the median, which would leave out work that only some rounds have."""
    return sum(x.cpu_us for x in rounds) / len(rounds)


def becomes_idle(processes: Sequence[Running], seconds: float, tries: int, share: float) -> bool:
    """Waits until they have used less than this share of a core for these seconds."""
    for _ in range(tries):
        before = seconds_with_children(processes)
        time.sleep(seconds)
        if seconds_with_children(processes) - before < share * seconds:
            return True
    return False


def pids_of(processes: Iterable[Running]) -> set[int]:
    return {pid for process in processes for pid in process.pids()}


def cpu_seconds(processes: Iterable[Running]) -> float:
    """What these have used so far, in user and kernel mode."""
    # The number of the clock that clock_getcpuclockid(3) returns.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids_of(processes))


def seconds_with_children(processes: Sequence[Running]) -> float:
    """Redis and Valkey rewrite their logs in children, which may outlast a row."""
    pids = pids_of(processes)
    ticks = sum(ticks_of_children(pid, pids) for pid in pids)
    return cpu_seconds(processes) + ticks / os.sysconf("SC_CLK_TCK")


def ticks_of(pid: int) -> tuple[int, int]:
    """Its own, and those of its children that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:13])), sum(map(int, fields[13:15]))


def ticks_of_children(pid: int, counted: set[int]) -> int:
    while True:  # Until none ends meanwhile.
        ended = ticks_of(pid)[1]
        children = set(map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split()))
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            running = sum(sum(ticks_of(x)) for x in children - counted)
            if ticks_of(pid)[1] == ended:
                return ended + running


def disk_threads() -> dict[str, float]:
    """The CPU time of each thread of the kernel that does a part of the writes to a disk."""
    result = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # It has ended.
            name, rest = (process / "stat").read_text().rsplit(")", 1)
            if rest.split()[1] == KTHREADD and any(x in name for x in DISK_THREADS):
                result[process.name] = int((process / "schedstat").read_text().split()[0]) / 1e9
    return result


def disk_seconds_since(before: dict[str, float]) -> float:
    return sum(x - before.get(pid, 0) for pid, x in disk_threads().items())


def context_switches(process: Running) -> int:
    """How often its threads have left a processor so far, willingly or not."""
    return sum(int(line.split()[1]) for pid in process.pids()
               for status in Path(f"/proc/{pid}/task").glob("*/status")
               for line in status.read_text(encoding="utf-8").splitlines()
               if "ctxt_switches" in line)


def machine_seconds() -> float:
    """CPU time of the whole machine so far, with what its host took away."""
    user, nice, system, _, _, irq, softirq, steal = map(
        int, Path("/proc/stat").read_text(encoding="utf-8").split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


class Others:
    """CPU time that other programs than the known ones use, as a share of the machine's."""

    def __init__(self, *known: Running) -> None:
        self.known = known
        self.since, self.used, self.kernel = time.monotonic(), self.seconds(), disk_threads()

    def seconds(self) -> float:
        own = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        return (machine_seconds() - seconds_with_children(self.known)
                - sum(x.ru_utime + x.ru_stime for x in own))

    def share(self) -> float:
        available = (time.monotonic() - self.since) * (os.cpu_count() or 1)
        return max(0, (self.seconds() - self.used - disk_seconds_since(self.kernel)) / available)
