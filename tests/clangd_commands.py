#!/usr/bin/env python3
"""Writes BUILD_DIR/clangd/compile_commands.json, with a command for each source.

    clangd_commands.py BUILD_DIR

The build's own commands name batches instead of sources, and a precompiled header that only the
same version of clang can read.
"""

import json
import sys
from pathlib import Path

from build_commands import commands_by_source, portable_flags


def write(build: Path) -> None:
    entries = [{"directory": str(build), "file": source,
                "arguments": ["clang++", *portable_flags(words), "-c", source]}
               for source, words in commands_by_source(build).items()]
    (build / "clangd").mkdir(exist_ok=True)
    (build / "clangd/compile_commands.json").write_text(json.dumps(entries, indent=1))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    write(Path(sys.argv[1]).resolve())
