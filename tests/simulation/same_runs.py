#!/usr/bin/env python3
"""Checks that two programs simulate the same runs, and prints the first difference.

    same_runs.py PROGRAM_A PROGRAM_B [--seeds A..B] [--seconds S]

A recorded seed tests its bug only while it gives the same run. So compare the programs of two
compilers, or those of two commits that should behave alike. Each seed runs with whole nodes and
with --cores-only. Exits with 1 if the runs differ, and with 2 if a program cannot simulate.
"""

import argparse
import itertools
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

MODES: tuple[list[str], ...] = ([], ["--cores-only"])
RUN_SECONDS_MAX = 600

# The only line of a report that depends on the speed of the machine.
SPEED = re.compile(r"\d+ simulated seconds in ")


class CannotSimulate(Exception):
    """A program gave no result to compare."""


def simulate(program: str, arguments: list[str], trace: Path) -> list[str]:
    """Writes the events of a run to `trace`. Returns its JSON, its counters and its verdict."""
    command = [program, "sim", *arguments, "--json", "--trace", str(trace)]
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace",
                              timeout=RUN_SECONDS_MAX, check=False)
    except (OSError, subprocess.TimeoutExpired) as why:
        raise CannotSimulate(str(why)) from why
    if not done.stdout.startswith("{") or not trace.exists() or trace.stat().st_size == 0:
        raise CannotSimulate(f"{' '.join(command)} gave no result or no trace:\n{done.stderr}")
    # The line that replays a failure names the program.
    report = [re.sub(r"\S+ sim --seed", "sim --seed", line)
              for line in done.stderr.splitlines() if not SPEED.match(line)]
    return [*done.stdout.splitlines(), *report, f"exit status {done.returncode}"]


def lines_of(trace: Path, result: list[str]) -> Iterator[str]:
    """The events come first, because the first one that differs is nearest to the cause."""
    with trace.open(encoding="utf-8", errors="backslashreplace") as events:
        yield from (event.rstrip("\n") for event in events)
    yield from result


def first_difference(programs: list[str], arguments: list[str]) -> str | None:
    with tempfile.TemporaryDirectory() as folder:
        traces = [Path(folder, name) for name in "ab"]
        runs = [lines_of(trace, simulate(program, arguments, trace))
                for program, trace in zip(programs, traces)]
        shared = "(nothing)"
        for number, (a, b) in enumerate(itertools.zip_longest(*runs, fillvalue="(the end)"), 1):
            if a != b:
                return (f"line {number} differs\n  after: {shared}\n"
                        f"  {programs[0]}: {a}\n  {programs[1]}: {b}")
            shared = a
    return None


def seed_range(text: str) -> range:
    found = re.fullmatch(r"(\d+)\.\.(\d+)", text)
    if not found or int(found[1]) > int(found[2]):
        raise argparse.ArgumentTypeError(f"'{text}' is not a range such as 1000..1002")
    return range(int(found[1]), int(found[2]) + 1)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs=2, metavar="PROGRAM")
    parser.add_argument("--seeds", type=seed_range, default="1000..1002", metavar="A..B",
                        help="runs to compare, A and B included [%(default)s]")
    parser.add_argument("--seconds", default="30", metavar="S",
                        help="virtual time with faults [%(default)s]")
    options = parser.parse_args()
    for mode, seed in itertools.product(MODES, options.seeds):
        arguments = ["--seed", str(seed), "--seconds", options.seconds, *mode]
        try:
            difference = first_difference(options.programs, arguments)
        except CannotSimulate as why:
            print(why, file=sys.stderr)
            return 2
        print(f"sim {' '.join(arguments)}: {difference or 'the same'}", flush=True)
        if difference:
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
