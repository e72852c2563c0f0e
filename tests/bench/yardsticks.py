"""Gets the yardsticks that Debian lacks. They stay in the build directory."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from measure import tell
from processes import run

ROOT = Path(__file__).resolve().parents[2]
RELEASE = "0c2b9207"
SECONDS_MAX = 2 * 3_600


class Missing(Exception):
    """A yardstick cannot be had. The text says why."""


def must_succeed(*command: str | Path, cwd: Path = ROOT) -> None:
    try:
        done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False,
                              timeout=SECONDS_MAX)
    except (OSError, subprocess.TimeoutExpired) as why:
        raise Missing(f"{command[0]} has failed: {why}") from why
    if done.returncode != 0:
        last_line = (done.stdout + done.stderr).strip().rsplit("\n", 1)[-1]
        raise Missing(f"{command[0]} has failed: {last_line}")


def from_conda_forge(build: Path, name: str, package: str = "") -> Path:
    """The program of this package, or of the one with the same name."""
    prefix = build.resolve() / "yardsticks" / name
    program = prefix / "bin" / name
    if not program.exists():
        if shutil.which("micromamba") is None:
            raise Missing(f"{name} is installed with micromamba, which is not in the PATH")
        tell(f"installing {name} into {prefix}")
        must_succeed("micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                     "--override-channels", "--channel", "conda-forge", package or name)
    return program


def versions(build: Path) -> str:
    """Of Redis, and of what is installed from conda-forge."""
    programs = {"Redis": Path("/usr/bin/redis-cli"),
                "Valkey": build / "yardsticks/valkey-server/bin/valkey-server",
                "Kvrocks": build / "yardsticks/kvrocks/bin/kvrocks"}
    return versions_of(programs)


def versions_of(programs: dict[str, Path]) -> str:
    return ", ".join(name + " " + re.findall(r"\d+(?:\.\d+)+", run(program, "--version"))[0]
                     for name, program in programs.items() if program.exists())


def service_bench_of_release(build: Path) -> Path:
    given = os.environ.get("RELEASE_BUILD")
    program = Path(given or build / "yardsticks" / RELEASE / "build") / "tests-bin/service_bench"
    if not program.exists():
        raise Missing(f"RELEASE_BUILD is set, but {program} does not exist" if given else
                      "release 0.2 is not built; `make bench BENCH=release` builds it")
    return program


def build_release(build: Path) -> None:
    """From the history of this repository, unless RELEASE_BUILD names a build."""
    sources = build.resolve() / "yardsticks" / RELEASE
    if os.environ.get("RELEASE_BUILD") or (sources / "build/tests-bin/service_bench").exists():
        return
    tell(f"building commit {RELEASE} in {sources}; that takes a while, but only once")
    sources.mkdir(parents=True, exist_ok=True)
    must_succeed("git", "archive", "--output", sources / "sources.tar", RELEASE)
    must_succeed("tar", "-xf", "sources.tar", cwd=sources)
    must_succeed("cmake", "--preset", "release", cwd=sources)
    must_succeed("cmake", "--build", "build", "--target", "service_bench",
                 "-j", os.environ.get("JOBS", str(os.cpu_count())), cwd=sources)
