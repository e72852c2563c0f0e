#!/usr/bin/env python3
"""Fails if the default commands of `troupe sim` and `mall sim` leave a mark unreached.

    marks.py BUILD_DIR [--jobs N]

The seeds are fixed, so the result is the same on each machine. They cost about ten CPU minutes."""

import argparse
import os
import re
import resource
import subprocess
import sys
from collections import Counter
from pathlib import Path

SEED_COUNTS = {"troupe": 440, "mall": 60}
SECONDS_MAX = 3 * 3600


def seeds_by_mark(program: Path, seed_count: int, jobs: int) -> dict[str, int]:
    run = subprocess.run(
        [str(program), "sim", "--seeds", f"1..{seed_count}", "--marks", "--jobs", str(jobs)],
        stdout=subprocess.PIPE, text=True, errors="replace", check=False, timeout=SECONDS_MAX)
    table = run.stdout.partition("SEEDS  RARE PATH\n")[2]
    if run.returncode != 0 or not table:
        sys.exit(f"{run.stdout}\n{program} sim has failed")
    return {name: int(count) for count, name in re.findall(r"(?m)^ *(\d+)  (\w+: .+)$", table)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    seeds: Counter[str] = Counter()
    for name, seed_count in SEED_COUNTS.items():
        seeds.update(seeds_by_mark(options.build / "bin" / name, seed_count, options.jobs))
    for mark, count in sorted(seeds.items(), key=lambda x: (-x[1], x[0])):
        print(f"{count:5}  {mark}")
    missed = sum(count == 0 for count in seeds.values())
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{len(seeds) - missed} of {len(seeds)} marks were reached, in "
          f"{(usage.ru_utime + usage.ru_stime) / 60:.1f} CPU minutes")
    return 1 if missed or not seeds else 0


if __name__ == "__main__":
    sys.exit(main())
