#!/usr/bin/env python3
"""Fills the folder that runs on any recent Linux, and packs it as an archive.

    dist.py FACTS.json TROUPE MALL PROTOC

The results are OUTPUT/troupe-VERSION-linux-ARCH and its .tar.gz. The packages of the SDKs take the
node from that folder. Nothing is run, so the programs may be for another processor.
"""

import gzip
import os
import shutil
import sys
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import IO, cast

import elf
import host
from bundle import bundle, lack_of_licences, private_libraries, write_files
from program import (HERE, Refusal, output_of, read_facts, read_system, require, time_of,
                     version_of)


def fill(folder: Path, facts: Mapping[str, str], troupe: Path, mall: Path, protoc: Path) -> None:
    system = read_system(facts)
    if lack := lack_of_licences(system):
        raise Refusal(lack)
    for path, program in {"bin/troupe": troupe, "bin/mall": mall,
                          "libexec/troupe/protoc": protoc}.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        output_of(facts["STRIP"], "-o", folder / path, program)
    protos = Path(facts["PROTOBUF_INCLUDE"])
    write_files(folder, {
        **bundle(troupe, facts, "troupe"), **private_libraries(mall, system),
        **{f"libexec/troupe/include/{file.relative_to(protos)}": file.read_bytes()
           for file in sorted(protos.glob("google/protobuf/**/*.proto"))},
        "README.txt": (HERE / "files/README.txt").read_bytes()})


def pack(folder: Path, archive: Path, time: int) -> None:
    """Equal folders give equal bytes."""
    def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", time
        return entry
    with (gzip.GzipFile(archive, "wb", compresslevel=6, mtime=0) as packed,
          tarfile.open(fileobj=cast(IO[bytes], packed), mode="w") as files):
        files.add(folder, folder.name, filter=anonymous)


def make_archive(facts: Mapping[str, str], troupe: Path, mall: Path, protoc: Path) -> Path:
    name = f"troupe-{version_of(facts)}-linux-{elf.read(troupe).machine}"
    output = Path(facts["OUTPUT"])
    output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=output, prefix=".dist-") as scratch:
        folder, archive = Path(scratch, name), Path(scratch, f"{name}.tar.gz")
        fill(folder, facts, troupe, mall, protoc)
        print(f"{name} needs from the host:\n{host.check(folder)}")
        pack(folder, archive, time_of(troupe))
        if (output / name).exists():
            shutil.rmtree(output / name)
        folder.replace(output / name)
        return archive.replace(output / archive.name)


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    facts_file, troupe, mall, protoc = map(Path, sys.argv[1:])
    os.umask(0o022)
    try:
        require(readelf="binutils")
        archive = make_archive(read_facts(facts_file), troupe, mall, protoc)
    except (Refusal, OSError) as why:
        sys.exit(f"cannot make the archive: {why}")
    print(f"{archive} ({archive.stat().st_size / 1e6:.1f} MB)")


if __name__ == "__main__":
    main()
