"""What a package and an image need to know about a program that is built on troupe."""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
SECONDS_MAX = 3600


class Refusal(Exception):
    """Says what is wrong, and what to do."""


@dataclass(frozen=True)
class System:
    """What the program was linked against."""
    root: Path  # The sysroot of a cross build.
    library_folders: tuple[Path, ...]
    emulator: tuple[str, ...] = ()  # The words before a cross-built program, to run it.
    strip: str = "strip"

    @property
    def database(self) -> Path:
        """That of dpkg. In a cross build, it has the paths that this machine sees."""
        return (self.root if self.emulator else Path("/")) / "var/lib/dpkg"


@dataclass(frozen=True)
class Program:
    file: Path
    name: str  # What the program calls itself. Its `init` looks for a unit and user of that name.
    package: str
    version: str
    description: str
    maintainer: str
    depends: str
    license: str  # The text.
    time: int  # For all dates, so that the same program gives the same package.
    output: Path
    system: System


def output_of(*command: str | Path, folder: Path | None = None, seconds: int = SECONDS_MAX,
              variables: Mapping[str, str] | None = None) -> str:
    shown = " ".join(map(str, command))
    try:
        run = subprocess.run(
            command, cwd=folder, env={**os.environ, "LC_ALL": "C.UTF-8", **(variables or {})},
            stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace",
            timeout=seconds, check=False)
    except subprocess.TimeoutExpired:
        raise Refusal(f"'{shown}' has not ended after {seconds} s") from None
    if run.returncode != 0:
        raise Refusal(f"'{shown}' has ended with {run.returncode}\n{run.stdout}{run.stderr}")
    return run.stdout


def require(**packages: str) -> None:
    """Takes programs, each with the Debian package that has it."""
    missing = {package for program, package in packages.items() if not shutil.which(program)}
    if missing:
        raise Refusal(f"tools are missing; run: apt-get install {' '.join(sorted(missing))}")


def own_name(file: Path, system: System) -> str:
    advice = "only a program whose main calls troupe::app::run can be packed"
    try:
        words = re.fullmatch(r"(.+) \S+\n",
                             output_of(*system.emulator, file, "--version", seconds=120))
    except Refusal as why:
        raise Refusal(f"{advice}: {why}") from None
    if not words:
        raise Refusal(f"{advice}: '{file} --version' prints no name and version")
    # The rule of systemd for the name of a user.
    if not re.fullmatch(r"[A-Za-z][A-Za-z0-9_-]{0,30}", words[1]):
        raise Refusal(f"'{words[1]}' cannot be the name of a user and a unit. Give troupe::app a "
                      "name of at most 31 letters, digits, '-' and '_' that begins with a letter")
    return words[1]


def checked(what: str, value: str, pattern: str, example: str) -> str:
    if not re.fullmatch(pattern, value):
        raise Refusal(f"{what} is '{value}', but must be like {example}")
    return value


def license_text(name: str, file: str) -> str:
    """The terms of an app, and then those of troupe."""
    installed = HERE / "LICENSE"
    of_troupe = (installed if installed.exists() else HERE.parent / "LICENSE").read_text("utf-8")
    try:
        own = Path(file).read_text("utf-8-sig") if file else f"Copyright (c) the authors of {name}"
    except UnicodeDecodeError:
        raise Refusal(f"LICENSE names {file}, which is not in UTF-8") from None
    if own == of_troupe:
        return own
    return f"{own.strip()}\n\nThe program contains troupe, which has these terms:\n\n{of_troupe}"


def read_facts(file: Path) -> dict[str, str]:
    """The facts are those that troupe_package.cmake writes."""
    return dict(json.loads(file.read_text("utf-8"), strict=False))


def read_system(facts: Mapping[str, str]) -> System:
    root = Path(facts["SYSROOT"] or "/")
    folders = [Path(x) for x in facts["LIBRARY_FOLDERS"].split(";") if x]
    return System(root, (*folders, root / "usr/local/lib"),
                  tuple(x for x in facts["EMULATOR"].split(";") if x), facts["STRIP"] or "strip")


def version_of(facts: Mapping[str, str]) -> str:
    return checked("VERSION",
                   os.environ.get("PACKAGE_VERSION", "").strip() or facts["VERSION"].strip(),
                   r"[0-9][A-Za-z0-9.+~]*", "'1.4.0', '1.5~rc1' or '1.4.0+17'")


def time_of(file: Path) -> int:
    return int(checked("SOURCE_DATE_EPOCH",
                       os.environ.get("SOURCE_DATE_EPOCH") or str(int(file.stat().st_mtime)),
                       r"[0-9]+", "'1700000000'"))


def read_program(file: Path, facts_file: Path) -> Program:
    texts = read_facts(facts_file)
    facts = {key: " ".join(text.split()) for key, text in texts.items()}
    system = read_system(texts)
    name = own_name(file, system)
    package = checked("PACKAGE", facts["PACKAGE"] or name.lower().replace("_", "-"),
                      r"[a-z0-9]+([.-][a-z0-9]+)*(?<=..)", "'my-shop', with two or more characters")
    maintainer = checked(
        "MAINTAINER", facts["MAINTAINER"] or f"{name} authors <{package}@maintainers.invalid>",
        r"[^<>]+ <[^<>@ ]+@[^<>@ ]+>", "'Ada Byron <ada@example.org>'")
    return Program(file, name, package, version_of(facts),
                   facts["DESCRIPTION"] or "services on a fault-tolerant cluster", maintainer,
                   ", ".join(x for x in facts["DEPENDS"].split(";") if x.strip()),
                   license_text(name, texts["LICENSE"]), time_of(file), Path(texts["OUTPUT"]),
                   system)


def architecture() -> str:
    return output_of("dpkg", "--print-architecture").strip()


def owners_of(files: list[Path], system: System) -> dict[Path, str]:
    """The Debian package of each file that has one."""
    # dpkg knows a file as /lib/x or as /usr/lib/x, which are the same.
    names = {name: file for file in files for real in [str(file.resolve())]
             for name in (real, real.removeprefix("/usr"))}
    search = subprocess.run(  # Fails for the unknown names.
        ["dpkg-query", "--admindir", system.database, "--search", *names], capture_output=True,
        text=True, timeout=SECONDS_MAX, check=False)
    found = re.findall(r"^([^ ,]+)(?:, \S+)*: (/.*)$", search.stdout, re.MULTILINE)
    return {names[name]: package for package, name in found if name in names}


def main(make: Callable[[Program], list[Path]]) -> None:
    if len(sys.argv) != 3:
        sys.exit(f"usage: {sys.argv[0]} PROGRAM FACTS.json")
    os.umask(0o022)
    try:
        require(dpkg="dpkg", readelf="binutils", strip="binutils")
        program = read_program(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
        program.output.mkdir(parents=True, exist_ok=True)
        for file in make(program):
            print(f"{file} ({file.stat().st_size / 1e6:.1f} MB)")
    except (Refusal, OSError) as why:
        sys.exit(f"cannot pack {Path(sys.argv[1]).name}: {why}")
