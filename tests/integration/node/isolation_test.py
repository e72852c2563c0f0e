"""Each entrance gets its largest and its deepest input, and one just beyond. No master changes,
and no node ends under a cap on its memory. Prints the longest wait of another client, and the
growth of memory.

LONG=1 also judges these waits, and the CPU time of refusals. SHARE=3 lets each node run for
only a third of the time."""

import contextlib
import multiprocessing
import os
import resource
import signal
import time
from pathlib import Path

from integration.lib import (LONG, TIMEOUT, Connection, RespError, main, memory_bytes,
                             node_environment, request_of, run_program, troupe, wait_until)
from integration.node.open_nodes import OpenNodesTest, fetch
from integration.zookeeper import client as zk

SHARE = int(os.environ.get("SHARE", 1))
MIB = 1 << 20
MEMORY_CAP = 3 << 30
GROWTH_MAX = 700 * MIB
BUSY = "local m={} for i=1,20000 do m[tostring(i)]=i end return 1"
SUM = """local t = 0
for _, id in ipairs(redis.call('lrange', KEYS[1], 0, -1)) do
  t = t + cjson.decode(redis.call('get', KEYS[1] .. id)).cents
end
return t"""
DRAIN = """
const queue = new (require('bullmq').Queue)('q', {connection: {url: process.argv[1]}});
(async () => {
  for (let i = 0; i < 20; ++i)
    await queue.addBulk(Array.from({length: 1000}, () => ({name: 'a', data: {i}})));
  const before = await queue.count();
  await queue.drain();
  console.log(before, await queue.count());
  await queue.close();
})();"""


def probe(addresses, longest):
    """In a process of its own, so that the test's work does not count as waiting."""
    clients = [Connection(x, TIMEOUT) for x in addresses]
    while True:
        for client in clients:
            for key in "ab":  # Of both shards.
                begin = time.monotonic()
                client.command("GET", key)
                longest.value = max(longest.value, time.monotonic() - begin)
        time.sleep(0.005)


def throttle(pids):
    while True:
        for how, seconds in (signal.SIGSTOP, 0.02 * (SHARE - 1)), (signal.SIGCONT, 0.02):
            for pid in pids:
                os.kill(pid, how)
            time.sleep(seconds)


def cpu_seconds_of(pid):
    return time.clock_gettime(~pid << 3 | 2)  # As clock_getcpuclockid(3) names that clock.


def transaction(client, commands):
    client.socket.sendall(b"".join(request_of(*x) for x in [["MULTI"], *commands]))
    for _ in range(len(commands) + 1):
        client.read()
    return client.command("EXEC")


def fill(client, count, statement):
    for first in range(1, count, 5000):
        client.command("EVAL", f"for i = ARGV[1], ARGV[2] do redis.call({statement}) end", 0,
                       first, min(first + 4999, count))


def nested(depth):
    return '{"item":' + "[" * (depth - 1) + "]" * (depth - 1) + "}"


def large_expressions(count):
    return "".join(f"[[routes]]\nregex = '^/p{i}/([\\pL\\d-]{{1,200}})$'\ntext = 'p{i}'\n"
                   for i in range(count))


