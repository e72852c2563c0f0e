#!/usr/bin/env python3
"""Adds to an installed program what it needs on other systems: its private libraries and licences.

    bundle.py PROGRAM FACTS.json PREFIX NAME

The program belongs into PREFIX/bin, and the licences go to PREFIX/share/doc/NAME. Prints the files.
Nothing is run, so the program may be for another processor.
"""

import fnmatch
import os
import re
import sys
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import elf
from program import (HERE, Refusal, System, license_text, output_of, owners_of, read_facts,
                     read_system, require)

PRIVATE_FOLDER = "$ORIGIN/../"  # The beginning of the RPATH of cmake/relocatable.cmake.
LIBSTDCXX = "libstdc++.so.6"
SYSTEM_FOLDERS = ("lib", "lib64", "usr/lib", "usr/lib64")

Files = dict[str, bytes]  # By their path from a prefix.


@dataclass(frozen=True)
class Library:
    """A line of libraries.txt."""
    name: str
    kind: str
    package: str = ""


def installed_name(package: str) -> str:
    if "*" not in package:
        return package
    return max((x.name for x in Path("/usr/share/doc").glob(package)), default=package)


LIBRARIES = [Library(name, kind, *map(installed_name, package))
             for line in (HERE / "libraries.txt").read_text("utf-8").splitlines()
             if line.strip() and not line.startswith("#")
             for name, kind, *package in [line.split()]]


def kind_of(soname: str) -> str:
    """Empty for a library that troupe does not use."""
    name = soname.removeprefix("lib").partition(".so")[0]
    return next((x.kind for x in LIBRARIES if fnmatch.fnmatchcase(name, x.name)), "")


def is_bundled(soname: str) -> bool:
    return kind_of(soname) in ("static", "own", "private")


def libraries_of(program: Path, system: System, *loaded_later: str,
                 only_bundled: bool = False) -> dict[str, Path]:
    """The shared libraries that a program loads on `system`, by the names that it asks for."""
    def folders_of(file: Path) -> list[Path]:
        return [Path(x.replace("$ORIGIN", str(file.parent))) for x in elf.read(file).search_path]
    first = folders_of(program) + [
        Path(x) for x in os.environ.get("LD_LIBRARY_PATH", "").split(":") if x]
    result: dict[str, Path] = {}
    waiting = [program]
    for file in waiting:
        folders = [*first, *folders_of(file), *system.library_folders]
        for name in [*elf.read(file).needs, *(loaded_later if file == program else ())]:
            if name in result or (only_bundled and not is_bundled(name)):
                continue
            found = next((x / name for x in folders if (x / name).is_file()), None)
            if not found:
                raise Refusal(f"{file} needs a library that is missing: {name}")
            result[name] = found
            waiting.append(found)
    return result


def packaged_libraries(program: Path, system: System, *loaded_later: str) -> dict[str, Path]:
    """Like `libraries_of`, but with the files of Debian's packages where these suffice.

    ldconfig points a name at the newest file beside it, which somebody may have copied there."""
    result = libraries_of(program, system, *loaded_later)
    needs = [elf.read(x).needs for x in (program, *result.values())]
    for name, file in result.items():
        if len(candidates := sorted(file.parent.glob(f"{name}.*"))) > 1:
            versions = {version for x in needs for version in x.get(name, ())}
            result[name] = next((x for x in owners_of(candidates, system)
                                 if versions <= elf.read(x).versions), file)
    return result


def compiler_runtime(system: System) -> list[Path]:
    """The libraries of a compiler that is newer than the system's, such as GCC 16 on Debian 12.

    Other machines have only the system's, which are too old for its programs."""
    def is_of_system(file: Path) -> bool:
        return any(file.resolve().is_relative_to((system.root / x).resolve())
                   for x in SYSTEM_FOLDERS)
    found = [file for folder in system.library_folders
             for file in sorted(folder.glob(f"{LIBSTDCXX}*")) if elf.is_elf(file)]
    if not found or is_of_system(found[0]):
        return []
    versions = elf.read(found[0]).versions
    if all(versions <= elf.read(x).versions for x in found if is_of_system(x)):
        return []  # It would hide a newer one, which the system's libraries need.
    return [file for name in (LIBSTDCXX, "libgcc_s.so.1")
            if (file := found[0].with_name(name)).is_file()]


