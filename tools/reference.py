#!/usr/bin/env python3
"""Writes docs/reference/ and troupe.toml.example from what the program says about itself.

    reference.py PROGRAM [--check]

With --check, it writes nothing, and fails if a file differs. A node runs for a moment on the
loopback interface, because only a node knows the commands of the shell and of the Redis port.
What the program cannot tell is in reference.toml.
"""

import argparse
import contextlib
import difflib
import http.client
import json
import operator
import os
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import time
import tomllib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, BinaryIO

ROOT = Path(__file__).resolve().parents[1]
NOTES = Path(__file__).with_suffix(".toml")
REDIS_COMMAND_LIST = Path(__file__).with_name("redis-7.0-commands.txt")
# How the summary of a command begins that is known, but does not do what it does in Redis.
RESTRICTED = ("Accepted for", "Accepts only", "Always", "Fails", "Not supported")
HOST = "127.0.0.1"
DEADLINE_SECONDS = 60
GENERATED = "This page is generated; `make docs` updates it."

Json = dict[str, Any]


def environment() -> dict[str, str]:
    """The user's settings must not reach the pages."""
    return {name: value for name, value in os.environ.items() if not name.startswith("TROUPE_")}


def output_of(program: Path, *arguments: str) -> str:
    return subprocess.run([str(program), *arguments], stdout=subprocess.PIPE, text=True,
                          check=True, timeout=DEADLINE_SECONDS, env=environment()).stdout


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server((HOST, 0))) for _ in range(count)]
        ports = [each.getsockname()[1] for each in sockets]
    return ports


def http_get(port: int, path: str) -> bytes | None:
    """The body, or None if the node does not answer with a success."""
    connection = http.client.HTTPConnection(HOST, port, timeout=DEADLINE_SECONDS)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.read() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


@contextlib.contextmanager
def running_node(program: Path) -> Iterator[tuple[int, int]]:
    """A cluster of one node that is ready. Yields its ports for Redis and HTTP."""
    link, resp, web = free_ports(3)
    with tempfile.TemporaryDirectory() as folder, open(Path(folder, "log"), "wb") as log:
        node = subprocess.Popen(
            [str(program), "node", "--node.name", "n1", "--node.data_dir", f"{folder}/data",
             "--link.listen", f"{HOST}:{link}", "--resp.listen", f"{HOST}:{resp}",
             "--http.listen", f"{HOST}:{web}"], stdout=log, stderr=log, env=environment())
        try:
            deadline = time.monotonic() + DEADLINE_SECONDS
            while http_get(web, "/health") is None:
                if node.poll() is not None or time.monotonic() > deadline:
                    sys.exit("the node did not become ready:\n" + Path(log.name).read_text())
                time.sleep(0.1)
            yield resp, web
        finally:
            node.kill()
            node.wait()


def read_reply(stream: BinaryIO) -> Any:
    """One value of RESP 2."""
    line = stream.readline().decode().rstrip("\r\n")
    kind, rest = line[:1], line[1:]
    if kind == "*":
        return [read_reply(stream) for _ in range(int(rest))]
    if kind == "$":
        return stream.read(int(rest) + 2)[:-2].decode()
    if kind in ("+", ":"):
        return rest
    sys.exit(f"the Redis port has answered: {line!r}")


def as_map(flat: list[Any]) -> Json:
    return dict(zip(flat[::2], flat[1::2]))


def redis_commands(port: int) -> Json:
    """Group and summary by the name of each command. Subcommands replace their container."""
    with socket.create_connection((HOST, port), DEADLINE_SECONDS) as connection:
        connection.sendall(b"COMMAND DOCS\r\n")
        with connection.makefile("rb") as stream:
            commands = as_map(read_reply(stream))
    result = {}
    for name, flat in commands.items():
        for each, fields in as_map(as_map(flat).get("subcommands") or [name, flat]).items():
            result[each.upper().replace("|", " ")] = as_map(fields)
    return result


def shell_commands(port: int) -> list[Json]:
    body = http_get(port, "/api")
    if body is None:
        sys.exit("the node does not answer at /api")
    return sorted(json.loads(body)["commands"], key=operator.itemgetter("name"))


def table(head: list[str], rows: Iterable[Iterable[str]]) -> str:
    lines = [" | ".join(cell.replace("|", r"\|") for cell in row) for row in [head, *rows]]
    lines = [f"| {line} |" for line in lines]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def page(*paragraphs: str) -> str:
    return "\n\n".join(each.strip("\n") for each in paragraphs if each) + "\n"


def refuse_notes(names: set[str], why: str) -> None:
    if names:
        sys.exit(f"{NOTES.relative_to(ROOT)} {why}: {', '.join(sorted(names))}")


