#!/usr/bin/env python3
"""Counts the instructions that a node needs for a request, in two builds of `mall`.

    instructions.py EARLIER_MALL MALL [--proxy]

With --proxy, it counts a request through the reverse proxy, and takes `troupe` too.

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
from http.client import HTTPConnection
from pathlib import Path

from processes import Cluster, fail, run
from redis_tables import STOCK_SCRIPT

sys.path.append(str(Path(__file__).resolve().parents[1]))
from integration.lib import Connection, Origin, OriginHandler, free_base_port  # noqa: E402
from integration.lib.fake_time import FAKETIME, WITHOUT_DEADLOCK  # noqa: E402

CLOCK_RATE = 0.1
ROUNDS = 5
KEYS = 256
PAGES = 1024
ROUTES = """
[groups.app]
servers = ["127.0.0.1:{port}"]
[[sites]]
hosts = ["shop.test"]
[[sites.routes]]
prefix = "/"
group = "app"
"""
FIELDS = {"Host": "shop.test", "User-Agent": "bench", "Accept": "*/*", "Cookie": "id=1"}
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
def counted_node(program: str, folder: Path, **settings: str) -> Iterator[Cluster]:
    """Debian's valgrind cannot read the debug information of clang 19."""
    run("strip", "--strip-debug", "-o", folder / "mall", program)
    variables = {"LD_PRELOAD": FAKETIME, "FAKETIME": f"+0 x{CLOCK_RATE}", **WITHOUT_DEADLOCK}
    script = folder / "node.sh"
    script.write_text("#!/bin/sh\nexec " + shlex.join([
        "env", *(f"{name}={value}" for name, value in (variables | settings).items()),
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


class Page(OriginHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")


def fetch_pages(client: HTTPConnection) -> None:
    for _ in range(PAGES):
        client.request("GET", "/items/17?page=2", headers=FIELDS)
        if (body := client.getresponse().read()) != b"ok":
            fail(f"the proxy answers {body!r}")


def measure_proxy(program: str) -> dict[str, float]:
    server = Origin(Page)
    server.start()
    address = f"127.0.0.1:{free_base_port()}"
    with tempfile.TemporaryDirectory(prefix="troupe-bench-") as name:
        routes = Path(name, "routes.toml")
        routes.write_text(ROUTES.format(port=server.server_port))
        with counted_node(program, Path(name), TROUPE_FRONT_LISTEN=address,
                          TROUPE_FRONT_ROUTES=str(routes)) as node:
            work = partial(fetch_pages, HTTPConnection(address, timeout=120))
            rounds = [instructions_of(work, node, Path(name)) / PAGES for _ in range(ROUNDS)]
    print(f"{program}:", *(round(x) for x in rounds), file=sys.stderr)
    return {"GET through the proxy": min(rounds)}


def main() -> None:
    programs = [x for x in sys.argv[1:] if x != "--proxy"]
    if len(programs) != 2 or FAKETIME is None:
        fail(f"{__doc__}\n\nIt needs `tools/setup.sh test bench`.")
    earlier, now = map(measure_proxy if "--proxy" in sys.argv else measure, programs)
    print("| request | earlier | now | ratio |\n|---|---:|---:|---:|")
    for work, count in now.items():
        print(f"| {work} | {earlier[work]:,.0f} | {count:,.0f} | {count / earlier[work]:.3f} |")


if __name__ == "__main__":
    main()
