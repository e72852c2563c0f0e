"""The table `engine` of `make bench`: CPU time per operation, next to the best peer for each."""

import contextlib
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from statistics import mean

from bars import Bar, Bars
from large_data import compare_large_reads
from measure import Side, cpu_seconds, tell
from processes import Cluster, Redis, fail, run
from resp_loads import CONNECTIONS, GET, KEYS, SET, Server, fill, resp_load, resp_side
from tables import DURABLE, FIELDS, HASHES, IN_MEMORY, PATIENT, calls_from
from yardsticks import Missing, from_conda_forge, service_bench_of_release, versions

ENTITIES = 10_000
IN_FLIGHT = 64
FIXED_RATE = 10_000
FIXED_RATE_SECONDS = 10


def compare_command(build: Path, table: Bars, what: str, command: Sequence[str],
                    cluster: Cluster, peer: str, servers: Sequence[Server],
                    bars: dict[int, Bar], *flags: object, then: Sequence[object] = ()) -> None:
    """`bars` has one for each depth. `then` are further flags for the load of the peer."""
    for depth, bar in bars.items():
        with (resp_side("troupe", build, [cluster], command, depth, *flags) as ours,
              resp_side(peer, build, servers, command, depth, *flags, *then) as theirs):
            table.compare(f"{what}, depth {depth}", ours, theirs, bar)


def compare_get(build: Path, table: Bars) -> None:
    with (Redis(*IN_MEMORY, program=from_conda_forge(build, "valkey-server")) as valkey,
          Cluster(build / "bin" / "troupe", 1) as cluster):
        for server in valkey, cluster:
            fill(build, server, SET, KEYS)
        compare_command(build, table, "GET", GET, cluster, "Valkey", [valkey],
                        {1: Bar(1.0, 0.8), 16: Bar(1.2, 0.8)})


def compare_hgetall(build: Path, table: Bars) -> None:
    fields = [x for i in range(FIELDS) for x in (f"field{i}", "VALUE")]
    with Redis(*IN_MEMORY) as redis, Cluster(build / "bin" / "troupe", 1) as cluster:
        for server in redis, cluster:
            fill(build, server, ["HSET", "KEY", *fields], HASHES)
        compare_command(build, table, "HGETALL", ["HGETALL", "KEY"], cluster, "Redis", [redis],
                        {16: Bar(1.2, 0.8)}, "--keys", HASHES)


def compare_set(build: Path, table: Bars) -> None:
    with Redis(*DURABLE) as redis, Cluster(build / "bin" / "troupe", 1) as cluster:
        compare_command(build, table, "SET, one node", SET, cluster, "Redis", [redis],
                        {1: Bar(1.3, 1.0), 16: Bar(1.6, 1.0)})


def await_replicas(master: Redis, count: int) -> None:
    deadline = time.monotonic() + 30
    while run("redis-cli", "-p", master.port, "info", "replication").count("state=online") < count:
        if time.monotonic() > deadline:
            fail("the replicas of Valkey do not connect")
        time.sleep(0.1)


def compare_replicated_set(build: Path, table: Bars) -> None:
    valkey = from_conda_forge(build, "valkey-server")
    with contextlib.ExitStack() as stack:
        master = stack.enter_context(
            Redis(*DURABLE, "--repl-diskless-sync-delay", 0, program=valkey))
        replicas = [stack.enter_context(
            Redis(*DURABLE, "--replicaof", "127.0.0.1", master.port, program=valkey))
            for _ in range(2)]
        await_replicas(master, len(replicas))
        cluster = stack.enter_context(Cluster(build / "bin" / "troupe", 3))
        compare_command(build, table, "SET, three nodes", SET, cluster,
                        "Valkey, two replicas, `WAITAOF 1 1`", [master, *replicas],
                        {1: Bar(1.0, 0.7), 16: Bar(1.1, 0.7)}, then=["--then", "WAITAOF", 1, 1, 0])


