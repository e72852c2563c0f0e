#!/usr/bin/env python3
"""A few sources compile alone with g++: those changed most recently, and others in rotation.

    gcc_sources.py BUILD_DIR

The build uses clang, but the code must compile with g++ as well. `make gcc` builds all of it.
"""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from headers_alone import GCC, SECONDS_MAX
from tree import Tree, built_sources

from build_commands import commands_by_source, portable_flags
from proof import Passed
from sample import History, announce, choose

SOURCES_MAX = 8  # One takes 2 to 8 s.
SOURCES_ROTATING = 3


def check_all(tree: Tree, build: Path) -> bool:
    """Whether all compile."""
    sources = built_sources(tree, build)
    chosen = choose(History(["*.cpp"], tree.root), sources, lambda paths: paths, SOURCES_MAX,
                    SOURCES_ROTATING)
    announce("sources for g++", chosen, len(sources))
    commands = commands_by_source(build)
    passed = Passed(build / "passed" / "gcc")

    def compiles(source: str) -> bool:
        path = str(tree.root / source)
        command = [*GCC, *portable_flags(commands[path]), path]
        digest = tree.digest(source, *command)
        if digest not in passed:
            run = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False,
                                 timeout=SECONDS_MAX)
            if run.returncode != 0:
                print(f"{source} does not compile alone with g++:\n{run.stderr}", flush=True)
                return False
            passed.add(digest)
        return True

    with ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 1))) as pool:
        return all(list(pool.map(compiles, chosen)))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(0 if check_all(Tree(), Path(sys.argv[1]).resolve()) else 1)
