#!/usr/bin/env python3
"""Compares the rate at which a node is rebuilt with that of one TCP stream, at 60 ms.

Three nodes with default settings run in a network namespace, so it needs root. The third loses
its data. The time counts from its first new replica of a client's shard until all its replicas
vote and have caught up. The stream carries as many bytes as the values have, on the same link."""

import argparse
import contextlib
import json
import random
import re
import shutil
import socket
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path
from statistics import median
from typing import Any

from bars import judged
from distant_link import FAR, NEAR, distant_link
from earlier import program_of
from measure import tell
from processes import fail, run

sys.path.append(str(Path(__file__).resolve().parents[1]))
from integration.lib import (TIMEOUT, Connection, Process, request_of, run_program,  # noqa: E402
                             wait_until)
from integration.lib.own_mounts import continue_on_own_machine  # noqa: E402

MIB = 1 << 20
ROUND_TRIP = 0.060
RESYNC_RATE = 64  # MiB a second; the default of storage.resync_rate.
RATIO_MIN = 0.5
NODES = (1, 2, 3)
SHARDS = 4
VALUE_BYTES = 8 << 10
WRITERS = 8
REBUILD_SECONDS_MAX = 900


class Nodes:
    """They reach each other over the distant link. Clients and shells connect directly."""

    def __init__(self, program: Path, folder: Path, ends: contextlib.ExitStack) -> None:
        self.program, self.folder, self.ends = program, folder, ends
        self.key = ("--key-file", folder / "key")
        run(program, "key", "init", "--out", self.key[1])
        self.processes = {x: self.start(x) for x in NODES}
        wait_until(self.whole_replicas, "a cluster")

    def start(self, number: int) -> Process:
        return self.ends.enter_context(Process(
            self.program, "node", "--name", f"n{number}", "--data-dir", self.folder / f"n{number}",
            "--listen", f"{NEAR}:{7400 + number}", "--advertise", f"{FAR}:{7400 + number}",
            "--resp", f"127.0.0.1:{7500 + number}", "--http", f"127.0.0.1:{7600 + number}",
            "--founders", ",".join(f"n{x}={FAR}:{7400 + x}" for x in NODES), *self.key,
            "--shards", SHARDS, "--storage.resync_rate", f"{RESYNC_RATE}MiB",
            log=self.folder / f"n{number}.log"))

    def ask(self, command: str) -> Any:
        done = run_program(self.program, "shell", *self.key, "--connect", f"{NEAR}:7401", "--json",
                           "-c", command)
        return json.loads(done.stdout) if done.returncode == 0 else []

    def whole_replicas(self) -> set[tuple[int, int]]:
        """Those of n3, if it has one of each shard that votes and has caught up."""
        found = {(x["shard"], y["replica"]) for x in self.ask("shards") for y in x["replicas"]
                 if y["node"] == "n3" and y["voter"] and y["role"] in ("master", "slave")
                 and y["lag"] == 0}
        return found if len(found) == SHARDS + 1 else set()

    def fill(self, mib: int) -> None:
        """The values do not compress."""
        def write(first: int) -> None:
            count = MIB // VALUE_BYTES
            with Connection("127.0.0.1:7501", TIMEOUT) as client:
                client.command("AUTH", self.key[1].read_text(encoding="utf-8").strip())
                for batch in range(first, mib, WRITERS):
                    client.socket.sendall(b"".join(
                        request_of("SET", f"{{{batch}}}{i}", random.randbytes(VALUE_BYTES))
                        for i in range(count)))
                    for _ in range(count):
                        client.read()

        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(write, range(WRITERS)))

    def rebuild_seconds(self) -> tuple[float, float]:
        """Since the first new replica, and since the start of the process."""
        old = wait_until(self.whole_replicas, "n3 has all data")
        self.processes[3].end()
        shutil.rmtree(self.folder / "n3")
        (log := self.folder / "n3.log").unlink()
        started = time.time()
        self.processes[3] = self.start(3)
        while not (new := self.whole_replicas()) or new & old:
            if self.processes[3].poll() is not None or time.time() > started + REBUILD_SECONDS_MAX:
                fail(f"n3 is not rebuilt:\n{log.read_text(encoding='utf-8')[-4000:]}")
            time.sleep(0.1)
        end, text = time.time(), log.read_text(encoding="utf-8")
        made = re.search(r'time=(\S+) .*"replica made" shard=[1-9]', text)
        if not made or len(set(re.findall(r'has arrived" shard=([1-9])', text))) < SHARDS:
            fail("n3 has got a shard from the log, not as a copy; raise --mib")
        assert made
        return end - datetime.fromisoformat(made[1]).timestamp(), end - started


def stream_seconds(mib: int) -> float:
    with socket.create_server((NEAR, 0)) as server, ThreadPoolExecutor(1) as pool:
        begin = time.monotonic()
        with socket.create_connection((FAR, server.getsockname()[1]), TIMEOUT) as receiver:
            if not ROUND_TRIP <= (took := time.monotonic() - begin) < 2 * ROUND_TRIP:
                fail(f"the link has a round trip of {1000 * took:.0f} ms")

            def send() -> None:
                piece = random.randbytes(MIB)
                with server.accept()[0] as sender:
                    for _ in range(mib):
                        sender.sendall(piece)

            sent, buffer = pool.submit(send), bytearray(MIB)
            while receiver.recv_into(buffer):
                pass
        sent.result()
        return time.monotonic() - begin


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--mib", type=int, default=1024, help="the size of all values")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if options.mib < 1 or options.rounds < 1:
        parser.error("--mib and --rounds must be positive")
    if not (program := program_of(options.build, "bin/troupe").resolve()).is_file():
        parser.error(f"{program} does not exist")
    continue_on_own_machine()
    rounds = []
    with (distant_link(ROUND_TRIP), tempfile.TemporaryDirectory(prefix="troupe-bench-") as folder,
          contextlib.ExitStack() as ends):
        nodes = Nodes(program, Path(folder), ends)
        nodes.fill(options.mib)
        for _ in range(options.rounds):
            rounds.append((stream_seconds(options.mib), *nodes.rebuild_seconds()))
            tell("the stream took {:.1f} s, and the rebuild {:.1f} s, or {:.1f} s with the start "
                 "of the node".format(*rounds[-1]))
    stream, rebuild, with_start = (options.mib / median(x) for x in zip(*rounds))
    ratio = rebuild / min(stream, RESYNC_RATE)
    print(f"| {options.mib:,} MiB at {1000 * ROUND_TRIP:.0f} ms | MiB a second |\n|---|---:|\n"
          f"| one TCP stream | {stream:.1f} |\n| `storage.resync_rate` | {RESYNC_RATE} |\n"
          f"| rebuild | {rebuild:.1f} |\n| rebuild, with the node's start | {with_start:.1f} |\n\n"
          f"ratio of the rebuild to the lower of the first two: "
          f"{judged(f'{ratio:.2f}', round(ratio, 2) >= RATIO_MIN)} (at least {RATIO_MIN})")


if __name__ == "__main__":
    main()
