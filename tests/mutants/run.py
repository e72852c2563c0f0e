#!/usr/bin/env python3
"""Breaks the code on purpose, one line at a time, and demands that a simulation notices.

Each NN-name.mutant changes one source (mutation.py). A changed copy costs one object and one
link; the rest of that source's batch is compiled once for all its mutants. Then `troupe sim` runs
seeds until one fails, or a suite of tests runs. The unbroken program must pass the same, or
nothing is proved. A mutant that survives, or that no longer applies, fails.

    run.py BUILD [--jobs N] [--seeds N] [--sample | --part K/N] [--name-checks] [NUMBER ...]

A mutant begins with what it breaks, and a line "Run: FLAGS" with the flags of `troupe sim`,
"Run: mall FLAGS" for `mall sim`, or "Run: NAME" with the name of a suite. A line "File: NAME"
runs only the cases of that file of the suite.

A line "Check: TEXT" says how the violation must begin; a * stands for anything. Other violations
do not count, so the mutant survives when that check is switched off, even if another check
notices it. --name-checks writes these lines anew, from the first violation of each mutant.

--sample takes a bounded number: mutants of the checks and of the sources that have changed most
recently, and one mutant for each of the checks whose turn it is. --part takes every Nth mutant,
beginning with the Kth.
"""

import argparse
import hashlib
import json
import math
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from concurrent.futures import ThreadPoolExecutor

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE)]
from build_commands import batches_by_source, commands_by_source, link_command
from mutation import InvalidMutation, Mutation
from proof import ROOT
from sample import History, announce, recent

# The places in a sample. Each costs about a minute, most of it for compiling the batch.
OF_CHANGED_CHECKS = 1
OF_CHANGED_SOURCES = 1
ROTATING = 3

CHECKERS = ("apps/lab/check/*.cpp", "apps/lab/cores/*.cpp", "apps/lab/world/*.cpp",
            "storage/**/*_invariants.cpp")
PROPERTY = re.compile(r'"(I\d+|[a-z+]+): ')
REPORTS = re.compile(r"violat|\bmust\(")
OUTCOMES = {"fails", "refused", "repeated", "unknown"}  # They look like properties.
CHECK_WORDS_MAX = 7
SECONDS_MAX = 2_400  # Of each step; 500 seeds of whole nodes take 600 s on an idle machine.


class Failure(Exception):
    """A mutant that cannot be made, in words."""


class Mutant:
    def __init__(self, path):
        self.path = path
        self.number, self.name = re.match(r"(\d+)-(.*)\.mutant$", path.name).groups()
        text = path.read_text()
        self.run = re.search(r"^Run: (.*)$", text, re.MULTILINE)[1]
        self.app, self.flags = re.match(r"(mall )?(.*)", self.run).groups()
        self.is_simulation = self.flags.startswith("-")
        self.mutation = Mutation.parse(text)
        self.source = self.mutation.source
        check = re.search(r"^Check: (.*)$", text, re.MULTILINE)
        self.check = check[1] if check else None
        self.files = re.findall(r"^File: (.*)$", text, re.MULTILINE)

    def __str__(self):
        return f"mutant {int(self.number)} {self.name}"

    def is_caught_by(self, violation):
        return re.match(".*".join(map(re.escape, (self.check or "").split("*"))), violation)

    def name_check(self, violation):
        """Writes into the file how `violation` begins, without what differs between seeds."""
        line = re.split(r"[\n('\"]", violation)[0]
        general = " ".join(re.sub(r"\S*\d\S*", "*", word) if index or word[-1] != ":" else word
                           for index, word in enumerate(line.split()[:CHECK_WORDS_MAX]))
        self.check = general.rstrip(" *")
        text = re.sub(r"^Check: .*\n", "", self.path.read_text(), flags=re.MULTILINE)
        self.path.write_text(
            text.replace(f"Run: {self.run}\n", f"Run: {self.run}\nCheck: {self.check}\n", 1))


