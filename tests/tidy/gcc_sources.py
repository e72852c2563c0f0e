#!/usr/bin/env python3
"""A few sources compile alone with g++: those changed most recently, and others in rotation.

    gcc_sources.py BUILD_DIR

The build uses clang, but the code must compile with the default g++ and the system's as well.
`make gcc` builds all of it with the default one.
"""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from headers_alone import FLAGS, SECONDS_MAX
from tree import Tree, built_sources

from build_commands import commands_by_source, gccs, portable_flags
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

    def compiles(source: str, compiler: str) -> bool:
        path = str(tree.root / source)
        # Debian's Abseil includes <ciso646>, which has a #warning in libstdc++ 16.
        command = [compiler, *FLAGS, "-Wno-cpp", *portable_flags(commands[path]), path]
        digest = tree.digest(source, *command)
        if digest not in passed:
            run = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False,
                                 timeout=SECONDS_MAX)
            if run.returncode != 0:
                print(f"{source} does not compile alone with {compiler}:\n{run.stderr}", flush=True)
                return False
            passed.add(digest)
        return True

    with ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 1))) as pool:
        runs = [pool.submit(compiles, source, x) for source in chosen for x in gccs()]
        return all([run.result() for run in runs])


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(0 if check_all(Tree(), Path(sys.argv[1]).resolve()) else 1)
