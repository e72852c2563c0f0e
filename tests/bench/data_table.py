"""Strings and hashes, next to Redis and Valkey."""

import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from statistics import mean

from bars import Bar, Bars, verdict
from measure import Others, Side, context_switches
from processes import Cluster, Redis, fail, run
from resp_loads import (CONNECTIONS, GET, HASHES, KEYS, SET, VALUE_BYTES, Server, fill,
                        redis_benchmark, resp_load, resp_side)
from yardsticks import from_conda_forge

IN_MEMORY = ("--save", "", "--appendonly", "no")
DURABLE = ("--save", "", "--appendonly", "yes", "--appendfsync", "always")
FIELDS = 10
FIXED_RATE = 10_000
FIXED_RATE_SECONDS = 10

Depths = Mapping[int, Bar | None]
NO_BARS: Depths = {1: None, 16: None}


def compare_command(build: Path, bars: Bars, what: str, command: Sequence[str], cluster: Cluster,
                    servers: Sequence[Server], depths: Depths, *flags: object, peer: str = "Redis",
                    then: Sequence[object] = (), connections: int = CONNECTIONS,
                    through_one: bool = False) -> None:
    """`then` are further flags for the load of the peer."""
    for depth, bar in depths.items():
        with (resp_side("troupe", build, [cluster], command, depth, *flags,
                        connections=connections, through_one=through_one) as ours,
              resp_side(peer, build, servers, command, depth, *flags, *then,
                        connections=connections) as theirs):
            bars.compare(f"{what}, depth {depth}", ours, theirs, bar)


def compare_by_redis_benchmark(bars: Bars, what: str, test: str | Sequence[str], cluster: Cluster,
                               redis: Redis, depths: Depths) -> None:
    for depth, bar in depths.items():
        bars.compare(f"{what}, by `redis-benchmark`, depth {depth}",
                     Side("troupe", redis_benchmark(cluster, test, depth), [cluster]),
                     Side("Redis", redis_benchmark(redis, test, depth), [redis]), bar)


def bench_get(build: Path, bars: Bars) -> None:
    with (bars.attempt("GET on one node"),
          Redis(*IN_MEMORY, program=from_conda_forge(build, "valkey-server")) as valkey,
          Cluster(build / "bin" / "troupe", 1) as cluster):
        for server in valkey, cluster:
            fill(build, server, SET, KEYS)
        compare_command(build, bars, "GET", GET, cluster, [valkey],
                        {1: Bar(1.0, 0.8), 16: Bar(1.2, 0.8)}, peer="Valkey")
    with Redis(*IN_MEMORY) as redis, Cluster(build / "bin" / "troupe", 3) as cluster:
        cluster.rebalance()
        # The client has KEYS keys for each master. So 99 % of the reads find one, on both sides.
        for server, masters in (redis, 1), (cluster, cluster.count):
            redis_benchmark(server, "set", 16)(5 * KEYS * masters)
        compare_by_redis_benchmark(bars, "GET, three nodes", "get", cluster, redis, NO_BARS)


def bench_hashes(build: Path, bars: Bars) -> None:
    def fields(value: str) -> list[str]:
        return [x for i in range(FIELDS) for x in (f"field{i}", value)]

    with Redis(*IN_MEMORY) as redis, Cluster(build / "bin" / "troupe", 1) as cluster:
        for server in redis, cluster:
            fill(build, server, ["HSET", "KEY", *fields("VALUE")], HASHES)
        compare_command(build, bars, "HGETALL", ["HGETALL", "KEY"], cluster, [redis],
                        {16: Bar(1.2, 0.8)}, "--keys", HASHES)
    with Redis(*DURABLE) as redis, Cluster(build / "bin" / "troupe", 1) as cluster:
        for server in redis, cluster:
            redis_benchmark(server, ["HSET", *fields("x" * VALUE_BYTES)], 16)(5 * HASHES)
        change = ("HSET", "field3", "__rand_int__".ljust(VALUE_BYTES, "x"))
        compare_by_redis_benchmark(bars, "HSET", change, cluster, redis, NO_BARS)


