"""Options of CMake that make the builds of apps cheap. Each test has a folder of another name."""

import shutil
from pathlib import Path


def cached_below(folder: Path) -> list[str]:
    """ccache then knows what has not changed. The package must be in `folder`, too."""
    if not shutil.which("ccache"):
        return []
    return [f"-DCMAKE_CXX_COMPILER_LAUNCHER=env;CCACHE_BASEDIR={folder};CCACHE_NOHASHDIR=1;ccache"]
