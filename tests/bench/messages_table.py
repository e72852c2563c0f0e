"""The rows of `make bench` for messages between entities, next to calls of entities."""

import itertools
import json
import time
from pathlib import Path
from typing import Any, Callable

from bars import Bars
from measure import Side
from processes import Cluster, fail
from tables import PATIENT, calls_from

# As in service_bench.cpp.
RING = 16  # Entities that pass a lone message on.
ENTITIES = 10_000
CHAINS = 64
SHARDS = 4
SAGA_MESSAGES = 3

PATIENCE = 120
POLL_SECONDS = 0.1
DELETION_SECONDS = 0.15  # Until the last messages have left the outbox.
RUNS = itertools.count(1)

Load = Callable[[int], tuple[float, float]]


def call(cluster: Cluster, method: str, **request: Any) -> dict[str, Any]:
    reply: dict[str, Any] = cluster.shell(
        1, f"call counting.{method} '{json.dumps(request)}'")["reply"]
    return reply


def messages_by(cluster: Cluster, method: str, **request: Any) -> Load:
    """The last receiver takes the time itself. The second figure is the mean, in microseconds."""
    seconds_each = 0.0

    def measure(count: int) -> tuple[float, float]:
        nonlocal seconds_each
        run = next(RUNS)
        call(cluster, method, name="first", left=count, run=run, **request)
        until = time.monotonic() + PATIENCE
        # A poll costs the nodes as much as many messages, so the first one is near the end.
        time.sleep(0.8 * seconds_each * count)
        while int((state := call(cluster, "Relay Read", name="0")).get("run", 0)) != run:
            if time.monotonic() > until:
                fail(f"the last of {count} messages has not arrived")
            time.sleep(POLL_SECONDS)
        time.sleep(DELETION_SECONDS)
        seconds_each = int(state["took_ns"]) / 1e9 / count
        return seconds_each * count, 1e6 * seconds_each

    return measure


def bench_messages(programs: Path, bars: Bars) -> None:
    program = programs / "tests-bin" / "service_bench"
    with Cluster(program, 3, "--shards", SHARDS, env=PATIENT) as cluster:
        cluster.rebalance()

        def side(load: Load, name: str = "troupe") -> Side:
            return Side(name, load, [cluster])

        bars.compare("a lone message from entity to entity",
                     side(messages_by(cluster, "Relay Pass")),
                     side(calls_from(cluster, 1, RING), "a lone call that changes an entity"))
        bars.compare("messages of one entity to another, in order",
                     side(messages_by(cluster, "Relay Flood")),
                     side(calls_from(cluster, CHAINS, 1), "calls of that entity, 64 in flight"))
        messages, calls = messages_by(cluster, "Crowd Start"), calls_from(cluster, CHAINS, ENTITIES)
        for load in messages, calls:
            load(ENTITIES)  # Creates the entities.
        bars.compare("a message among 10,000 entities, three nodes, under load", side(messages),
                     side(calls, "a call that changes an entity"))
        for where, saga in ("the same shard", "SAME_SHARD"), ("another shard", "OTHER_SHARD"):
            bars.compare(f"a saga of three messages among 10,000 entities, receiver on {where}",
                         side(messages_by(cluster, "Crowd Start", saga=saga)),
                         side(lambda count: calls(SAGA_MESSAGES * count),
                              "three calls that change entities"))
