"""Generates code from a .proto file, and runs services and entities."""

import argparse
import os
import shutil
import sys
import zlib
from pathlib import Path

from .app import describe, load
from .calls import UsageError
from .connection import Connection
from .generate import generate, write_at_once
from .worker import serve


def existing(name: str) -> Path:
    if not Path(name).is_file():
        raise argparse.ArgumentTypeError(f"there is no file '{name}'")
    return Path(name)


def parse() -> tuple[argparse.Namespace, list[str]]:
    parser = argparse.ArgumentParser(prog="troupe-py", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    write = commands.add_parser("generate", help="write the modules for a .proto file")
    run = commands.add_parser("run", help="generate, and provide the classes of an app",
                              epilog="Other flags, such as --connect, go to 'troupe run'.",
                              allow_abbrev=False)
    for each in write, run:
        each.add_argument("proto", type=existing, help="the .proto file")
        each.add_argument("-I", dest="includes", metavar="DIR", type=Path, action="append",
                          default=[], help="a folder with imported .proto files")
    write.add_argument("--out", type=Path, default=Path(), help="the folder for the modules [.]")
    run.add_argument("app", type=existing, help="the .py file with the classes")
    run.add_argument("--service", action="append", default=[], help="provide only this service")
    run.add_argument("--host", default="127.0.0.1", help="where the worker listens [127.0.0.1]")
    run.add_argument("--nodes", help="HOST:PORT,... of HTTP ports, for calls that methods make")
    run.add_argument("--access-key-file", type=existing, help="the key for those calls")
    run.add_argument("--ca-file", type=existing, help="the root certificate, if they need TLS")
    run.add_argument("--worker", action="store_true", help=argparse.SUPPRESS)
    flags, others = parser.parse_known_args()
    if others and flags.command != "run":
        parser.error(f"unrecognized arguments: {' '.join(others)}")
    return flags, others


def launch(flags: argparse.Namespace, others: list[str]) -> None:
    """Becomes `troupe run`, which starts this command again with --worker."""
    if not shutil.which("troupe"):
        raise UsageError("troupe is not in PATH; install it, or add its folder")
    files = generate(flags.proto, flags.includes, flags.app.parent)
    services = describe(files, load(flags.app), flags.service)
    # Each choice of --service gets its own file, because workers may share this folder.
    descriptors = flags.app.with_suffix(f".{zlib.crc32(' '.join(services).encode()):08x}.pb")
    write_at_once(descriptors, files.SerializeToString())
    os.execvp("troupe", [
        "troupe", "run", f"--descriptors={descriptors}", f"--host={flags.host}",
        *(f"--service={x}" for x in services), *others,
        "--", sys.executable, "-uPm", "troupe.command", *sys.argv[1:], "--worker"])


def work(flags: argparse.Namespace) -> None:
    key = flags.access_key_file.read_text("utf-8-sig") if flags.access_key_file else ""
    ca = flags.ca_file.read_bytes() if flags.ca_file else None
    try:
        connection = Connection(flags.nodes, access_key=key, ca=ca) if flags.nodes else None
    except ValueError as error:
        raise UsageError(f"--nodes: {error}") from None
    serve(load(flags.app), f"{flags.host}:{os.environ['PORT']}", connection)


def main() -> None:
    flags, others = parse()
    try:
        if flags.command == "generate":
            generate(flags.proto, flags.includes, flags.out)
        elif flags.worker:
            work(flags)
        else:
            launch(flags, others)
    except (UsageError, OSError) as error:
        sys.exit(f"troupe-py: {error}")


if __name__ == "__main__":
    main()
