#!/usr/bin/env python3
"""Makes the Debian packages of a program that is built already.

    deb.py PROGRAM FACTS.json

If PACKAGE_BUILD_DIR is set, what `cmake --install` takes from there becomes libtroupe-dev.
"""

import email.utils
import os
import re
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

import elf
from bundle import licences, packaged_libraries, private_folder, private_libraries, write_files
from program import HERE, Program, Refusal, main, output_of, owners_of, require

DEV = "libtroupe-dev"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def check_names(program: Program) -> None:
    for kind in "passwd", "group":
        lines = Path(f"/usr/share/base-passwd/{kind}.master").read_text("utf-8").splitlines()
        if program.name in (line.partition(":")[0] for line in lines):
            raise Refusal(f"each Debian system has a user or group '{program.name}', whose rights "
                          "the node would get. Give troupe::app another name")
    if re.search(r"\| .* Packages$", output_of("apt-cache", "madison", program.package), re.M):
        print(f"warning: apt knows a package '{program.package}', which 'apt upgrade' may install "
              "in place of this one. If it is not yours, set PACKAGE in troupe_app().",
              file=sys.stderr)


def check_libraries(program: Program) -> None:
    private = {Path(x).name for x in private_libraries(program.file, program.system)}
    files = [file for name, file in packaged_libraries(program.file, program.system).items()
             if name not in private]
    if alone := sorted(set(files) - set(owners_of(files, program.system))):
        raise Refusal(f"no Debian package has {', '.join(map(str, alone))}, so other machines "
                      "would lack it. Link it statically, or install it from a package")


def filled(template: Path, program: Program, **more: str) -> str:
    values = {
        "NAME": program.name, "PACKAGE": program.package, "VERSION": program.version,
        "MAINTAINER": program.maintainer, "DEPENDS": program.depends,
        "PRIVATE": f"/usr/{private_folder(program.file) or f'lib/{program.package}'}",
        # dpkg takes ${x} for a variable, and ${} for a dollar sign.
        "DESCRIPTION": program.description.replace("${", "${}{"),
        "DATE": email.utils.formatdate(program.time, usegmt=True).replace("GMT", "+0000"),
        **more}
    return re.sub(r"@([A-Z]+)@", lambda found: values[found[1]], template.read_text("utf-8"))


def write(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, "utf-8")


def stage_program(program: Program, root: Path) -> None:
    name = program.name
    (root / "usr/bin").mkdir(parents=True)
    shutil.copy(program.file, root / "usr/bin" / name)
    for path, command in {f"man/man1/{name}.1": ["manual"],
                          f"bash-completion/completions/{name}": ["completion", "bash"],
                          f"zsh/vendor-completions/_{name}": ["completion", "zsh"],
                          f"doc/{program.package}/examples/{name}.toml":
                          ["node", "--example-config"]}.items():
        write(root / "usr/share" / path,
              output_of(*program.system.emulator, program.file, *command))
    for path, template in {f"etc/{name}/{name}.toml": "node.toml",
                           f"etc/logrotate.d/{name}": "logrotate",
                           f"lib/systemd/system/{name}.service": "node.service",
                           f"usr/share/{name}/sql-servers.conf": "sql-servers.conf",
                           f"usr/share/{name}/public-address.conf": "public-address.conf",
                           f"usr/lib/sysusers.d/{name}.conf": "sysusers.conf"}.items():
        write(root / path, filled(HERE / "files" / template, program))
    write_files(root / "usr", private_libraries(program.file, program.system)
                | licences(program.package, program.system))


def versions_for_apps(program: Program) -> str:
    """libtroupe.a is compiled for these very libraries, so apt shall refuse it with others."""
    files = [folder / f"lib{name}.so" for name in ("rocksdb", "fmt", "absl_time", "protobuf")
             for folder in program.system.library_folders]
    packages = owners_of([file for file in files if file.exists()], program.system).values()
    return ", ".join(sorted({package.partition(":")[0] for package in packages}))


def stage_troupe(program: Program, build: str, source: Path) -> None:
    """What only troupe has: the files that apps are built with, and those for monitoring."""
    dev = source / "root" / DEV
    output_of("cmake", "--install", build, "--prefix", dev / "usr", variables={"DESTDIR": ""})
    (dev / "usr/bin" / program.name).unlink()
    shutil.rmtree(dev / "usr" / private_folder(program.file))
    shutil.rmtree(dev / "usr/share/doc" / program.package)
    write_files(dev / "usr", licences(DEV, program.system))
    shutil.move(dev / "usr/share/troupe/monitoring",
                source / "root" / program.package / "usr/share/troupe/monitoring")
    with open(source / "debian/control", "a", encoding="utf-8") as control:
        control.write("\n" + filled(HERE / f"{DEV}.control", program,
                                    LIBRARIES=versions_for_apps(program)))
    write(dev / "usr/share/man/man1/protoc-gen-troupe.1",
          filled(HERE / "files/protoc-gen-troupe.1", program))


def build_settings(program: Program) -> tuple[list[str], dict[str, str]]:
    """The flags of dpkg-buildpackage and the variables of debian/rules."""
    # Otherwise, dpkg would take the libraries that ld.so.conf prefers, such as another compiler's.
    flags = [f"-l{x}" for x in program.system.library_folders]
    if not program.system.emulator:
        return [], {"SHLIBDEPS_FLAGS": shlex.join(flags)}
    if (machine := elf.read(program.file).machine) not in ARCHITECTURES:
        raise Refusal(f"cannot cross-build a package for the processor {machine}")
    flags.append(f"--admindir={program.system.database}")
    return [f"--host-arch={ARCHITECTURES[machine]}"], {"SHLIBDEPS_FLAGS": shlex.join(flags)}


def make_packages(program: Program) -> list[Path]:
    require(dh="debhelper", make="make")
    check_names(program)
    check_libraries(program)
    with tempfile.TemporaryDirectory(dir=program.output, prefix=".deb-") as folder:
        source = Path(folder, "source")
        for template in (HERE / "debian").iterdir():
            write(source / "debian" / template.name.replace("package.", f"{program.package}."),
                  filled(template, program))
        (source / "debian/rules").chmod(0o755)
        write(source / "debian/source/format", "3.0 (native)\n")
        write(source / "debian/copyright", program.license)
        stage_program(program, source / "root" / program.package)
        if build := os.environ.get("PACKAGE_BUILD_DIR"):
            stage_troupe(program, build, source)
        flags, variables = build_settings(program)
        # The flags and the job server of an outer make are not meant for debian/rules.
        output_of("dpkg-buildpackage", "--build=binary", "--no-sign", "--no-pre-clean",
                  "--no-check-builddeps", *flags, folder=source,
                  variables={"MAKEFLAGS": "", **variables})
        return [x.replace(program.output / x.name) for x in sorted(Path(folder).glob("*.*deb"))]


if __name__ == "__main__":
    main(make_packages)
