"""The tables `redis` and `collections` of `make bench`."""

import os
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from typing import NamedTuple

from bars import judged
from measure import Comparison, Others, Side, cpu_seconds, tell
from processes import Cluster, Redis, fail, run
from resp_loads import GET, KEYS, SET, Server, fill, resp_load, resp_side
from tables import DURABLE

HOT_KEYS = 1_000
STOCK_SCRIPT = ("if tonumber(redis.call('get', KEYS[1])) < 1 then return 0 end "
                "redis.call('decr', KEYS[1]) return 1")
LOADS = {"LPUSH": ("LPUSH", "KEY", "VALUE"), "ZADD": ("ZADD", "KEY", "NUMBER", "VALUE"),
         "stock script": ("EVALSHA", "DIGEST", "1", "KEY")}

SMALL, LARGE = 1_000, 1_000_000
TIMES_MAX = 3
DEPTH, CONNECTIONS = 25, 8
BATCHES = 40  # Of an order that changes the size; then that is undone.
ROUND_SECONDS = 1


class ShortComparison(Comparison):
    """Rounds of a second, so that twelve rows take less than three minutes."""

    def count_for(self, side: Side) -> int:
        return int(super().count_for(side)) // 2


def ask(server: Server, *words: object) -> str:
    return str(run("redis-cli", "-p", server.port, *words)).strip()


def wait_for_collections(cluster: Cluster) -> None:
    deadline = time.monotonic() + 60
    while (reply := ask(cluster, "lpush", "first", "x")) != "1":
        if time.monotonic() > deadline:
            fail(f"the node takes no list: {reply}")
        time.sleep(0.2)


def compare_load(comparison: Comparison, build: Path, what: str, command: Sequence[str],
                 ours: Cluster, theirs: Server, name: str, *flags: object,
                 depths: Sequence[int] = (1, 16)) -> None:
    for depth in depths:
        with (resp_side("troupe", build, [ours], command, depth, *flags) as a,
              resp_side(name, build, [theirs], command, depth, *flags) as b):
            comparison.add(f"{what}, depth {depth}", a, b)


def bench_redis(build: Path, rounds: int) -> tuple[str, float]:
    comparison = ShortComparison(rounds)
    program = build / "bin" / "troupe"
    with Redis(*DURABLE) as redis, Cluster(program, 1) as cluster:
        name = "redis-server, appendfsync always"
        wait_for_collections(cluster)
        digest = [ask(x, "script", "load", STOCK_SCRIPT) for x in (redis, cluster)][0]
        for database, (what, command) in enumerate(LOADS.items(), 1):
            words = [digest if x == "DIGEST" else x for x in command]
            for server in (redis, cluster) if digest in words else ():
                fill(build, server, ("SET", "KEY", str(10**12)), HOT_KEYS, "--database", database)
            compare_load(comparison, build, what, words, cluster, redis, name,
                         "--keys", HOT_KEYS, "--database", database)
        # In database 0, a write waits for the earlier ones of its connection to other shards.
        for keys, what in (1, "one key"), (HOT_KEYS, "keys of all shards"):
            compare_load(comparison, build, f"LPUSH in database 0, {what}", LOADS["LPUSH"],
                         cluster, redis, name, "--keys", keys, depths=[16])
    if earlier := os.environ.get("EARLIER_TROUPE"):
        with Cluster(program, 1) as ours, Cluster(earlier, 1) as theirs:
            for server in ours, theirs:
                fill(build, server, SET, KEYS)
            for load in GET, SET:
                compare_load(comparison, build, f"{load[0]} in database 0", load, ours, theirs,
                             "the earlier troupe")
    else:
        tell("GET and SET are left out: EARLIER_TROUPE names no program to compare with")
    return comparison.table(), comparison.busy


class Work(NamedTuple):
    """NAME stands for the collection. Members are keys of the load generator."""

    command: str
    filling: str
    before: str = ""  # A load that precedes each order.
    after: str = ""   # A command that follows it.


WORKS = (Work("LPUSH NAME VALUE", "RPUSH NAME VALUE", after="LTRIM NAME 0 SIZE"),
         Work("RPOP NAME", "RPUSH NAME VALUE", before="LPUSH NAME VALUE"),
         Work("ZADD NAME NUMBER KEY", "ZADD NAME NUMBER KEY"),
         Work("ZRANK NAME KEY", "ZADD NAME NUMBER KEY"),
         Work("SISMEMBER NAME KEY", "SADD NAME KEY"),
         Work("XADD NAME * field VALUE", "XADD NAME * field VALUE",
              after="XTRIM NAME MAXLEN SIZE"))


def words_of(text: str, work: Work, size: int) -> list[str]:
    name = f"{work.filling.split()[0].lower()}:{size}"
    return text.replace("NAME", name).replace("SIZE", str(size)).split()


def fill_collection(build: Path, cluster: Cluster, work: Work, size: int) -> None:
    command, name, *element = words_of(work.filling, work, size)
    count, depth = (1, 250) if command == "XADD" else (250, 1)
    with resp_load(build, cluster, [command, name, *element * count], depth,
                   "--keys", size, "--in-order") as load:
        load.order(size // (count * depth), CONNECTIONS)


def collection_round(build: Path, cluster: Cluster, work: Work, size: int) -> tuple[float, float]:
    """Returns the time and the CPU time of a command, in us."""
    keeps_size = not work.before and not work.after
    batches = 10 * BATCHES if keeps_size else BATCHES
    seconds = cpu = 0.0
    count = 0
    with (resp_load(build, cluster, words_of(work.command, work, size), DEPTH,
                    "--keys", size) as load,
          resp_load(build, cluster, words_of(work.before or "PING", work, size), DEPTH) as before):
        until = time.monotonic() + ROUND_SECONDS
        while time.monotonic() < until:
            if work.before:
                before.order(batches, CONNECTIONS)
            used = cpu_seconds([cluster])
            seconds += load.order(batches, CONNECTIONS)[0]
            cpu += cpu_seconds([cluster]) - used
            count += batches * DEPTH
            if work.after:
                ask(cluster, *words_of(work.after, work, size))
    return 1e6 * seconds / count, 1e6 * cpu / count


def bench_collections(build: Path, rounds: int) -> tuple[str, float]:
    lines = [f"| command | us with {SMALL:,} | with {LARGE:,} | ratio | lowest to highest "
             f"| CPU us with {SMALL:,} | with {LARGE:,} | ratio |", "|---|" + "---:|" * 7]
    busy = 0.0
    with Cluster(build / "bin" / "troupe", 1) as cluster:
        wait_for_collections(cluster)
        filled = set()
        for work in WORKS:
            name = work.command.split()[0]
            tell(f"{name} with {LARGE:,} and {SMALL:,} elements")
            for size in SMALL, LARGE:
                if work.filling not in filled:
                    fill_collection(build, cluster, work, size)
                collection_round(build, cluster, work, size)  # Warms up.
            filled.add(work.filling)
            others = Others(Side(name, print, [cluster]))
            taken = [[collection_round(build, cluster, work, size) for size in (SMALL, LARGE)]
                     for _ in range(rounds)]
            busy = max(busy, others.share())
            cells = [name]
            for i in 0, 1:
                ratios = [large[i] / small[i] for small, large in taken]
                cells += [f"{median(x[side][i] for x in taken):.2f}" for side in (0, 1)]
                cells.append(judged(f"{median(ratios):.2f}", median(ratios) <= TIMES_MAX))
                if i == 0:
                    cells.append(f"{min(ratios):.2f} to {max(ratios):.2f}")
            lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines), busy