def bench_set(build: Path, bars: Bars) -> None:
    troupe = build / "bin" / "troupe"
    with Redis(*DURABLE) as redis, Cluster(troupe, 1) as cluster:
        compare_command(build, bars, "SET, one node", SET, cluster, [redis], NO_BARS)
    # New servers, so that only the client differs from the rows above.
    with Redis(*DURABLE) as redis, Cluster(troupe, 1) as cluster:
        compare_by_redis_benchmark(bars, "SET, one node", "set", cluster, redis, NO_BARS)
    with Redis(*DURABLE) as redis, Cluster(troupe, 1) as cluster:
        compare_command(build, bars, "SET, one node, one connection", SET, cluster, [redis],
                        {1: None}, connections=1)
        compare_command(build, bars, "SET with EX, one node", (*SET, "EX", "600"), cluster,
                        [redis], {16: None})
    with Cluster(troupe, 3) as cluster:
        with (bars.attempt("SET against Valkey"),
              replicated(2, program=from_conda_forge(build, "valkey-server")) as servers):
            compare_command(build, bars, "SET, three nodes", SET, cluster, servers,
                            {1: Bar(1.0, 0.7), 16: Bar(1.1, 0.7)}, peer="Valkey, two replicas",
                            then=["--then", "WAITAOF", 1, 1, 0])
        with replicated(1) as servers:
            compare_command(build, bars, "SET, three nodes, all through one", SET, cluster,
                            servers, NO_BARS, peer="Redis, one replica",
                            then=["--then", "WAIT", 1, 0], through_one=True)
        count, before = 10_000 * bars.rounds, context_switches(cluster)
        redis_benchmark(cluster, "set", 1)(count)
        bars.notes.append("For each SET at depth 1, the threads of all 3 nodes together make "
                          f"{(context_switches(cluster) - before) / count:.2f} context switches.")


@contextlib.contextmanager
def replicated(count: int, **program: Path) -> Iterator[list[Redis]]:
    """A master, and this many replicas."""
    with contextlib.ExitStack() as stack:
        master = stack.enter_context(Redis(*DURABLE, "--repl-diskless-sync-delay", 0, **program))
        replicas = [stack.enter_context(Redis(*DURABLE, "--replicaof", "127.0.0.1", master.port,
                                              **program)) for _ in range(count)]
        deadline = time.monotonic() + 30
        while run("redis-cli", "-p", master.port, "info").count("state=online") < count:
            if time.monotonic() > deadline:
                fail("the peer's replicas do not connect")
            time.sleep(0.1)
        yield [master, *replicas]


def bench_latency(build: Path, rounds: int) -> tuple[str, float]:
    count = FIXED_RATE * FIXED_RATE_SECONDS
    with (Redis(*DURABLE) as redis, Cluster(build / "bin" / "troupe", 1) as cluster,
          resp_load(build, cluster, SET, 1, "--rate", FIXED_RATE) as to_cluster,
          resp_load(build, redis, SET, 1, "--rate", FIXED_RATE) as to_redis):
        others = Others(redis, cluster, to_cluster, to_redis)
        taken = [[load.times(count, CONNECTIONS) for load in (to_cluster, to_redis)]
                 for _ in range(rounds)]
        busy = others.share()
    # Not the medians, which would leave out the rounds in which files are written.
    ours, theirs = ([mean(x) for x in zip(*side)] for side in zip(*taken))
    own, other = (" | ".join(f"{x:,.0f}" for x in (count / seconds, *times))
                  for seconds, *times in (ours, theirs))
    cells = verdict(ours[2] / theirs[2], [a[2] / b[2] for a, b in taken], Bar(2, 1))
    return ("| server | per second | p50 us | p99 | p99.9 | ratio of p99 | lowest to highest "
            f"| at most | goal |\n|---|{'---:|' * 8}\n"
            f"| troupe | {own} | {cells} |\n| Redis | {other} | | | | |"), busy
