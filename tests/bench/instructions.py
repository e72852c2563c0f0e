#!/usr/bin/env python3
"""Counts the instructions that a node needs for a request, in two builds of `mall`.

    instructions.py EARLIER_MALL MALL

Times vary too much to show a change of a few percent, and virtual machines have no hardware
counters. So a node with one shard runs under callgrind. Its clock is slowed, because its timers
would otherwise take most of the few instructions that it executes in a second. Timers only
add instructions, so the lowest of several rounds counts."""

import contextlib
import os
import re
import shlex
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from processes import Cluster, fail, run
from redis_tables import STOCK_SCRIPT

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from fake_time import FAKETIME, WITHOUT_DEADLOCK  # noqa: E402
from resp_client import Connection  # noqa: E402

CLOCK_RATE = 0.1
ROUNDS = 5
KEYS = 256
Words = Callable[[int], tuple[str, ...]]
# The words of request i, and how many requests are counted in a round.
WORKS: dict[str, tuple[Words, int]] = {
    "SET": (lambda i: ("SET", f"k{i % KEYS}", "1" + "0" * 15), 512),
    "GET": (lambda i: ("GET", f"k{i % KEYS}"), 4096),
    "stock script": (lambda i: ("EVAL", STOCK_SCRIPT, "1", f"k{i % KEYS}"), 256),
    "call of an entity": (lambda i: ("CALL", "mall.Inventory", "Stock",
                                     f'{{"item": "i{i % 16}", "initial": 5}}'), 128)}


def send(client: Connection, words: Words, count: int, depth: int) -> None:
    for first in range(0, count, depth):
        requests = map(words, range(first, first + depth))
        client.socket.sendall("".join(
            f"*{len(request)}\r\n" + "".join(f"${len(x)}\r\n{x}\r\n" for x in request)
            for request in requests).encode())
        for _ in range(depth):
            client.read()


@contextlib.contextmanager
def counted_node(program: str, folder: Path) -> Iterator[Cluster]:
    """Debian's valgrind cannot read the debug information of clang 19."""
    run("strip", "--strip-debug", "-o", folder / "mall", program)
    variables = {"LD_PRELOAD": FAKETIME, "FAKETIME": f"+0 x{CLOCK_RATE}", **WITHOUT_DEADLOCK}
    script = folder / "node.sh"
    script.write_text("#!/bin/sh\nexec " + shlex.join([
        "env", *(f"{name}={value}" for name, value in variables.items()),
        "valgrind", "--quiet", "--tool=callgrind", "--fair-sched=yes", "--instr-atstart=no",
        "--toggle-collect=clock_gettime", "--collect-atstart=yes",  # Leaves libfaketime out.
        f"--callgrind-out-file={folder}/counts", f"{folder}/mall"]) + ' "$@"\n')
    script.chmod(0o755)
    with Cluster(program, 1, "--shards", 1, "--program", script, "--timeout", "280 s") as node:
        try:
            run("callgrind_control", "--instr=on", node.pids()[0])
            yield node
        finally:
            os.kill(node.pids()[0], signal.SIGKILL)


def instructions_of(work: Callable[[], None], node: Cluster, folder: Path) -> int:
    run("callgrind_control", "--zero", node.pids()[0])
    work()
    run("callgrind_control", "--dump", node.pids()[0])
    dump = max(folder.glob("counts.*"), key=lambda x: int(x.suffix[1:]))
    return int(re.findall(r"^totals: (\d+)", dump.read_text(), re.MULTILINE)[0])


def measure(program: str) -> dict[str, float]:
    counts: dict[str, list[float]] = {}
    with (tempfile.TemporaryDirectory(prefix="troupe-bench-") as name,
          counted_node(program, Path(name)) as node,
          Connection(f"127.0.0.1:{node.port}", timeout=120) as client):
        for _ in range(ROUNDS):
            for work, (words, count) in WORKS.items():
                for depth in 1, 16:
                    total = instructions_of(partial(send, client, words, count, depth), node,
                                            Path(name))
                    counts.setdefault(f"{work}, depth {depth}", []).append(total / count)
    for work, rounds in counts.items():
        print(f"{program}: {work}:", *(round(x) for x in rounds), file=sys.stderr)
    return {work: min(rounds) for work, rounds in counts.items()}


def main() -> None:
    if len(sys.argv) != 3 or FAKETIME is None:
        fail(f"{__doc__}\n\nIt needs `tools/setup.sh test bench`.")
    earlier, now = map(measure, sys.argv[1:])
    print("| request | earlier | now | ratio |\n|---|---:|---:|---:|")
    for work, count in now.items():
        print(f"| {work} | {earlier[work]:,.0f} | {count:,.0f} | {count / earlier[work]:.3f} |")


if __name__ == "__main__":
    main()
