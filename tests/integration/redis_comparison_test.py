"""A node answers random commands on strings and hashes as a real Redis does.

This runs a few thousand commands. For a longer run, or to repeat one:

    cd build && COMMANDS=100000 SEED=8841 python3 ../tests/integration/redis_comparison_test.py
"""

import json
import os
import random
import shutil
import subprocess
import sys
import time
from collections import deque

from local_cluster import (TIMEOUT, LocalClusterTest, environment, free_base_port, main,
                           troupe, wait_until)
from resp_client import Connection, RespError

COMMANDS = int(os.environ.get("COMMANDS", "6000"))
SEED = int(os.environ.get("SEED", random.randrange(10_000)))
BATCH = 100  # Commands that are sent at once.
KEYS = [f"{{t}}{i}" for i in range(10)]
FEW_ROWS_IN_MEMORY = environment(TROUPE_STORAGE_ROW_TABLE_BYTES="0 B",
                                 TROUPE_STORAGE_FLUSH_AFTER="100 ms")
FAR = 4_000_000_000  # A time in seconds that no test reaches.
UNORDERED = {"HGETALL", "HKEYS", "HVALS"}


class Server(Connection):
    """Returns errors as values and texts as bytes."""

    def read(self):
        try:
            return super().read()
        except RespError as why:
            return f"error: {why}"

    def read_bulk(self, size):
        data = self.reader.read(size + 2)
        if len(data) != size + 2:
            raise ConnectionError("the connection ended")
        return data[:-2]

    def send(self, commands):
        self.socket.sendall(b"".join(
            b"*%d\r\n" % len(words)
            + b"".join(b"$%d\r\n%s\r\n" % (len(x.encode()), x.encode()) for x in words)
            for words in commands))


