#!/usr/bin/env python3
"""Prints the path of the folder that a name stands for: `router/front` for `front`.

    feature.py FOLDERS_FILE NAME

The file has one path on each line. NAME is such a path or one of its parents, or the end of one.
"""

import sys
import textwrap
from collections.abc import Iterable
from pathlib import Path, PurePosixPath


def folder_of(name: str, listed: Iterable[str]) -> str:
    """Raises LookupError with the names to choose from, unless exactly one folder fits."""
    folders = sorted({str(path) for line in listed
                      for path in (PurePosixPath(line), *PurePosixPath(line).parents)} - {"."})
    name = name.strip("/")
    found = [name] if name in folders else [x for x in folders if x.endswith(f"/{name}")]
    if len(found) > 1:
        raise LookupError(f"FEATURE={name} is ambiguous. Take one of: {', '.join(found)}")
    if not found:
        problem = f"FEATURE={name} is no folder" if name else "FEATURE=NAME is missing"
        raise LookupError(f"{problem}. Take one of these, or the end of one:\n" + textwrap.fill(
            ", ".join(folders), 100, initial_indent="  ", subsequent_indent="  "))
    return found[0]


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    try:
        print(folder_of(sys.argv[2], Path(sys.argv[1]).read_text().split()))
    except (LookupError, OSError) as trouble:
        sys.exit(str(trouble))
