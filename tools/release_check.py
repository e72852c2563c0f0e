#!/usr/bin/env python3
"""Runs the checks that are due before a release, and says at which commit each last passed.

Each pass is written to tests/release_checks.txt at once. A check is skipped if no other file has
changed since, so a run resumes where the last one was interrupted. Commit that file, and other
machines know the passes, too.
"""

import argparse
import datetime
import os
import re
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

RECORD = "tests/release_checks.txt"
HEADING = "# `make release-check` writes: check, commit of its last pass, day, duration.\n"
GIT_SECONDS_MAX = 120
CHECK_SECONDS_MAX = 8 * 3600

CTEST = "make everything && tools/ctest.sh build"
PARTS = 4  # Mutants and long forms take hours, which an interruption shall not cost again.

CHECKS = {
    "test": "make test",
    "long-tests": f"{CTEST} -L '^long$'",
    **{target: f"make {target}" for target in (
        "test-upgrade", "test-mysql", "test-packages", "asan", "tsan", "gcc", "tidy", "model",
        "sim", "marks", "chaos", "sick", "fuzz", "soak", "test-builds")},
    **{f"mutants-{part}": f"make mutants PART={part}/{PARTS}" for part in range(1, PARTS + 1)},
    "test-debian13": "make test-debian13",
    "newest-sdks": "make everything && cd build && "
                   "{ /usr/bin/python3 -B ../tests/packages/newest_python_test.py; python=$?; "
                   "/usr/bin/python3 -B ../tests/packages/newest_npm_test.py && exit $python; }",
    "test-arm64": "make test-arm64",
    "drill": "make drill RUNS=10",
    **{f"long-forms-{part}": f"{CTEST} -L '^full$' -LE '^rebuild$' -I {part},,{PARTS}"
       for part in range(1, PARTS + 1)},
}

# These variables would let a smaller check, or that of another program, count as a pass.
NARROWING = ("MAKEFLAGS", "FEATURE", "SEEDS", "MINUTES", "FUZZER", "FUZZ_SECONDS", "STOCK_CHECK",
             "MYSQL_VERSION", "BACKUP_MEGABYTES", "TROUPE_PROGRAM", "TROUPE_TEST_PROGRAMS",
             "SDK_PYTHON", "SDK_NPM_PACKAGES")


class Refusal(Exception):
    """Its text names the cause and the remedy."""


@dataclass(frozen=True)
class Pass:
    commit: str
    when: str


class Checkout:
    def __init__(self, root: Path) -> None:
        if not (root / ".git").exists():
            raise Refusal(f"passes are recorded by commit, but {root} is no checkout of git")
        self.root = root

    def git(self, *words: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["git", *words], cwd=self.root, capture_output=True, text=True,
                              check=check, timeout=GIT_SECONDS_MAX)

    def head(self) -> str:
        return self.git("rev-parse", "--short=12", "HEAD").stdout.strip()

    def uncommitted(self) -> str:
        return self.git("status", "--porcelain", "--untracked-files=normal", "--",
                        f":!{RECORD}").stdout

    def equals(self, commit: str) -> bool:
        """Whether the files, except the record, are those of `commit`. False if it is unknown."""
        return not self.uncommitted() and self.git(
            "diff", "--quiet", commit, "HEAD", "--", f":!{RECORD}", check=False).returncode == 0

    def passes(self) -> dict[str, Pass]:
        path = self.root / RECORD
        text = path.read_text(encoding="utf-8-sig", errors="replace") if path.exists() else ""
        result = {}
        for number, line in enumerate(map(str.strip, text.splitlines()), 1):
            if found := re.fullmatch(r"([\w-]+)\s+([0-9a-f]{7,})\s+(.+)", line):
                result[found[1]] = Pass(found[2], found[3])
            elif line and not line.startswith("#"):
                raise Refusal(f"{RECORD}:{number}: expected a check, a commit and a day; "
                              "correct or delete that line")
        return result

    def record(self, name: str, passed: Pass) -> None:
        passes = self.passes() | {name: passed}
        unfinished = self.root / f"{RECORD}.new"
        unfinished.write_text(HEADING + "".join(
            f"{check:14} {x.commit} {x.when}\n" for check, x in sorted(passes.items())))
        unfinished.replace(self.root / RECORD)

    def is_due(self, name: str) -> bool:
        passed = self.passes().get(name)
        return passed is None or not self.equals(passed.commit)


def run_check(checkout: Checkout, name: str, command: str) -> bool:
    """Returns whether it has passed."""
    if changes := checkout.uncommitted():
        raise Refusal(f"passes are recorded by commit, so commit these changes first:\n{changes}")
    commit, begin = checkout.head(), time.monotonic()
    print(f"== {name}: {command}", flush=True)
    variables = {key: value for key, value in os.environ.items() if key not in NARROWING}
    variables["CI"] = "true"  # A test that skips itself fails.
    check = subprocess.Popen(["bash", "-c", command], cwd=checkout.root, env=variables)
    try:
        if check.wait(CHECK_SECONDS_MAX) != 0:
            return False
    except subprocess.TimeoutExpired:
        check.terminate()  # make passes this on to its commands.
        print(f"{name} has not ended within {CHECK_SECONDS_MAX} s", flush=True)
        return False
    if not checkout.equals(commit):
        raise Refusal(f"the checkout has changed while {name} ran, so its pass does not count")
    minutes = (time.monotonic() - begin) / 60
    checkout.record(name, Pass(commit, f"{datetime.date.today()} {minutes:.0f} min"))
    return True


def print_status(checkout: Checkout, names: Sequence[str], failed: Sequence[str]) -> None:
    passes = checkout.passes()
    print(f"{'CHECK':14} {'STATE':7} LAST PASS")
    for name in names:
        state = "FAILED" if name in failed else "due" if checkout.is_due(name) else "passed"
        last = f"{x.commit} {x.when}" if (x := passes.get(name)) else "none is recorded"
        print(f"{name:14} {state:7} {last}", flush=True)


def run(checkout: Checkout, checks: Mapping[str, str], wanted: Sequence[str]) -> bool:
    """Runs the due ones of `wanted`, also after a failure. Returns whether all have passed."""
    if unknown := [name for name in wanted if name not in checks]:
        raise Refusal(f"unknown check {', '.join(unknown)}; there are {', '.join(checks)}")
    failed = []
    try:
        for name in wanted:
            if checkout.is_due(name) and not run_check(checkout, name, checks[name]):
                failed.append(name)
    finally:
        print_status(checkout, list(checks), failed)
    return not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("checks", metavar="CHECK", nargs="*", help="all by default")
    parser.add_argument("--status", action="store_true", help="run nothing")
    options = parser.parse_args()
    wanted = [] if options.status else options.checks or list(CHECKS)
    return 0 if run(Checkout(Path(__file__).resolve().parent.parent), CHECKS, wanted) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Refusal as refusal:
        sys.exit(f"release-check: {refusal}")
    except KeyboardInterrupt:
        sys.exit("release-check: interrupted; the same command resumes with this check")
