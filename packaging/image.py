#!/usr/bin/env python3
"""Makes the container image of a program that is built already.

    image.py PROGRAM FACTS.json

The image has the program and the shared libraries that it loads on this machine. So making it
needs no engine, no network and no root. The archive is an OCI image layout
(https://github.com/opencontainers/image-spec), with the manifest.json of `docker save` beside it.
"""

import gzip
import hashlib
import io
import json
import os
import re
import tarfile
import tempfile
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path

import elf
from bundle import LIBRARIES, copyright_of, licences, packaged_libraries, private_libraries
from program import Program, Refusal, architecture, main, output_of, owners_of

USER = 65532  # The convention of images without a distribution, which call it nonroot.
MEDIA = "application/vnd.oci.image"
OCI_ARCHITECTURES = {"i386": "386", "armhf": "arm", "armel": "arm", "ppc64el": "ppc64le",
                     "mips64el": "mips64le"}
DATA_PACKAGES = ("base-files", "ca-certificates", "ncurses-base", "tzdata")


@dataclass(frozen=True)
class Entry:
    """A file, a symbolic link to `content` if that is a text, or a folder if it is None."""
    content: bytes | str | None
    mode: int = 0o644
    owner: int = 0


Tree = dict[str, Entry]  # By absolute path.


def tar_of(tree: Tree) -> bytes:
    """Equal trees give equal bytes, so that registries and machines share their layers."""
    folders = {str(x): Entry(None, 0o755) for path in tree for x in Path(path).parents[:-1]}
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as archive:
        for path, entry in sorted((folders | tree).items()):
            info = tarfile.TarInfo(path.lstrip("/"))
            info.mode, info.uid, info.gid = entry.mode, entry.owner, entry.owner
            if isinstance(entry.content, bytes):
                info.size = len(entry.content)
                archive.addfile(info, io.BytesIO(entry.content))
            else:
                info.type = tarfile.DIRTYPE if entry.content is None else tarfile.SYMTYPE
                info.linkname = entry.content or ""
                archive.addfile(info)
    return result.getvalue()


def copy_of(folder: str, package: str) -> Tree:
    result = {str(x): Entry(os.readlink(x) if x.is_symlink() else x.read_bytes())
              for x in Path(folder).rglob("*") if x.is_symlink() or x.is_file()}
    if not result:
        raise Refusal(f"{folder} is empty; run: apt-get install {package}")
    return result


def certificates() -> Tree:
    """Those of Debian. The machine's own bundle may also trust its company or its proxy."""
    files = sorted(copy_of("/usr/share/ca-certificates/mozilla", "ca-certificates"))
    bundle = "/etc/ssl/certs/ca-certificates.crt"
    return {bundle: Entry(b"".join(Path(x).read_bytes().rstrip() + b"\n" for x in files)),
            "/usr/lib/ssl/cert.pem": Entry(bundle), "/usr/lib/ssl/certs": Entry("/etc/ssl/certs")}


def terminals() -> Tree:
    """For the prompt of the shell. Debian 13 has moved them."""
    listed = output_of("dpkg-query", "--listfiles", "ncurses-base").splitlines()
    return {x: Entry(Path(x).read_bytes()) for x in listed
            if re.search(r"/terminfo/./", x) and Path(x).is_file()}


def static_packages() -> set[str]:
    """Scanners cannot see these libraries in the program."""
    installed = output_of("dpkg-query", "--show", "--showformat",
                          "${db:Status-Status} ${Package} ${binary:Package}\n").splitlines()
    names = {x.package for x in LIBRARIES if x.kind != "private"}
    return {words[2] for words in map(str.split, installed)
            if words[0] == "installed" and words[1] in names}


def package_records(program: Program, packages: set[str]) -> Tree:
    """The licences, and the versions in the place where scanners for vulnerabilities look."""
    result = {}
    for package in packages:
        status = output_of("dpkg-query", "--status", package)
        result[f"/var/lib/dpkg/status.d/{package.partition(':')[0]}"] = Entry(status.encode())
        if text := copyright_of(package, program.system):
            result[f"/usr/share/doc/{package.partition(':')[0]}/copyright"] = Entry(text)
    return result | copy_of("/usr/share/common-licenses", "base-files")


def system_layer(program: Program) -> Tree:
    """It stays the same while the program needs the same libraries."""
    # A program loads libcurl only when it needs it.
    libraries = packaged_libraries(program.file, program.system, "libcurl.so.4")
    private = private_libraries(program.file, program.system)
    # The loader searches this folder without a cache.
    folder = libraries["libc.so.6"].parent
    result = {str(folder / name): Entry(file.read_bytes(), 0o755)
              for name, file in libraries.items()}
    loader = elf.read(program.file).loader
    result[loader] = Entry(Path(loader).read_bytes(), 0o755)
    for path, content in private.items():
        result[f"/usr/{path}"] = Entry(content)
        # Without /proc, the loader does not know the folder of the program.
        result[str(folder / Path(path).name)] = Entry(f"/usr/{path}")
    result |= certificates() | copy_of("/usr/share/zoneinfo", "tzdata")
    result |= terminals()
    owners = owners_of(list(libraries.values()), program.system).values()
    result |= package_records(program, {*owners, *static_packages(), *DATA_PACKAGES})
    return result | {
        "/etc/os-release": Entry(Path("/etc/os-release").read_bytes()),
        "/etc/localtime": Entry("/usr/share/zoneinfo/Etc/UTC"),
        "/etc/nsswitch.conf": Entry(b"passwd: files\ngroup: files\nhosts: files dns\n"),
        "/tmp": Entry(None, 0o1777),
        **{name: Entry(None, 0o755) for name in ("/dev", "/proc", "/run", "/sys")}}


