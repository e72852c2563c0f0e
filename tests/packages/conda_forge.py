"""Gets the programs that Debian lacks. They stay in the build directory."""

import shutil
import subprocess
import sys
from pathlib import Path

SECONDS_MAX = 1_800


def install(prefix: Path, *packages: str) -> None:
    """Ends the test if there is no way to get them."""
    names = " and ".join(packages)
    if shutil.which("micromamba") is None:
        sys.exit(f"micromamba is needed to install {names}, and is not in the PATH")
    print(f"installing {names} into {prefix}", file=sys.stderr, flush=True)
    if subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                       "--override-channels", "--channel", "conda-forge", *packages],
                      check=False, timeout=SECONDS_MAX).returncode != 0:
        sys.exit(f"micromamba cannot install {names} from conda-forge")


def from_conda_forge(build: Path, package: str, program: str) -> Path:
    """A program of the PATH is used first. Ends the test if there is no way to get it."""
    if found := shutil.which(program):
        return Path(found)
    prefix = build.resolve() / "yardsticks" / package
    if not (prefix / "bin" / program).exists():
        install(prefix, package)
    return prefix / "bin" / program
