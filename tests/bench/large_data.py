"""Data that exceeds the caches: reads next to Kvrocks, and the table `large` of `make bench`."""

import contextlib
import random
import re
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from bars import Bar, Bars, judged
from measure import Side, becomes_idle, cpu_seconds, tell
from processes import Cluster, Redis, fail
from resp_loads import GET, SET, Server, fill, resp_load, resp_side
from yardsticks import from_conda_forge

sys.path.append(str(Path(__file__).resolve().parents[1]))

from integration.lib import Connection  # noqa: E402

MIB = 1 << 20
VALUES = ("--bytes", 200)
ROW_TABLE_MIB, BLOCK_CACHE_MIB = 256, 64
BUDGET_MIB = 1_024
SMALL_BUDGET_MIB, BULK_KEYS, BULK_BYTES, BULK_SHARDS = 512, 500_000, 2_500, 16
EXPIRING_KEYS, LIFE_SECONDS = 1_000_000, 40
LARGE_HASH, SMALL_HASH, FIELDS_AT_ONCE = 1_000_000, 1_000, 100


def key_counts(rounds: int) -> tuple[int, ...]:
    return (3_000_000, 10_000_000) if rounds > 1 else (3_000_000,)


def await_rest(server: Server) -> None:
    """Until it has merged the files that it has written."""
    if not becomes_idle([server], 2, tries=300, share=0.05):
        fail("a server still computes ten minutes after the last write")


def fill_caches(side: Side, server: Server) -> None:
    """Some kernels drop idle files from the page cache while the other side is being filled."""
    for path in Path(server.directory).glob("**/*.sst"):
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            while file.read(MIB):
                pass
    side.run(500_000)


def bench_large_reads(build: Path, table: Bars) -> None:
    program = from_conda_forge(build, "kvrocks")
    caches = {"TROUPE_STORAGE_ROW_TABLE_BYTES": f"{ROW_TABLE_MIB} MiB",
              "TROUPE_STORAGE_BLOCK_CACHE_BYTES": f"{BLOCK_CACHE_MIB} MiB"}
    for keys in key_counts(table.rounds):
        if not table.wants(what := f"GET, {keys // 1_000_000} million keys"):
            continue
        with (Redis("--rocksdb.block_cache_size", ROW_TABLE_MIB + BLOCK_CACHE_MIB,
                    program=program) as kvrocks,
              Cluster(build / "bin" / "troupe", 1, env=caches) as cluster):
            for name, server in ("Kvrocks", kvrocks), ("troupe", cluster):
                tell(f"{name} has stored {keys:,} keys in "
                     f"{fill(build, server, SET, keys, *VALUES):.0f} s")
            await_rest(kvrocks)
            await_rest(cluster)
            with (resp_side("troupe", build, [cluster], GET, 1, "--keys", keys) as ours,
                  resp_side("Kvrocks", build, [kvrocks], GET, 1, "--keys", keys) as theirs):
                ours.prepare = partial(fill_caches, ours, cluster)
                theirs.prepare = partial(fill_caches, theirs, kvrocks)
                table.compare(what, ours, theirs, Bar(1.5, 0.8))


def database_mib(cluster: Cluster) -> float:
    size = 0
    for file in Path(cluster.directory).glob("**/shard-*/db-*/*"):
        with contextlib.suppress(FileNotFoundError):
            size += file.stat().st_size
    return size / MIB


def peak_memory_mib(cluster: Cluster) -> float:
    status = Path(f"/proc/{cluster.pids()[0]}/status").read_text(encoding="utf-8")
    return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1_024


def seconds_to_return(cluster: Cluster, keys: int) -> float:
    """From `kill -9` until the last keys are answered, which only the log had."""
    began = time.monotonic()
    cluster.restart_last(cluster.env)
    with Connection(f"127.0.0.1:{cluster.port}", 60) as client:
        if not all(client.command("EXISTS", f"key:{i:010}") for i in range(keys - 100, keys)):
            fail("keys are missing after kill -9")
    return time.monotonic() - began


def shrinking(cluster: Cluster, full_mib: float) -> str:
    """The figure and the limit for databases whose keys have just gone."""
    began = time.monotonic()
    while (left := database_mib(cluster)) > full_mib / 10 and time.monotonic() < began + 300:
        time.sleep(1)
    figure = f"from {full_mib:,.0f} to {left:,.0f} MiB, {time.monotonic() - began:.0f} s later"
    return f"{judged(figure, left <= full_mib / 10)} | a tenth after 300 s"