def stripped(library: Path, system: System) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        output_of(system.strip, "--strip-unneeded", "-o", Path(folder, "copy"), library)
        return Path(folder, "copy").read_bytes()


def private_folder(program: Path) -> str:
    """From the prefix, such as lib/troupe. Empty if the program looks into none."""
    return next((x.removeprefix(PRIVATE_FOLDER) for x in elf.read(program).search_path
                 if x.startswith(f"{PRIVATE_FOLDER}lib/")), "")


def private_libraries(program: Path, system: System) -> Files:
    if not (folder := private_folder(program)):
        return {}
    return {f"{folder}/{name}": file.read_bytes()
            for name, file in libraries_of(program, system, only_bundled=True).items()} | {
        f"{folder}/{file.name}": stripped(file, system) for file in compiler_runtime(system)}


def copyright_of(package: str, system: System) -> bytes | None:
    """Small systems and sysroots keep no documentation."""
    for root in system.root, Path("/"):
        file = root / "usr/share/doc" / package.partition(":")[0] / "copyright"
        if file.exists():
            return file.read_bytes()
    return None


def licence_packages(system: System) -> dict[str, str]:
    """The packages that have the licences, by the ending of each licence's file."""
    result = {x.package: x.package for x in LIBRARIES if x.package}
    return result | ({"gcc": "libstdc++6"} if compiler_runtime(system) else {})


def lack_of_licences(system: System) -> str:
    """Names them and the remedy. Empty if the system has all."""
    lacking = " ".join(x for x in licence_packages(system).values() if not copyright_of(x, system))
    return lacking and ("licences are missing in /usr/share/doc; run: "
                        f"apt-get install --reinstall {lacking}")


def licences(name: str, system: System) -> Files:
    """The terms of all that is in a program or beside it, except those of troupe and the app."""
    # No refusal: an app that is not passed on needs no licences, and small systems must pack it.
    if lack := lack_of_licences(system):
        print(f"warning: {name} is packed although {lack}", file=sys.stderr)
    result = {part: text for part, package in licence_packages(system).items()
              if (text := copyright_of(package, system))}
    installed = HERE / "licenses"
    of_console = installed if installed.exists() else HERE.parent / "monitor/console/licenses"
    result |= {file.stem: file.read_bytes() for file in sorted(of_console.glob("*.txt"))}
    return {f"share/doc/{name}/copyright.{part}": text for part, text in result.items()}


def common_licences(name: str, texts: Files) -> Files:
    """Debian's copyright files only point to the long licences, which other systems lack."""
    paths = {Path(found.decode().rstrip(".")) for text in texts.values()
             for found in re.findall(rb"/usr/share/common-licenses/[\w.-]+", text)}
    return {f"share/doc/{name}/common-licenses/{path.name}": path.read_bytes()
            for path in sorted(paths) if path.is_file()}


def write_files(prefix: Path, files: Mapping[str, bytes]) -> None:
    for path, content in files.items():
        (prefix / path).parent.mkdir(parents=True, exist_ok=True)
        # A running node has the old library mapped, and would crash if it were overwritten.
        new = prefix / f"{path}.new"
        new.write_bytes(content)
        new.replace(prefix / path)


def bundle(program: Path, facts: Mapping[str, str], name: str) -> Files:
    system = read_system(facts)
    texts = licences(name, system)
    own = {f"share/doc/{name}/copyright": license_text(name, facts["LICENSE"]).encode()}
    return private_libraries(program, system) | own | texts | common_licences(name, texts)


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    program, facts_file, prefix = map(Path, sys.argv[1:4])
    os.umask(0o022)
    try:
        require(readelf="binutils")
        files = bundle(program, read_facts(facts_file), sys.argv[4])
        write_files(prefix, files)
    except (Refusal, OSError) as why:
        sys.exit(f"cannot install the libraries of {program.name}: {why}")
    print(*files, sep="\n")


if __name__ == "__main__":
    main()
