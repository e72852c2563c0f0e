#!/usr/bin/env python3
"""Builds and runs as many long tests as fit into a fixed time.

    long_tests.py BUILD_DIR [--jobs N] [--list]

Half of the time goes to the tests of the folders that have changed most recently, and half to a
rotation over all long tests. The time is counted from the seconds that the tests declare, not
by a clock, so the same turn (turn.py) chooses the same tests on each machine.
"""

import argparse
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from proof import ROOT
from sample import History, announce, rotated

# Work is counted in seconds of a quarter of a core, the unit of the tests' weights.
QUARTERS = 8
WORK_OF_CHANGES = 50 * QUARTERS
WORK_OF_ROTATION = 50 * QUARTERS

SECONDS_MAX = 3_600
PATTERNS = ("*.cpp", "*.hpp", "*.proto", "*.py", "*.ts", "*.tsx", "*.js", "*.java", "*.sh",
            "*CMakeLists.txt", "*.cmake", "docs/*.md")


@dataclass(frozen=True)
class LongTest:
    name: str
    work: int
    folders: frozenset[str]
    needs: frozenset[str]
    files: frozenset[str] = frozenset()  # The script that it runs.


def long_tests(build: Path) -> list[LongTest]:
    listing = subprocess.run(
        ["ctest", "--test-dir", str(build), "--show-only=json-v1", "-L", "^long$"],
        stdout=subprocess.PIPE, text=True, check=True, timeout=SECONDS_MAX).stdout
    result = []
    for test in json.loads(listing[listing.index("{"):])["tests"]:
        properties = {x["name"]: x["value"] for x in test["properties"]}
        labels: dict[str, set[str]] = {"folder": set(), "needs": set()}
        for kind, _, value in (x.partition(":") for x in properties["LABELS"]):
            labels.setdefault(kind, set()).add(value)
        weight = QUARTERS if properties.get("RUN_SERIAL") else properties.get("PROCESSORS", 1)
        result.append(LongTest(
            test["name"], weight * int(labels["seconds"].pop()), frozenset(labels["folder"]),
            frozenset(labels["needs"]),
            frozenset(os.path.relpath(x, ROOT) for x in test.get("command", [])
                      if x.endswith(".py"))))
    return sorted(result, key=lambda test: test.name)


def rounds(tests: Iterable[LongTest], work_max: int) -> list[list[LongTest]]:
    """Divides the tests into few rounds. A test with more than `work_max` has one for itself."""
    result: list[list[LongTest]] = []
    for test in sorted(tests, key=lambda test: -test.work):
        for others in result:
            if sum(x.work for x in others) + test.work <= work_max:
                others.append(test)
                break
        else:
            result.append([test])
    return result


def concerned(tests: Sequence[LongTest], paths: frozenset[str], turn: int) -> list[LongTest]:
    """The tests of changed files: changed scripts first, then the others in turn."""
    folders = {str(x) for path in paths for x in PurePosixPath(path.removeprefix("tests/")).parents}
    by_name = {test.name: test for test in tests
               if test.folders & folders and not test.files & paths}
    return [*(test for test in tests if test.files & paths),
            *(by_name[name] for name in rotated(list(by_name), turn))]


def choose(tests: Sequence[LongTest], history: History) -> dict[LongTest, str]:
    """The tests of this turn, each with the reason."""
    all_rounds = rounds(tests, WORK_OF_ROTATION)
    chosen = dict.fromkeys(all_rounds[history.turn % len(all_rounds)], "in rotation")
    free = WORK_OF_CHANGES
    for change in history.changes():
        for test in concerned(tests, change.paths, history.turn):
            if test not in chosen and test.work <= free:
                chosen[test] = f"its code {change.when}"
                free -= test.work
    return chosen


def run(tests: Iterable[LongTest], build: Path, jobs: int) -> bool:
    """Whether all pass."""
    needs = sorted({target for test in tests for target in test.needs})
    if subprocess.run(["cmake", "--build", str(build), "-j", str(jobs), "--target", *needs],
                      check=False, timeout=SECONDS_MAX).returncode != 0:
        return False
    names = "|".join(re.escape(test.name) for test in tests)
    return subprocess.run([ROOT / "tools" / "ctest.sh", str(build), "-R", f"^({names})$"],
                          env=os.environ | {"JOBS": str(jobs)}, check=False,
                          timeout=SECONDS_MAX).returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--list", action="store_true", help="only say which tests would run")
    options = parser.parse_args()
    if not (tests := long_tests(options.build)):
        parser.error(f"{options.build} has no long test; run 'make build' first")
    chosen = choose(tests, History(PATTERNS))
    announce("long tests", {test.name: why for test, why in chosen.items()}, len(tests))
    print(f"{len(rounds(tests, WORK_OF_ROTATION))} turns in a row run each long test", flush=True)
    return 0 if options.list or run(list(chosen), options.build, options.jobs) else 1


if __name__ == "__main__":
    sys.exit(main())
