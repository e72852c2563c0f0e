#!/usr/bin/env python3
"""Lists the timers of a node that never expire in simulations.

    timers.py BUILD [--seeds N] [--jobs N]

Finds every comparison with the present time in the sources, compiles copies that note the
results, and simulates whole nodes. A comparison that always has the same result belongs to
a timer that never expired, or that never had to wait.
"""

import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parent / "mutants")]
from build_commands import link_command
from proof import ROOT
from run import Build

FOLDERS = ("actors", "cluster", "registry", "storage", "router", "apps/node")

# A simulation does not run these, or only before its nodes start.
OUTSIDE = re.compile(r"asio_|redis/(port|protocol)|rocksdb_|posix_|_io\.|_wire\.|config"
                     r"|_invariants\.|actors/(base|os|toml|net|sim|parts)/|storage/log/"
                     r"|run_node|data_directory|masterships|own_keys")

# Fuzzers compile some sources once more, but not for a library.
LIBRARY = re.compile(r"/troupe_\w+\.dir/")

COMPARISON = re.compile(r"\s(?:<|<=|>|>=)\s")
SUBJECT = re.compile(r"\bnow\b(?!->|\.)|\buntil\b|_after\b(?!\()")
BORDERS = ("&&", "||", "return", "?", ":", ";", ",", "{", "}", "=", "!")

NOTE = r"""
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#define NOTED(place, comparison)                                                     \
  [](bool x) {                                                                       \
    static const int file = ::open(std::getenv("NOTES"), O_WRONLY | O_APPEND);       \
    static bool noted[2];                                                            \
    if (!noted[x])                                                                   \
      ::dprintf(file, "%d %s\n", x ? 1 : 0, place);                                  \
    noted[x] = true;                                                                 \
    return x;                                                                        \
  }(comparison)
"""


def operand(text, at, step):
    """The end of the operand that `at` is in, going left (step -1) or right (1)."""
    opening, closing = ("([", ")]") if step > 0 else (")]", "([")
    depth = 0
    while 0 <= at < len(text):
        if depth == 0:
            here = text[at:] if step > 0 else text[:at + 1]
            if any(here.startswith(x) if step > 0 else here.endswith(x) for x in BORDERS) \
               and not (text[at] == ":" and "::" in text[at - 1:at + 2]):
                break
        if text[at] in opening:
            depth += 1
        elif text[at] in closing:
            if depth == 0:
                break
            depth -= 1
        at += step
    return at


def comparisons(text):
    """The places [begin, end) of all comparisons with a time."""
    for found in COMPARISON.finditer(text):
        line_begin = text.rfind("\n", 0, found.start() + 1) + 1
        if "//" in text[line_begin:found.start()]:
            continue
        begin = operand(text, found.start(), -1) + 1
        end = operand(text, found.end() - 1, 1)
        while text[begin].isspace():
            begin += 1
        whole = text[begin:end].rstrip()
        if SUBJECT.search(whole) and "ASSERT" not in text[max(0, begin - 16):begin]:
            yield begin, begin + len(whole)


def marked(source):
    """The text of `source` with notes of its comparisons, and the places of these."""
    text = source.read_text()
    pieces, places, at = [], [], 0
    for begin, end in comparisons(text):
        if begin < at:
            continue  # A part of the last one.
        words = " ".join(text[begin:end].split())
        line = text.count("\n", 0, begin) + 1
        places.append(f"{source.relative_to(ROOT)}:{line}: {words}")
        pieces += [text[at:begin], f"NOTED({json.dumps(places[-1])}, ({text[begin:end]}))"]
        at = end
    return "".join([*pieces, text[at:]]), places


class MarkedProgram:
    """A copy of `troupe` that notes the results of all comparisons."""

    def __init__(self, build, folder, jobs):
        self.build, self.folder, self.places = build, folder, []
        copies = {}
        for source in (x for layer in FOLDERS for x in sorted((ROOT / layer).rglob("*.cpp"))):
            if OUTSIDE.search(str(source.relative_to(ROOT))):
                continue
            text, places = marked(source)
            if places:
                copies[str(source)] = folder / source.relative_to(ROOT)
                copies[str(source)].parent.mkdir(parents=True, exist_ok=True)
                copies[str(source)].write_text(text)
                self.places += places
        (folder / "note.hpp").write_text(NOTE)
        entries = [x for x in json.loads((build.directory / "compile_commands.json").read_text())
                   if LIBRARY.search(x["command"])]
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            objects = dict(x for x in pool.map(lambda x: self.compile(x, copies), entries) if x)
        self.path = folder / "troupe"
        build.run(link_command(build.directory, "bin/troupe", objects, self.path))

    def compile(self, entry, copies):
        """Compiles a batch, or a single source, with the copies instead of the sources.

        Returns the object of the build and the one that replaces it."""
        batch = pathlib.Path(entry["file"])
        source = copies.get(str(batch))
        if "/Unity/unity_" in str(batch):
            text = batch.read_text()
            known = [x for x in copies if f'"{os.path.relpath(x, ROOT)}"' in text]
            if known:
                source = self.folder / batch.relative_to(self.build.directory)
                source.parent.mkdir(parents=True, exist_ok=True)
                for x in known:
                    text = text.replace(f'"{os.path.relpath(x, ROOT)}"', f'"{copies[x]}"')
                source.write_text(text)
        if source is None:
            return None
        words = shlex.split(entry["command"])
        words[words.index("-c") + 1] = str(source)
        original = (self.build.directory / words[words.index("-o") + 1]).resolve()
        words[words.index("-o") + 1] = str(source.with_suffix(".o"))
        self.build.run([*words, "-w", "-include", str(self.folder / "note.hpp")])
        return original, [source.with_suffix(".o")]


def seeds_by_place(program, seeds, jobs):
    """For each place, the number of seeds that saw false, and true."""
    notes = program.folder / "notes"
    notes.write_text("")
    subprocess.run([program.path, "sim", "--seeds", f"1..{seeds}", "--jobs", str(jobs)],
                   env={**os.environ, "NOTES": str(notes)}, stdout=subprocess.DEVNULL,
                   check=True)
    return collections.Counter(notes.read_text().splitlines())


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--seeds", type=int, default=200)
    options = parser.parse_args()
    build = Build(options.build)
    program = MarkedProgram(build, build.directory / "timers", options.jobs)
    seen = seeds_by_place(program, options.seeds, options.jobs)
    for place in program.places:
        false, true = seen[f"0 {place}"], seen[f"1 {place}"]
        if not false or not true:
            print(f"{place}: never {'false' if true else 'true'}")


if __name__ == "__main__":
    main()