class Isolation(OpenNodesTest):
    def setUp(self):
        super().setUp()
        # Beside other tests, a command takes several times as long.
        self.start(3, *([] if LONG else ["--resp.deadline", "20s"]))
        self.client = self.redis()
        self.client.command("SET", "first", 1)

    def node_pids(self):
        return [x.pid for x in self.cluster.processes.values()]

    def epochs(self):
        return [x["epoch"] for x in self.ask("shards")]

    @contextlib.contextmanager
    def watched(self, what, is_refusal=False):
        pids, epochs = self.node_pids(), self.epochs()
        for pid in pids:
            resource.prlimit(pid, resource.RLIMIT_DATA, (MEMORY_CAP, MEMORY_CAP))
            Path(f"/proc/{pid}/clear_refs").write_text("5")  # Resets the peak.
        before = [memory_bytes(x, "VmRSS") for x in pids]
        longest = multiprocessing.RawValue("d")
        others = [multiprocessing.Process(
            target=probe, args=([self.cluster.resp(x) for x in self.cluster.numbers], longest))]
        if SHARE > 1:
            others.append(multiprocessing.Process(target=throttle, args=(pids,)))
        for x in others:
            x.start()
        with self.subTest(what):
            try:
                wait_until(lambda: longest.value, "the first probe")
                begin, used = time.monotonic(), cpu_seconds_of(pids[0])
                yield
                took, used = time.monotonic() - begin, cpu_seconds_of(pids[0]) - used
                time.sleep(0.05 if is_refusal else 0.3)  # The slaves apply it.
                self.assertTrue(others[0].is_alive(), "a GET of another slot has failed")
            finally:
                for x in others:
                    x.kill()
                    x.join()
                for pid in pids:
                    os.kill(pid, signal.SIGCONT)
            self.check_all_live()
            growth = max(memory_bytes(x, "VmHWM") - y for x, y in zip(pids, before, strict=True))
            print(f"{what:48}{took:6.2f} s, CPU of n1 {used:5.2f} s, "
                  f"others wait {longest.value * 1000:4.0f} ms, {growth // MIB:4} MiB", flush=True)
            self.assertEqual(self.epochs(), epochs)
            self.assertLess(growth, GROWTH_MAX)
            if LONG:
                self.assertLess(longest.value, 0.1)
                self.assertLess(used if is_refusal else 0, 0.05)

    def gives(self, what, expected, *words):
        with self.watched(what):
            reply = self.client.command(*words)
            self.assertEqual(len(reply) if isinstance(reply, list) else reply, expected)

    def repeats(self, count, expected, *words):
        with self.watched(f"MULTI of {count} {words[0]}"):
            self.assertEqual(transaction(self.client, [words] * count), [expected] * count)

    def refuses_command(self, limit, *words):
        request = request_of(*words)
        with self.watched(f"{words[0]} beyond {limit}", True):
            self.client.socket.sendall(request)
            self.assertRaisesRegex(RespError, limit, self.client.read)
            self.assertEqual(self.client.command("PING"), "PONG")

    def refuses(self, what, status, limit, request, is_quick=True):
        with self.watched(what, is_quick):
            found, text = request()
            self.assertIn(limit, text)
            self.assertEqual(found, status)

    def test_transactions(self):
        self.repeats(100, 1, "EVAL", BUSY, 0)
        self.client.command("MSET", "x", "ab" * 4000, "y", "ba" * 4000)
        self.repeats(200, 7999, "LCS", "x", "y", "LEN")
        fill(self.client, 1000, "'rpush', 'l', i")
        self.repeats(40_000, 999, "LPOS", "l", 1000)
        fill(self.client, 1000, "'set', i, i")
        self.repeats(3000, ["first"], "KEYS", "f*")
        with self.watched("MULTI of 50000 SET"):
            sets = [("SET", f"k{i}", i) for i in range(50_000)]
            self.assertEqual(transaction(self.client, sets), ["OK"] * len(sets))
        self.assertEqual(self.client.command("MGET", "k0", "k49999"), ["0", "49999"])
        with self.watched("MULTI of 5000 SETRANGE far behind the end"):
            self.assertRaisesRegex(RespError, "writes too much", transaction, self.client,
                                   [("SETRANGE", f"far{i}", 6_000_000, 1) for i in range(5000)])

    def test_patterns(self):
        name, pattern = "a" * 4000, "*" + "a" * 2000 + "b"
        for words in ["SADD", "s", name], ["HSET", "h", name, 1], ["ZADD", "z", 1, name]:
            self.client.command(*words)
            self.repeats(20, ["0", []], words[0][0] + "SCAN", words[1], 0, "MATCH", pattern)

    def test_large_values(self):
        # First, because the CPU time of a node includes the flushes of earlier writes.
        self.refuses_command("resp.bulk_max", "SET", "v", bytes(6 * MIB + 1))
        self.refuses_command("resp.request_max", "MSET", *["v", bytes(6 * MIB)] * 2)
        self.refuses_command("resp.argument_count_max", "MSET", *range(262_144))
        fill(self.client, 200_000, "'zadd', 'z', i, 'm' .. i")
        self.gives("ZUNIONSTORE of 200000", 200_000, "ZUNIONSTORE", "u", 1, "z")
        self.gives("SORT of 200000", 200_000, "SORT", "z", "ALPHA")
        self.gives("ZREMRANGEBYSCORE of 100000", 100_000, "ZREMRANGEBYSCORE", "z", 1, 100_000)
        fill(self.client, 50_000, "'hset', 'h', 'field-' .. (100000 + i), i")
        self.gives("HGETALL of 50000", 100_000, "HGETALL", "h")
        self.gives("SET of 6 MiB", "OK", "SET", "v", bytes(6 * MIB))
        self.gives("MSET of the most arguments", "OK", "MSET", *range(262_142))

    def test_scripts(self):
        for what, expected, script in [
                ("50000 SET", 1, "for i=1,50000 do redis.call('set', i, i) end return 1"),
                ("100000 packed entries", 100_000, "local t={} for i=1,1e5 do t[i]={id=i} end "
                 "return #cjson.decode(cjson.encode(cmsgpack.unpack(cmsgpack.pack(t))))"),
                ("a text of 50 MB", 50_000_000, "return #('a'):rep(5e7)"),
                ("7997 arguments", 7997, "local t={} for i=1,7997 do t[i]=i end "
                 "return redis.call('lpush', 'l', unpack(t))")]:
            self.gives(f"a script with {what}", expected, "EVAL", script, 0)
        with self.watched("a script that takes a minute to compile"):
            self.assertRaisesRegex(RespError, "takes too long", self.client.command, "SCRIPT",
                                   "LOAD", "local a=1 return " + "a and " * 170_000 + "1")
        self.refuses_command("at most 1048576", "SCRIPT", "LOAD", " " * (MIB + 1))
        count = "local n=0 for i=1,ARGV[1] do n=redis.call('exists', 'k' .. i % 50) end return n"
        with self.watched("an endless script"):
            self.assertRaisesRegex(RespError, "ran too long", self.client.command, "EVAL",
                                   count, 0, "1e15")
        self.assertEqual(self.redis(2, 4).command("EVAL", count, 0, 10_000), 0)

    def test_bullmq_drains_a_queue(self):
        with_packages = node_environment("redis/redis_libraries")
        if with_packages is None:
            self.skipTest("BullMQ is not there")
        with self.watched("BullMQ adds and drains 20000 jobs"):
            run = run_program("node", "-e", DRAIN, f"redis://{self.cluster.resp(1)}/3",
                              env=with_packages, timeout=3 * TIMEOUT)
            self.assertEqual(run.stdout, "20000 0\n", run.stderr)

    def test_a_script_over_rows_on_the_disk(self):
        counts = 5000, 50_000
        for x in counts:
            fill(self.client, x, f"'rpush', '{x}:', i")
            fill(self.client, x, f"'set', '{x}:' .. i, cjson.encode{{cents=2, a=('a'):rep(380)}}")
        fill(self.client, 80_000, "'set', i, redis.sha1hex(i):rep(25)")
        for x in self.cluster.numbers:
            self.cluster.stop(x)
        self.start_nodes()
        self.client = self.redis()
        for path in self.folder.rglob("*.sst"):
            with contextlib.suppress(FileNotFoundError), path.open() as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        seconds = []
        for x in counts:
            begin = time.monotonic()
            self.assertEqual(self.client.command("EVAL", SUM, 1, f"{x}:"), 2 * x)
            seconds.append(time.monotonic() - begin)
        print(f"{counts} rows on the disk: {seconds[0]:.2f} and {seconds[1]:.2f} s")
        if LONG:
            self.assertLess(seconds[1], 12 * seconds[0])

    def test_json(self):
        http, books = self.cluster.http(1), "/svc/shop.Item/Books"
        wait_until(lambda: fetch(http, books, "[")[0] == 400, "the service")
        self.refuses("a call 100 deep", 400, "item", lambda: fetch(http, books, nested(100)))
        for depth in 101, 20_000:
            self.refuses(f"a call {depth} deep", 400, "nested more than 100 deep",
                         lambda x=depth: fetch(http, books, nested(x)))
        self.refuses_command("100 deep", "CALL", "shop.Item", "Books", "[" * 3 * MIB)
        self.refuses("a deep command", 400, "nested more than 16 deep",
                     lambda: fetch(http, "/api/members", nested(20_000)))
        self.refuses("a wide command", 400, "more than 10000 values",
                     lambda: self.post("series", *["calls"] * 20_000))
        self.refuses("the widest command", 400, "at most 100 series",
                     lambda: self.post("series", *["calls"] * 9_990), False)

    def test_documents(self):
        self.refuses("rules of 100 kB", 413, "at most 49152",
                     lambda: self.post("rules", "set", "a." * 50_000 + "a=1"))
        for name in "rules", "front", "issuers":
            self.refuses(f"{name} with a deep key", 400, "nested more than 100 deep",
                         lambda x=name: self.post(x, "check", "a." * 50_000 + "a=1"))
        self.refuses("a check of 500 kB", 200, "OK", lambda: self.post(
            "front", "check", "#" * 500_000 + "\n[[sites]]\nhosts = ['h']"), False)
        file = self.folder / "large.toml"  # Through the shell, because HTTP has its own limit.
        for verb, size, answer in [("check", 500_000, "'set' would refuse it"),
                                   ("set", 500_000, "when it is compressed"),
                                   ("check", MIB, "at most 1048576"),
                                   ("diff", MIB, "at most 1048576")]:
            file.write_text("#" + os.urandom(size // 2).hex() + "\n[[sites]]\nhosts = ['h']")
            done = troupe("shell", "--connect", self.cluster.link(1), "-c",
                          f'front {verb} "{file}"')
            self.assertIn(answer, done.stdout + done.stderr)
        with self.watched("four large expressions"):
            self.ask("front", "set", large_expressions(4))
            for x in self.cluster.numbers:
                wait_until(lambda y=x: fetch(self.front(y), "/p3/a") == (200, "p3"), "the routes")
        self.refuses("500 large expressions", 400, "instructions together",
                     lambda: self.post("front", "check", large_expressions(500)), False)
        for what, name, text in [
                ("1000 sites", "front",
                 "".join(f"[[sites]]\nhosts = ['h{i}']\n" for i in range(1000))),
                ("600 rules", "rules", "".join(
                    f"[[rule]]\nname = 'r{i}'\ncondition = 'method=m{i} =>'\n"
                    for i in range(600))),
                ("a pattern of 40 kB", "rules",
                 f"[[rule]]\nname = 'r'\ncondition = 'method=*{'a' * 40_000} =>'\n")]:
            with self.watched(what):
                self.ask(name, "set", text)
        os.mkfifo(self.folder / "pipe")
        with open(self.folder / "huge", "wb") as file:
            file.truncate(3 << 30)
        for name in "pipe", "huge":
            text = f"[[routes]]\nprefix = '/'\ntext = 'a'\npasswords = '{self.folder / name}'"
            self.refuses(f"passwords in the file {name}", 200, "cannot be read",
                         lambda x=text: self.post("front", "set", x), False)
        self.ask("front", "set", "[[routes]]\nregex = '^/g/(.*)'\ngo_to = '/g/{1}{1}{1}{1}'")
        wait_until(lambda: fetch(self.front(), "/g/")[0] == 500, "the routes")
        self.refuses("a route to itself", 414, "", lambda: fetch(self.front(), "/g/" + "a" * 100))
        for when in "every 100000 d", "in 106751 d":
            self.refuses(f"a job {when}", 400, "shorter than", lambda x=when: self.post(
                "jobs", "add", "never", x, "post", f"http://{self.front()}/"))

    def test_zookeeper(self):
        sessions = [zk.Session(self.zookeeper()) for _ in range(301)]
        for x in sessions:
            self.addCleanup(x.disconnect)
        writer = sessions.pop()
        self.assertEqual(writer.create("/a"), 0)
        for x in sessions:
            self.assertEqual(x.ask(zk.ADD_WATCH, "/", 1)[0], 0)
        changes = ((zk.SET, False, -1, "/a", b"", -1),) * 45_000
        with self.watched("a multi of 45000 for 300 watchers"):
            self.assertEqual(writer.ask(zk.MULTI, changes, -1, True, -1)[0], 0)
        again = zk.Session(self.zookeeper(), sessions[0])
        self.addCleanup(again.disconnect)
        self.assertEqual(again.id, sessions[0].id)


if __name__ == "__main__":
    main()
