"""Data goes from Redis through troupe back to Redis, and an export is of one moment or absent.

SOURCE_REDIS names another server than Debian's as the source. Both must load the export.
"""

import os
import resource
import shutil
import signal
import threading
from typing import Any

from integration.backups.backed_up import BackedUpTest
from integration.lib import (TIMEOUT, TROUPE, Workers, environment, main, run_program, troupe,
                             wait_until)
from integration.redis.redis_import_test import FILL, SAMPLES, RedisMoveTest

STRICT = "--enable-debug-command", "yes", "--sanitize-dump-payload", "yes"
LATER = 4_102_444_800_123
COUNTERS = [f"counter{i}" for i in range(8)]


def details(client: Any) -> Any:
    """What DEBUG DIGEST leaves out: the times of expiries, and all of a stream but its entries."""
    def only(words: list[Any], *names: bytes) -> list[Any]:
        return [words[words.index(x) + 1] for x in names]

    result = {}
    for key in client("KEYS", "*"):
        result[key] = [client("PEXPIRETIME", key)]
        if client("TYPE", key) != "stream":
            continue
        *history, groups = only(client("XINFO", "STREAM", key, "FULL", "COUNT", 0),
                                b"last-generated-id", b"max-deleted-entry-id", b"entries-added",
                                b"groups")
        result[key] += history
        for group in groups:
            result[key] += only(group, b"name", b"last-delivered-id", b"entries-read", b"pending")
            result[key] += [only(x, b"name", b"seen-time", b"pending")
                            for x in only(group, b"consumers")[0]]
    return result


