"""The loads of `make bench BENCH=actors`, and the check of the counts that they leave."""

import itertools
import json
import random
import time
from collections.abc import Callable, Iterable, Iterator
from statistics import median
from typing import NamedTuple

from contestants import Call, Contestant
from http_load import Reply, closed_loop, open_loop
from measure import (Round, becomes_idle, disk_seconds_since, disk_threads, seconds_with_children,
                     tell)
from processes import fail

CONNECTIONS = 32
CARTS, LINES, ITEM_BYTES = 64, 500, 96
CALM_SECONDS = 0.2  # Longer than a delivered message stays in the outbox.
CALM_SHARE = 0.15  # Of a core, for each node.
DELIVERY_SECONDS_MAX = 120
OVERLOAD = 4


class Work(NamedTuple):
    name: str
    call: Callable[[int, int], Call]  # Takes the call's number, and the number of counters.
    fixed_rate: int  # For the p99; the slowest contestant must reach it.
    connections: int = CONNECTIONS


COUNTER = Work("counter", lambda i, keys: Call("Counter", "Add", str(i % keys)), 200)
HOT_KEY = Work("one hot key", lambda *_: Call("Counter", "Add", "0"), 50)
READ = Work("read", lambda i, keys: Call("Counter", "Read", str(i % keys)), 200)
LARGE = Work("state of 50 kB",
             lambda i, _: Call("Cart", "Add", str(i % CARTS), {"line": i * 37 % LINES}), 50, 8)
TRANSFER = Work("transfer by message", lambda i, keys: Call(
    "Counter", "Transfer", str(i % keys), {"to": str((i + keys // 2) % keys)}), 100)
LONE = COUNTER._replace(name="lone call", fixed_rate=0, connections=1)


def checked(replies: list[Reply]) -> list[Reply]:
    if failed := [x for x in replies if x.status != b"200"]:
        fail(f"{len(failed)} of {len(replies)} calls have failed, such as {failed[0]}")
    return replies


def call_all(contestant: Contestant, calls: Iterable[Call]) -> list[int]:
    """Returns the count in each reply."""
    replies = closed_loop(contestant.ports, map(contestant.request, calls), CONNECTIONS)
    return [int(json.loads(x.body).get("count") or 0) for x in sorted(checked(replies))]


def create_counters(contestant: Contestant, keys: int) -> None:
    call_all(contestant, (Call("Counter", contestant.creation, str(i)) for i in range(keys)))
    contestant.counts.update(("Counter", str(i)) for i in range(keys))


def create_carts(contestant: Contestant) -> None:
    draw = random.Random(1)
    lines = [{"item": draw.randbytes(ITEM_BYTES // 2).hex(), "quantity": 1} for _ in range(LINES)]
    call_all(contestant, (Call("Cart", "Fill", str(i), {"lines": lines}) for i in range(CARTS)))
    contestant.counts.update({("Cart", str(i)): LINES for i in range(CARTS)})


def check_counts(contestant: Contestant) -> None:
    """Fails unless each call has taken effect exactly once."""
    method = "Add" if contestant.only_adds else "Read"
    if contestant.only_adds:
        contestant.counts.update(list(contestant.counts))
    found = call_all(contestant, (Call(x, method, key) for x, key in contestant.counts))
    if wrong := [f"{service} {key} has {count} instead of {due}" for ((service, key), due), count
                 in zip(contestant.counts.items(), found, strict=True) if count != due]:
        fail(f"{len(wrong)} of {len(found)} counts are wrong: {'; '.join(wrong[:3])}")


class Load:
    """One work for one contestant. Each run goes on with the calls where the last one ended."""

    def __init__(self, work: Work, contestant: Contestant, keys: int) -> None:
        self.work, self.contestant = work, contestant
        self.calls = [work.call(i, keys) for i in range(keys)]
        self.requests = [contestant.request(x) for x in self.calls]
        self.position = 0
        self.worker_us: list[float] = []  # Of each round.

    def upcoming(self) -> Iterator[bytes]:
        return itertools.islice(itertools.cycle(self.requests), self.position, None)

    def settle(self, replies: list[Reply]) -> None:
        """Notes what the calls have changed, and waits for the last of their messages."""
        counts, receivers = self.contestant.counts, []
        for _ in checked(replies):
            call = self.calls[self.position]
            self.position = (self.position + 1) % len(self.calls)
            counts[call.service, call.key] += call.method != "Read"
            if "to" in call.fields:
                receivers.append(str(call.fields["to"]))
                counts[call.service, receivers[-1]] += 1
        deadline = time.monotonic() + DELIVERY_SECONDS_MAX
        for key in receivers[-1:]:
            while call_all(self.contestant,
                           [Call("Counter", "Read", key)])[0] < counts["Counter", key]:
                if time.monotonic() > deadline:
                    fail(f"the message to {key} has not arrived")
                time.sleep(0.05)

    def take_round(self, seconds: float) -> Round:
        """The CPU time counts until the contestant is calm, so its idle time costs it nothing."""
        who = self.contestant
        servers, workers = map(seconds_with_children, (who.servers, who.workers))
        kernel, since = disk_threads(), time.monotonic()
        replies = closed_loop(who.ports, self.upcoming(), self.work.connections, seconds)
        self.settle(replies)
        took = time.monotonic() - since
        if not becomes_idle(who.processes, CALM_SECONDS, 50, CALM_SHARE * len(who.ports)):
            tell("a contestant does not become calm")
        servers = seconds_with_children(who.servers) - servers + disk_seconds_since(kernel)
        workers = seconds_with_children(who.workers) - workers
        self.worker_us.append(1e6 * workers / len(replies))
        return Round(1e6 * (servers + workers) / len(replies), len(replies) / took,
                     1e6 * median(x.ended - x.began for x in replies))

    def p99_us(self, seconds: float) -> float:
        count = max(1, round(self.work.fixed_rate * seconds))
        replies = open_loop(self.contestant.ports, itertools.islice(self.upcoming(), count),
                            self.work.fixed_rate)
        self.settle(replies)
        return 1e6 * sorted(x.ended - x.began for x in replies)[count * 99 // 100]


def overload(contestant: Contestant, service: str, seconds: float) -> tuple[float, float]:
    """Returns the capacity, and the calls that succeed under overload, both for a second.

    Even a worker that collapses completes its first calls. So the count begins after three
    times the default deadline of a call."""
    settling = 3
    requests = (contestant.request(Call(service, "Work", str(i))) for i in itertools.count())
    checked(closed_loop(contestant.ports, requests, 1, 0.3))
    # The second call keeps the worker busy while the first one is stored.
    replies = checked(closed_loop(contestant.ports, requests, 2, seconds / 3))
    capacity = len(replies) / replies[-1].ended
    rate = OVERLOAD * capacity
    replies = open_loop(contestant.ports,
                        itertools.islice(requests, round(rate * (settling + seconds))), rate,
                        waits=False)
    return capacity, sum(x.status == b"200" and x.ended >= settling for x in replies) / seconds
