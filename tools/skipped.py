#!/usr/bin/env python3
"""Names the tests that ctest has not run. With CI=true, any such test is a failure.

    skipped.py JUNIT_FILE

ctest itself counts a test that skips itself, or is disabled, as no failure.
"""

import os
import sys
from xml.etree import ElementTree


def main(path: str) -> int:
    skipped = [case for case in ElementTree.parse(path).iter("testcase")
               if case.get("status") not in ("run", "fail")]
    for case in skipped:
        reason = case.findtext("system-out", "").strip().rpartition("\n")[2]
        print(f"skipped: {case.get('name')}: {reason}")
    if skipped and os.environ.get("CI") == "true":
        print("With CI=true, every test must run.")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
