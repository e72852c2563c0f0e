#!/usr/bin/env python3
"""Compares the rates of pipelines that alternate SET and GET of one key, in two builds.

    mixed_pipelines.py EARLIER_TROUPE TROUPE

Each build runs three nodes with one shard, and each node has one client. The builds take turns."""

import socket
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from processes import Cluster, fail

sys.path.append(str(Path(__file__).resolve().parents[1]))
from integration.lib.resp_client import request_of  # noqa: E402

NODES = 3
PAIRS = 8
ROUNDS = 5
SECONDS = 1
VALUE_BYTES = (16, 1_000, 20_000, 150_000)


def pairs_per_second(size: int, port: int) -> float:
    values = [bytes([65 + i]) * size for i in range(PAIRS)]
    requests = b"".join(request_of("SET", port, x) + request_of("GET", port) for x in values)
    replies = b"".join(b"+OK\r\n$%d\r\n%s\r\n" % (size, x) for x in values)
    with socket.create_connection(("127.0.0.1", port), 30) as client, client.makefile("rb") as file:
        count, begin = 0, time.monotonic()
        while time.monotonic() - begin < SECONDS:
            client.sendall(requests)
            if file.read(len(replies)) != replies:
                fail("a pipeline has got wrong replies")
            count += PAIRS
        return count / (time.monotonic() - begin)


def rate_of(cluster: Cluster, size: int) -> float:
    with ThreadPoolExecutor(NODES) as pool:
        return sum(pool.map(partial(pairs_per_second, size),
                            range(cluster.port, cluster.port + NODES)))


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print("| bytes of a value | pairs a second | of the earlier build's |\n|---:|---:|---:|")
    with (Cluster(sys.argv[1], NODES, "--shards", 1) as earlier,
          Cluster(sys.argv[2], NODES, "--shards", 1) as current):
        for size in VALUE_BYTES:
            rounds = [(rate_of(earlier, size), rate_of(current, size)) for _ in range(ROUNDS)]
            print(f"| {size:,} | {statistics.median(y for _, y in rounds):,.0f} "
                  f"| {statistics.median(y / x for x, y in rounds):.2f} |", flush=True)


if __name__ == "__main__":
    main()
