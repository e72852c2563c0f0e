"""Compares each row with the same row of an earlier build, in place of its peer.

A group of rows is a function that starts servers and passes sides to a table. It runs a second
time with the earlier build, in a thread that stops at each row and lends its side. Only one of
the two threads runs at a time.
"""

import contextlib
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from queue import SimpleQueue
from threading import Thread

from bars import Bar, Bars, Pair
from processes import fail

Group = Callable[[Path, Bars], None]
NODES = ("bin/troupe", "tests-bin/service_bench")
NO_WORSE = Bar(1.05)


class Unneeded(BaseException):
    """Ends the earlier build's group. Bars.attempt() lets it pass."""


class Lender(Bars):
    def __init__(self, like: Bars, group: Group, build: Path) -> None:
        super().__init__(like.rounds, like.seconds, like.word)
        self.goes_on: SimpleQueue[bool] = SimpleQueue()
        self.lent: SimpleQueue[list[Pair]] = SimpleQueue()
        self.has_ended = False
        self.thread = Thread(target=self.run, args=(group, build))
        self.thread.start()

    def run(self, group: Group, build: Path) -> None:
        with contextlib.suppress(Unneeded), self.attempt("the earlier build"):
            if self.goes_on.get():
                group(build, self)
        self.has_ended = True
        self.lent.put([])

    def measure(self, pairs: list[Pair]) -> None:
        self.lent.put(pairs)
        if not self.goes_on.get():
            raise Unneeded

    def next_pairs(self) -> list[Pair]:
        if self.has_ended:
            return []
        self.goes_on.put(True)
        return self.lent.get()

    def close(self) -> None:
        self.goes_on.put(False)
        self.thread.join()


class AgainstEarlier(Bars):
    def run(self, group: Group, build: Path, earlier: Path) -> None:
        with (with_nodes_of(earlier, build) as mixed,
              contextlib.closing(Lender(self, group, mixed)) as self.lender):
            group(build, self)
        self.notes.clear()  # They assume that the peers had load.

    def measure(self, pairs: list[Pair]) -> None:
        now, earlier = ({x.what: x.ours for x in y} for y in (pairs, self.lender.next_pairs()))
        if now.keys() != earlier.keys():
            fail("the earlier build has not reached this row")
        for what, ours in now.items():
            theirs = replace(earlier[what], name="the earlier build")
            super().measure([Pair(what, ours, theirs, NO_WORSE)])


def program_of(build: Path, name: str) -> Path:
    """The program `troupe` alone, or a folder of programs, may stand for a build directory."""
    if (in_folder := build / Path(name).name).is_file():
        return in_folder
    return build if build.is_file() and name == "bin/troupe" else build / name


@contextlib.contextmanager
def with_nodes_of(earlier: Path, build: Path) -> Iterator[Path]:
    """A build directory with the earlier nodes, and the clients and peers of `build`."""
    programs = [str(x.relative_to(build)) for x in build.glob("tests-bin/*")]
    with tempfile.TemporaryDirectory(prefix="troupe-bench-earlier-") as folder:
        for name in {*NODES, *programs, "yardsticks"}:
            link = Path(folder, name)
            link.parent.mkdir(exist_ok=True)
            link.symlink_to(program_of(earlier if name in NODES else build, name).resolve())
        yield Path(folder)
