#!/usr/bin/env python3
"""Runs `make run` and `make test` from a fresh clone, in a Debian 13 that has only git and make.

Start it in the build directory. It leaves debian13/troupe there, which runs the program of that
build on this system. The results of ccache are kept for the next run.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from debian_root import (BUILD, CACHE, ROOT, VARIABLES, Debian, Machine, locked, output_of,
                         require_root)

RELEASE = "trixie"
CLONE = "/root/troupe"
CCACHE = CACHE / f"{RELEASE}-ccache"
OWN_AUTHORITIES = Path("/usr/local/share/ca-certificates")  # A mirror of npm may need them.
PASSED_ON = ("CI", "JOBS", "TURN")
STEP_SECONDS_MAX = 6 * 3600

# Not chroot, in which Linux refuses the user namespaces of some tests.
ENTER = f"""
mount --rbind /dev "$1/dev"
mount --rbind /sys "$1/sys"
mount --mkdir --bind "$2" "$1/root/.cache/ccache"
cd "$1"
pivot_root . mnt
umount --lazy /mnt
cd {CLONE}
exec sh -c "$3"
"""


def bare_machine(root: Path) -> Machine:
    machine = Debian(root, RELEASE)
    machine.path("/etc/hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n", "utf-8")
    if OWN_AUTHORITIES.is_dir():
        shutil.copytree(OWN_AUTHORITIES, machine.path(str(OWN_AUTHORITIES)), dirs_exist_ok=True)
    machine.apt("install", "git", "make", "ca-certificates", "mount")  # The last is for ENTER.
    return machine


def used_machine(root: Path) -> Machine:
    system = root / "usr/lib/os-release"
    if root.samefile("/") or not system.exists() or RELEASE not in system.read_text("utf-8"):
        sys.exit(f"{root} is no root that this script has made; name a new folder")
    return Machine(root)


def clone(machine: Machine, commit: str) -> None:
    folder = machine.path(CLONE)
    if folder.exists():
        shutil.rmtree(folder)
    # ROOT may borrow objects from another repository, which that Debian cannot see.
    output_of("git", "clone", "--quiet", "--no-checkout", "--dissociate", ROOT, folder)
    output_of("git", "checkout", "--quiet", "--detach", commit, folder=folder)


def step(machine: Machine, command: str, has_own_network: bool = True) -> None:
    print(f"== in Debian 13: {command}", flush=True)
    run = subprocess.run(
        [*machine.entering(has_own_network), "unshare", "--mount", "sh", "-ec", ENTER, "sh",
         str(machine.root), str(CCACHE), command],
        env=VARIABLES | {x: os.environ[x] for x in PASSED_ON if x in os.environ},
        stdin=subprocess.DEVNULL, timeout=STEP_SECONDS_MAX, check=False)
    if run.returncode != 0:
        sys.exit(f"'{command}' has failed in Debian 13")


def install(machine: Machine, purpose: str) -> None:
    """Both targets of make begin with this. It is the only step with the real network."""
    with locked(f"{RELEASE}-downloads"):
        step(machine, f"tools/setup.sh {purpose}", has_own_network=False)


def take_program(machine: Machine, folder: Path) -> None:
    """The program needs its own libc, and so its own loader."""
    program = f"{CLONE}/build/bin/troupe"
    libraries = re.findall(r"(/\S+) \(0x", machine.run("ldd", program))
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "lib").mkdir(parents=True)
    for name, file in zip(libraries, machine.run("realpath", *libraries).splitlines()):
        shutil.copy(machine.path(file), folder / "lib" / Path(name).name)
    copy = shutil.copy(machine.path(program), folder / "lib")
    command = [next(folder.glob("lib/ld-linux*")), "--library-path", folder / "lib", copy]
    (folder / "troupe").write_text(
        f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n', "utf-8")
    (folder / "troupe").chmod(0o755)


def check(root: Path, commit: str) -> None:
    CCACHE.mkdir(parents=True, exist_ok=True)
    machine = used_machine(root) if root.exists() else bare_machine(root)
    try:
        clone(machine, commit)
        install(machine, "run")
        step(machine, "make run")
        take_program(machine, BUILD / "debian13")
        install(machine, "test")
        step(machine, "make test")
    finally:
        machine.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", nargs="?", default="HEAD", help="or a branch; HEAD by default")
    parser.add_argument("--root", type=Path, metavar="FOLDER",
                        help="keep the root there. If it exists, its packages are used again")
    options = parser.parse_args()
    require_root()
    found = subprocess.run(
        ["git", "rev-parse", "--verify", "--quiet", f"{options.commit}^{{commit}}"], cwd=ROOT,
        stdout=subprocess.PIPE, text=True, timeout=60, check=False)
    if found.returncode != 0:
        sys.exit(f"there is no commit or branch '{options.commit}'")
    with tempfile.TemporaryDirectory(prefix="debian13-", dir=BUILD) as folder:
        check((options.root or Path(folder, "root")).resolve(), found.stdout.strip())


if __name__ == "__main__":
    main()
