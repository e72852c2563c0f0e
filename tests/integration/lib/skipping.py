"""What a test does when the machine lacks something that it needs.

At a desk, the test says so and is skipped. With CI=true it fails, because nobody would notice
there that it has checked nothing."""

import os
import sys
import unittest
from typing import NoReturn

SKIPPED = 77  # Tells CTest.


def is_ci() -> bool:
    return os.environ.get("CI") == "true"


def leave_out(reason: str) -> None:
    """For a part of a test: the rest goes on without it."""
    if is_ci():
        raise AssertionError(f"nothing may be skipped with CI=true: {reason}")
    print(f"skipped: {reason}", file=sys.stderr, flush=True)


def skip_script(reason: str) -> NoReturn:
    leave_out(reason)
    sys.exit(SKIPPED)


def run_cases() -> NoReturn:
    """Runs the cases of the main script. One that skips itself counts for the whole script."""
    result = unittest.main(verbosity=2, exit=False).result
    if not result.wasSuccessful():
        sys.exit(1)
    if result.skipped:
        skip_script("; ".join(f"{case.id()}: {reason}" for case, reason in result.skipped))
    sys.exit(0 if result.testsRun > 0 else "no case has run")
