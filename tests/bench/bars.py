"""A table of CPU time per operation, troupe divided by a peer, with the limit of each ratio."""

from dataclasses import dataclass, field
from statistics import median
from typing import NamedTuple

from measure import Comparison, Others, Side, cpu_seconds, tell

HEAD = ("| work | CPU us | per second | peer | CPU us | per second | ratio | lowest to highest "
        "| at most | goal |\n|---|---:|---:|---|---:|---:|---:|---:|---:|---:|")


class Bar(NamedTuple):
    at_most: float
    goal: float


class Round(NamedTuple):
    cpu_us: float
    rate: float


def alternate(sides: list[Side], rounds: int) -> list[list[Round]]:
    """The rounds of each side. Work that a server does after its round, such as writing its
    files, counts too: until its next round, unless another side uses the same processes."""
    counts = [Comparison(rounds).count_for(side) for side in sides]
    result: list[list[Round]] = [[] for _ in sides]
    used = [cpu_seconds(side.processes) for side in sides]
    is_shared = sides[0].processes == sides[-1].processes
    for _ in range(rounds):
        for i, (side, count) in enumerate(zip(sides, counts)):
            before = cpu_seconds(side.processes) if is_shared else used[i]
            seconds, _ = side.run(count)
            used[i] = cpu_seconds(side.processes)
            result[i].append(Round(1e6 * (used[i] - before) / count, count / seconds))
    return result


def mean_cpu_us(rounds: list[Round]) -> float:
    """Not the median, which would leave out work that only some rounds have."""
    return sum(x.cpu_us for x in rounds) / len(rounds)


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
        text = f"{ratio:.2f}" if round(ratio, 2) <= bar.at_most else f"**{ratio:.2f}, missed**"
        self.rows.append(f"| {cells} | {text} | {min(of_rounds):.2f} to {max(of_rounds):.2f} "
                         f"| {bar.at_most} | {bar.goal} |")
        tell(self.rows[-1])

    def table(self) -> str:
        return "\n\n".join(["\n".join([HEAD, *self.rows]), *self.notes])