class Workload:
    """Draws commands. Some hashes stay in one row. Others outgrow it, by their number of
    fields or by a long value."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def key(self):
        return self.random.choice(KEYS)

    def field(self, key):
        fields = 400 if key in KEYS[:3] else 12
        return f"f{self.random.randrange(fields)}"

    def value(self):
        draw = self.random
        if draw.random() < 0.01:
            return "y" * draw.randrange(3000, 5000)
        return draw.choice([str(draw.randrange(-100, 100)), f"{draw.uniform(-5, 5):.3f}", "",
                            "text", "x" * draw.randrange(200), str(2**63 - 1)])

    def fields(self, key, most=8):
        return [self.field(key) for _ in range(self.random.randint(1, most))]

    def pairs(self, key):
        most = 40 if key in KEYS[:3] else 5
        return [x for field in self.fields(key, most) for x in (field, self.value())]

    def draw(self):
        key = self.key()
        draw = self.random.random()
        if draw < 0.35:
            return self.hash_write(key)
        if draw < 0.65:
            return self.hash_read(key)
        return self.on_key(key) if draw < 0.8 else self.on_string(key)

    def hash_write(self, key):
        return self.random.choice([
            lambda: ["HSET", key, *self.pairs(key)],
            lambda: ["HSET", key, *self.pairs(key)],
            lambda: ["HMSET", key, *self.pairs(key)],
            lambda: ["HSETNX", key, self.field(key), self.value()],
            lambda: ["HDEL", key, *self.fields(key, 30)],
            lambda: ["HDEL", key, self.field(key)],
            lambda: ["HINCRBY", key, self.field(key), str(self.random.randrange(-9, 9))],
            lambda: ["HINCRBYFLOAT", key, self.field(key), self.value()],
        ])()

    def hash_read(self, key):
        return self.random.choice([
            lambda: ["HGET", key, self.field(key)],
            lambda: ["HMGET", key, *self.fields(key)],
            lambda: ["HEXISTS", key, self.field(key)],
            lambda: ["HSTRLEN", key, self.field(key)],
            lambda: ["HLEN", key],
            lambda: [self.random.choice(sorted(UNORDERED)), key],
            lambda: ["HRANDFIELD", key, str(self.random.randrange(-20, 20))],
        ])()

    def on_key(self, key):
        return self.random.choice([
            lambda: ["DEL", key, self.key()],
            lambda: ["UNLINK", key],
            lambda: ["TYPE", key],
            lambda: ["EXISTS", key, self.key()],
            lambda: ["RENAME", key, self.key()],
            lambda: ["RENAMENX", key, self.key()],
            lambda: ["EXPIREAT", key, str(FAR + self.random.randrange(9)),
                     *self.random.choice([[], ["NX"], ["XX"], ["GT"], ["LT"]])],
            lambda: ["PEXPIREAT", key, "1"],
            lambda: ["PERSIST", key],
            lambda: ["EXPIRETIME", key],
        ])()

    def on_string(self, key):
        return self.random.choice([
            lambda: ["SET", key, self.value(),
                     *self.random.choice([[], ["NX"], ["XX"], ["GET"], ["KEEPTTL"]])],
            lambda: ["GET", key],
            lambda: ["MGET", key, self.key()],
            lambda: ["MSET", key, self.value(), self.key(), self.value()],
            lambda: ["SETNX", key, self.value()],
            lambda: ["INCRBY", key, "3"],
            lambda: ["APPEND", key, "5"],
            lambda: ["GETDEL", key],
            lambda: ["GETEX", key, "PERSIST"],
            lambda: ["STRLEN", key],
        ])()


def comparable(words, reply):
    """The reply without what may differ: the order of fields, and which are drawn."""
    if not isinstance(reply, list):
        return reply
    if words[0] == "HGETALL":
        return sorted(zip(reply[::2], reply[1::2]))
    if words[0] == "HRANDFIELD":
        return len(reply)
    return sorted(reply) if words[0] in UNORDERED else reply


class RedisComparison(LocalClusterTest):
    def start_redis(self):
        # Debian's redis-tools have this program under another name. The package redis-server
        # would start a server of its own.
        port = free_base_port()
        process = subprocess.Popen(
            ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", "",
             "--dir", str(self.folder)],
            executable=shutil.which("redis-check-rdb"), stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait, TIMEOUT)
        self.addCleanup(process.terminate)
        address = f"127.0.0.1:{port}"

        def answers():
            try:
                with Server(address) as probe:
                    return probe.command("PING") == "PONG"
            except OSError:
                return False

        wait_until(answers, "redis-server")
        return address

    def connect(self, redis):
        self.servers = [Server(x, TIMEOUT) for x in (self.nodes()[0]["resp"], redis)]
        for x in self.servers:
            self.addCleanup(x.close)

    def levels(self):
        run = troupe("shell", "--connect", self.nodes()[0]["link"], "--json", "-c", "shards")
        return {x["format"] for x in json.loads(self.succeeds(run).stdout)}

    def ask(self, *words):
        return [x.command(*words) for x in self.servers]

    def compare(self, commands, past):
        for x in self.servers:
            x.send(commands)
        for words in commands:
            past.append(" ".join(words))
            ours, theirs = (comparable(words, x.read()) for x in self.servers)
            if ours != theirs:
                self.fail(f"SEED={SEED}: troupe answers {ours!r}, and Redis {theirs!r}. "
                          "The last commands were:\n" + "\n".join(past))

    def compare_all(self):
        """What is stored, and that a scan finds all of it."""
        for key in KEYS:
            kind, _ = self.compare_one("TYPE", key)
            self.compare_one("EXPIRETIME", key)
            self.compare_one("GET" if kind == "string" else "HGETALL", key)
            if kind == "hash":
                ours, theirs = (scan(x, key) for x in self.servers)
                self.assertEqual(ours, theirs, f"SEED={SEED} HSCAN {key}")

    def compare_one(self, *words):
        replies = self.ask(*words)
        ours, theirs = (comparable(words, x) for x in replies)
        self.assertEqual(ours, theirs, f"SEED={SEED} {words}")
        return replies

    def exchange(self, key, to):
        """Each server takes over the value that the other one has dumped."""
        ours, theirs = self.ask("DUMP", key)
        self.assertEqual(ours is None, theirs is None, f"SEED={SEED} DUMP {key}")
        if ours is not None:
            for server, value in zip(self.servers, (theirs, ours)):
                self.assertEqual(server.command("RESTORE", to, 0, value, "REPLACE"), "OK",
                                 f"SEED={SEED} RESTORE {to}")

    def test_random_commands_get_the_same_replies(self):
        print(f"SEED={SEED} COMMANDS={COMMANDS}", file=sys.stderr)
        self.first_up(1, env=dict(FEW_ROWS_IN_MEMORY, TROUPE_STORAGE_FORMAT_AT_FOUNDING="false"))
        self.assertEqual(self.levels(), {1})
        redis = self.start_redis()
        self.connect(redis)
        draw = Workload(SEED)
        past = deque(maxlen=3 * BATCH)
        batches = max(COMMANDS // BATCH, 2)
        for i in range(batches):
            self.compare([draw.draw() for _ in range(BATCH)], past)
            self.exchange(draw.key(), draw.key())
            if i % 10 == 0:
                self.ask("PEXPIRE", draw.key(), 1)
                time.sleep(0.01)
            # The node goes on with what it has on disk: first with the hashes of format level 1,
            # and then with small hashes and patches.
            if i in (batches // 4, 3 * batches // 4):
                self.compare_all()
                self.succeeds(self.down())
                self.succeeds(
                    self.up(env=dict(FEW_ROWS_IN_MEMORY, TROUPE_STORAGE_FORMAT_AFTER="0 s")))
                wait_until(lambda: min(self.levels()) >= 3, "format level 3")
                self.connect(redis)
                self.compare_all()
        self.compare_all()


def scan(server, key):
    cursor, found = b"0", {}
    while True:
        cursor, fields = server.command("HSCAN", key, cursor, "COUNT", 50)
        found.update(zip(fields[::2], fields[1::2]))
        if cursor == b"0":
            return found


if __name__ == "__main__":
    main()
