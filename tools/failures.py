#!/usr/bin/env python3
"""Repeats how each failed test has ended, and fails.

    failures.py JUNIT_FILE

ctest prints that when the test ends, often thousands of lines before its summary.
"""

import sys
from xml.etree import ElementTree

LINES = 10
COLUMNS = 160


def main(path: str) -> int:
    for case in ElementTree.parse(path).iter("testcase"):
        if case.get("status") == "fail":
            lines = [x for x in case.findtext("system-out", "").splitlines() if x.strip(" -=^~")]
            print(f"{case.get('name')} ends with:")
            for line in lines[-LINES:]:
                print(f"  {line[:COLUMNS]}")
    return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
