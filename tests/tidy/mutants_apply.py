#!/usr/bin/env python3
"""Each mutant and each patch still applies. `make samples` runs only a few of them."""

import pathlib
import subprocess
import sys

from tree import Violation, run

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "mutants"))
from mutation import InvalidMutation, Mutation


def check(tree):
    found = []
    for mutant in tree.having(".mutant"):
        try:
            mutation = Mutation.parse(tree.text(mutant))
            if mutation.source.endswith(".hpp"):
                raise InvalidMutation("only a source file can be broken, not a header")
            mutation.applied_to(tree.text(mutation.source))
        except (InvalidMutation, FileNotFoundError) as why:
            found.append(Violation(mutant, 1, f"does not apply: {why}"))
    for patch in tree.having(".patch"):
        done = subprocess.run(
            ["patch", "--dry-run", "--force", "--fuzz=0", "--strip=1", "--input", patch],
            cwd=tree.root, capture_output=True, text=True, check=False, timeout=60)
        if done.returncode != 0:
            found.append(Violation(patch, 1, "does not apply: " + " ".join(done.stdout.split())))
    return found


if __name__ == "__main__":
    run(check)
