"""Files and running servers of Redis arrive in a cluster exactly once, or are refused.

SOURCE_REDIS names another redis-server than Debian's for the tests that follow one.
"""

import gzip
import os
import shutil
import signal
import time
from functools import partial

from integration.lib import (ROOT, TIMEOUT, TROUPE, Connection, LocalClusterTest, RespError,
                             Workers, environment, free_base_port, main, troupe, wait_until)
from integration.redis.real_redis import start_redis

SAMPLES = ROOT / "tests/data/rdb"
FILL = """for i = 1, ARGV[1] do
  redis.call('rpush', 'list', i) redis.call('sadd', 'set', 'm' .. i)
  redis.call('hset', 'hash', 'f' .. i, i) redis.call('zadd', 'zset', i / 7, 'm' .. i)
  redis.call('xadd', 'stream', i .. '-1', 'n', i)
end
redis.call('xgroup', 'create', 'stream', 'g', '0')"""


class Client(Connection):
    def __call__(self, *words):
        return self.command(*words)

    def read_bulk(self, size):
        return self.reader.read(size + 2)[:-2]

    def pages(self, *words):
        cursor = 0
        while cursor != b"0":
            cursor, page = self(*words, cursor, "COUNT", 1000)
            yield page

    def value(self, key):
        kind = self("TYPE", key)
        if kind == "hash":
            return {a: b for x in self.pages("HSCAN", key) for a, b in zip(x[::2], x[1::2])}
        if kind == "set":
            return set(self("SMEMBERS", key))
        if kind == "zset":
            found = self("ZRANGE", key, 0, -1, "WITHSCORES")
            return list(zip(found[::2], map(float, found[1::2])))
        if kind == "stream":
            groups = [x[1] for x in self("XINFO", "GROUPS", key)]
            return self("XRANGE", key, "-", "+"), {x: self("XPENDING", key, x) for x in groups}
        return self("LRANGE", key, 0, -1) if kind == "list" else self("GET", key)

    def content(self):
        """By plain commands, which share no code with the importer's own comparison."""
        return {key: (self.value(key), self("PTTL", key) > 0)
                for page in self.pages("SCAN") for key in page}


class RedisMoveTest(LocalClusterTest):
    def start_cluster(self, nodes=1):
        self.first_up(nodes)
        self.node = self.nodes()[0]
        wait_until(lambda: self.accepts(self.ours(15), "LPOP", "none"), "the newest format")

    def start_redis(self, *flags, program=None):
        port = free_base_port()
        process = start_redis(self, port, "--repl-diskless-sync-delay", 0, *flags, program=program)
        self.source, self.redis = f"127.0.0.1:{port}", process

        def answers():
            try:
                with Client(self.source) as client:
                    return client("PING")
            except (OSError, RespError) as why:
                return "NOAUTH" in str(why)

        wait_until(answers, "redis-server")

    def start_source(self, *flags):
        self.start_redis(*flags, program=os.environ.get("SOURCE_REDIS"))

    def client(self, address, database, password=None):
        result = Client(address, TIMEOUT)
        self.addCleanup(result.close)
        if password:
            result("AUTH", password)
        result("SELECT", database)
        return result

    def ours(self, database=0):
        return self.client(self.node["resp"], database)

    def theirs(self, database=0, password=None):
        return self.client(self.source, database, password)

    @staticmethod
    def accepts(client, *words):
        try:
            client(*words)
        except RespError:
            return False
        return True

    def run_redis(self, *words, **options):
        return troupe("redis", *words, "--connect", self.node["link"], **options)

    def begin(self, *words, **settings):
        """Returns the process, with the function `said` for its output so far."""
        path = self.folder / f"output-{time.monotonic_ns()}"
        process = self.spawn(TROUPE, "redis", *words, "--connect", self.node["link"], log=path,
                             env=environment(**settings))
        process.said = lambda: path.read_text(encoding="utf-8")
        return process

    def follow(self, *flags, **settings):
        process = self.begin("follow", self.source, *flags, **settings)
        self.while_running(process, lambda: "following:" in process.said())
        return process

    def while_running(self, process, condition):
        wait_until(lambda: condition() or self.assertIsNone(process.poll(), process.said()),
                   "progress")

    def in_step(self, follower, source):
        """Its own last write is in the cluster."""
        self.while_running(follower, lambda: source("WAIT", 1, 100) == 1)

    def ends(self, process, code, text):
        self.assertEqual(process.wait(TIMEOUT), code, process.said())
        self.assertIn(text, process.said())


