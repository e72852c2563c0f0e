"""Gets the programs that Debian lacks. They stay in the build directory."""

import shutil
import subprocess
import sys
from pathlib import Path

SECONDS_MAX = 1_800


def from_conda_forge(build: Path, package: str, program: str) -> Path:
    """A program of the PATH is used first. Ends the test if there is no way to get it."""
    if found := shutil.which(program):
        return Path(found)
    prefix = build.resolve() / "yardsticks" / package
    if not (prefix / "bin" / program).exists():
        if shutil.which("micromamba") is None:
            sys.exit(f"{program} is installed with micromamba, which is not in the PATH")
        print(f"installing {package} into {prefix}", file=sys.stderr, flush=True)
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                        "--override-channels", "--channel", "conda-forge", package],
                       check=True, timeout=SECONDS_MAX)
    return prefix / "bin" / program