def compare_entities(build: Path, table: Bars) -> None:
    minutes = 10 if table.rounds > 1 else 1
    with Cluster(build / "tests-bin" / "service_bench", 1, env=PATIENT) as cluster:
        calls = Side("troupe", calls_from(cluster, IN_FLIGHT, ENTITIES), [cluster])
        costs = []
        for minute in range(1, minutes + 1):
            until, count, before = time.monotonic() + 60, 0, cpu_seconds([cluster])
            while time.monotonic() < until:
                calls.run(200_000)
                count += 200_000
            costs.append(f"{1e6 * (cpu_seconds([cluster]) - before) / count:.1f}")
            tell(f"minute {minute} of entity calls: {costs[-1]} us each")
        with resp_side("troupe's SET", build, [cluster], SET, 1, connections=IN_FLIGHT) as sets:
            table.compare(f"entity call, after {minutes} min of load", calls, sets, Bar(1.7, 1.2))
        table.notes.append(f"CPU us of an entity call in each minute: {', '.join(costs)}.")


def compare_remote_calls(build: Path, table: Bars) -> None:
    with contextlib.ExitStack() as stack:
        sides = []
        for name, program in (("troupe 0.2", service_bench_of_release(build)),
                              ("troupe", build / "tests-bin" / "service_bench")):
            cluster = stack.enter_context(Cluster(program, 2, "--replicas", 1,
                                                  env={**PATIENT, "BENCH_PROVIDES": "driver"}))
            cluster.restart_last({**PATIENT, "BENCH_PROVIDES": "echo"})
            sides.append(Side(name, calls_from(cluster, IN_FLIGHT), [cluster]))
        table.compare(f"call to another node, {IN_FLIGHT} in flight", sides[1], sides[0],
                      Bar(0.6, 0.35))


def compare_latency(build: Path, table: Bars) -> None:
    count = FIXED_RATE * FIXED_RATE_SECONDS
    with (Redis(*DURABLE) as redis, Cluster(build / "bin" / "troupe", 1) as cluster,
          resp_load(build, cluster, SET, 1, "--rate", FIXED_RATE) as to_cluster,
          resp_load(build, redis, SET, 1, "--rate", FIXED_RATE) as to_redis):
        tell(f"{FIXED_RATE:,} SET a second, against Redis")
        rounds = [[load.times(count, CONNECTIONS) for load in (to_cluster, to_redis)]
                  for _ in range(table.rounds)]
    # Not the medians, which would leave out the rounds in which files are written.
    ours, theirs = ([mean(x) for x in zip(*side)] for side in zip(*rounds))
    own, other = (f"{p99:,.0f} | {count / seconds:,.0f}" for seconds, _, p99, _ in (ours, theirs))
    table.add(f"p99 of SET at a fixed rate (us of time, not of CPU) | {own} | Redis | {other}",
              ours[2] / theirs[2], [a[2] / b[2] for a, b in rounds], Bar(2, 1))
    table.notes.append(
        f"At the fixed rate, p50 and p99.9 are {ours[1]:,.0f} and {ours[3]:,.0f} us for troupe, "
        f"and {theirs[1]:,.0f} and {theirs[3]:,.0f} us for Redis.")


WORKS: dict[str, Callable[[Path, Bars], None]] = {
    "get": compare_get, "hgetall": compare_hgetall, "set": compare_set,
    "replicated_set": compare_replicated_set, "large_reads": compare_large_reads,
    "entities": compare_entities, "remote_calls": compare_remote_calls,
    "latency": compare_latency}


def bench_engine(build: Path, rounds: int, works: Sequence[str]) -> tuple[str, float]:
    """Returns the table, and the highest share of the machine that other programs have used."""
    table = Bars(rounds)
    for name in works:
        try:
            WORKS[name](build, table)
        except Missing as why:
            table.notes.append(f"**Not measured: `{name}`**, because {why}.")
            tell(table.notes[-1])
    table.notes.append(f"Peers: {versions(build)}.")
    return table.table(), table.busy
