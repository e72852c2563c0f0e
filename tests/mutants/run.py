#!/usr/bin/env python3
"""Breaks the code on purpose, one line at a time, and demands that a simulation notices.

Each NN-name.patch changes one source. It is applied to a copy, which costs one object and
one link; then `troupe sim` runs seeds until one fails, or a test program runs. The unbroken
program must pass the same, or nothing is proved. A mutant that survives, or a patch that no
longer applies, fails.

    run.py BUILD [--jobs N] [--seeds N] [--if-changed] [NUMBER ...]

A patch begins with what it breaks, and a line "Run: FLAGS" with the flags of `troupe sim`,
"Run: mall FLAGS" for `mall sim`, or "Run: NAME" with the name of a test program.
`proved` beside them keeps a digest of each mutant that was caught: of its patch, and of the
source that it breaks. With --if-changed, only those run whose digest has changed.
"""

import argparse
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from build_commands import build_commands, link_command
from proof import ROOT, Proof, without_comments

FOLDERS = ("actors", "cluster", "registry", "storage", "router", "apps/kit", "apps/lab",
           "apps/mall", "tests/mutants", "tests/simulation/crashes")
PROVED = HERE / "proved"
ALSO = ("tests/build_commands.py", "tests/support/crashes.hpp")


class Failure(Exception):
    """A mutant that cannot be made, in words."""


class Mutant:
    def __init__(self, path):
        self.path = path
        self.number, self.name = re.match(r"(\d+)-(.*)\.patch$", path.name).groups()
        text = path.read_text()
        self.run = re.search(r"^Run: (.*)$", text, re.MULTILINE)[1]
        app, self.flags = re.match(r"(mall )?(.*)", self.run).groups()
        self.is_simulation = self.flags.startswith("-")
        self.program = ("tests-bin/" + self.run if not self.is_simulation
                        else "bin/mall" if app else "bin/troupe")
        self.source = re.search(r"^\+\+\+ b/(.*)$", text, re.MULTILINE)[1]
        broken = without_comments((ROOT / self.source).read_text())
        self.digest = hashlib.sha256(f"{text}\0{broken}".encode()).hexdigest()

    def __str__(self):
        return f"mutant {int(self.number)} {self.name}"


class Build:
    """What the build knows: how an object is compiled, and how the program is linked."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory).resolve()
        self.commands = {entry["file"]: entry["command"]
                         for entry in build_commands(self.directory)}

    def run(self, command, **more):
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True,
                              check=False, **more)
        if done.returncode != 0:
            raise Failure(f"{command} failed:\n{done.stdout}{done.stderr}")
        return done.stdout

    def compile(self, source, mutated, output):
        """Compiles the file `mutated` as the build compiles `source`."""
        command = self.commands.get(str(ROOT / source))
        if command is None:
            raise Failure(f"the build does not compile {source}")
        words = shlex.split(command)
        words[words.index("-o") + 1] = str(output)
        words[words.index("-c") + 1] = str(mutated)
        words.append("-w")  # What is broken may well be unused.
        self.run(words)

    def link(self, program, first_object, output):
        """Links a program with one more object, before the libraries that have it too."""
        self.run(["bash", "-c", link_command(self.directory, program, [first_object], output)])


def make(mutant, build, directory):
    """The mutated program."""
    source = directory / pathlib.Path(mutant.source).name
    source.write_bytes((ROOT / mutant.source).read_bytes())
    done = subprocess.run(["patch", "--quiet", "--fuzz=0", str(source), str(mutant.path)],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{mutant.path.name} no longer applies: {done.stdout}{done.stderr}")
    build.compile(mutant.source, source, directory / "mutant.o")
    program = directory / pathlib.Path(mutant.program).name
    build.link(mutant.program, directory / "mutant.o", program)
    return program


def first_failure(program, mutant, seeds, jobs):
    """What failed first, and at which seed; None when all passes."""
    if mutant.is_simulation:
        return first_violation(program, mutant.flags, seeds, jobs)
    done = subprocess.run([program], capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return None
    # Cases that pass may print something, too.
    cases = re.findall(r"^TEST CASE:\s+(.*)$", done.stdout.split("ERROR")[0], re.MULTILINE)
    return f"'{cases[-1]}'" if cases else f"exit code {done.returncode}", 1


def first_violation(program, flags, seeds, jobs):
    command = [program, "sim", *shlex.split(flags), "--seeds", f"1..{seeds}", "--json",
               "--jobs", str(jobs)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True) as run:
        for line in run.stdout:
            result = json.loads(line)
            if result["violations"]:
                run.kill()
                return result["violations"][0].split(":")[0], result["seed"]
    if run.returncode != 0:
        raise Failure(f"the simulation ended with {run.returncode}")
    return None


class Unbroken:
    """The programs as they are, and how many seeds they pass with which flags.

    That is kept in a file of the build, while the sources have the digest that they had.
    """

    def __init__(self, build, digest):
        self.directory = build.directory
        self.digest = digest
        self.path = build.directory / "mutants-unbroken.json"
        try:
            known = json.loads(self.path.read_text())
        except (OSError, ValueError):
            known = {}
        self.passed = known["passed"] if known.get("digest") == digest else {}

    def must_pass(self, mutant, seeds, jobs):
        """Fails unless the first `seeds` seeds pass; those known to pass do not run."""
        if self.passed.get(mutant.run, 0) >= seeds:
            return
        found = first_failure(self.directory / mutant.program, mutant, seeds, jobs)
        if found is not None:
            raise Failure(f"proves nothing: the unbroken program violates {found[0]} at seed "
                          f"{found[1]}, too")
        self.passed[mutant.run] = seeds
        self.path.write_text(json.dumps({"digest": self.digest, "passed": self.passed}))


def judge(mutant, build, unbroken, options):
    """Whether the mutant was caught."""
    with tempfile.TemporaryDirectory(prefix="troupe-mutant-") as directory:
        program = make(mutant, build, pathlib.Path(directory))
        found = first_failure(program, mutant, options.seeds, options.jobs)
    if found is None:
        print(f"{mutant}: survived", flush=True)
        return False
    unbroken.must_pass(mutant, found[1], options.jobs)
    where = f" at seed {found[1]}" if mutant.is_simulation else ""
    print(f"{mutant}: caught by {found[0]}{where}", flush=True)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("build")
    parser.add_argument("numbers", nargs="*", type=int)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--seeds", type=int, default=500)
    parser.add_argument("--if-changed", action="store_true")
    options = parser.parse_intermixed_args()
    mutants = [Mutant(path) for path in sorted(HERE.glob("*.patch"))]
    proved = {line.split()[0] for line in PROVED.read_text().splitlines()}
    chosen = [x for x in mutants if not options.numbers or int(x.number) in options.numbers]
    if options.if_changed:
        chosen = [x for x in chosen if x.digest not in proved]

    build = Build(options.build)
    unbroken = Unbroken(build, Proof(PROVED, FOLDERS, also=ALSO).digest)
    failed = 0
    for mutant in chosen:
        try:
            caught = judge(mutant, build, unbroken, options)
        except Failure as trouble:
            caught = False
            print(f"{mutant}: {trouble}", flush=True)
        failed += not caught
        (proved.add if caught else proved.discard)(mutant.digest)
        PROVED.write_text("".join(
            f"{x.digest} {x.path.stem}\n" for x in mutants if x.digest in proved))
    print(f"{len(chosen)} of {len(mutants)} mutants ran, {failed} not caught")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