def many_keys(build: Path, keys: int) -> Iterator[str]:
    # Without the overlap, each DEL of a connection would wait for the one before it.
    settings = {"TROUPE_LIMITS_MEMORY": f"{BUDGET_MIB} MiB", "TROUPE_RESP_OVERLAP": "all"}
    with Cluster(build / "bin" / "troupe", 1, env=settings) as cluster:
        seconds = fill(build, cluster, SET, keys, *VALUES)
        yield f"writing {keys:,} keys | {keys / seconds:,.0f} a second | "
        peak = peak_memory_mib(cluster)
        seconds = seconds_to_return(cluster, keys)
        figure = judged(f"{seconds:.1f} s", seconds <= 10)
        yield f"ready after a `kill -9` right then | {figure} | 10 s"
        with resp_load(build, cluster, GET, 16, "--keys", keys) as load:
            load.order(keys // 4 // 16, 50)
        await_rest(cluster)
        if (full := database_mib(cluster)) == 0:
            fail(f"no database is found in {cluster.directory}")
        fill(build, cluster, ["DEL", "KEY"], keys)
        yield f"databases after all keys are deleted | {shrinking(cluster, full)}"
        peak = max(peak, peak_memory_mib(cluster))
        figure = judged(f"{peak:,.0f} MiB", peak <= BUDGET_MIB)
        yield f"most memory, while writing, reading and deleting | {figure} | {BUDGET_MIB:,} MiB"


def bulk_load(build: Path) -> Iterator[str]:
    """The log takes these values faster than the stores do."""
    settings = {"TROUPE_LIMITS_MEMORY": f"{SMALL_BUDGET_MIB} MiB"}
    with Cluster(build / "bin" / "troupe", 1, "--shards", BULK_SHARDS, env=settings) as cluster:
        fill(build, cluster, SET, BULK_KEYS, "--bytes", BULK_BYTES)
        peak = peak_memory_mib(cluster)
        figure = judged(f"{peak:,.0f} MiB", peak <= SMALL_BUDGET_MIB)
        yield (f"most memory, while {BULK_SHARDS} shards get {BULK_KEYS:,} values of "
               f"{BULK_BYTES:,} bytes, with a `limits.memory` of {SMALL_BUDGET_MIB} MiB "
               f"| {figure} | {SMALL_BUDGET_MIB} MiB")


def logged_bytes(cluster: Cluster) -> float:
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.base + 201}/metrics", timeout=60) as x:
        text = x.read().decode()
    return sum(map(float, re.findall(r"(?m)^troupe_storage_log_bytes_total\S* (\S+)", text)))


def end_of_deletions(cluster: Cluster) -> float:
    """When the log has last grown by more than an idle node writes. No command counts the expired
    keys that are left."""
    last, size = None, logged_bytes(cluster)
    began = time.time()
    while time.time() < (last or began) + 5:
        time.sleep(0.1)
        before, size = size, logged_bytes(cluster)
        if size - before > 20_000:
            last = time.time()
    if last is None:
        fail("no expired key is deleted")
    return last or began


def expiring_keys(build: Path) -> Iterator[str]:
    with Cluster(build / "bin" / "troupe", 1) as cluster:
        due = int(time.time()) + LIFE_SECONDS
        written = EXPIRING_KEYS / fill(build, cluster, (*SET, "EXAT", str(due)), EXPIRING_KEYS,
                                       *VALUES)
        if time.time() > due - 1:
            fail(f"{EXPIRING_KEYS:,} keys are not written within {LIFE_SECONDS} s")
        time.sleep(due - 1 - time.time())
        full = database_mib(cluster)
        deleted = EXPIRING_KEYS / (end_of_deletions(cluster) - due)
        figure = judged(f"{deleted:,.0f} a second", deleted >= written)
        yield f"writing {EXPIRING_KEYS:,} keys that expire at once | {written:,.0f} a second | "
        yield f"deleting these keys when they expire | {figure} | no slower than writing them"
        yield f"databases after these have expired | {shrinking(cluster, full)}"


def costs_per_field(build: Path, size: int) -> dict[str, float]:
    """CPU time in us, with as many hashes of this size as have a million fields together."""
    names = [f"hash:{i}" for i in range(LARGE_HASH // size)]
    with (Cluster(build / "bin" / "troupe", 1) as cluster,
          Connection(f"127.0.0.1:{cluster.port}", 60) as client):
        def write(name: str) -> int:
            return sum(client.command("HSET", name, *(
                x for i in range(FIELDS_AT_ONCE)
                for x in (f"field:{first + i}", random.randbytes(10).hex())))
                for first in range(0, size, FIELDS_AT_ONCE))

        def read(name: str) -> int:
            return sum(value is not None for _ in range(size // FIELDS_AT_ONCE)
                       for value in client.command("HMGET", name, *(
                           f"field:{random.randrange(size)}" for _ in range(FIELDS_AT_ONCE))))

        def scan(name: str) -> int:
            cursor, fields = "0", set()
            while True:
                cursor, page = client.command("HSCAN", name, cursor, "COUNT", FIELDS_AT_ONCE)
                fields.update(page[::2])
                if cursor == "0":
                    return len(fields)

        def cost(work: Callable[[str], int]) -> float:
            before = cpu_seconds([cluster])
            if (count := sum(map(work, names))) != LARGE_HASH:
                fail(f"{work.__name__} has found {count:,} of {LARGE_HASH:,} fields")
            await_rest(cluster)
            return 1e6 * (cpu_seconds([cluster]) - before) / count

        return {"HSET": cost(write), "HMGET": cost(read), "HSCAN": cost(scan)}


def large_hash(build: Path) -> Iterator[str]:
    small, large = (costs_per_field(build, size) for size in (SMALL_HASH, LARGE_HASH))
    for command, cost in large.items():
        ratio = judged(f"{cost / small[command]:.2f}", cost <= 2 * small[command])
        yield (f"{command}, CPU per field in a hash of a million and in hashes of a thousand "
               f"| {cost:.1f} and {small[command]:.1f} us, ratio {ratio} | 2")


def bench_large(build: Path, rounds: int) -> tuple[str, None]:
    lines = ["| what | measured | goal |", "|---|---|---|"]
    for rows in (many_keys(build, key_counts(rounds)[-1]), bulk_load(build), expiring_keys(build),
                 large_hash(build)):
        for row in rows:
            lines.append(f"| {row} |")
            tell(lines[-1])
    return "\n".join(lines), None
