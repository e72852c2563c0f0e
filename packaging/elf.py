"""Reads what programs and shared libraries need. It runs none, so they may be for any processor."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from program import output_of

MACHINES = {"Advanced Micro Devices X86-64": "x86_64", "AArch64": "aarch64"}

Needs = Mapping[str, frozenset[str]]  # The names of libraries, each with its symbol versions.


@dataclass(frozen=True)
class Elf:
    machine: str  # As `uname -m` prints it.
    loader: str  # Empty in a library.
    needs: Needs
    search_path: tuple[str, ...]  # RPATH or RUNPATH
    versions: frozenset[str]  # The symbol versions that a library defines.


def is_elf(file: Path) -> bool:
    if not file.is_file():
        return False
    with open(file, "rb") as content:
        return content.read(4) == b"\x7fELF"


def read(file: Path) -> Elf:
    text = output_of("readelf", "--wide", "--file-header", "--program-headers", "--dynamic",
                     "--version-info", file)
    needs = {name: frozenset[str]() for name in re.findall(r"\(NEEDED\).*?\[(.*)\]", text)}
    for name, lines in re.findall(r"File: (\S+) +Cnt: \d+\n((?:.* Name: .*\n)*)", text):
        needs[name] = frozenset(re.findall(r"Name: (\S+)", lines))
    machine = re.findall(r"Machine: +(.*)", text)[0]
    paths = re.findall(r"\((?:RPATH|RUNPATH)\).*?\[(.*)\]", text)
    return Elf(MACHINES.get(machine, machine),
               "".join(re.findall(r"\[Requesting program interpreter: (.*)\]", text)), needs,
               tuple(folder for path in paths for folder in path.split(":")),
               frozenset(re.findall(r"Index: \d+ +Cnt: \d+ +Name: (\S+)", text)))


def needs_of(folder: Path) -> Needs:
    """What the programs and libraries below `folder` need and do not find there."""
    files = [file for file in sorted(folder.rglob("*")) if is_elf(file)]
    result: dict[str, frozenset[str]] = {}
    for file in files:
        for name, versions in read(file).needs.items():
            if all(name != other.name for other in files):
                result[name] = result.get(name, frozenset()) | versions
    return result


def newest_versions(needs: Needs) -> dict[str, tuple[int, ...]]:
    """For GLIBC_2.4 and GLIBC_2.34, the result is {"GLIBC": (2, 34)}."""
    result: dict[str, tuple[int, ...]] = {}
    for versions in needs.values():
        for version in versions:
            found = re.fullmatch(r"(.+)_([0-9]+(?:\.[0-9]+)*)", version)
            name, number = (found[1], tuple(map(int, found[2].split(".")))) if found else (
                version, ())
            result[name] = max(result.get(name, ()), number)
    return result
