#!/usr/bin/env python3
"""Builds and runs about 20 minutes of long tests.

    long_tests.py BUILD_DIR [--jobs N] [--list] [--with-quick]

The tests of the folders that have changed most recently get the time first, and a rotation over
all long tests gets the rest. A quarter of that rotation always runs, so four runs reach each test.
The time is counted from the seconds that the tests declare, not by a clock.

The rotation begins with the tests that have failed on this machine, and then those whose last pass
is oldest. On a new machine, or with TURN=N, the turn (turn.py) says where it begins.
"""

import argparse
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from xml.etree import ElementTree

from proof import ROOT
from sample import History, announce
from turn import number

# Work is counted in seconds of a quarter of a core, the unit of the tests' weights.
QUARTERS = 8
# On a 2.0 GHz Xeon with both cores busy, the tests take a quarter longer than they declare. That,
# the last test, and linking the programs fill the 20 minutes.
WORK_OF_RUN = 14 * 60 * QUARTERS
RUNS_OF_ROTATION = 4
WEIGHT_IN_BACKGROUND = 4  # Such a test needs a whole core; its weight counts what others lose.

SECONDS_MAX = 3_600
PATTERNS = ("*.cpp", "*.hpp", "*.proto", "*.py", "*.ts", "*.tsx", "*.js", "*.java", "*.sh",
            "*CMakeLists.txt", "*.cmake", "docs/*.md", "tests/chaos/*.toml")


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
        if "RESOURCE_GROUPS" in properties:
            weight = max(weight, WEIGHT_IN_BACKGROUND)
        result.append(LongTest(
            test["name"], weight * int(labels["seconds"].pop()), frozenset(labels["folder"]),
            frozenset(labels["needs"]),
            frozenset(os.path.relpath(x, ROOT) for x in test.get("command", [])
                      if x.endswith(".py"))))
    return sorted(result, key=lambda test: test.name)


class Passes:
    """The number of the run in which each test last passed, or -1 if it has failed since.

    All checkouts of a user share it."""

    def __init__(self) -> None:
        cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
        self.path = Path(cache, "troupe", "long-tests.txt")

    def read(self) -> dict[str, int]:
        text = self.path.read_text(errors="replace") if self.path.exists() else ""
        return {name: int(run) for run, name in re.findall(r"(?m)^(-?[0-9]+) (.+)$", text)}

    def add_run(self, tests: Iterable[LongTest], failed: Iterable[str] = ()) -> None:
        known = self.read()
        known |= dict.fromkeys((x.name for x in tests), max([0, *known.values()]) + 1)
        known |= dict.fromkeys(failed, -1)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text("".join(f"{run} {name}\n" for name, run in known.items()))


def work_of(tests: Iterable[LongTest]) -> int:
    return sum(test.work for test in tests)


def rotation(tests: Sequence[LongTest], turn: int, passes: Mapping[str, int]) -> list[LongTest]:
    """All tests, the most overdue first. Each turn begins a quarter of the work further on."""
    total = work_of(tests)
    first = turn * total / RUNS_OF_ROTATION
    places = {test: (work_of(tests[:i]) - first) % total for i, test in enumerate(tests)}
    return sorted(tests, key=lambda test: (passes.get(test.name, 0), places[test]))


def concerned(tests: Sequence[LongTest], paths: frozenset[str]) -> list[LongTest]:
    """The changed scripts, and then the tests of the changed folders."""
    folders = {str(x) for path in paths for x in PurePosixPath(path.removeprefix("tests/")).parents}
    return [*(test for test in tests if test.files & paths),
            *(test for test in tests if test.folders & folders)]


def choose(tests: Sequence[LongTest], history: History,
           passes: Mapping[str, int]) -> dict[LongTest, str]:
    """The tests of this run, each with the reason."""
    chosen: dict[LongTest, str] = {}

    def take(candidates: Iterable[LongTest], why: str, work: float) -> None:
        for test in candidates:
            if work_of(chosen) < work:  # The last one may exceed it, so none is too long.
                chosen.setdefault(test, why)

    in_turn = rotation(tests, history.turn, passes)
    take(in_turn, "in rotation", work_of(tests) / RUNS_OF_ROTATION)
    for change in history.changes():
        take(concerned(in_turn, change.paths), f"its code {change.when}", WORK_OF_RUN)
    take(in_turn, "in rotation", WORK_OF_RUN)
    return chosen


def pattern_of(tests: Iterable[LongTest]) -> str:
    return f"^({'|'.join(re.escape(test.name) for test in tests)})$"


def run(tests: Sequence[LongTest], build: Path, jobs: int, with_quick: bool = False) -> bool:
    """Whether all pass. The quick tests must be built already."""
    needs = sorted({target for test in tests for target in test.needs})
    if subprocess.run(["cmake", "--build", str(build), "-j", str(jobs), "--target", *needs],
                      check=False, timeout=SECONDS_MAX).returncode != 0:
        return False
    flags = ["-R", pattern_of(tests)]
    environment = os.environ | {"JOBS": str(jobs)}
    if with_quick:
        environment["TROUPE_WHOLE_SUITES"] = "yes"  # cmake/test_cases.cmake.in
        flags = ["-LE", "^full$", "-E", pattern_of(x for x in long_tests(build) if x not in tests)]
    return subprocess.run([ROOT / "tools" / "ctest.sh", str(build), *flags],
                          env=environment, check=False,
                          timeout=SECONDS_MAX * (2 if with_quick else 1)).returncode == 0


def failures(build: Path) -> list[str]:
    """The names of the tests that have failed in the last run of ctest.sh."""
    if not (report := build / "tests.xml").exists():
        return []
    return [case.attrib["name"] for case in ElementTree.parse(report).iter("testcase")
            if case.get("status") != "run"]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--list", action="store_true", help="only say which tests would run")
    parser.add_argument("--with-quick", action="store_true", help="run the quick tests among them")
    options = parser.parse_args()
    if not (tests := long_tests(options.build)):
        parser.error(f"{options.build} has no long test; run 'make build' first")
    passes = Passes()
    chosen = choose(tests, History(PATTERNS), passes.read() if number("TURN") is None else {})
    announce("long tests", {test.name: why for test, why in chosen.items()}, len(tests))
    print(f"they declare {work_of(chosen) / QUARTERS / 60:.0f} of "
          f"{work_of(tests) / QUARTERS / 60:.0f} minutes on two cores", flush=True)
    if options.list:
        return 0
    if not run(list(chosen), options.build, options.jobs, options.with_quick):
        passes.add_run([], {test.name for test in chosen}.intersection(failures(options.build)))
        return 1
    passes.add_run(chosen)
    return 0


if __name__ == "__main__":
    sys.exit(main())
