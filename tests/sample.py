"""Chooses the few items of a long check that one run has time for.

What has changed most recently goes first, and the other places go to a rotation over all items.
The choice follows from the files, their history and the turn (turn.py), never from a clock. So a
fresh clone needs no record of earlier runs.
"""

import re
import subprocess
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import turn
from proof import ROOT, without_comments

COMMITS_MAX = 40  # Changes in older commits are not recent.
GIT_SECONDS_MAX = 120
NO_BLOB = "0" * 40

INCLUDE = re.compile(r"^[ \t]*#[ \t]*include\b.*$", re.MULTILINE)
MUTANT_LINE = re.compile(r"^(?:Run: |Check: |[+-]).*$", re.MULTILINE)
RAW_LINE = re.compile(r":\d+ \d+ (\w+) (\w+) \w+\0([^\0]+)\0")


def with_includes(path: str, text: str) -> str:
    """What a file says, without its comments and its layout."""
    if path.endswith(".mutant"):
        text = "\n".join(MUTANT_LINE.findall(text))
    elif path.endswith((".cpp", ".hpp")):
        text = without_comments(text)
    return "".join(text.split())


def without_includes(path: str, text: str) -> str:
    """The same without #include lines, which change whenever another file moves."""
    return with_includes(path, INCLUDE.sub("", text))


@dataclass(frozen=True)
class Change:
    """The files that one commit has changed, under the names that they have today."""

    when: str
    paths: frozenset[str]


class History:
    """The recent changes of the files that match `patterns`, newest first.

    A file has changed if its `essence` is not that of any file that the commit has replaced or
    removed. So a move is no change, however small the file is.
    """

    def __init__(self, patterns: Sequence[str], root: Path = ROOT,
                 essence: Callable[[str, str], str] = without_includes) -> None:
        self.root = root
        self.patterns = patterns
        self.essence = essence
        self.names_today: dict[str, str] = {}
        self.turn = turn.turn(root)
        self.work = Change("differs from main", frozenset())
        self.commits: list[Change] = []
        if (root / ".git").exists():  # An unpacked archive has only the rotation.
            base = turn.base(root)
            self.work = self.change(self.work.when, self.differences_from(base))
            log = self.git("rev-list", "--no-merges", "--topo-order", f"-{COMMITS_MAX}", base)
            self.commits = [self.change(f"changed in {commit[:8]}", self.differences_of(commit))
                            for commit in log.split()]

    def changes(self) -> list[Change]:
        return [self.work, *self.commits]

    def git(self, *words: str, given: bytes = b"") -> str:
        # Latin-1 keeps one character for each byte, which the sizes of blobs count.
        return subprocess.run(["git", *words], cwd=self.root, input=given, stdout=subprocess.PIPE,
                              check=True, timeout=GIT_SECONDS_MAX).stdout.decode("latin-1")

    def blobs(self, names: Sequence[str]) -> list[str | None]:
        wanted = [name for name in names if name != NO_BLOB]
        output = self.git("cat-file", "--batch", given="".join(f"{x}\n" for x in wanted).encode())
        texts = {}
        position = 0
        for name in wanted:
            start = output.index("\n", position) + 1
            end = start + int(output[position:start].split()[2])
            texts[name] = output[start:end]
            position = end + 1
        return [texts.get(name) for name in names]

    def differences_of(self, commit: str) -> list[tuple[str, str | None, str | None]]:
        """Each path with its old and its new text."""
        rows = RAW_LINE.findall(self.git("diff-tree", "-r", "-z", "--root", "--no-renames",
                                         commit, "--", *self.patterns))
        if not rows:
            return []
        olds, news, paths = zip(*rows)
        return list(zip(paths, self.blobs(olds), self.blobs(news)))

    def differences_from(self, base: str) -> list[tuple[str, str | None, str | None]]:
        """The same for the files as they are, whether or not git knows them."""
        rows = RAW_LINE.findall(self.git("diff-index", "-z", "--no-renames", base, "--",
                                         *self.patterns))
        added = self.git("ls-files", "-z", "--others", "--exclude-standard", "--", *self.patterns)
        olds = {path: NO_BLOB for path in added.split("\0") if path}
        olds.update((path, old) for old, _, path in rows)
        news = [(self.root / path).read_bytes().decode("latin-1")
                if (self.root / path).is_file() else None for path in olds]
        return list(zip(olds, self.blobs(list(olds.values())), news))

    def change(self, when: str, files: list[tuple[str, str | None, str | None]]) -> Change:
        """Call it for the newest change first: it follows the moves of files back in time."""
        olds = {path: self.essence(path, old) for path, old, _ in files if old is not None}
        origins = {essence: path for path, essence in olds.items()}
        changed = set()
        moved = {}
        for path, _, new in files:
            if new is None or (essence := self.essence(path, new)) == olds.get(path):
                continue
            today = self.names_today.get(path, path)
            if essence in origins:
                moved[origins[essence]] = today
            else:
                changed.add(today)
        self.names_today.update(moved)
        return Change(when, frozenset(changed))


def rotated(items: Sequence[str], start: int) -> list[str]:
    start %= max(len(items), 1)
    return [*items[start:], *items[:start]]


def recent(history: History, items_of: Callable[[frozenset[str]], Iterable[str]],
           count: int) -> dict[str, str]:
    """At most `count` items that `items_of` finds for changed files, each with the reason.

    The items of a change that has more than there are places take turns."""
    chosen: dict[str, str] = {}
    for change in history.changes():
        free = count - len(chosen)
        if free > 0 and change.paths:
            items = sorted(set(items_of(change.paths)) - set(chosen))
            chosen.update(dict.fromkeys(rotated(items, history.turn * free)[:free], change.when))
    return chosen


def choose(history: History, items: Sequence[str],
           items_of: Callable[[frozenset[str]], Iterable[str]], count: int,
           rotating: int = 0) -> dict[str, str]:
    """`count` of `items`, each with the reason. At least `rotating` come from the rotation, so
    len(items) / rotating commits in a row see every item."""
    known = set(items)
    chosen = recent(history, lambda paths: known.intersection(items_of(paths)), count - rotating)
    others = [item for item in rotated(sorted(known), history.turn * (rotating or count))
              if item not in chosen]
    return chosen | dict.fromkeys(others[:count - len(chosen)], "in rotation")


def announce(check: str, chosen: dict[str, str], total: int) -> None:
    print(f"{check}: {len(chosen)} of {total}")
    for item, why in chosen.items():
        print(f"  {item}: {why}")
    print(end="", flush=True)