def command_section(command: Json, notes: Json) -> str:
    lines = f"{command['usage']}\n\n{command['details']}".strip().splitlines()
    help_text = "\n".join(
        textwrap.fill(line, 100, subsequent_indent="    ", break_on_hyphens=False)
        for line in lines)
    about = command["about"]
    return page(f"## {command['name']}",
                f"{about[0].upper()}{about[1:]}. {notes.get('more', '')}".rstrip(),
                f"```\n{help_text}\n```",
                "JSON:" + ("\n\n" if notes["json"].startswith("- ") else " ") + notes["json"],
                notes.get("fields", ""))


def commands_page(commands: list[Json], notes: Json) -> str:
    names = {command["name"] for command in commands}
    refuse_notes(names - notes.keys(), "lacks the JSON of these shell commands")
    refuse_notes(notes.keys() - names, "describes shell commands that the program lacks")
    return page(
        "# Shell commands",
        f"All commands of the [shell](../operate/shell.md) and the [HTTP API](api.md). {GENERATED}",
        "With `--json`, a command prints the fields that are listed as its JSON. A field without "
        "a value is `null`. Later versions may add fields. The shell itself adds "
        "`help [COMMAND|TOPIC]`, `quit` and `exit`.",
        table(["command", "does"],
              ([f"[`{x['name']}`](#{x['name']})", x["about"]] for x in commands)),
        *(command_section(x, notes[x["name"]]) for x in commands))


def absent_section(commands: Json) -> str:
    listed = REDIS_COMMAND_LIST.read_text(encoding="utf-8").upper().split()
    containers = {x.partition("|")[0] for x in listed if "|" in x}
    names = [x.replace("|", " ") for x in listed if x not in containers]
    rows: dict[str, list[str]] = {}
    for name in names:
        first = name.split()[0]
        known = commands.get(name) or commands.get(first)
        if not known:
            what = f"Unknown subcommand of `{first}`" if first != name else "Unknown command"
            rows.setdefault(what, []).append(name)
        elif known["summary"].startswith(RESTRICTED):
            rows.setdefault(known["summary"].rstrip("."), []).append(name)
    return page("## What is absent",
                f"Of the {len(names)} commands and subcommands of Redis 7.0, these "
                f"{sum(map(len, rows.values()))} are unknown, are refused, or have no effect.",
                table(["commands", "in troupe"],
                      ([", ".join(f"`{x}`" for x in each), what]
                       for what, each in sorted(rows.items(), reverse=True))))


def redis_page(commands: Json, notes: Json) -> str:
    refuse_notes(notes.keys() - commands.keys(), "describes Redis commands that the program lacks")
    sections = [
        page(f"## {group}",
             table(["command", "does", "notes"],
                   ([f"`{name}`", x["summary"].rstrip("."), notes.get(name, "")]
                    for name, x in sorted(commands.items()) if x["group"] == group)))
        for group in sorted({x["group"] for x in commands.values()})]
    return page("# Redis commands",
                "All commands of the RESP port, and [what is absent](#what-is-absent). Another "
                f"page has the [differences from Redis](redis-differences.md). {GENERATED}",
                *sections, absent_section(commands))


def faults_page(listed: str) -> str:
    rows = (re.split(" {2,}", line) for line in listed.splitlines())
    return page(
        "# Faults",
        "A fault has the same name in every tool, but no tool supports all faults. `chaos` is for "
        "[scenarios](../internals/testing.md#a-scenario), `inject` for a "
        "[live cluster](../operate/shell.md#injected-faults), `sim` for "
        "[simulated nodes](../internals/testing.md#simulation), and `cores` for "
        f"`sim --cores-only`. `troupe chaos faults` prints this table. {GENERATED}",
        table(["fault", "supported by", "effect"],
              ([f"`{name}`", tools, effect] for name, tools, effect in rows)))


def generate(program: Path) -> dict[str, str]:
    """The text of each file, by its path."""
    notes = tomllib.loads(NOTES.read_text(encoding="utf-8"))
    with running_node(program) as (resp, web):
        shell, redis = shell_commands(web), redis_commands(resp)
    return {
        "troupe.toml.example": output_of(program, "node", "--common-config"),
        "docs/reference/settings.md": output_of(program, "node", "--reference"),
        "docs/reference/commands.md": commands_page(shell, notes["shell"]),
        "docs/reference/redis-commands.md": redis_page(redis, notes["redis"]),
        "docs/reference/faults.md": faults_page(output_of(program, "chaos", "faults")),
    }


def is_current(name: str, text: str) -> bool:
    """Prints the differences, if there are any."""
    path = ROOT / name
    stored = path.read_text(encoding="utf-8") if path.exists() else ""
    sys.stdout.writelines(difflib.unified_diff(
        stored.splitlines(True), text.splitlines(True), name, "the program", n=0))
    return stored == text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path, help="the program troupe")
    parser.add_argument("--check", action="store_true", help="compare instead of writing")
    options = parser.parse_args()
    files = generate(options.program.resolve())
    if not options.check:
        for name, text in files.items():
            (ROOT / name).write_text(text, encoding="utf-8")
    elif stale := [name for name, text in files.items() if not is_current(name, text)]:
        sys.exit(f"not current: {', '.join(stale)}; run 'make docs'")


if __name__ == "__main__":
    main()
