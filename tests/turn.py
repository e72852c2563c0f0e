#!/usr/bin/env python3
"""The number that chooses the samples of long checks and the seeds of generated input.

It is the number of commits on main up to where this checkout has left it. So it stays the same
while a branch grows or is amended, and each commit or merge on main begins the next turn.
TURN=N repeats another one.
"""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GIT_SECONDS_MAX = 120


def git(root: Path, *words: str) -> str:
    return subprocess.run(["git", *words], cwd=root, stdout=subprocess.PIPE, text=True, check=True,
                          timeout=GIT_SECONDS_MAX).stdout.strip()


def base(root: Path) -> str:
    """The last commit that this checkout shares with main; HEAD where there is no main."""
    for main in ("refs/remotes/origin/main", "refs/heads/main"):
        if git(root, "for-each-ref", main):
            return git(root, "merge-base", "HEAD", main)
    return "HEAD"


def number(name: str) -> int | None:
    """The value of an environment variable, if it is set."""
    if not (text := os.environ.get(name, "").strip()):
        return None
    if not (text.isascii() and text.isdigit()):
        sys.exit(f"{name} must be a whole number from 0 on, not '{text}'")
    return int(text)


def turn(root: Path = ROOT) -> int:
    if (given := number("TURN")) is not None:
        return given
    if not (root / ".git").exists():  # An unpacked archive.
        return 0
    if git(root, "rev-parse", "--is-shallow-repository") == "true":
        # Such a clone has the same count at each commit.
        return int(git(root, "rev-parse", "HEAD^{tree}")[:7], 16)
    return int(git(root, "rev-list", "--count", "--first-parent", base(root)))


def seed(name: str = "SEED") -> int:
    """The seed of a test: the variable `name`, or else the turn. Prints how to repeat it."""
    given = number(name)
    result = turn() if given is None else given
    print(f"{name}={result} repeats this run", flush=True)
    return result


if __name__ == "__main__":
    print(turn())
