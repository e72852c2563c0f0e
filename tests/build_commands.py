"""How the build compiles each source, and how it links a program.

Sources are compiled in batches, a file that includes them. Each can be compiled alone by the
command of its batch."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parent.parent
CLANG_VERSION = ROOT / "tools" / "clang_version.sh"
SYSTEM_GCC = "/usr/bin/g++"  # Version 12 on Debian 12, the oldest that apps may use.
INCLUDED = re.compile(r'^#include "(.*)"$', re.MULTILINE)


def gccs() -> list[str]:
    """The default g++, and last the system's, which is older if they differ."""
    is_same = pathlib.Path(shutil.which("g++") or SYSTEM_GCC).samefile(SYSTEM_GCC)
    return ["g++"] if is_same else ["g++", SYSTEM_GCC]


def clang() -> str:
    """The name of the compiler that the presets choose."""
    version = subprocess.run([CLANG_VERSION], capture_output=True, text=True, check=False,
                             timeout=60).stdout.strip()
    return f"clang++-{version}" if version else "clang++"


def build_commands(build):
    """The entries of compile_commands.json in folder `build`, one for each source."""
    entries = json.loads((pathlib.Path(build) / "compile_commands.json").read_text())
    return [single for entry in entries for single in singles(entry)]


def singles(entry):
    batch = entry["file"]
    if "/Unity/unity_" not in batch:
        return [entry]
    words = shlex.split(entry["command"])
    place = words.index("-c") + 1
    names = INCLUDED.findall(pathlib.Path(entry["directory"], batch).read_text())
    return [{**entry, "file": source,
             "command": shlex.join([*words[:place], source, *words[place + 1:]])}
            for source in (str(ROOT / name) for name in names)]


def commands_by_source(build):
    """The words of the command for each source, by its absolute path.

    Fuzzers compile some sources once more, with sanitizers. The programs have the other object."""
    entries = sorted(build_commands(build), key=lambda entry: "-fsanitize" not in entry["command"])
    return {entry["file"]: shlex.split(entry["command"]) for entry in entries}


def batches_by_source(build):
    """The file that the build compiles for each source, by their absolute paths."""
    entries = json.loads((pathlib.Path(build) / "compile_commands.json").read_text())
    return {single["file"]: entry["file"]
            for entry in sorted(entries, key=lambda entry: "-fsanitize" not in entry["command"])
            for single in singles(entry)}


def portable_flags(words):
    """What another compiler needs of a command: the standard, macros, and where headers are.

    It can neither read the precompiled header, nor does it know all warnings."""
    result = []
    rest = iter(words)
    for word in rest:
        if word in ("-I", "-isystem", "-iquote"):
            result += [word, next(rest)]
        elif word == "-std=c++23":
            result.append("-std=c++2b")  # Its only name in clang-tidy 14 and clangd 14.
        elif word.startswith(("-D", "-U", "-I", "-std=", "-pthread")):
            result.append(word)
    return result


def link_command(build, program, replacements, output):
    """The words of a command, for the folder `build`, that links `program` to the file `output`.

    `replacements` maps the absolute paths of the build's objects to lists of those to link
    instead. They come before the libraries, which have the same code."""
    done = subprocess.run(["ninja", "-t", "commands", program], cwd=build, text=True,
                          capture_output=True, check=True, timeout=120)
    steps = done.stdout.splitlines()[-1].split(" && ")
    old = f"-o {program} "
    command = next((step for step in steps if old in step), None)
    if command is None:
        raise ValueError(f"the build links {program} in an unknown way: {steps}")
    objects = [x for xs in replacements.values() for x in xs]
    new = f"-o {shlex.join(map(str, [output, *objects]))} "
    # The command names the optimised objects one by one, and none may be there twice.
    return [x for x in shlex.split(command.replace(old, new))
            if pathlib.Path(build, x).resolve() not in replacements]
