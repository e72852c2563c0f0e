#!/usr/bin/env python3
"""Fails if the folder for temporary files has too little free space for the tests.

    room.py [GIB]

A node refuses writes below its reserve, which is 256 MiB in tests. On such a disk, each test of
a cluster waits for its deadline, and then fails without naming the cause.
"""

import argparse
import os
import shutil
import sys

GIB = 2**30
NEEDED_GIB = 3  # The reserve, and the data of the tests that run at once on two cores.


def main(needed_gib: int) -> int:
    folder = os.environ.get("TMPDIR") or "/tmp"
    if not os.path.isdir(folder):
        print(f"TMPDIR is {folder}, which is no folder.", file=sys.stderr)
        return 1
    free = shutil.disk_usage(folder).free
    if free >= needed_gib * GIB:
        return 0
    print(f"The tests need {needed_gib} GiB in {folder}, which has {free // 2**20} MiB free. "
          "Delete files, or set TMPDIR to a folder on another disk.", file=sys.stderr)
    return 1


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("gib", type=int, nargs="?", default=NEEDED_GIB)
    sys.exit(main(parser.parse_args().gib))