def program_layer(program: Program, scratch: Path) -> Tree:
    name = program.name
    output_of("strip", "-o", scratch / "stripped", program.file)
    return {
        f"/usr/bin/{name}": Entry((scratch / "stripped").read_bytes(), 0o755),
        f"/usr/share/doc/{program.package}/copyright": Entry(program.license.encode()),
        **{f"/usr/{path}": Entry(text)
           for path, text in licences(program.package, program.system).items()},
        f"/etc/{name}": Entry(None, 0o755),
        f"/var/lib/{name}": Entry(None, 0o750, USER),
        "/etc/passwd": Entry(("root:x:0:0::/:/sbin/nologin\n"
                              f"{name}:x:{USER}:{USER}::/var/lib/{name}:/sbin/nologin\n").encode()),
        "/etc/group": Entry(f"root:x:0:\n{name}:x:{USER}:\n".encode())}


def digest_of(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def path_of(content: bytes) -> str:
    return "blobs/" + digest_of(content).replace(":", "/")


def descriptor(kind: str, content: bytes) -> dict[str, object]:
    return {"mediaType": f"{MEDIA}.{kind}", "digest": digest_of(content), "size": len(content)}


def as_json(value: object) -> bytes:
    return json.dumps(value, sort_keys=True).encode()


def configuration(program: Program, layers: list[bytes]) -> bytes:
    data = f"/var/lib/{program.name}"
    return as_json({
        "created": f"{datetime.fromtimestamp(program.time, timezone.utc):%Y-%m-%dT%H:%M:%SZ}",
        "architecture": OCI_ARCHITECTURES.get(architecture(), architecture()),
        "os": "linux",
        "rootfs": {"type": "layers", "diff_ids": list(map(digest_of, layers))},
        "config": {
            "Entrypoint": [f"/usr/bin/{program.name}"],
            "Cmd": ["--help"],  # A node without seeds would found a cluster of its own.
            "User": f"{USER}:{USER}",
            "Env": ["PATH=/usr/bin"],
            "WorkingDir": data,
            "Volumes": {data: {}},
            "ExposedPorts": {f"{port}/tcp": {} for port in (6400, 6455, 7400, 8400)},
            "Labels": {"org.opencontainers.image.title": program.name,
                       "org.opencontainers.image.version": program.version,
                       "org.opencontainers.image.description": program.description}}})


def archive_of(program: Program, layers: list[bytes]) -> bytes:
    tag = re.sub(r"[+~]", "_", program.version)
    config = configuration(program, layers)
    packed = [gzip.compress(layer, compresslevel=6, mtime=0) for layer in layers]
    manifest = as_json({
        "schemaVersion": 2, "mediaType": f"{MEDIA}.manifest.v1+json",
        "config": descriptor("config.v1+json", config),
        "layers": [descriptor("layer.v1.tar+gzip", layer) for layer in packed]})
    names = {"org.opencontainers.image.ref.name": f"{program.package}:{tag}"}
    files = {
        "oci-layout": as_json({"imageLayoutVersion": "1.0.0"}),
        "index.json": as_json({
            "schemaVersion": 2, "mediaType": f"{MEDIA}.index.v1+json",
            "manifests": [descriptor("manifest.v1+json", manifest) | {"annotations": names}]}),
        "manifest.json": as_json([{"Config": path_of(config), "Layers": list(map(path_of, packed)),
                                   "RepoTags": [f"{program.package}:{tag}"]}]),
        **{path_of(blob): blob for blob in (manifest, config, *packed)}}
    return tar_of({f"/{path}": Entry(content) for path, content in files.items()})


def make_image(program: Program) -> list[Path]:
    if program.system.emulator:
        raise Refusal("an image has the libraries of this machine, so it cannot be cross-built; "
                      "make it on a machine with the program's processor")
    name = f"{program.package}_{program.version}_{architecture()}.oci.tar"
    with tempfile.TemporaryDirectory(dir=program.output, prefix=".image-") as folder:
        scratch = Path(folder)
        layers = [tar_of(system_layer(program)), tar_of(program_layer(program, scratch))]
        (scratch / name).write_bytes(archive_of(program, layers))
        return [(scratch / name).replace(program.output / name)]


if __name__ == "__main__":
    main(make_image)