class RedisExportTest(RedisMoveTest, BackedUpTest):
    def setUp(self) -> None:
        super().setUp()
        self.out = self.folder / "out"
        self.out.mkdir()
        self.file = self.out / "dump.rdb"

    def export_words(self, *flags: object) -> list[str]:
        return [*map(str, ("redis", "export", self.file, "--pause-max", "2s", "--connect",
                           self.node["link"], *flags))]

    def export(self, *flags: object, **options: Any) -> Any:
        return troupe(*self.export_words(*flags), **options)

    def load(self, program: str | None = os.environ.get("SOURCE_REDIS")) -> Any:
        """Only the same version has the same digest: it depends on how scores are printed."""
        self.start_redis(*STRICT, "--dir", self.out, program=program)
        return self.theirs()

    def standalone(self) -> Any:
        host, port = self.node["resp"].split(":")
        return self.client(f"{host}:{int(port) + 55}", 0)

    def test_data_of_every_type_comes_back_with_the_same_digest(self) -> None:
        self.start_cluster()
        shutil.copy(SAMPLES / "7.0.15.rdb", self.folder / "dump.rdb")
        self.start_source(*STRICT)
        source, large = self.theirs(), self.theirs(1)
        source("PFADD", "visitors", *range(5_000))
        source("GEOADD", "places", 13.4, 52.5, "Berlin")
        source("SETBIT", "bits", 8_000_000, 1)
        source("MSET", "", "no name", b"\xff{x}k", "like a row of a numbered database")
        large("EVAL", FILL, 0, 25_000)
        large("PEXPIREAT", "hash", LATER)
        for consumer in "bob", "ann", "bob":
            large("XREADGROUP", "GROUP", "g", consumer, "COUNT", 4_000, "STREAMS", "stream", ">")
        large("EVAL", "for i = 1, 40 do redis.call('set', i, string.rep('x', 1e5)) "
              "redis.call('rpush', 'above DUMP', string.rep(i, 1e5)) end", 0)
        source("SAVE")
        digest, wanted = source("DEBUG", "DIGEST"), [details(source), details(large)]

        run = self.succeeds(self.run_redis("import", self.folder / "dump.rdb", "--set=standalone"))
        self.assertEqual(run.stderr, "")
        self.assertEqual(self.standalone().content(), source.content())
        self.succeeds(self.export())
        self.assertEqual(self.load()("DEBUG", "DIGEST"), digest)
        for program in {None, os.environ.get("SOURCE_REDIS")}:
            self.assertEqual(self.load(program).content(), source.content())
            self.assertTrue([details(self.theirs(x)) for x in (0, 1)] == wanted)

        run = self.succeeds(self.run_redis("import", self.file))
        self.assertRegex(run.stderr, "redis://.* will not see these keys.*--set standalone")
        self.fails(self.export("--replace"), 2, "--set -", "--set standalone")
        self.assertIn("standalone/3", self.succeeds(self.export("--replace", "--set=-")).stderr)
        self.assertEqual(self.load()("DEBUG", "DIGEST"), digest)

    def test_followed_and_restored_values_come_back(self) -> None:
        self.start_cluster()
        shutil.copy(SAMPLES / "7.0.15.rdb", self.folder / "dump.rdb")
        self.start_source(*STRICT)
        source, restored = self.theirs(), self.ours(1)
        follower = self.follow("--set", "standalone")
        source("HINCRBYFLOAT", "hash:small", "price", 1.5)
        source("XREADGROUP", "GROUP", "busy", "eve", "COUNT", 2, "STREAMS", "stream", ">")
        source("RESTORE", "again", 0, source("DUMP", "stream"))
        self.in_step(follower, source)
        self.succeeds(self.export())
        self.assertEqual(self.load()("DEBUG", "DIGEST"), source("DEBUG", "DIGEST"))
        self.assertEqual(self.theirs()("PEXPIRETIME", 42), LATER)
        self.assertIn("exported 1 keys", self.succeeds(self.export("--replace", "--from=3")).stdout)
        self.fails(self.export("--replace", "--set", "-"), 2, "have no keys", "standalone/0")
        self.succeeds(self.run_redis("finish", "--set", "standalone"))
        restored("SET", "flushed", 1)
        restored("FLUSHDB")
        for key, (_, expires) in source.content().items():
            restored("RESTORE", key, LATER * expires, source("DUMP", key), "ABSTTL")
        self.succeeds(self.export("--replace", "--set", "-", "--from=1", "--map=3=standalone/3"))
        self.assertEqual(self.load()("DEBUG", "DIGEST"), source("DEBUG", "DIGEST"))

    def test_no_part_of_an_append_only_file_is_imported(self) -> None:
        self.start_cluster()
        self.start_source("--appendonly", "yes")
        self.theirs()("SET", "late", 1)
        base = next(self.folder.glob("appendonlydir/*.base.rdb"))
        renamed = shutil.copy(base, self.folder / "renamed.rdb")
        unmarked = shutil.copy(SAMPLES / "7.0.15.rdb", self.folder / base.name)
        for path in base.parent, *base.parent.iterdir(), renamed, unmarked:
            self.fails(self.run_redis("import", path), 1, "(AOF)", "redis-cli --rdb")
        run_program("redis-cli", "-u", f"redis://{self.source}", "--rdb", self.file, check=True)
        self.succeeds(self.run_redis("import", self.file))
        self.assertEqual(self.ours()("GET", "late"), b"1")

    def count_until(self, stop: threading.Event) -> None:
        """At each moment, no counter is ahead of an earlier one, or two behind the first."""
        clients, number = [self.ours(0), self.ours(1)], 0
        while not stop.is_set():
            number += 1
            for client in clients:
                for key in COUNTERS:
                    while not self.accepts(client, "SET", key, number):
                        if stop.wait(0.05):
                            return

    def test_an_export_is_of_one_moment_under_writes_and_after_a_failover(self) -> None:
        def check() -> None:
            counts = [int(x) for client in (self.load(), self.theirs(1))
                      for x in client("MGET", *COUNTERS)]
            self.assertEqual(counts, sorted(counts, reverse=True))
            self.assertLessEqual(counts[0] - counts[-1], 1)
            self.assertGreaterEqual(counts[-1], int(acknowledged))

        self.start_cluster(3)
        reader = self.ours(1)
        writer = self.enterContext(Workers(self.count_until))
        for _ in range(3):
            acknowledged = wait_until(lambda: reader("GET", COUNTERS[-1]), "the first round")
            self.succeeds(self.export("--replace"))
            check()
        process = self.start(*self.export_words("--replace"))
        self.stop_at(process, "shard 0")
        masters = [x["master"] for x in self.ask(self.node, "shards")]
        self.end(max(self.nodes()[1:], key=lambda x: masters[1:].count(x["name"]))["pid"])
        self.assertIn("exported 16 keys", self.finish(process))
        check()
        writer.results()

    def test_a_large_value_needs_little_memory_and_a_failure_leaves_nothing(self) -> None:
        def limit_files() -> None:
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (100 << 20, 100 << 20))

        def peak_megabytes() -> int:
            pid = os.posix_spawn(TROUPE, [TROUPE, *self.export_words("--replace")], environment())
            _, status, usage = os.wait4(pid, 0)
            self.assertEqual(status, 0)
            return usage.ru_maxrss >> 10

        self.start_cluster()
        idle = peak_megabytes()
        self.assertEqual(self.load()("DBSIZE"), 0)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        before, ours = self.file.read_bytes(), self.ours(1)
        self.fails(self.export(), 2, "--replace")
        self.fails(self.export("--replace", "--set", "typo"), 2, "no set 'typo'")
        self.fails(self.run_redis("export", self.out, "--replace"), 2, "no regular file")
        for _ in range(200):
            ours("RPUSH", "list", *["x" * 100_000] * 10)
        self.fails(self.export("--replace", preexec_fn=limit_files), 1, "cannot write")
        for how in signal.SIGTERM, signal.SIGKILL:
            process = self.start(*self.export_words("--replace"))
            self.stop_at(process, "writing")
            process.send_signal(how)
            process.send_signal(signal.SIGCONT)
            self.assertEqual(process.wait(TIMEOUT), -how)
            wait_until(lambda: list(self.out.iterdir()) == [self.file], "the cleanup")
        self.assertEqual(self.file.read_bytes(), before)
        self.assertLess(peak_megabytes(), idle + 100)
        self.assertGreater(self.file.stat().st_size, 200_000_000)

    def test_it_needs_the_rights_of_a_backup_with_a_cut(self) -> None:
        def key_of(role: str) -> Any:
            run = troupe("key", "make", "--key-file", file, "--name", role, "--role", role)
            return environment(TROUPE_KEY=self.succeeds(run).stdout.strip())

        file = self.new_cluster_key("cluster.key")
        self.first_up(1, "--key-file", file)
        self.node = self.nodes()[0]
        for role in "viewer", "app":
            self.fails(self.export(env=key_of(role)), 1, "no export was made")
        self.assertEqual(list(self.out.iterdir()), [])
        operator = key_of("operator")
        self.succeeds(self.export(env=operator))
        self.succeeds(troupe("shell", "--connect", self.node["link"], "-c",
                             "rights set operator operate=troupe.storage.* read=*", env=operator))
        wait_until(lambda: "Backups.Cut" in self.export("--replace", env=operator).stderr,
                   "the new rights")
        self.fails(self.export("--replace", env=operator), 1, "no export was made")


if __name__ == "__main__":
    main()
