"""Calls of services and entities, and membership."""

import contextlib
import json
import time

from bars import Bar, Pair, judged
from measure import ROUND_SECONDS, Others, Side, alternate, cpu_seconds, mean_cpu_us, tell
from processes import Cluster, Program, fail, free_base_port, run
from resp_loads import SET, resp_side
from stopped_node import bench_stopped_node
from yardsticks import service_bench_of_release

PATIENT = {"TROUPE_CALL_DEADLINE": "60 s"}  # The deadline of the yardsticks' calls.
ENTITIES = 10_000
IN_FLIGHT = 64
ENTITY_BAR = Bar(1.7, 1.2)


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


def calling(cluster, in_flight, keys=0, name="troupe"):
    return Side(name, calls_from(cluster, in_flight, keys), [cluster])


def bench_calls(build, bars):
    with (Cluster(build / "tests-bin/service_bench", 1, env=PATIENT) as cluster,
          Program(build / "tests-bin/caf_yardstick", "local") as caf):
        for in_flight in 1, IN_FLIGHT:
            bars.compare(f"call within a node, {in_flight} in flight", calling(cluster, in_flight),
                         Side("raw CAF request", calls_by(caf, in_flight), [caf]))


@contextlib.contextmanager
def node_with_sets(build):
    """SET is the peer of a call that changes an entity: both are durable writes."""
    with (Cluster(build / "tests-bin/service_bench", 1, env=PATIENT) as cluster,
          resp_side("SET on the same node", build, [cluster], SET, 1,
                    connections=IN_FLIGHT) as sets):
        yield cluster, sets


def bench_entities(build, bars):
    with node_with_sets(build) as (cluster, sets):
        bars.compare_all(
            Pair(f"call of 1 entity, {IN_FLIGHT} in flight", calling(cluster, IN_FLIGHT, 1), sets),
            Pair(f"call of {ENTITIES:,} entities, {IN_FLIGHT} in flight",
                 calling(cluster, IN_FLIGHT, ENTITIES), sets, ENTITY_BAR))


def bench_endurance(build, rounds):
    with node_with_sets(build) as (cluster, sets):
        calls, costs = calling(cluster, IN_FLIGHT, ENTITIES), []
        others = Others(cluster, *sets.clients)
        for minute in range(10 if rounds > 1 else 1):
            until, count, before = time.monotonic() + 60, 0, cpu_seconds([cluster])
            while time.monotonic() < until:
                calls.run(200_000)
                count += 200_000
            costs.append(f"{1e6 * (cpu_seconds([cluster]) - before) / count:.1f}")
            tell(f"minute {minute + 1} of entity calls: {costs[-1]} us each")
        own, other = map(mean_cpu_us, alternate([calls, sets], rounds, ROUND_SECONDS).values())
        ratio = judged(f"{own / other:.2f}", own / other <= ENTITY_BAR.at_most)
        return (f"CPU us of a call in each minute: {', '.join(costs)}. After that, a call takes "
                f"{own:.2f} us and a SET {other:.2f} us. The ratio is {ratio} "
                f"(at most {ENTITY_BAR.at_most})."), others.share()


@contextlib.contextmanager
def two_nodes(program, has_key=False):
    """The first node calls, and only the second one echoes."""
    with Cluster(program, 2, "--replicas", 1, has_key=has_key,
                 env={**PATIENT, "BENCH_PROVIDES": "driver"}) as cluster:
        cluster.restart_last({**PATIENT, "BENCH_PROVIDES": "echo"})
        yield cluster


@contextlib.contextmanager
def remote_side(name, in_flight, program, *flags):
    port = free_base_port()
    with (Program(program, "serve", port, *flags) as server,
          Program(program, "call", port, *flags) as caller):
        yield Side(name, calls_by(caller, in_flight), [caller, server])


def bench_remote_calls(build, bars):
    programs = build / "tests-bin"
    with two_nodes(programs / "service_bench") as cluster:
        for count, api in (1, "synchronous"), (IN_FLIGHT, "callback"):
            ours = calling(cluster, count)
            with (remote_side(f"gRPC C++, {api}", count, programs / "grpc_yardstick", api) as grpc,
                  remote_side("raw CAF over BASP", count, programs / "caf_yardstick") as caf):
                bars.compare_all(*(Pair(f"call to another node, {count} in flight", ours, x)
                                   for x in (grpc, caf)))


def bench_release(build, bars):
    with (two_nodes(service_bench_of_release(build)) as old,
          two_nodes(build / "tests-bin/service_bench") as new):
        bars.compare(f"call to another node, {IN_FLIGHT} in flight", calling(new, IN_FLIGHT),
                     calling(old, IN_FLIGHT, name="troupe 0.2"), Bar(0.6, 0.35))


def bench_keys(build, bars):
    """Calls over links with a key, which are encrypted, next to links without one."""
    program = build / "tests-bin/service_bench"
    with two_nodes(program, has_key=True) as keyed, two_nodes(program) as plain:
        for in_flight in 1, IN_FLIGHT:
            bars.compare(f"call to another node with a key, {in_flight} in flight",
                         calling(keyed, in_flight), calling(plain, in_flight, name="without a key"))


def calls_by(program, in_flight):
    return lambda count: program.order(count, in_flight)


# -- membership

CONDITIONS = {"calm": "nothing else happens", "loss": "a tenth of the messages is lost",
              "starved": "one node stands still for 2 s of each 2.2 s"}


def bench_membership(build, rounds):
    """The table is in virtual time: the same on every machine."""
    program, scale = build / "tests-bin/membership_bench", 1 if rounds > 1 else 10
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
    return "\n".join([*lines, "", bench_stopped_node(build, rounds)]), None
