"""The flows of `make bench BENCH=actors`, and the check of their results and steps."""

import contextlib
import itertools
import json
import math
import time
from collections.abc import Iterator, Sequence
from statistics import median

from actor_loads import CALM_SECONDS, CALM_SHARE, call_all, checked
from contestants import Call, Contestant
from http_load import Connections, Reply
from measure import (Round, becomes_idle, disk_seconds_since, disk_threads, seconds_with_children,
                     tell)
from processes import fail

READ_TALLY = Call("Tally", "Read", "all")
# The service, and the methods that a client calls for one flow. The last one gives the result.
TROUPE_FLOW = ("Walk", ("Start", "Result"))
RESTATE_CALLS = ("Walk", ("run",))
RESTATE_RUNS = ("WalkInProcess", ("run",))


class Flows:
    """Runs flows at one contestant. Each has a key of its own, and its client awaits its result."""

    def __init__(self, contestant: Contestant, service: str, methods: Sequence[str]) -> None:
        self.contestant, self.service, self.methods = contestant, service, methods
        self.keys: Iterator[int] = itertools.count()
        self.worker_us = 0.0  # For a flow of the latest round.

    def run(self, steps: int, in_flight: int, seconds: float = math.inf,
            count: float = math.inf) -> list[float]:
        """Begins flows for this time, and at least one. Returns how long each has taken."""
        left: dict[int, list[bytes]] = {}  # By key: the request under way, and those after it.
        times: list[float] = []
        with contextlib.closing(Connections(self.contestant.ports)) as connections:
            while True:
                while (len(left) < in_flight and (begun := len(left) + len(times)) < count
                       and (not begun or connections.now() < seconds)):
                    key = next(self.keys)
                    left[key] = [
                        self.contestant.request(Call(self.service, x, str(key), {"steps": steps}))
                        for x in self.methods]
                    connections.send(key, left[key][0], connections.now())
                if not left:
                    return times
                replies: list[Reply] = []
                connections.must_receive(replies)
                for reply in replies:
                    if b"flow_running" not in reply.body:
                        checked([reply])
                        left[reply.number].pop(0)
                    if left[reply.number]:
                        connections.send(reply.number, left[reply.number][0], reply.began)
                    else:
                        del left[reply.number]
                        self.note_result(reply, steps)
                        times.append(reply.ended - reply.began)

    def note_result(self, reply: Reply, steps: int) -> None:
        if json.loads(reply.body).get("count") != steps:
            fail(f"a flow of {steps} steps has the result {reply.body!r}")
        self.contestant.counts[READ_TALLY.service, READ_TALLY.key] += steps

    def take_round(self, steps: int, in_flight: int, seconds: float) -> Round:
        """The CPU time of a flow. It counts until the contestant is calm."""
        who = self.contestant
        servers, workers = map(seconds_with_children, (who.servers, who.workers))
        kernel, since = disk_threads(), time.monotonic()
        times = self.run(steps, in_flight, seconds)
        took = time.monotonic() - since
        if not becomes_idle(who.processes, CALM_SECONDS, 50, CALM_SHARE * len(who.ports)):
            tell("a contestant does not become calm")
        servers = seconds_with_children(who.servers) - servers + disk_seconds_since(kernel)
        workers = seconds_with_children(who.workers) - workers
        self.worker_us = 1e6 * workers / len(times)
        return Round(1e6 * (servers + workers) / len(times), len(times) / took, 1e6 * median(times))


def check_steps(contestant: Contestant) -> int:
    """Fails unless each step has run exactly once. Returns their number."""
    due = contestant.counts[READ_TALLY.service, READ_TALLY.key]
    if (found := call_all(contestant, [READ_TALLY])[0]) != due:
        fail(f"{found} steps have run instead of {due}")
    return due
