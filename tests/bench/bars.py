"""The table of CPU time per operation, troupe divided by a peer, with the limit of each ratio."""

import contextlib
import traceback
from collections.abc import Iterator
from dataclasses import dataclass, field
from statistics import median
from typing import NamedTuple

from measure import ROUND_SECONDS, Others, Round, Side, alternate, mean_cpu_us, tell
from yardsticks import Missing

HEAD = ("| work | CPU us | peer | CPU us | ratio | lowest to highest | at most | goal |\n"
        "|---|---:|---|---:|---:|---:|---:|---:|")
RATES_HEAD = ("| work | per second | p50 us | peer | per second | p50 us |\n"
              "|---|---:|---:|---|---:|---:|")


class Bar(NamedTuple):
    at_most: float
    goal: float | None = None


class Pair(NamedTuple):
    what: str
    ours: Side
    theirs: Side  # Without processes, the pair has only rates.
    bar: Bar | None = None


def judged(figure: str, holds: bool) -> str:
    return figure if holds else f"**{figure}, missed**"


def verdict(ratio: float, of_rounds: list[float], bar: Bar | None) -> str:
    """The last four cells of a row."""
    at_most, goal = bar or (None, None)
    return (f"{judged(f'{ratio:.2f}', at_most is None or round(ratio, 2) <= at_most)} "
            f"| {min(of_rounds):.2f} to {max(of_rounds):.2f} | {at_most or ''} | {goal or ''}")


def rate_cells(rounds: list[Round]) -> str:
    _, rate, p50 = map(median, zip(*rounds))
    return f"{rate:,.0f} | {f'{p50:,.0f}' if p50 else ''}"


@dataclass
class Bars:
    rounds: int
    seconds: float = ROUND_SECONDS
    word: str = ""  # Only rows with this in their names are measured; `|` separates several.
    rows: list[str] = field(default_factory=list)
    rates: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)  # Paragraphs below the rates.
    gaps: list[str] = field(default_factory=list)  # Paragraphs that say what is not measured.
    has_failed: bool = False
    busy: float = 0  # The highest share of other programs in any row.

    def wants(self, what: str) -> bool:
        return any(x in what for x in self.word.split("|"))

    def compare(self, what: str, ours: Side, theirs: Side, bar: Bar | None = None) -> None:
        self.compare_all(Pair(what, ours, theirs, bar))

    def compare_all(self, *pairs: Pair) -> None:
        """All sides take turns, so a side of several pairs is measured once."""
        if chosen := [x for x in pairs if self.wants(x.what)]:
            with self.attempt("; ".join(dict.fromkeys(x.what for x in chosen))):
                self.measure(chosen)

    def measure(self, pairs: list[Pair]) -> None:
        sides = list(dict.fromkeys(side for x in pairs for side in (x.ours, x.theirs)))
        self.add(pairs, self.take(sides))

    def take(self, sides: list[Side]) -> dict[Side, list[Round]]:
        others = Others(*(x for side in sides for x in (*side.processes, *side.clients)))
        taken = alternate(sides, self.rounds, self.seconds)
        busy = others.share()
        self.busy = max(self.busy, busy)
        tell(f"others used {busy:.0%} in the next rows")
        return taken

    def add(self, pairs: list[Pair], taken: dict[Side, list[Round]]) -> None:
        for what, ours, theirs, bar in pairs:
            a, b = taken[ours], taken[theirs]
            self.rates.append(f"| {what} | {rate_cells(a)} | {theirs.name} | {rate_cells(b)} |")
            if theirs.processes:
                own, other = mean_cpu_us(a), mean_cpu_us(b)
                cells = verdict(own / other, [x.cpu_us / y.cpu_us for x, y in zip(a, b)], bar)
                self.rows.append(f"| {what}{ours.remark} | {own:,.2f} "
                                 f"| {theirs.name}{theirs.remark} | {other:,.2f} | {cells} |")
                tell(self.rows[-1])

    @contextlib.contextmanager
    def attempt(self, what: str) -> Iterator[None]:
        """Notes a failure, so that the run goes on."""
        try:
            yield
        except Missing as why:
            self.gaps.append(f"**Not measured: {what}**, because {why}.")
            tell(self.gaps[-1])
        except (Exception, SystemExit):
            traceback.print_exc()
            self.has_failed = True
            self.gaps.append(f"**Failed: {what}.**")
            tell(self.gaps[-1])

    def table(self) -> str:
        return "\n\n".join(["\n".join([HEAD, *self.rows]), *self.gaps])

    def rates_table(self) -> str:
        return "\n\n".join(["\n".join([RATES_HEAD, *self.rates]), *self.notes])