class RedisImportTest(RedisMoveTest):
    def test_files_of_all_versions_are_imported_and_wrong_ones_refused(self):
        self.start_cluster()
        shutil.copy(SAMPLES / "7.0.15.rdb", self.folder / "dump.rdb")
        self.start_redis()
        wanted, whole = self.theirs().content(), (SAMPLES / "7.0.15.rdb").read_bytes()
        for data, text in ((whole[:-300], f"ends too early at offset {len(whole) - 300}"),
                           (whole.replace(b"database", b"Database"), "the checksum at offset"),
                           (gzip.compress(whole), "compressed with gzip"),
                           (b"*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "append-only file")):
            (self.folder / "wrong").write_bytes(data)
            self.fails(self.run_redis("import", self.folder / "wrong"), 1, text, "nothing was")
        partly = SAMPLES / "7.4.7-unsupported.rdb"
        self.fails(self.run_redis("import", partly), 1, '"small"', '"shop"', "fields expire")
        self.fails(self.run_redis("import", SAMPLES / "6.2.6.rdb", "--into", 3), 2, "--map 3=")
        self.assertEqual([self.ours(x)("DBSIZE") for x in (0, 3)], [0, 0])
        self.succeeds(self.run_redis("import", partly, "--skip-unsupported", "--into", 1))
        self.assertEqual(self.ours(1).content(), {b"plain": (b"stays", False)})
        for i, version in enumerate(("7.0.15", "6.2.6", "7.2.11", "7.4.7", "8.8.0")):
            run = self.run_redis("import", SAMPLES / f"{version}.rdb", "--into", 2 * i,
                                 "--map", f"3={10 + i}")
            self.assertIn("no difference", self.succeeds(run).stdout)
            self.assertEqual(self.ours(2 * i).content(), wanted)
            self.assertEqual(self.ours(10 + i)("GET", "other"), b"database")
        self.assertEqual(self.ours()("PEXPIRETIME", 42), 4_102_444_800_123)

        file, ours = SAMPLES / "7.0.15.rdb", self.ours()
        self.fails(self.run_redis("import", file), 1, "has keys", "--replace")
        for words in (("LSET", "list", 3, "x"), ("DEL", "zset:small"), ("PERSIST", 42),
                      ("SET", "stray", 1), ("XACK", "stream", "busy", "2000-18")):
            ours(*words)
        for source in file, self.source:
            self.fails(self.run_redis("compare", source, "--map", "3=10"), 1, "5 keys differ",
                       '"list" has another value', '"zset:small" is missing', "another expiry")
        self.succeeds(self.run_redis("import", file, "--merge"))
        self.assertEqual(ours.content(), {**wanted, b"stray": (b"1", False)})
        self.succeeds(self.run_redis("import", file, "--replace"))
        self.assertEqual(ours.content(), wanted)

    def test_dump_and_restore_work_in_both_directions(self):
        self.start_cluster()
        shutil.copy(SAMPLES / "7.0.15.rdb", self.folder / "dump.rdb")
        self.start_redis("--sanitize-dump-payload", "yes")
        source, ours, back = self.theirs(), self.ours(1), self.theirs(1)
        source("DEL", "list", "stream")
        source("EVAL", FILL, 0, 20_000)
        source("XREADGROUP", "GROUP", "g", "ann", "COUNT", 300, "STREAMS", "stream", ">")
        source("XADD", "stream", "30000-0", "long", "x" * 16_378, "longer", "x" * 70_000)
        wanted = source.content()
        for key, (_, expires) in wanted.items():
            ours("RESTORE", key, 3_600_000 * expires, source("DUMP", key))
            back("RESTORE", key, 3_600_000 * expires, ours("DUMP", key))
        self.assertEqual(ours.content(), wanted)
        self.assertEqual(back.content(), wanted)
        self.assertEqual(back("XREVRANGE", "stream", "+", "-")[::-1], wanted[b"stream"][0][0])

    def test_an_import_that_is_killed_continues_and_shows_no_half_values(self):
        self.start_cluster()
        self.start_redis()
        source, ours = self.theirs(), self.ours(1)
        source("EVAL", FILL, 0, 30_000)
        source("XREADGROUP", "GROUP", "g", "ann", "COUNT", 5_000, "STREAMS", "stream", ">")
        source("EVAL", "for i = 1, 400000 do redis.call('rpush', 'long' .. i % 40, i) end", 0)
        source("SAVE")
        words = "import", self.folder / "dump.rdb", "--into", 1
        for count in 5, 15, 25:
            process = self.begin(*words)
            while ours("DBSIZE") < count:
                self.assertIsNone(process.poll(), process.said())
                for key in ours("KEYS", "*"):
                    self.assertRegex(key, b"^[a-z0-9]+$")
                    if key.startswith(b"long"):
                        self.assertEqual(ours("LLEN", key), 10_000)
            process.end()
        run = self.run_redis("export", self.folder / "part.rdb", "--pause-max", "2s")
        self.assertIn("import into database 1 has not ended", self.succeeds(run).stderr)
        said = self.succeeds(self.run_redis(*words)).stdout
        self.assertIn("continuing an earlier import", said)
        self.assertEqual(ours.content(), source.content())
        self.assertEqual(ours("DBSIZE"), 45)
        self.assertIn("imported already", self.succeeds(self.run_redis(*words)).stdout)

    def write_until(self, counts, stop):
        spread, plain = self.theirs(0), self.theirs(1)
        while not stop.wait(0.002):
            i = counts[0] = counts[0] + 1
            spread("INCR", f"n{i % 50}")
            spread("MSET", f"a{i % 7}", i, f"b{i % 11}", i)
            spread("SET", f"session{i % 5}", i, "EX", 3_600)
            for words in (("MULTI",), ("RPUSH", "jobs", i, -i), ("RPOPLPUSH", "jobs", "taken"),
                          ("XADD", "events", "MAXLEN", "~", 200, "LIMIT", 500, "*", "n", i),
                          ("EXEC",),
                          ("EVAL", "redis.call('incrbyfloat', 'x', math.random())", 0)):
                plain(*words)

    def test_a_follower_survives_kills_breaks_and_a_failover(self):
        self.start_cluster(3)
        self.start_source("--repl-backlog-size", "64mb", "--repl-diskless-sync", "yes")
        source = self.theirs(1)
        source("EVAL", FILL, 0, 3_000)
        counts = [0]
        writer = self.enterContext(Workers(partial(self.write_until, counts)))

        def goes_on():
            wanted = counts[0] + 40
            self.while_running(follower, lambda: counts[0] > wanted)

        for _ in range(6):
            follower = self.follow()
            goes_on()
            follower.end()
        follower = self.follow()
        source("CLIENT", "KILL", "TYPE", "replica")
        goes_on()
        self.end(self.pids()[1], signal.SIGKILL)
        goes_on()
        self.fails(self.run_redis("finish"), 1, "still gets writes")
        writer.stop()
        self.assertIn(b"sync_full:1\r\n", source("INFO", "stats"))
        self.succeeds(self.run_redis("finish"))
        self.ends(follower, 0, "no difference")
        for database in 0, 1:
            self.assertEqual(self.ours(database).content(), self.theirs(database).content())
        self.assertEqual(self.ours(1)("LLEN", "taken"), counts[0])

    def test_a_followed_database_takes_only_what_the_source_decides(self):
        self.start_cluster()
        self.start_source("--requirepass", "s3cret", "--repl-diskless-sync", "no")
        source, ours = self.theirs(0, "s3cret"), self.ours(2)
        flags = "--into", 2, "--map", "5=skip"
        self.fails(self.run_redis("follow", self.source, *flags), 1, "TROUPE_REDIS_PASSWORD")
        wrong = self.run_redis("follow", self.source, env=environment(TROUPE_REDIS_PASSWORD="oops"))
        self.assertNotIn("oops", self.fails(wrong, 1, "does not accept").stderr)
        source("SET", "flushed", 1)
        follower = self.follow(*flags, TROUPE_REDIS_PASSWORD="s3cret")
        wait_until(lambda: not self.accepts(ours, "DEL", "none"), "the gate")
        with self.assertRaisesRegex(RespError, "^READONLY"):
            ours("SET", "mine", 1)
        self.theirs(5, "s3cret")("SET", "skipped", 1)
        source("FLUSHDB")
        source("EVAL", FILL, 0, 5_000)
        source("RESTORE", "restored", 3_600_000, source("DUMP", "zset"))
        source("XREADGROUP", "GROUP", "g", "ann", "COUNT", 5, "STREAMS", "stream", ">")
        source("SUNIONSTORE", "union", "set", "none")
        source("SPOP", "set", 3)
        source("PUBLISH", "news", "ignored")
        source("SET", "renewed", 1, "PX", 3_600_000)
        self.in_step(follower, source)
        self.assertGreater(ours("PTTL", "renewed"), 2**61)
        source("SET", "gone", 1, "PX", 1)
        wait_until(lambda: source("EXISTS", "gone") == 0, "the expiry")
        self.succeeds(self.run_redis("finish", *flags))
        self.ends(follower, 0, "finished")
        self.assertEqual(ours.content(), source.content())
        self.assertLessEqual(ours("PTTL", "renewed"), 3_660_000)
        self.assertEqual(self.ours(5)("DBSIZE"), 0)
        wait_until(lambda: self.accepts(ours, "SET", "mine", 1), "the open gate")

    def test_a_follower_stops_where_it_cannot_go_on(self):
        self.start_cluster()
        self.start_source("--repl-backlog-size", "16kb")
        source, ours = self.theirs(), self.ours()
        self.fails(self.run_redis("finish"), 1, "follows no Redis")
        follower = self.follow()
        source("MSET", "a", 1, "before", 1)
        source("RENAME", "a", "b")
        self.ends(follower, 1, 'cannot apply RENAME "a": its keys are in several slots')
        self.assertEqual(ours("GET", "before"), b"1")
        self.fails(self.run_redis("import", SAMPLES / "7.0.15.rdb", "--merge"), 1, "follows")
        self.fails(self.run_redis("finish", "--timeout", "300ms"), 1, "no follower has answered")
        for _ in range(40):
            source("APPEND", "long", "x" * 20_000)
        self.fails(self.run_redis("follow", self.source), 1, "repl-backlog-size", "--replace")
        follower = self.follow("--replace", "--timeout", "2s")
        self.assertEqual(ours.content(), source.content())
        self.redis.kill()
        self.ends(follower, 1, "Connection refused")
        self.succeeds(self.run_redis("finish", "--force"))
        wait_until(lambda: self.accepts(ours, "INCR", "b"), "the open gate")

    def test_a_rehearsal_does_not_spoil_the_move(self):
        self.start_cluster()
        self.start_source()
        source, ours = self.theirs(), self.ours(1)
        source("SET", "n", 0)
        self.succeeds(self.run_redis("import", SAMPLES / "7.0.15.rdb", "--into", 1))
        for flags, ending in ((["--replace"], []), (["--replace", "--restart"], ["--force"]),
                              (["--replace"], []), ([], [])):
            if not flags:
                self.fails(self.run_redis("follow", self.source, "--into", 1), 1, "has keys")
                wait_until(lambda: self.accepts(ours, "FLUSHDB"), "the open gate")
            source("INCR", "n")
            follower = self.follow("--into", 1, *flags)
            self.assertEqual(ours.content(), source.content())
            self.succeeds(self.run_redis("finish", "--into", 1, *ending))
            self.ends(follower, 1 if ending else 0, "finished")
        self.fails(self.run_redis("finish", "--into", 1), 1, "has finished already")

    def test_replace_flushes_only_the_databases_of_the_start(self):
        self.start_cluster()
        self.start_source("--repl-backlog-size", "16kb")
        source, flags = self.theirs(), ("--into", 4, "--replace")
        for database in 4, 5:
            self.ours(database)("SET", "mine", 1)
        follower = self.follow(*flags)
        self.assertIn("flushing database 4", follower.said())
        self.theirs(6)("SET", "free", 1)
        self.theirs(5)("SET", "late", 1)
        self.ends(follower, 1, "database 5 of the cluster has keys")
        self.assertEqual(self.ours(6)("GET", "free"), b"1")
        self.fails(self.run_redis("follow", self.source, *flags), 1, "left alone")
        for _ in range(40):
            source("APPEND", "long", "x" * 20_000)
        self.fails(self.run_redis("follow", self.source, *flags), 1, "new copy", "left alone")
        self.assertEqual(self.ours(5).content(), {b"mine": (b"1", False)})
        self.ours(5)("FLUSHDB")
        follower = self.follow(*flags)
        self.assertEqual(self.ours(5).content(), {b"late": (b"1", False)})
        self.ours(7)("SET", "mine", 1)
        self.theirs(7)("FLUSHDB")
        self.ends(follower, 1, "database 7 of the cluster has keys")
        self.assertEqual(self.ours(7)("GET", "mine"), b"1")

    def test_a_follower_stops_at_a_write_out_of_a_skipped_database(self):
        self.start_cluster()
        self.start_source()
        skipped = self.theirs(5)
        for words in (("COPY", "a", "b", "REPLACE", "db", 0), ("MOVE", "a", 0), ("SWAPDB", 5, 0)):
            follower = self.follow("--into", 1, "--map", "5=skip", "--restart")
            skipped("SET", "a", 1)
            skipped("COPY", "a", "db", "REPLACE")
            self.in_step(follower, skipped)
            skipped(*words)
            self.ends(follower, 1, f"cannot apply {words[0]}")

    def test_messages_name_the_cause(self):
        self.start_cluster()
        self.start_source()

        def shell(line):
            return troupe("shell", "--connect", self.node["link"], "-c", line)

        run = self.fails(self.run_redis("follow", self.node["resp"]), 1, "not a port of troupe")
        self.assertNotIn("unauthorized", run.stderr)
        self.theirs()("SET", "a", 1)
        run = self.fails(self.run_redis("compare", self.source), 1, "1 key differs")
        self.assertNotIn("corrupt", run.stderr)
        self.theirs()("DEL", "a")
        self.assertNotIn("read-only", self.succeeds(shell("redis databases")).stdout)
        self.follow("--into", 1)
        wait_until(lambda: "read-only" in shell("redis databases").stdout, "the mark")
        for line, text in (("limit --set nope --database 1", "no set of databases 'nope'"),
                           ("keys --set nope", "no such set"), ("keys --type strng", "string"),
                           ("unbind nobody", "bound to no set")):
            run = shell("redis " + line)
            self.assertNotEqual(run.returncode, 0, line)
            self.assertIn(text, run.stderr)
        self.assertIn("is ready", self.succeeds(shell("redis create shop")).stdout)
        for line in "bind app shop", "unbind app", "keys --type HASH":
            self.succeeds(shell("redis " + line))


if __name__ == "__main__":
    main()
