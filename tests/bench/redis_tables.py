"""Lists, sorted sets and scripts next to Redis, and large collections next to small ones."""

import contextlib
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple

from bars import Bar, Bars
from data_table import DURABLE, compare_command
from measure import Round, TimedSide, cpu_seconds
from processes import Cluster, Redis, fail, run
from resp_loads import Server, fill, resp_load

HOT_KEYS = 1_000
STOCK_SCRIPT = ("if tonumber(redis.call('get', KEYS[1])) < 1 then return 0 end "
                "redis.call('decr', KEYS[1]) return 1")
LOADS = {"LPUSH": ("LPUSH", "KEY", "VALUE"), "ZADD": ("ZADD", "KEY", "NUMBER", "VALUE"),
         "stock script": ("EVALSHA", "DIGEST", "1", "KEY")}

SMALL, LARGE = 1_000, 1_000_000
DEPTH, CONNECTIONS = 25, 8
BATCHES = 40  # Of an order that changes the size; then that is undone.


def ask(server: Server, *words: object) -> str:
    return str(run("redis-cli", "-p", server.port, *words)).strip()


def wait_for_collections(cluster: Cluster) -> None:
    deadline = time.monotonic() + 60
    while (reply := ask(cluster, "lpush", "first", "x")) != "1":
        if time.monotonic() > deadline:
            fail(f"the node takes no list: {reply}")
        time.sleep(0.2)


@contextlib.contextmanager
def new_servers(build: Path) -> Iterator[tuple[Redis, Cluster]]:
    """Used ones would rewrite or merge the data of earlier loads, at the cost of this one."""
    with Redis(*DURABLE) as redis, Cluster(build / "bin" / "troupe", 1) as cluster:
        wait_for_collections(cluster)
        yield redis, cluster


def bench_redis(build: Path, bars: Bars) -> None:
    for database, (what, command) in enumerate(LOADS.items(), 1):
        with bars.attempt(what), new_servers(build) as (redis, cluster):
            servers: list[Server] = [redis, cluster]
            digest = [ask(x, "script", "load", STOCK_SCRIPT) for x in servers][0]
            words = [digest if x == "DIGEST" else x for x in command]
            for server in servers if digest in words else ():
                fill(build, server, ("SET", "KEY", str(10**12)), HOT_KEYS, "--database", database)
            compare_command(build, bars, what, words, cluster, [redis],
                            {1: None, 16: None if what == "ZADD" else Bar(1.7, 1.0)},
                            "--keys", HOT_KEYS, "--database", database)
    # In database 0, a write waits for the earlier ones of its connection to other shards.
    for keys, what in (1, "one key"), (HOT_KEYS, "keys of all shards"):
        with new_servers(build) as (redis, cluster):
            compare_command(build, bars, f"LPUSH in database 0, {what}", LOADS["LPUSH"], cluster,
                            [redis], {16: None}, "--keys", keys)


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


def collection_round(build: Path, cluster: Cluster, work: Work, size: int, length: float) -> Round:
    keeps_size = not work.before and not work.after
    batches = 10 * BATCHES if keeps_size else BATCHES
    seconds = cpu = 0.0
    count = 0
    with (resp_load(build, cluster, words_of(work.command, work, size), DEPTH,
                    "--keys", size) as load,
          resp_load(build, cluster, words_of(work.before or "PING", work, size), DEPTH) as before):
        until = time.monotonic() + length
        while time.monotonic() < until:
            if work.before:
                before.order(batches, CONNECTIONS)
            used = cpu_seconds([cluster])
            seconds += load.order(batches, CONNECTIONS)[0]
            cpu += cpu_seconds([cluster]) - used
            count += batches * DEPTH
            if work.after:
                ask(cluster, *words_of(work.after, work, size))
    return Round(1e6 * cpu / count, count / seconds)


def bench_collections(build: Path, bars: Bars) -> None:
    with Cluster(build / "bin" / "troupe", 1) as cluster:
        wait_for_collections(cluster)
        filled = set()
        for work in WORKS:
            for size in () if work.filling in filled else (SMALL, LARGE):
                fill_collection(build, cluster, work, size)
            filled.add(work.filling)
            large, small = (
                TimedSide(f"{x:,} elements", partial(collection_round, build, cluster, work, x),
                          [cluster]) for x in (LARGE, SMALL))
            bars.compare(f"{work.command.split()[0]}, {large.name}", large, small, Bar(3))
