#!/usr/bin/env python3
"""Lists the functions that no simulated run reaches.

    run.py BUILD [--jobs N]

Compiles the sources of `FOLDERS` again with counters, into `build-coverage/`, and links
`troupe` with them. The rest comes from BUILD, which must be up to date, and made by g++, because
gcov reads the counters. Then runs some seeds of both simulators.

Prints for each source the lines where unreached functions begin, or one line if none is
reached. Functions that the compiler has made are left out.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from build_commands import link_command

FOLDERS = ("cluster", "registry", "storage", "router", "monitor")
RUNS = ("--seeds 1..40 --seconds 30",
        "--seeds 41..50 --seconds 60 --nodes 5",
        "--seeds 1..150 --cores-only")
OUTPUT = ROOT / "build-coverage"

# Inlining before the counters are added would hide functions.
FLAGS = ("--coverage", "-O1", "-g0", "-fno-early-inlining", "-w")

CCACHE = ["ccache"] if shutil.which("ccache") else []

# Each seed runs in a process that ends by `_exit`, which does not write the counters.
WRITE_AT_EXIT = """
extern "C" void __gcov_dump();
extern "C" [[noreturn]] void __real__exit(int status);
extern "C" [[noreturn]] void __wrap__exit(int status) {
  __gcov_dump();
  __real__exit(status);
}
"""


def compile_counted(build, entry):
    """Compiles a batch of sources as the build does, but with counters.

    Returns the object of the build and the one that replaces it."""
    words = shlex.split(entry["command"])
    place = words.index("-o") + 1
    original, result = (build / words[place]).resolve(), OUTPUT / words[place]
    result.parent.mkdir(parents=True, exist_ok=True)
    words[place] = str(result)
    subprocess.run([*CCACHE, *words, *FLAGS], cwd=build, check=True)
    return original, [result]


def make_program(build, jobs):
    for old in OUTPUT.rglob("*.gc*"):
        old.unlink()
    libraries = re.compile(rf"/troupe_({'|'.join(FOLDERS)})(_\w+)?\.dir/")
    batches = [entry for entry in json.loads((build / "compile_commands.json").read_text())
               if libraries.search(entry["command"])]
    if not batches or "clang" in pathlib.Path(shlex.split(batches[0]["command"])[0]).name:
        sys.exit(f"{build} is no build of troupe by g++, which gcov needs")
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        objects = dict(pool.map(lambda entry: compile_counted(build, entry), batches))
    at_exit = OUTPUT / "at_exit.o"
    subprocess.run(["c++", "-x", "c++", "-c", "-", "-o", at_exit], input=WRITE_AT_EXIT,
                   text=True, check=True)
    program = OUTPUT / "troupe"
    words = link_command(build, "bin/troupe", objects, program)
    subprocess.run([*words, at_exit, "--coverage", "-Wl,--wrap=_exit"], cwd=build, check=True)
    return program


def simulate(program, jobs):
    for flags in RUNS:
        command = [program, "sim", *flags.split(), "--jobs", str(jobs)]
        print(f"troupe sim {flags}", file=sys.stderr)
        done = subprocess.run(command, stdout=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            print(f"ended with {done.returncode}: the list may be too long", file=sys.stderr)


def functions_of(notes):
    """File, line, column and number of calls of all functions in an object."""
    done = subprocess.run(["gcov", "--json-format", "--stdout", notes], cwd=notes.parent,
                          capture_output=True, check=True)
    return [(os.path.relpath(ROOT / file["file"], ROOT), x["start_line"], x["start_column"],
             x["execution_count"])
            for line in done.stdout.splitlines()
            for file in json.loads(line)["files"]
            for x in file["functions"]]


def count_calls(jobs):
    """The number of calls of each function, by its place. Inline functions and templates
    are in several objects."""
    result = {}
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for functions in pool.map(functions_of, OUTPUT.rglob("*.gcno")):
            for path, line, column, count in functions:
                place = (path, line, column)
                result[place] = result.get(place, 0) + count
    return result


def is_written(text):
    """Whether a function that begins on this line is code, and not made by the compiler."""
    return ("(" in text or "[" in text) and "= default" not in text


def print_unreached(calls):
    folders = tuple(f"{x}/" for x in FOLDERS)
    total = missed = 0
    for path in sorted({place[0] for place in calls if place[0].startswith(folders)}):
        source = (ROOT / path).read_text().splitlines()
        written = {place: count for place, count in calls.items()
                   if place[0] == path and is_written(source[place[1] - 1])}
        lines = sorted({place[1] for place, count in written.items() if count == 0})
        total += len(written)
        missed += sum(count == 0 for count in written.values())
        if lines and all(count == 0 for count in written.values()):
            print(f"{path}: none of its {len(written)} functions")
            continue
        if lines:
            print(path)
        for line in lines:
            print(f"{line:5}  {source[line - 1].strip()}")
    print(f"{missed} of {total} functions are not reached")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    simulate(make_program(options.build.resolve(), options.jobs), options.jobs)
    print_unreached(count_calls(options.jobs))


if __name__ == "__main__":
    main()
