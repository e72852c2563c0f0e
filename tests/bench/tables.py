"""The tables of `make bench`. Each function measures one and returns its lines."""

import contextlib
import json
import re
from pathlib import Path

from measure import Side, context_switches, tell
from processes import Cluster, Program, Redis, fail, free_base_port, run
from resp_loads import CONNECTIONS, KEYS, SET, resp_side

HASHES = 10_000
FIELDS = 10
VALUE_BYTES = 64
PATIENT = {"TROUPE_CALL_DEADLINE": "60 s"}  # The deadline of the yardsticks' calls.
IN_MEMORY = ("--save", "", "--appendonly", "no")
DURABLE = ("--save", "", "--appendonly", "yes", "--appendfsync", "always")


# -- data

def redis_benchmark(server, test, depth):
    """The same client for any server. It asks each node of a cluster for the node's own keys.

    `test` is one of its own, or the words of a command behind the key."""
    cluster = ["--cluster"] if isinstance(server, Cluster) and server.count > 1 else []
    if isinstance(test, str):
        what, keys = ["-t", test], KEYS
    else:
        tag = "{tag}" if cluster else ""  # The client puts the tag of a node there.
        what, keys = [test[0], f"hash:{tag}__rand_int__", *test[1:]], HASHES

    def measure(count):
        text = run("redis-benchmark", "-p", server.port, "-n", count, "-c", CONNECTIONS, "-P",
                   depth, "-d", VALUE_BYTES, "-r", keys, "-q", *cluster, *what)
        rate, p50 = map(float, re.search(r"(\S+) requests per second, p50=(\S+)", text).groups())
        if cluster:
            # The client notices the end up to 250 ms late, so its last report before is better.
            rate = max(rate, float(re.findall(r"\(overall: (\S+)\) avg", text)[-1]))
        return count / rate, 1000 * p50

    return measure


def nodes_of(cluster):
    return "one node" if cluster.count == 1 else f"{cluster.count} nodes"


def compare_data(comparison, test, cluster, redis, name):
    command = (test if isinstance(test, str) else test[0]).upper()
    for depth in (1, 16):
        comparison.add(f"{command}, {nodes_of(cluster)}, depth {depth}",
                       Side("troupe", redis_benchmark(cluster, test, depth), [cluster]),
                       Side(name, redis_benchmark(redis, test, depth), [redis]))


def bench_get(programs, comparison):
    with Redis(*IN_MEMORY) as redis, Cluster(programs / "bin" / "troupe", 3) as cluster:
        for server in redis, cluster:
            redis_benchmark(server, "set", 16)(3 * KEYS)
        compare_data(comparison, "get", cluster, redis, "redis-server in memory")


def bench_set(programs, comparison):
    troupe = programs / "bin" / "troupe"
    with Redis(*DURABLE) as redis:
        name = "redis-server, appendfsync always"
        with Cluster(troupe, 1) as cluster:
            for what, command, depth, connections in (
                    ("SET, one node, one connection", SET, 1, 1),
                    ("SET with EX, one node, depth 16", (*SET, "EX", "600"), 16, CONNECTIONS)):
                with (resp_side("troupe", programs, [cluster], command, depth,
                                connections=connections) as ours,
                      resp_side(name, programs, [redis], command, depth,
                                connections=connections) as theirs):
                    comparison.add(what, ours, theirs)
        with Cluster(troupe, 3) as cluster:
            compare_forwarded(comparison, programs, cluster, redis)
            count_switches(comparison, cluster)


def bench_hashes(programs, comparison):
    """One field is written."""
    value = "x" * VALUE_BYTES
    fill = ("HSET", *(x for i in range(FIELDS) for x in (f"field{i}", value)))
    with Redis(*DURABLE) as redis, Cluster(programs / "bin" / "troupe", 1) as cluster:
        for server in redis, cluster:
            redis_benchmark(server, fill, 16)(5 * HASHES)
        compare_data(comparison, ("HSET", "field3", "__rand_int__" + value[12:]), cluster, redis,
                     "redis-server, appendfsync always")


def compare_forwarded(comparison, programs, cluster, redis):
    """Each write is on two machines before its client hears of it."""
    with Redis(*DURABLE, "--replicaof", "127.0.0.1", str(redis.port)) as replica:
        run("redis-cli", "-p", redis.port, "wait", 1, 20_000)
        for depth in (1, 16):
            with (resp_side("troupe", programs, [cluster], SET, depth, through_one=True) as ours,
                  resp_side("redis-server with a replica, WAIT 1", programs, [redis, replica], SET,
                            depth, "--then", "WAIT", 1, 0) as theirs):
                comparison.add(f"SET, {nodes_of(cluster)}, all through one, depth {depth}", ours,
                               theirs)


def count_switches(comparison, cluster):
    count = 50_000
    before = context_switches(cluster)
    redis_benchmark(cluster, "set", 1)(count)
    comparison.notes.append(
        f"For each SET at depth 1, the threads of all {cluster.count} nodes together make "
        f"{(context_switches(cluster) - before) / count:.2f} context switches.")


