#!/usr/bin/env python3
"""Each header compiles alone: it includes what it uses.

The build compiles sources in batches, where one may see what another has included. This
compiles headers for themselves, as the oldest apps do: with the system's g++ and C++20. Public
headers also get the default g++. The build directory remembers those that passed. One is compiled
again when its code has changed, or the list of files that it includes, directly or not.

    headers_alone.py BUILD_DIR changed|all

`changed` takes a bounded number: those changed most recently, and others in rotation.
"""

import hashlib
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tree import PUBLIC, Tree

from build_commands import SYSTEM_GCC, gccs
from proof import Passed, without_comments
from sample import History, announce, choose, with_includes

FLAGS = ("-fsyntax-only", "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Wconversion", "-Werror")
HEADERS_MAX = 20  # One takes 1 to 4 s.
HEADERS_ROTATING = 6
SECONDS_MAX = 1_800  # In CI, a step gets only the time that the tests leave.


def digest_of(tree, path):
    names = "\0".join(sorted(tree.closure(path)))
    return hashlib.sha256(f"{names}\0{without_comments(tree.text(path))}".encode()).hexdigest()


def compile_alone(tree, path, build):
    """What the compiler says against `path`; empty when nothing."""
    sees_public = path.startswith(("apps/", "examples/", "tests/"))
    prefix = ["env", f"CPATH={tree.root / PUBLIC}"] if sees_public else []
    for compiler in gccs() if path.startswith(PUBLIC) else [SYSTEM_GCC]:
        run = subprocess.run([*prefix, compiler, *arguments_of(tree, build, path)],
                             input=f'#include "{path}"\n', cwd=tree.root,
                             capture_output=True, text=True, check=False, timeout=SECONDS_MAX)
        if run.returncode != 0:
            return f"{path} does not compile alone with {compiler}:\n{run.stderr}"
    return ""


def arguments_of(tree, build, path):
    generated = [*build.glob("apps/*/*_generated"), *build.glob("tests/apps/kit/*_generated")]
    # Two folders may each have a shop.proto, and a header means the one of its own.
    generated.sort(key=lambda x: (x.parent != (build / path).parent, x))
    of_apps = [f"-isystem{x}" for x in (build / "generated/options", *generated)]
    return [*FLAGS, "-std=c++20", "-I", str(tree.root),
            "-isystem", str(build / "generated"), *of_apps, "-x", "c++", "-"]


def check_all(tree, build, what):
    """Whether all compile."""
    passed = Passed(build / "passed" / "headers")
    digests = {path: digest_of(tree, path) for path in tree.having(".hpp")}
    headers = [path for path, digest in digests.items() if digest not in passed]
    if what == "changed":
        chosen = choose(History(["*.hpp"], tree.root, with_includes), headers,
                        lambda paths: paths, HEADERS_MAX, HEADERS_ROTATING)
        announce("headers that have not compiled alone yet", chosen, len(headers))
        headers = list(chosen)
    failures = 0
    with ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        for path, trouble in zip(headers, pool.map(
                lambda path: compile_alone(tree, path, build), headers)):
            if trouble:
                failures += 1
                print(trouble, flush=True)
            else:
                passed.add(digests[path])
    print(f"{len(headers) - failures} headers compile alone, {failures} do not")
    return failures == 0


def main():
    if len(sys.argv) != 3 or sys.argv[2] not in ("changed", "all"):
        return __doc__
    return 0 if check_all(Tree(), Path(sys.argv[1]).resolve(), sys.argv[2]) else 1


if __name__ == "__main__":
    sys.exit(main())