class Build:
    """What the build knows: how an object is compiled, and how the program is linked."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory).resolve()
        self.commands = commands_by_source(self.directory)

    def run(self, command):
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True,
                              check=False, timeout=SECONDS_MAX)
        if done.returncode != 0:
            raise Failure(f"{command} failed:\n{done.stdout}{done.stderr}")

    def program_of(self, mutant):
        """The program that must catch the mutant, and the flags that select its suite."""
        if mutant.is_simulation:
            return "bin/mall" if mutant.app else "bin/troupe", []
        for line in (self.directory / "suites.txt").read_text().splitlines():
            suite, program, *flags = line.split()
            if suite == mutant.run:
                return f"tests-bin/{program}", [f"--source-file=*/{x}" for x in mutant.files] or flags
        raise Failure(f"{mutant.path.name} names the suite {mutant.run}, which does not exist")

    def words_of(self, source):
        if str(ROOT / source) not in self.commands:
            raise Failure(f"the build does not compile {source}")
        return list(self.commands[str(ROOT / source)])

    def compile(self, source, instead, output):
        """Compiles the file `instead` as the build compiles `source`."""
        words = self.words_of(source)
        words[words.index("-o") + 1] = str(output)
        words[words.index("-c") + 1] = str(instead)
        words.append("-w")  # What is broken may well be unused.
        self.run(words)

    def link(self, program, source, replacements, output):
        """Links a program with other objects in place of the one that has `source`."""
        words = self.words_of(source)
        original = (self.directory / words[words.index("-o") + 1]).resolve()
        self.run(link_command(self.directory, program, {original: replacements}, output))


class SplitBatches:
    """The batches of the build in pieces: each source that a mutant breaks, and the rest.

    A piece is compiled when it is first needed. Threads may share this object."""

    def __init__(self, build, sources, folder):
        self.build, self.folder = build, folder
        batches = batches_by_source(build.directory)
        self.batches = {source: batches.get(str(ROOT / source)) for source in sources}
        self.locks = {}

    def piece(self, source, text):
        """The object of `text`, compiled as `source` is."""
        file = self.folder / f"{hashlib.sha256(text.encode()).hexdigest()}.cxx"
        with self.locks.setdefault(file, threading.Lock()):
            if not file.with_suffix(".o").exists():
                file.write_text(text)
                self.build.compile(source, file, file.with_suffix(".o"))
        return file.with_suffix(".o")

    def beside(self, source):
        """The objects of all other sources of its batch."""
        batch = self.batches[source]
        if batch == str(ROOT / source):  # It is compiled alone.
            return []
        lines = {x: f'#include "{x}"\n' for x, its in self.batches.items() if its == batch}
        rest = "".join(line for line in pathlib.Path(batch).read_text().splitlines(keepends=True)
                       if line not in lines.values())
        return [self.piece(source, text)
                for text in (rest, *(line for x, line in lines.items() if x != source))]


def make(mutant, build, batches, directory):
    """The mutated program."""
    source = directory / pathlib.Path(mutant.source).name
    try:
        source.write_text(mutant.mutation.applied_to((ROOT / mutant.source).read_text()))
    except InvalidMutation as why:
        raise Failure(f"{mutant.path.name} no longer applies: {why}") from why
    build.compile(mutant.source, source, directory / "mutant.o")
    name, _ = build.program_of(mutant)
    program = directory / pathlib.Path(name).name
    build.link(name, mutant.source, [directory / "mutant.o", *batches.beside(mutant.source)],
               program)
    return program


def failed_case(program, *flags):
    """The first case of a test program that fails; None when all pass."""
    done = subprocess.run([program, "--abort-after=1", *flags], capture_output=True, text=True,
                          errors="replace", check=False, timeout=SECONDS_MAX)
    if re.search(r"test cases: +0 ", done.stdout):
        raise Failure(f"{program} has no case for {flags}")
    if done.returncode == 0:
        return None
    # Cases that pass may print something, too.
    cases = re.findall(r"^TEST CASE:\s+(.*)$", done.stdout.split("ERROR")[0], re.MULTILINE)
    return f"'{cases[-1]}'" if cases else f"exit code {done.returncode}"


def first_violation(program, flags, seeds, counts):
    """The first violation that `counts` in the range `seeds`, and its seed; None if none."""
    command = [program, "sim", *shlex.split(flags), "--seeds", f"{seeds[0]}..{seeds[-1]}",
               "--json", "--jobs", "1"]
    done_count = 0
    began = time.monotonic()
    # Each seed has a process of its own, so the whole group must end.
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True, start_new_session=True) as run:
        deadline = threading.Timer(SECONDS_MAX, os.killpg, [run.pid, signal.SIGKILL])
        deadline.start()
        try:
            for line in run.stdout:
                result = json.loads(line)
                done_count += 1
                if violation := next(filter(counts, result["violations"]), None):
                    return violation, result["seed"]
        finally:
            deadline.cancel()
            os.killpg(run.pid, signal.SIGKILL)
    # The exit code does not tell: it is also 1 if some kind of fault has not struck.
    if done_count < len(seeds):
        raise Failure(f"the simulation has ended after {done_count} of {len(seeds)} seeds and "
                      f"{time.monotonic() - began:.0f} s; the limit is {SECONDS_MAX} s")
    return None


def catch(mutant, broken, unbroken, options, suite=()):
    """What has caught the program `broken`, in words."""
    if not mutant.is_simulation:
        if not (case := failed_case(broken, *suite)):
            raise Failure("survived")
        # A comma would separate two names.
        same = [f"--test-case={case[1:-1].replace(',', '?')}"] if case[0] == "'" else []
        if also := failed_case(unbroken, *suite, *same):
            raise Failure(f"proves nothing: the unbroken program fails, too: {also}")
        return case
    counts = bool if options.name_checks else mutant.is_caught_by
    found = first_violation(broken, mutant.flags, range(1, options.seeds + 1), counts)
    if not found:
        raise Failure(f"survived: no seed violates '{mutant.check}'" if mutant.check
                      else "survived")
    violation, seed = found
    if also := first_violation(unbroken, mutant.flags, [seed], bool):
        raise Failure(f"proves nothing: the unbroken program fails at seed {seed}, too: {also[0]}")
    if options.name_checks:
        mutant.name_check(violation)
    return f"{violation.split(':')[0]} at seed {seed}"


def judge(mutant, build, batches, options):
    """Whether the mutant was caught."""
    began = time.monotonic()
    try:
        with tempfile.TemporaryDirectory(prefix="troupe-mutant-") as directory:
            program = make(mutant, build, batches, pathlib.Path(directory))
            name, suite = build.program_of(mutant)
            verdict = "caught by " + catch(mutant, program, build.directory / name, options, suite)
        caught = True
    except (Failure, subprocess.TimeoutExpired) as trouble:
        caught, verdict = False, str(trouble)
    print(f"{mutant}: {verdict}; {time.monotonic() - began:.0f} s", flush=True)
    return caught


def by_check(mutants):
    """The mutants that test each check. A run stands for the checks that no mutant names."""
    result = {}
    for mutant in mutants:
        result.setdefault(mutant.check or mutant.run, []).append(mutant)
    # By a hash, because the checks of whole nodes are slow and would be neighbours otherwise.
    return dict(sorted(result.items(), key=lambda item: zlib.crc32(item[0].encode())))


def checker_texts(root):
    return {str(path.relative_to(root)): path.read_text()
            for pattern in CHECKERS for path in root.glob(pattern)}


def checks_in(paths, checks, texts):
    """The checks that these files make: a file has their name, and their words if any file has."""
    result = []
    for check in checks:
        name, _, words = check.partition(": ")
        longest = max(words.split("*"), key=len).strip()
        start = f'"{name}:' if words else f'"{name}'
        named = [path for path, text in texts.items() if start in text]
        if paths.intersection([path for path in named if longest in texts[path]] or named):
            result.append(check)
    return result


def sample(mutants, root=ROOT):
    """A few mutants, each with the reason."""
    history = History(["*.cpp", "*.mutant"], root)
    groups = by_check(mutants)
    checks = list(groups)
    texts = checker_texts(root)
    chosen = {}
    for check, when in recent(history, lambda paths: checks_in(paths, checks, texts),
                              OF_CHANGED_CHECKS).items():
        chosen[groups[check][history.turn % len(groups[check])]] = f"its check {when}"
    names = {x.path.name: x for x in mutants if x not in chosen}

    def touched(paths):
        return [name for name, x in names.items()
                if x.source in paths or str(x.path.relative_to(root)) in paths]

    for name, when in recent(history, touched, OF_CHANGED_SOURCES).items():
        chosen[names[name]] = when
    for place in range(history.turn * ROTATING, (history.turn + 1) * ROTATING):
        lap, index = divmod(place, len(checks))
        group = groups[checks[index]]
        chosen.setdefault(group[lap % len(group)], "in rotation")
    return chosen


def part(text):
    """The slice of the mutants that "K/N" stands for."""
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError(f"expected K/N with K from 1 to N, not '{text}'")
    return slice(int(found[1]) - 1, None, int(found[2]))


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build")
    parser.add_argument("numbers", nargs="*", type=int)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--seeds", type=int, default=500)
    fewer = parser.add_mutually_exclusive_group()
    fewer.add_argument("--sample", action="store_true")
    fewer.add_argument("--part", type=part, default="1/1")
    parser.add_argument("--name-checks", action="store_true")
    options = parser.parse_intermixed_args()
    mutants = [Mutant(path) for path in sorted(HERE.glob("*.mutant"))]
    if unknown := set(options.numbers) - {int(x.number) for x in mutants}:
        parser.error(f"no such mutant: {', '.join(map(str, sorted(unknown)))}")
    chosen = [x for x in mutants if not options.numbers or int(x.number) in options.numbers]
    chosen = chosen[options.part]
    if not chosen:
        parser.error("that part has no mutant")
    if options.sample:
        count = len(by_check(chosen))
        chosen = sample(chosen)
        announce("mutants", {str(x): why for x, why in chosen.items()}, len(mutants))
        print(f"{math.ceil(count / ROTATING)} turns in a row try each of {count} checks",
              flush=True)

    build = Build(options.build)
    try:
        programs = sorted({build.program_of(x)[0] for x in chosen})
    except Failure as trouble:
        return str(trouble)
    subprocess.run(["cmake", "--build", options.build, "-j", str(options.jobs), "--target",
                    *programs], check=True, timeout=3 * SECONDS_MAX)
    with tempfile.TemporaryDirectory(prefix="troupe-batches-") as folder, \
            ThreadPoolExecutor(options.jobs) as pool:
        batches = SplitBatches(build, [x.source for x in chosen], pathlib.Path(folder))
        failed = sum(not caught
                     for caught in pool.map(lambda x: judge(x, build, batches, options), chosen))
    print(f"{len(chosen)} of {len(mutants)} mutants ran, {failed} not caught")
    if len(chosen) == len(mutants):
        names = set(PROPERTY.findall("".join(
            text for text in checker_texts(ROOT).values() if REPORTS.search(text))))
        names -= OUTCOMES | {x.check.split(":")[0] for x in mutants if x.check}
        print("properties that no mutant names:", ", ".join(sorted(names)) or "none")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
