#!/usr/bin/env python3
"""Checks the models of replication, members and slot moves with spin, and their own checks.

A model as it is must keep its properties in every state. With any one of its rules
broken (`-DBREAK_x`) one must fail: a line for each. See docs/internals/models.md.

    run.py [--jobs N] [--sample BUILD] [--show BREAK] [--run FLAGS]

With --sample only a few searches run: of the model that has changed most recently, and others
in rotation. The folder BUILD remembers those that have passed with the present model.
"""

import argparse
import concurrent.futures
import functools
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from proof import ROOT, Passed
from sample import History, announce, choose

REPLICATION = ROOT / "tests/model/shard_replication.pml"
MEMBERS = ROOT / "tests/model/shard_members.pml"
SLOT_MOVES = ROOT / "tests/model/slot_moves.pml"

WHOLE = ("-DMAXE=2 -DMAXL=2", "-DMAXE=4 -DMAXL=2 -DNARROW=2")
WHOLE_MEMBERS = ("", "-DCOPIES -DEPOCHS=3")

# Those that take more epochs than the others; deeper, and therefore narrower.
DEEP = {"ACK_OF_THE_WHOLE_LOG": "-DMAXE=3 -DMAXL=2 -DNARROW=1",
        "OLD_EPOCH_COUNTED": "-DMAXE=4 -DMAXL=2 -DNARROW=2"}
# Those that need copies of a store.
COPIES = dict.fromkeys(
    ("OLD_COPY_INSTALLED", "ACKS_FORGOTTEN_WHILE_COPYING", "SOURCE_EPOCH_IGNORED"), "-DCOPIES")

SEARCHES_MAX = 4  # Of a sample. Most take 2 to 10 s; the two largest about a minute each.
SEARCHES_ROTATING = 2
SECONDS_MAX = 1_800  # In CI, a step gets only the time that the tests leave.
MEMORY_MIB = 4096
DEPTH_MAX = 10_000
HASH_BITS_WHOLE = 26
HASH_BITS_BROKEN = 22


class Failure(Exception):
    """What keeps a check from being made, in words."""


class Verdict:
    """What a search has found."""

    def __init__(self, output, seconds):
        self.states = int(re.search(r"(\d+) states, stored", output)[1])
        self.mib = float(re.search(r"([\d.]+)\s+total actual memory", output)[1])
        self.seconds = seconds
        self.property = None  # That failed.
        self.steps = []       # To where it failed.


