"""The earlier releases, and their programs, which are built once from the git history.

The programs of a release are kept in ${XDG_CACHE_HOME:-~/.cache}/troupe/releases/NUMBER/.
Delete that folder to build them again.
"""

import fcntl
import os
import resource
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# 0.1 and 0.2 were released with g++ and -O2. clang needs about half the time of g++ with -O0.
# -w also overrides their -Werror.
UNOPTIMISED = ("-DCMAKE_CXX_COMPILER=clang++-19", "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0 -w")


@dataclass(frozen=True)
class Files:
    """Paths from the root, in a later commit than the release."""

    commit: str
    paths: tuple[str, ...]


@dataclass(frozen=True)
class Edit:
    path: str
    old: str
    new: str


@dataclass(frozen=True)
class Release:
    number: str
    commit: str
    programs: tuple[str, ...]  # Paths in its build directory.
    options: tuple[str, ...] = ()  # For CMake, beside the release's preset `release`.
    edits: tuple[Edit, ...] = ()
    additions: tuple[Files, ...] = ()


# The edits of emplace() keep the meaning. For clang, a nested struct with default member values
# is not default constructible in an optional of the enclosing class.
RELEASES = {x.number: x for x in (
    Release(
        "0.1", "7d9aa6a496044657bcf1b6d0476dea1a0724c263", ("bin/mall",), UNOPTIMISED,
        edits=(Edit("apps/lab/cores/replication_clients.cpp",
                    "current.emplace()", "current.emplace(operation{})"),)),
    Release(
        "0.2", "0c2b92073eb77c6c76e3cb0ab1d3fb6b28278811",
        ("bin/troupe", "bin/mall", "bin/till_app", "tests-bin/service_bench"), UNOPTIMISED,
        edits=(Edit("monitor/capacity/capacity_actor.cpp",
                    "running_.emplace()", "running_.emplace(running_probe{})"),
               Edit("router/data/lost_records_actor.cpp",
                    "now_.emplace()", "now_.emplace(replay{})"),
               Edit("tests/integration/CMakeLists.txt", "find_package(",
                    "troupe_app(till_app SOURCES till_app.cpp PROTOS till.proto)\nfind_package(")),
        # The release has no till. This one uses only features of 0.2.
        additions=(Files("6ebb90abf31484f3494ea48b7118f5cd3d3dbdf8", (
            "tests/integration/till_app.cpp", "tests/integration/till.proto")),)),
    Release(
        "0.3", "821007eac91a7536a74c4dc3451461136b4aff69", ("bin/troupe",),
        # It sets -O2 for single sources, unless the build is for debugging.
        ("-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=-O0"),
        # Otherwise it compiles the 154 sources that have mutants one by one.
        edits=(Edit("cmake/troupe_batches.cmake",
                    " AND NOT path IN_LIST TROUPE_BROKEN_SOURCES", ""),)),
    # Optimised as it was shipped, because `make bench EARLIER=DIR` compares with it.
    Release(
        "0.4", "14e2446ead93ed51fc2734ef3c4f9d9f7cd67963",
        ("bin/troupe", "bin/mall", "tests-bin/till_app", "tests-bin/service_bench")),
)}


class BuildError(Exception):
    """Its text names the cause and the remedy."""


def cache() -> Path:
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(base, "troupe", "releases").resolve()


def program(release: Release, name: str) -> Path:
    return cache() / release.number / name


def is_built(release: Release) -> bool:
    return all(program(release, Path(x).name).is_file() for x in release.programs)


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout


def check_history(release: Release) -> None:
    need = f"release {release.number} is built from the git history"
    if not (ROOT / ".git").exists():
        raise BuildError(f"{need}, but {ROOT} has none; use a checkout of 'git clone'")
    is_shallow = git("rev-parse", "--is-shallow-repository").strip() == b"true"
    for commit in (release.commit, *(x.commit for x in release.additions)):
        if subprocess.run(["git", "cat-file", "-e", commit], cwd=ROOT, capture_output=True,
                          check=False).returncode != 0:
            raise BuildError(f"{need}, which lacks the commit {commit}; " + (
                "this clone is shallow, so run 'git fetch --unshallow'" if is_shallow
                else "fetch the branch main of troupe's repository"))


def write_sources(release: Release, to: Path) -> None:
    to.mkdir(parents=True)
    for files in (Files(release.commit, ()), *release.additions):
        subprocess.run(["tar", "-x"], cwd=to, check=True,
                       input=git("archive", "--format=tar", files.commit, *files.paths))
    for edit in release.edits:
        text = (to / edit.path).read_text(encoding="utf-8")
        if text.count(edit.old) != 1:
            raise BuildError(f"{edit.path} of release {release.number} must have '{edit.old}' "
                             f"exactly once; correct its edit in {__file__}")
        (to / edit.path).write_text(text.replace(edit.old, edit.new), encoding="utf-8")


def build_in(work: Path, release: Release, jobs: int, lock: int) -> None:
    """Renames the folder of the programs last, so the cache has all of them or none."""
    source, programs = work / "source", work / "programs"
    write_sources(release, source)
    # Without the ceiling, the programs would name the commit of a repository around the cache.
    variables = os.environ | {"GIT_CEILING_DIRECTORIES": str(work)}
    for command in (["cmake", "--preset", "release", *release.options],
                    ["ninja", "-C", "build", "-k", "0", "-j", str(jobs), *release.programs]):
        # A build that outlives this process keeps the lock.
        subprocess.run(command, cwd=source, env=variables, pass_fds=[lock], check=True)
    programs.mkdir()
    for path in release.programs:
        kept = programs / Path(path).name
        subprocess.run(["strip", "--strip-debug", "-o", kept, source / "build" / path], check=True)
        with open(kept, "rb") as file:
            os.fsync(file.fileno())
    shutil.rmtree(cache() / release.number, ignore_errors=True)
    programs.rename(cache() / release.number)


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def build(release: Release, jobs: int) -> None:
    cache().mkdir(parents=True, exist_ok=True)
    with open(cache() / f"{release.number}.lock", "wb") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"waiting for another build of release {release.number}", flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        if is_built(release):
            return
        print(f"building release {release.number} ({release.commit[:8]}), once", flush=True)
        begin, cpu_begin = time.monotonic(), cpu_seconds()
        # Always the same path, so that ccache has the objects of an interrupted build.
        work = cache() / f"{release.number}.unfinished"
        shutil.rmtree(work, ignore_errors=True)
        try:
            build_in(work, release, jobs, lock.fileno())
        finally:
            shutil.rmtree(work, ignore_errors=True)
        print(f"built release {release.number} in {time.monotonic() - begin:.0f} s, with "
              f"{cpu_seconds() - cpu_begin:.0f} s of CPU", flush=True)


def provide(releases: list[Release], jobs: int) -> None:
    """Builds the releases that the cache lacks. Raises BuildError."""
    missing = [x for x in releases if not is_built(x)]
    try:
        for release in missing:
            check_history(release)
        for release in missing:
            build(release, jobs)
    except (OSError, subprocess.CalledProcessError) as why:
        raise BuildError(f"cannot build release {release.number}: {why}\n"
                         "If a package is missing, run 'tools/setup.sh test'.") from why
