#!/usr/bin/python3
"""Makes the samples of one version: make_samples.py PATH_OF_REDIS_SERVER"""

import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import redis

HERE = Path(__file__).resolve().parent
NUMBERS: list[object] = [
    0, 12, 13, -1, 127, 128, -4096, 4096, -32769, 8388608, -2147483649, 2**63 - 1, -2**63]
TEXTS: list[object] = ["", "007", "a" * 63, "b" * 64, "c" * 300, "d" * 5000, "ef" * 9000]


def fill(db: Any, major: int) -> None:
    run = db.execute_command
    for i, x in enumerate([*NUMBERS, *TEXTS]):
        run("SET", f"string:{i}", x)
    run("SET", b"binary\0\xff", bytes(range(256)))
    run("SET", 42, "soon")
    run("PEXPIREAT", 42, 4_102_444_800_123)
    run("CONFIG", "SET", "list-max-ziplist-size", 8)
    run("CONFIG", "SET", "list-compress-depth", 1)
    if major >= 7:
        run("DEBUG", "QUICKLIST-PACKED-THRESHOLD", 10_000)
    run("RPUSH", "list", *NUMBERS, *TEXTS, *TEXTS[:4])
    sets: dict[str, list[object]] = {
        "16": [1, -2], "32": [1, 70_000], "64": NUMBERS, "small": ["a", 5], "large": TEXTS}
    for name, members in sets.items():
        run("SADD", f"set:{name}", *members)
    scores = [1, -1.5, "inf", "-inf", 1e100, 0.1, 3e-300]
    for name, members in (("small", NUMBERS), ("large", TEXTS)):
        run("HSET", f"hash:{name}", *(x for i, m in enumerate(members) for x in (f"f{i}", m)))
        run("ZADD", f"zset:{name}", *(x for pair in zip(scores, members) for x in pair))
    run("CONFIG", "SET", "stream-node-max-entries", 4)
    for i in range(1, 11):
        run("XADD", "stream", f"{1000 * i}-{20 - i}", "n", i, *(["more", "x" * 70] * (i % 3 == 0)))
    run("XGROUP", "CREATE", "stream", "idle", "$")
    run("XGROUP", "CREATE", "stream", "busy", "0")
    run("XREADGROUP", "GROUP", "busy", "bob", "COUNT", 3, "STREAMS", "stream", ">")
    run("XCLAIM", "stream", "busy", "ann", 0, "2000-18", "RETRYCOUNT", 7)
    run("XDEL", "stream", "6000-14")
    run("XGROUP", "CREATE", "stream:empty", "g", "0", "MKSTREAM")


def shown(text: bytes) -> str:
    """As in tests/router/redis/rdb/samples.hpp."""
    if len(text) <= 20 and all(32 < x < 127 for x in text):
        return text.decode()
    return f"#{len(text)}:{sum(i * x for i, x in enumerate(text, 1))}"


def items_of(db: Any, key: bytes) -> Iterator[str]:
    kind = db.type(key).decode()
    if kind == "string":
        yield f"text {shown(db.get(key))}"
    elif kind == "list":
        yield from (f"element {i} {shown(x)}" for i, x in enumerate(db.lrange(key, 0, -1)))
    elif kind == "set":
        yield from (f"member {shown(x)}" for x in db.smembers(key))
    elif kind == "hash":
        yield from (f"field {shown(a)} {shown(b)}" for a, b in db.hgetall(key).items())
    elif kind == "zset":
        yield from (f"scored {shown(a)} {b:.17g}" for a, b in db.zrange(key, 0, -1, False, True))
    else:
        for name, fields in db.xrange(key):
            texts = " ".join(shown(x) for pair in fields.items() for x in pair)
            yield f"entry {name.decode()} {texts}"
        about = db.xinfo_stream(key)
        yield (f"history {about['last-generated-id'].decode()} "
               f"{about.get('max-deleted-entry-id', b'0-0').decode()} "
               f"{about.get('entries-added', about['length'])}")
        for group in db.xinfo_groups(key):
            name = group["name"].decode()
            yield f"group {name} {group['last-delivered-id'].decode()}"
            yield from (f"consumer {name} {shown(x['name'])}"
                        for x in db.xinfo_consumers(key, name))
            yield from (f"pending {name} {shown(x['consumer'])} {x['message_id'].decode()} "
                        f"{x['times_delivered']}"
                        for x in db.xpending_range(key, name, "-", "+", 99))


def make(folder: Path) -> None:
    first, third = (redis.Redis(unix_socket_path=str(folder / "socket"), db=x) for x in (0, 3))
    run = first.execute_command
    about = first.info()
    version = about.get("valkey_version", about["redis_version"])
    name = f"valkey-{version}" if "valkey_version" in about else version
    fill(first, int(version[0]))
    third.set("other", "database")
    run("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu" if "7.2" in version else "allkeys-lru")
    if version >= "7.4":
        for key in "hash:small", "hash:large":
            run("HEXPIRE", key, 1000, "FIELDS", 1, "f1")
            run("HPERSIST", key, "FIELDS", 1, "f1")
    first.save()
    shutil.copy(folder / "dump.rdb", HERE / f"{name}.rdb")
    lines = [f"{number} {shown(key)} {4_102_444_800_123 * (db.ttl(key) > 0)} {item}\n"
             for number, db in ((0, first), (3, third)) for key in db.keys()
             for item in items_of(db, key)]
    (HERE / f"{name}.txt").write_text("".join(sorted(lines)), encoding="utf-8")
    if version >= "7.4":
        first.flushall()
        first.set("plain", "stays")
        for key, value in ("small", "x"), ("large", "x" * 100):
            first.hset(key, mapping={"a": value, "b": value})
            run("HPEXPIREAT", key, 4_102_444_800_123, "FIELDS", 1, "b")
        if name == version and version >= "8.8":
            run("ARSET", "array", 5, "short", 1, 2.5, "x" * 30)
            run("ARINSERT", "array", "first")
            run("XADD", "once", "IDMP", "producer", "message", "*", "n", 1)
            run("XADD", "released", "1-1", "n", 1)
            run("XGROUP", "CREATE", "released", "g", "0")
            run("XREADGROUP", "GROUP", "g", "ann", "STREAMS", "released", ">")
            run("XNACK", "released", "g", "FAIL", "IDS", 1, "1-1")
        run("FUNCTION", "LOAD", "#!lua name=shop\nredis.register_function('f', function() end)")
        first.save()
        shutil.copy(folder / "dump.rdb", HERE / f"{name}-unsupported.rdb")


def main() -> None:
    is_old = "v=6" in subprocess.check_output([sys.argv[1], "--version"], text=True)
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(
            [sys.argv[1], "--port", "0", "--unixsocket", "socket", "--save", "",
             *([] if is_old else ["--enable-debug-command", "yes"])],
            cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            while not Path(folder, "socket").exists() and server.poll() is None:
                time.sleep(0.05)
            make(Path(folder))
        finally:
            server.kill()


if __name__ == "__main__":
    main()