def run(command, directory):
    try:
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True,
                              check=False, timeout=SECONDS_MAX)
    except subprocess.TimeoutExpired as late:
        raise Failure(late) from None
    if done.returncode != 0:
        raise Failure(f"{shlex.join(command)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def search(model, flags, shortest):
    """Searches all states; or until a property fails, by the shortest way."""
    with tempfile.TemporaryDirectory(prefix="troupe-model-") as directory:
        shutil.copy(model, directory)
        run(["spin", "-a", *flags, model.name], directory)
        # -w: what it complains of is in the generated code.
        compiler = ["gcc", "-O2", "-w", "-DSAFETY", "-DNOREDUCE", f"-DMEMLIM={MEMORY_MIB}"]
        run([*compiler, *(["-DBFS"] if shortest else []), "-o", "pan", "pan.c"], directory)
        bits = HASH_BITS_BROKEN if shortest else HASH_BITS_WHOLE
        began = time.monotonic()
        output = run(["./pan", "-E", f"-w{bits}", f"-m{DEPTH_MAX}"], directory)
        verdict = Verdict(output, time.monotonic() - began)
        if "assertion violated" in output:
            replay = run(["spin", "-t", *flags, model.name], directory)
            verdict.property = failed_property(model, replay)
            verdict.steps = re.findall(r"^ {6,}(\d:? .*)$", replay, re.MULTILINE)
        elif "Search not completed" in output or "max search depth" in output:
            raise Failure("not all states were searched:\n" + output)
    return verdict


def failed_property(model, replay):
    line = int(re.search(r"\.pml:(\d+), Error: assertion violated", replay)[1])
    return re.search(r"/\* (I\d+) \*/", model.read_text().splitlines()[line - 1])[1]


def breaks():
    """The rules that can be broken, and the model of each."""
    return {name: model for model in (REPLICATION, MEMBERS, SLOT_MOVES)
            for name in sorted(re.findall(r"\bBREAK_([A-Z_]+)", model.read_text()))}


def flags_to_break(name):
    return [*shlex.split((DEEP | COPIES).get(name, WHOLE[0])), f"-DBREAK_{name}"]


def words(name):
    return name.lower().replace("_", "-")


def show(verdict):
    for number, step in enumerate(verdict.steps, 1):
        print(f"  {number:3} {step}")


def check_whole(model, flags):
    """Whether no property can fail."""
    verdict = search(model, shlex.split(flags), shortest=False)
    if verdict.property:
        print(f"{model.stem} {flags}: {verdict.property} fails after {len(verdict.steps)} steps")
        show(verdict)
        return False
    print(f"{model.stem} {flags}: holds; {verdict.states:,} states, {verdict.mib:,.0f} MiB, "
          f"{verdict.seconds:.0f} s", flush=True)
    return True


def check_broken(name):
    """Whether the broken rule is missed."""
    began = time.monotonic()
    verdict = search(breaks()[name], flags_to_break(name), shortest=True)
    if not verdict.property:
        print(f"broken {words(name)}: survived", flush=True)
        return False
    print(f"broken {words(name)}: caught by {verdict.property} in {len(verdict.steps)} steps; "
          f"{time.monotonic() - began:.0f} s", flush=True)
    return True


def searches():
    """Each search by its name: its model, and a function that makes it."""
    whole = [*((REPLICATION, flags) for flags in WHOLE),
             *((MEMBERS, flags) for flags in WHOLE_MEMBERS), (SLOT_MOVES, "")]
    result = {f"{model.stem} {flags}".strip(): (model, functools.partial(check_whole, model, flags))
              for model, flags in whole}
    for name, model in breaks().items():
        result[f"broken {words(name)}"] = (model, functools.partial(check_broken, name))
    return result


def sample(known):
    """The names of a few searches. A changed model must above all still hold."""
    def whole_searches(paths):
        return [name for name, (model, _) in known.items()
                if str(model.relative_to(ROOT)) in paths and not name.startswith("broken ")]

    chosen = choose(History(["*.pml"]), list(known), whole_searches, SEARCHES_MAX,
                    SEARCHES_ROTATING)
    announce("searches of the models", chosen, len(known))
    return list(chosen)


def check_all(jobs, build):
    """How many of the checks fail. Threads wait for spin's processes."""
    known = searches()
    names = sample(known) if build else list(known)
    passed = Passed(build / "passed" / "models") if build else set()

    def check(name):
        model, make = known[name]
        # A search reads nothing else, so changes of the C++ code cannot change its result.
        digest = name + model.read_text() + pathlib.Path(__file__).read_text()
        try:
            if digest not in passed and not make():
                return False
        except Failure as trouble:
            print(f"{name}: {trouble}", flush=True)
            return False
        passed.add(digest)
        return True

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        failed = sum(not good for good in pool.map(check, names))
    print(f"{len(names)} checks of the model, {failed} failed")
    return failed


def show_broken(name):
    name = name.upper().replace("-", "_")
    if name not in breaks():
        print(f"run.py: no such rule to break: {name}; there are "
              + ", ".join(words(x) for x in breaks()), file=sys.stderr)
        return 2
    verdict = search(breaks()[name], flags_to_break(name), shortest=True)
    print(f"broken {words(name)}: {verdict.property} fails")
    show(verdict)
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--sample", metavar="BUILD", type=pathlib.Path)
    parser.add_argument("--show", metavar="BREAK", help="how breaking that rule ends")
    parser.add_argument("--run", metavar="FLAGS", help="search the model of replication with these flags")
    options = parser.parse_args()
    if options.show:
        return show_broken(options.show)
    if options.run:
        return 0 if check_whole(REPLICATION, options.run) else 1
    return 1 if check_all(options.jobs, options.sample) else 0


if __name__ == "__main__":
    sys.exit(main())
