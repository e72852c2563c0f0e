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

# Their code is in each program, because they are linked statically or have only headers.
BUILT_IN = ("librocksdb-dev", "liblua5.1-0-dev", "libcli11-dev", "nlohmann-json3-dev",
            "robin-map-dev")


class Refusal(Exception):
    """Says what is wrong, and what to do."""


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


def own_name(file: Path) -> str:
    advice = "only a program whose main calls troupe::app::run can be packed"
    try:
        words = re.fullmatch(r"(.+) \S+\n", output_of(file, "--version", seconds=120))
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


def read_program(file: Path, facts_file: Path) -> Program:
    """The facts are those that troupe_package.cmake writes."""
    texts = json.loads(facts_file.read_text("utf-8"), strict=False)
    facts = {key: " ".join(text.split()) for key, text in texts.items()}
    name = own_name(file)
    package = checked("PACKAGE", facts["PACKAGE"] or name.lower().replace("_", "-"),
                      r"[a-z0-9]+([.-][a-z0-9]+)*(?<=..)", "'my-shop', with two or more characters")
    version = checked("VERSION", os.environ.get("PACKAGE_VERSION", "").strip() or facts["VERSION"],
                      r"[0-9][A-Za-z0-9.+~]*", "'1.4.0', '1.5~rc1' or '1.4.0+17'")
    maintainer = checked(
        "MAINTAINER", facts["MAINTAINER"] or f"{name} authors <{package}@maintainers.invalid>",
        r"[^<>]+ <[^<>@ ]+@[^<>@ ]+>", "'Ada Byron <ada@example.org>'")
    time = checked("SOURCE_DATE_EPOCH",
                   os.environ.get("SOURCE_DATE_EPOCH") or str(int(file.stat().st_mtime)),
                   r"[0-9]+", "'1700000000'")
    return Program(file, name, package, version,
                   facts["DESCRIPTION"] or "services on a fault-tolerant cluster", maintainer,
                   ", ".join(x for x in facts["DEPENDS"].split(";") if x.strip()),
                   license_text(name, texts["LICENSE"]), int(time), Path(texts["OUTPUT"]))


def architecture() -> str:
    return output_of("dpkg", "--print-architecture").strip()


def copyright_of(package: str) -> Path:
    return Path("/usr/share/doc", package.partition(":")[0], "copyright")


def libraries_of(file: Path) -> dict[str, Path]:
    """All shared libraries that a program loads, by the names that it asks for."""
    result = {}
    # A program loads libcurl only when it needs it.
    for line in output_of("ldd", file, variables={"LD_PRELOAD": "libcurl.so.4"}).splitlines():
        if "not found" in line:
            raise Refusal(f"{file} needs a library that is missing: {line.strip()}")
        if found := re.fullmatch(r"\s*(?:(.+) => )?(/.+) \(0x[0-9a-f]+\)", line):
            result[found[1] or found[2]] = Path(found[2])
    return result


def owners_of(files: list[Path]) -> dict[Path, str]:
    """The Debian package of each file that has one."""
    # dpkg knows a file as /lib/x or as /usr/lib/x, which are the same.
    names = {name: file for file in files for real in [str(file.resolve())]
             for name in (real, real.removeprefix("/usr"))}
    search = subprocess.run(["dpkg-query", "--search", *names], capture_output=True, text=True,
                            timeout=SECONDS_MAX, check=False)  # Fails for the unknown names.
    found = re.findall(r"^([^ ,]+)(?:, \S+)*: (/.*)$", search.stdout, re.MULTILINE)
    return {names[name]: package for package, name in found if name in names}


def main(make: Callable[[Program], list[Path]]) -> None:
    if len(sys.argv) != 3:
        sys.exit(f"usage: {sys.argv[0]} PROGRAM FACTS.json")
    os.umask(0o022)
    try:
        require(dpkg="dpkg", ldd="libc-bin", strip="binutils")
        program = read_program(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
        program.output.mkdir(parents=True, exist_ok=True)
        for file in make(program):
            print(f"{file} ({file.stat().st_size / 1e6:.1f} MB)")
    except (Refusal, OSError) as why:
        sys.exit(f"cannot pack {Path(sys.argv[1]).name}: {why}")
