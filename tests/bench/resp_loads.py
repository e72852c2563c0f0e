"""Loads for servers that speak RESP, from our generator (resp_load.cpp) or redis-benchmark."""

import contextlib
import json
import re
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from measure import Side
from processes import Cluster, Program, Redis, run

CONNECTIONS = 50
KEYS = 100_000
HASHES = 10_000
VALUE_BYTES = 64
SLOTS = 16_384
SET = ("SET", "KEY", "VALUE")
GET = ("GET", "KEY")

Server = Cluster | Redis


def masters_of(cluster: Cluster) -> list[object]:
    """The flags that send each key to its master, as cluster-aware clients do."""
    cluster.rebalance()
    ranges = json.loads(run("redis-cli", "-2", "-p", cluster.port, "--json", "cluster", "slots"))
    ports = sorted({master[1] for _, _, master, *_ in ranges})
    slots = ["0"] * SLOTS
    for first, last, master, *_ in ranges:
        slots[first:last + 1] = str(ports.index(master[1])) * (last + 1 - first)
    return ["--port", *ports, "--slots", "".join(slots)]


def resp_load(build: Path, server: Server, command: Sequence[str], depth: int, *flags: object,
              through_one: bool = False) -> Program:
    where = (masters_of(server) if isinstance(server, Cluster) and server.count > 1
             and not through_one else ["--port", server.port])
    return Program(build / "tests-bin" / "resp_load", *command, "--depth", depth, *flags, *where)


@contextlib.contextmanager
def resp_side(name: str, build: Path, servers: Sequence[Server], command: Sequence[str],
              depth: int, *flags: object, connections: int = CONNECTIONS,
              through_one: bool = False) -> Iterator[Side]:
    """The load goes to the first of the servers. The CPU time of all counts."""
    with resp_load(build, servers[0], command, depth, *flags, through_one=through_one) as load:
        def measure(count: int) -> tuple[float, float]:
            batches = max(count // depth, 1)
            seconds, p50 = load.order(batches, connections)
            return seconds * count / (batches * depth), p50

        yield Side(name, measure, list(servers), (load,))


def fill(build: Path, server: Server, command: Sequence[str], keys: int, *flags: object) -> float:
    """Runs the command once for each key. Returns the seconds that it took."""
    depth = 20
    with resp_load(build, server, command, depth, "--keys", keys, "--in-order", *flags,
                   through_one=True) as load:
        return load.order(-(-keys // depth), CONNECTIONS)[0]


def redis_benchmark(server: Server, test: str | Sequence[str],
                    depth: int) -> Callable[[int], tuple[float, float]]:
    """The same client for any server. It asks each node of a cluster for the node's own keys.

    `test` is one of its own, or the words of a command behind the key."""
    cluster = ["--cluster"] if isinstance(server, Cluster) and server.count > 1 else []
    if isinstance(test, str):
        what, keys = ["-t", test], KEYS
    else:
        tag = "{tag}" if cluster else ""  # The client puts the tag of a node there.
        what, keys = [test[0], f"hash:{tag}__rand_int__", *test[1:]], HASHES

    def measure(count: int) -> tuple[float, float]:
        text = run("redis-benchmark", "-p", server.port, "-n", count, "-c", CONNECTIONS, "-P",
                   depth, "-d", VALUE_BYTES, "-r", keys, "-q", *cluster, *what)
        rate, p50 = map(float, re.findall(r"(\S+) requests per second, p50=(\S+)", text)[0])
        if cluster and (reports := re.findall(r"\(overall: ([\d.]+)\) avg", text)):
            # The client notices the end up to 250 ms late, so its last report before is better.
            rate = max(rate, float(reports[-1]))
        return count / rate, 1000 * p50

    return measure