# -- calls

def calls_from(cluster, in_flight, keys=0):
    """Calls from the first node, which its own actor makes: to an echo, or to this many entities."""
    def measure(count):
        text = json.dumps({"calls": str(count), "in_flight": in_flight, "keys": keys})
        reply = cluster.shell(1, f"call bench.Driver Run '{text}'")["reply"]
        if int(reply.get("failures", 0)) != 0:
            fail(f"{reply['failures']} calls failed")
        return reply["seconds"], reply["p50_us"]

    return measure


def bench_calls(programs, comparison):
    programs = programs / "tests-bin"
    with (Cluster(programs / "service_bench", 1, env=PATIENT) as cluster,
          Program(programs / "caf_yardstick", "local") as caf):
        for in_flight in (1, 64):
            comparison.add(f"call within a node, {in_flight} in flight",
                           Side("troupe", calls_from(cluster, in_flight), [cluster]),
                           Side("raw CAF request", calls_by(caf, in_flight), [caf]))


def bench_entities(programs, comparison):
    """Calls that change an entity, next to SET on the same node: both are durable writes."""
    in_flight = 64
    with (Cluster(programs / "tests-bin" / "service_bench", 1, env=PATIENT) as cluster,
          resp_side(f"SET on the same node, {in_flight} connections", programs, [cluster], SET, 1,
                    connections=in_flight) as sets):
        for keys in (1, 10_000):
            comparison.add(f"call of {keys:,} {'entity' if keys == 1 else 'entities'}, "
                           f"{in_flight} in flight",
                           Side("troupe", calls_from(cluster, in_flight, keys), [cluster]), sets)


def bench_remote_calls(programs, comparison):
    programs = programs / "tests-bin"
    # The first node calls, and only the second one echoes.
    with Cluster(programs / "service_bench", 2, "--replicas", 1,
                 env={**PATIENT, "BENCH_PROVIDES": "driver"}) as cluster:
        cluster.restart_last({**PATIENT, "BENCH_PROVIDES": "echo"})
        for in_flight, api in ((1, "synchronous"), (64, "callback")):
            for name, program, *flags in (
                    (f"gRPC C++, {api} API", "grpc_yardstick", api),
                    ("raw CAF request over BASP", "caf_yardstick")):
                if not (programs / program).exists():
                    tell(f"no comparison with {name}: it is not installed")
                    continue
                port = free_base_port()
                with (Program(programs / program, "serve", port, *flags) as server,
                      Program(programs / program, "call", port, *flags) as caller):
                    comparison.add(f"call to another node, {in_flight} in flight",
                                   Side("troupe", calls_from(cluster, in_flight), [cluster]),
                                   Side(name, calls_by(caller, in_flight), [caller, server]))


def bench_keys(programs, comparison):
    """Calls over links with a key, which are encrypted, next to links without one."""
    program = programs / "tests-bin" / "service_bench"
    with contextlib.ExitStack() as stack:
        keyed, plain = (
            stack.enter_context(Cluster(program, 2, "--replicas", 1, has_key=has_key,
                                        env={**PATIENT, "BENCH_PROVIDES": "driver"}))
            for has_key in (True, False))
        for cluster in keyed, plain:
            cluster.restart_last({**PATIENT, "BENCH_PROVIDES": "echo"})
        for in_flight in (1, 64):
            comparison.add(f"call to another node with a key, {in_flight} in flight",
                           Side("troupe", calls_from(keyed, in_flight), [keyed]),
                           Side("without a key", calls_from(plain, in_flight), [plain]))


def calls_by(program, in_flight):
    return lambda count: program.order(count, in_flight)


# -- membership

CONDITIONS = {"calm": "nothing else happens", "loss": "a tenth of the messages is lost",
              "starved": "one node stands still for 2 s of each 2.2 s"}


def bench_membership(program, scale):
    """The lines of a table. Virtual time: the same on every machine."""
    lines = ["| nodes | while | somebody knows, s, p50 | p99 | all know, s, p50 | p99 "
             "| false deaths | in node-hours | messages/s | bytes/s |",
             "|---:|---|---:|---:|---:|---:|---:|---:|---:|---:|"]
    for nodes, hours, crashes in ((3, 100, 100), (100, 100, 100), (1_000, 10, 20)):
        tell(f"membership of {nodes} nodes")
        printed = run(program, "--nodes", nodes, "--node-hours", hours / scale, "--crashes",
                      crashes // scale, timeout=3_600)
        for x in map(json.loads, printed.splitlines()):
            if x["missed"]:
                fail(f"{x['missed']} of {x['crashes']} crashes were not noticed by all")
            lines.append(
                f"| {nodes:,} | {CONDITIONS[x['condition']]} | {x['first_p50']:.1f} "
                f"| {x['first_p99']:.1f} | {x['all_p50']:.1f} | {x['all_p99']:.1f} "
                f"| {x['false_deaths']} | {x['node_hours']:.0f} | {x['messages']:.1f} "
                f"| {x['bytes']:,.0f} |")
    return "\n".join(lines)
