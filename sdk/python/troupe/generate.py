"""Generates the modules for a .proto file and its imports."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool

from .calls import UsageError
from .stubs import module_of, stubs_of

OPTIONS = Path(__file__).with_name("options.proto")


def write_at_once(path: Path, content: bytes) -> None:
    """Workers that start together share their files. An unchanged file may be read-only."""
    if path.is_file() and path.read_bytes() == content:
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f".{path.name}.{os.getpid()}")
    draft.write_bytes(content)
    draft.replace(path)


def generate(proto: Path, includes: Sequence[Path], out: Path) -> FileDescriptorSet:
    """The last file of the result is `proto`."""
    def protoc(*arguments: str | Path) -> None:
        folders = [f"-I{x.absolute()}" for x in (*includes, proto.parent)]
        if subprocess.call(["protoc", f"-Itroupe/options.proto={OPTIONS}", *folders, *arguments]):
            raise UsageError(f"protoc cannot compile {proto}")

    if not shutil.which("protoc"):
        raise UsageError("protoc is not in PATH; install protobuf-compiler")
    with tempfile.TemporaryDirectory() as work:
        protoc("--include_imports", f"-o{work}/all", proto.absolute())
        files: FileDescriptorSet = FileDescriptorSet.FromString(Path(work, "all").read_bytes())
        pool: Any = DescriptorPool()
        for file in files.file:
            pool.Add(file)
            if file.name.startswith(("google/protobuf/", "troupe/")):
                continue
            parts = module_of(file.name, "_troupe").split(".")
            if not all(x.isidentifier() for x in parts):
                raise UsageError(f"rename '{file.name}': Python cannot import such a name")
            protoc(f"--python_out={work}", f"--pyi_out={work}", file.name)
            if file.service:
                text = stubs_of(pool.FindFileByName(file.name), file)
                Path(work, *parts).with_suffix(".py").write_text(text, encoding="utf-8")
        for path in Path(work).rglob("*.py*"):
            # The stubs of protoc do not pass `mypy --strict` themselves. Their types still apply.
            head = b"# mypy: ignore-errors\n" if path.suffix == ".pyi" else b""
            write_at_once(out / path.relative_to(work), head + path.read_bytes())
    return files
