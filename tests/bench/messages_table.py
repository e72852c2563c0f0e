"""The table `messages` of `make bench`: messages between entities, next to calls of entities."""

import itertools
import json
import time
from pathlib import Path
from typing import Any, Callable

from measure import Comparison, Side
from processes import Cluster, fail
from tables import PATIENT, calls_from

RING = 16  # Entities that pass a message on; as in service_bench.cpp.
PATIENCE = 600
RUNS = itertools.count(1)


def relay(cluster: Cluster, method: str, **request: Any) -> dict[str, Any]:
    reply: dict[str, Any] = cluster.shell(
        1, f"call counting.Relay {method} '{json.dumps(request)}'")["reply"]
    return reply


def messages_by(cluster: Cluster, method: str) -> Callable[[int], tuple[float, float]]:
    """The last receiver takes the time itself. The second figure is the mean, in microseconds."""
    def measure(count: int) -> tuple[float, float]:
        run = next(RUNS)
        relay(cluster, method, name="first", left=count, run=run)
        until = time.monotonic() + PATIENCE
        while int((state := relay(cluster, "Read", name="0")).get("run", 0)) != run:
            if time.monotonic() > until:
                fail(f"the last of {count} messages has not arrived")
            time.sleep(0.5)
        seconds = int(state["took_ns"]) / 1e9
        return seconds, 1e6 * seconds / count

    return measure


def bench_messages(programs: Path, comparison: Comparison) -> None:
    with Cluster(programs / "tests-bin" / "service_bench", 3, env=PATIENT) as cluster:
        comparison.add("message from entity to entity, one after the other",
                       Side("troupe", messages_by(cluster, "Pass"), [cluster]),
                       Side("call that changes an entity", calls_from(cluster, 1, RING), [cluster]))
        comparison.add("messages of one entity to another, in order",
                       Side("troupe", messages_by(cluster, "Flood"), [cluster]),
                       Side("calls of 1 entity, 64 in flight", calls_from(cluster, 64, 1),
                            [cluster]))
