#!/usr/bin/env python3
"""Each patch of tests/mutants still applies. `make samples` runs only a few of them, and even a
changed comment beside a patch's place breaks it."""

import subprocess

from tree import Violation, run


def check(tree):
    found = []
    for patch in tree.having(".patch"):
        done = subprocess.run(
            ["patch", "--dry-run", "--force", "--fuzz=0", "--strip=1", "--input", patch],
            cwd=tree.root, capture_output=True, text=True, check=False, timeout=60)
        if done.returncode != 0:
            found.append(Violation(patch, 1, "does not apply: " + " ".join(done.stdout.split())))
    return found


if __name__ == "__main__":
    run(check)
