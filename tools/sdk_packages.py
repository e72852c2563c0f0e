#!/usr/bin/env python3
"""Builds the packages of the SDKs: a wheel, and a tarball for npm.

Each is built in a copy of its folder, which gets troupe's version, licence and .proto files.
"""

import argparse
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import node_modules

ROOT = Path(__file__).resolve().parent.parent
VERSION = re.findall(r"project\(troupe VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
PROTOS = {"troupe/options.proto": "apps/kit/include/troupe/options.proto",
          "troupe/flow.proto": "apps/kit/include/troupe/flow.proto",
          "troupe/http.proto": "apps/kit/include/troupe/http.proto",
          "troupe/entity_code.proto": "router/grpc/entities/entity_code.proto",
          "troupe/listing.proto": "router/actors/listing/listing.proto"}


def run(folder: Path, *command: str | Path) -> None:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}{command[0]} has failed")


def build_wheel(copy: Path, out: Path) -> Path:
    (copy / "VERSION").write_text(VERSION)
    run(copy, "protoc", "--python_out=.", "--pyi_out=.", *PROTOS)
    run(copy, "/usr/bin/python3", "-m", "pip", "wheel", "--no-index", "--no-deps",
        "--no-build-isolation", "--wheel-dir", out, ".")
    return out / f"troupe_sdk-{VERSION}-py3-none-any.whl"


def build_tarball(copy: Path, out: Path) -> Path:
    project = ROOT / "sdk/typescript"
    if not node_modules.find(project):
        node_modules.install(project)
    (copy / "node_modules").symlink_to(node_modules.folder_of(project) / "node_modules")
    manifest = json.loads((copy / "package.json").read_text())
    (copy / "package.json").write_text(json.dumps(manifest | {"version": VERSION}, indent=2))
    run(copy, "protoc", "--plugin=node_modules/.bin/protoc-gen-es", "--es_out=target=ts:src",
        *PROTOS)
    run(copy, "node_modules/.bin/tsc")
    run(copy, "npm", "pack", "--offline", "--pack-destination", out)
    return out / f"troupe-sdk-{VERSION}.tgz"


BUILDERS = {"python": build_wheel, "typescript": build_tarball}


def build(language: str, out: Path) -> Path:
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as work:
        copy = Path(work, language)
        shutil.copytree(ROOT / "sdk" / language, copy,
                        ignore=shutil.ignore_patterns("node_modules", "__pycache__"))
        shutil.copy(ROOT / "LICENSE", copy)
        (copy / "troupe").mkdir(exist_ok=True)
        for name, source in PROTOS.items():
            shutil.copy(ROOT / source, copy / name)
        return BUILDERS[language](copy, out.resolve())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="gets the packages")
    parser.add_argument("--only", choices=BUILDERS)
    arguments = parser.parse_args()
    for each in [arguments.only] if arguments.only else BUILDERS:
        print(build(each, arguments.folder))
