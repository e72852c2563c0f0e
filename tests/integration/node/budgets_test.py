"""A node whose descriptors, disk or memory are used up refuses work, and does not end. Needs
root, for small disks of its own. LONG=1: 5,000 idle connections on each port of each
node, and answers within a second."""

import contextlib
import http.client
import itertools
import json
import os
import random
import resource
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.lib import (LONG, MALL, TIMEOUT, Connection, LocalClusterTest, Process, RespError,
                             environment, main, memory_bytes, run_program, troupe, wait_until)
from integration.lib.own_mounts import continue_with_own_mounts
from integration.lib.seeds import SEED

IDLE_COUNT = 5000 if LONG else 1100
ANSWERS_WITHIN = 1 if LONG else 10
MEMORY_BUDGET = 256 << 20
DISK_BYTES = 200_000_000
PORTS = {"link": 0, "resp": 10, "http": 20, "front": 30, "sql": 40}
draw = random.Random(SEED)
VALUE = draw.randbytes(256 << 10)  # Larger than a block of RocksDB, so it is not compressed.


def run(*words):
    run_program(*words, check=True)


def value_of(key):
    return key.encode() + VALUE


class BinaryConnection(Connection):
    def read_bulk(self, size):
        return self.reader.read(size + 2)[:-2]


class Nodes(LocalClusterTest):
    """Nodes of the mall with default settings, each on a disk of its own."""

    def setUp(self):
        super().setUp()
        self.processes = {}
        self.numbers = []

    def disk(self, number):
        return self.folder / f"disk{number}"

    def mount(self, number, *how):
        self.disk(number).mkdir()
        run("mount", *how, self.disk(number))
        self.addCleanup(run, "umount", self.disk(number))

    def found(self, *sizes):
        """A size of None means that the disk is mounted already."""
        self.numbers = range(1, len(sizes) + 1)
        for number, size in zip(self.numbers, sizes):
            if size:
                self.mount(number, "-t", "tmpfs", "-o", f"size={size}", "tmpfs")
        self.addCleanup(lambda: [self.kill(x) for x in list(self.processes)])
        for number in self.numbers:
            self.start(number)
        for number in self.numbers:
            self.wait_until_served(number)

    def port(self, number, kind):
        return self.base + PORTS[kind] + number

    def address(self, number, kind):
        return f"127.0.0.1:{self.port(number, kind)}"

    def start(self, number):
        founders = ",".join(f"n{x}={self.address(x, 'link')}" for x in self.numbers)
        password = self.folder / "password"
        password.write_text("secret")
        password.chmod(0o600)
        settings = environment(
            TROUPE_LIMITS_DISK_RESERVE="auto",
            TROUPE_FRONT_LISTEN=self.address(number, "front"),
            TROUPE_SQL_LISTEN=self.address(number, "sql"),
            TROUPE_SQL_SERVERS=f"127.0.0.1:{self.base + 99}",
            TROUPE_SQL_PASSWORD_FILE=str(password))
        self.processes[number] = Process(
            "prlimit", "--nofile=256:1024", MALL, "node", "--name", f"n{number}",
            "--data-dir", self.disk(number) / "data", "--founders", founders,
            "--listen", self.address(number, "link"), "--resp", self.address(number, "resp"),
            "--http", self.address(number, "http"), log=self.folder / f"n{number}.log",
            env=settings)

    def kill(self, number):
        self.processes[number].kill()
        self.processes.pop(number).wait(TIMEOUT)

    def check_all_run(self):
        for number, process in self.processes.items():
            if process.poll() is not None:
                self.fail(f"n{number} has ended:\n{self.log(number)[-3000:]}")

    def log(self, number):
        return (self.folder / f"n{number}.log").read_text()

    def tearDown(self):
        self.check_all_run()
        for number in self.numbers:
            self.assertNotIn("quarantined", self.log(number))

    def wait(self, condition, what):
        return wait_until(lambda: self.check_all_run() or condition(), what)

    def client(self, number):
        return self.enterContext(BinaryConnection(self.address(number, "resp"), 30))

    def wait_until_served(self, number):
        def serves():
            with contextlib.suppress(OSError, RespError):
                with BinaryConnection(self.address(number, "resp")) as client:
                    return [client.command("GET", key) for key in "abcd"]
        self.wait(serves, f"n{number} serves")

    def request(self, number, path, method="GET", body=None):
        with contextlib.closing(http.client.HTTPConnection(
                "127.0.0.1", self.port(number, "http"), timeout=30)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metric(self, number, name):
        """The sum over all labels."""
        lines = self.request(number, "/metrics")[1].splitlines()
        values = [float(line.split()[-1]) for line in lines
                  if line.replace("{", " ").startswith(f"troupe_limits_{name} ")]
        self.assertTrue(values, name)
        return sum(values)

    def shell(self, number, command):
        return troupe("shell", "--connect", self.address(number, "link"), "--json", "-c", command)

    def shards(self, number):
        return json.loads(self.succeeds(self.shell(number, "shards")).stdout)

    def wait_for_alert(self, number, condition):
        self.wait(lambda: condition in self.shell(number, "alerts").stdout, condition)

    def repeat(self, client, *words):
        """Repeats a command through elections."""
        def attempt():
            try:
                return [client.command(*words)]
            except RespError as why:
                if str(why).split()[0] not in ("TRYAGAIN", "CLUSTERDOWN", "UNKNOWN"):
                    raise
                return None
        return self.wait(attempt, words[:2])[0]

    def fill(self, client):
        """Writes until the refusal lasts. Returns the keys that were written."""
        keys = []
        refusals = 0
        for key in map("key{}".format, itertools.count()):
            self.assertLess(len(keys) * len(VALUE), DISK_BYTES)
            try:
                self.repeat(client, "SET", key, value_of(key))
                keys.append(key)
                refusals = 0
            except RespError as why:
                self.assertRegex(str(why), "^DISKFULL .*limits.disk_reserve.*delete data")
                refusals += 1
                if refusals == 25:
                    return keys
                time.sleep(0.1)

    def wait_until_writable(self, client):
        def writes():
            with contextlib.suppress(RespError):
                return [client.command("SET", key, VALUE) for key in "abcd"]
        self.wait(writes, "writing resumes")

    def take_disk(self, number):
        """As another program would, to the last byte."""
        filler = self.disk(number) / "filler"
        with contextlib.suppress(OSError), open(filler, "ab", buffering=0) as file:
            while True:
                file.write(bytes(1 << 20))
        return filler

    @contextlib.contextmanager
    def in_time(self, what, seconds=ANSWERS_WITHIN):
        begin = time.monotonic()
        yield
        took = time.monotonic() - begin
        print(f"{what}: {took:.3f} s")
        self.assertLess(took, seconds, what)


class Budgets(Nodes):
    def open_idle(self, number, kind):
        """In a process of its own, which has enough descriptors. It ends with the test."""
        program = ("import socket, sys\n"
                   "idle = []\n"
                   f"for _ in range({IDLE_COUNT}):\n"
                   "    idle.append(socket.socket())\n"
                   "    idle[-1].settimeout(60)\n"
                   f"    idle[-1].connect(('127.0.0.1', {self.port(number, kind)}))\n"
                   "print(len(idle), flush=True)\n"
                   "sys.stdin.read()\n")
        process = self.spawn("python3", "-c", program, stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, stop=None)
        self.assertEqual(process.stdout.readline(), b"%d\n" % IDLE_COUNT)

    def check_answers(self, number, client, when):
        with self.in_time(f"{when}: a client of n{number}"):
            self.assertEqual(client.command("GET", "early"), b"bird")
        with self.in_time(f"{when}: a new shell"):
            self.succeeds(self.shell(number, "get early"))
        with self.in_time(f"{when}: /health", ANSWERS_WITHIN + 0.5):
            self.assertEqual(self.request(number, "/health")[0], 200)

    def check_other_writers(self):
        refusal = "limits.disk_reserve"
        self.assertEqual(self.request(1, "/sessions/old/cart"), (200, "pen"))
        status, text = self.request(1, "/sessions/old/wishes", "PUT", VALUE[:1000])
        self.assertEqual(status, 503)
        self.assertIn(refusal, text)
        self.fails(self.shell(1, 'jobs add new "every 1 h" get http://127.0.0.1:1/'), 1, refusal)
        self.fails(self.shell(1, 'call mall.Inventory Stock {"item":"x","initial":5}'), 1, refusal)
        self.assertLess(self.request(1, "/sessions/old", "DELETE")[0], 300)

    def check_clients_that_do_not_read(self, deaf, client):
        pid = self.processes[1].pid
        Path(f"/proc/{pid}/clear_refs").write_text("5")  # Resets VmHWM.
        before = memory_bytes(self.processes[1].pid, "VmRSS")
        for each in deaf:
            each.socket.sendall(b"".join(b"GET big%d\r\n" % (i % 4) for i in range(100)))
        time.sleep(0.5)
        self.check_answers(1, client, "deaf clients")
        self.wait(lambda: self.metric(1, "closed_clients_total") > 0
                  and self.metric(1, "client_memory_bytes") <= MEMORY_BUDGET / 4, "closed clients")
        growth = memory_bytes(self.processes[1].pid, "VmHWM") - before
        print(f"memory grew by {growth >> 20} MiB from {before >> 20} MiB;",
              self.metric(1, "closed_clients_total"), "clients were closed")
        self.assertLess(growth, MEMORY_BUDGET * 1.2)
        self.assertEqual(len(client.command("GET", "big0")), 1 << 20)

    def test_descriptors_then_disk_then_memory(self):
        self.found(*[DISK_BYTES] * 3)
        clients = {number: self.client(number) for number in self.numbers}
        client = clients[1]
        deaf = [self.client(1) for _ in range(100)]
        self.repeat(client, "SET", "early", "bird")
        self.repeat(client, "HSET", "hash", "a", 1, "b", 2)
        for i in range(4):
            self.repeat(client, "SET", f"big{i}", draw.randbytes(1 << 20))
        self.assertLess(self.request(1, "/sessions/old?idle=3600", "PUT")[0], 300)
        self.assertLess(self.request(1, "/sessions/old/cart", "PUT", "pen")[0], 300)

        for number in self.numbers if LONG else [1]:
            for kind in ("resp", "sql", "front", "link", "http"):
                self.open_idle(number, kind)
                self.check_answers(number, clients[number], f"idle on {kind}")
        with self.assertRaisesRegex(RespError, "max number of clients"):
            self.client(1).read()
        self.assertEqual(self.metric(1, "descriptors_max"), 1024)
        self.wait_for_alert(1, "descriptors_low")

        keys = self.fill(client)
        print(f"{len(keys) * len(VALUE) // 1_000_000} MB were written")
        self.assertGreater(len(keys) * len(VALUE), DISK_BYTES / 3)
        self.check_answers(1, client, "full disks")
        self.check_other_writers()
        self.wait_for_alert(1, "disk_reserve")
        self.assertEqual(self.repeat(client, "HDEL", "hash", "a"), 1)
        self.assertEqual(self.repeat(client, "PEXPIRE", "hash", 1), 1)
        self.wait(lambda: not self.repeat(client, "EXISTS", "hash"), "expiry")

        self.check_clients_that_do_not_read(deaf, client)

        for key in keys:
            self.assertEqual(self.repeat(client, "GET", key), value_of(key))
        for key in keys:
            self.repeat(client, "DEL", key)
        with self.in_time("writing resumes", TIMEOUT):
            self.wait_until_writable(client)
        self.wait(lambda: all(self.metric(x, "disk_free_bytes") > DISK_BYTES * 0.6
                              for x in self.numbers), "the space comes back")

    def test_clients_that_do_not_read_are_closed(self):
        self.found(DISK_BYTES)
        client = self.client(1)
        self.repeat(client, "SET", "early", "bird")
        for i in range(4):
            self.repeat(client, "SET", f"big{i}", draw.randbytes(1 << 20))
        self.check_clients_that_do_not_read([self.client(1) for _ in range(100)], client)

    def test_unfinished_commands_count_too(self):
        self.found(DISK_BYTES)
        for each in [self.client(1) for _ in range(100)]:
            with contextlib.suppress(ConnectionError):
                each.socket.sendall(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$6000000\r\n" + bytes(4 << 20))
        self.wait(lambda: self.metric(1, "closed_clients_total") > 50, "closed clients")
        self.assertLess(self.metric(1, "client_memory_bytes"), MEMORY_BUDGET)
        self.assertEqual(self.repeat(self.client(1), "SET", "k", VALUE), "OK")

    def test_one_full_disk_stops_nothing(self):
        self.found(DISK_BYTES, 4 * DISK_BYTES, 4 * DISK_BYTES)
        client = self.client(1)
        self.wait(lambda: any(x["master"] == "n1" for x in self.shards(1)), "a master on n1")
        filler = self.take_disk(1)
        keys = [f"key{i}" for i in range(120)]
        for key in keys:
            self.repeat(client, "SET", key, value_of(key))
        self.wait(lambda: all(x["master"] in ("n2", "n3") for x in self.shards(2)), "handovers")

        self.kill(1)
        self.take_disk(1)
        self.start(1)
        self.wait_until_served(1)

        filler.unlink()
        self.wait(lambda: all(str(y["lag"]) == "0" for x in self.shards(2) for y in x["replicas"]),
                  "n1 catches up")
        self.kill(2)
        client = self.client(1)
        for key in keys:
            self.assertEqual(self.repeat(client, "GET", key), value_of(key))
        self.wait_until_writable(client)

    def test_a_single_node_starts_on_a_full_disk_and_deletes(self):
        self.found(DISK_BYTES)
        client = self.client(1)
        keys = self.fill(client)  # Deleting less than the reserve would not let writing resume.
        self.kill(1)
        self.take_disk(1)
        self.start(1)
        self.wait_until_served(1)
        client = self.client(1)
        with self.assertRaisesRegex(RespError, "^DISKFULL"):
            client.command("SET", "new", "value")
        for key in keys:
            self.assertEqual(self.repeat(client, "GET", key), value_of(key))
            self.assertEqual(self.repeat(client, "DEL", key), 1)
        self.wait_until_writable(client)


class FullOfQueues(Nodes):
    """Three disks of 160 MiB. Another program takes their reserve, and keeps it."""

    ENTRY_BYTES = 2000

    def setUp(self):
        super().setUp()
        self.found(*[160 << 20] * 3)
        self.redis = self.client(1)

    def do(self, *words):
        return self.repeat(self.redis, *words)

    def entries(self, count):
        return [draw.randbytes(self.ENTRY_BYTES) for _ in range(count)]

    def until_full(self, write):
        refusals = 0
        while refusals < 20:
            try:
                write()
                refusals = 0
            except RespError as why:
                self.assertRegex(str(why), "^DISKFULL")
                refusals += 1
                time.sleep(0.1)

    def take_reserves(self):
        def are_exhausted():
            for number in self.processes:
                path = self.disk(number) / "filler"
                with contextlib.suppress(OSError), open(path, "ab", buffering=0) as filler:
                    filler.write(bytes(max(0, shutil.disk_usage(path).free - (2 << 20))))
            return all(self.metric(x, "disk_level") == 2 for x in self.processes)
        self.wait(are_exhausted, "exhausted disks")

    def check_resumes(self):
        with self.in_time("writing resumes", 60):
            self.wait_until_writable(self.redis)
        self.wait(lambda: all(self.metric(x, "disk_level") == 0 for x in self.processes),
                  "room on all disks")

    def drain_a_list(self, before_draining):
        queue = []

        def push():
            entries = self.entries(100)
            self.do("RPUSH", "queue", *entries)
            queue.extend(entries)
        self.until_full(push)
        before_draining()
        self.take_reserves()
        with self.in_time(f"{len(queue)} entries are consumed", 60):
            for at in range(0, len(queue), 100):
                self.assertTrue(self.do("LPOP", "queue", 100) == queue[at:at + 100], at)
        self.check_resumes()

    def test_consumers_drain_a_list(self):
        self.drain_a_list(lambda: None)

    def test_consumers_drain_a_list_while_a_node_is_down(self):
        def kill_a_node():
            # A replica that lacks entries could not store them later, so no majority would remain.
            self.wait(lambda: all(str(y["lag"]) == "0" for x in self.shards(1)
                                  for y in x["replicas"]), "all slaves have the entries")
            self.kill(3)
        self.drain_a_list(kill_a_node)

    def test_a_pop_waits_until_the_only_slave_has_room_to_catch_up(self):
        self.kill(2)
        queue = self.entries(2000)  # More than a slave takes without room.
        for at in range(0, len(queue), 100):
            self.do("RPUSH", "queue", *queue[at:at + 100])
        self.kill(3)
        filler = self.take_disk(2)
        self.start(2)
        with ThreadPoolExecutor(1) as pool:
            popped = pool.submit(self.do, "LPOP", "queue", 100)
            with self.assertRaises(TimeoutError):
                popped.result(12)  # Two attempts of resp.deadline.
            filler.unlink()
            self.assertTrue(popped.result(TIMEOUT) == queue[:100])
        self.assertTrue(self.do("LRANGE", "queue", 0, -1) == queue[100:])

    def test_a_stream_and_a_database_are_deleted(self):
        third = self.client(1)
        third.command("SELECT", 3)
        numbers = itertools.count()

        def write():
            self.do("RPUSH", "{a}list", *self.entries(40))  # In the shard of database 3.
            self.do("XADD", "{a}stream", "*", "field", b"".join(self.entries(40)))
            self.repeat(third, "MSET", *(y for x in self.entries(40) for y in (next(numbers), x)))
        self.until_full(write)
        kept = self.do("LRANGE", "{a}list", -500, -1)
        self.take_reserves()
        self.repeat(third, "FLUSHDB")
        self.do("DEL", "{a}stream")
        self.check_resumes()
        self.assertTrue(self.do("LRANGE", "{a}list", -500, -1) == kept)

    def test_each_removal_goes_on(self):
        members = [f"{i:0600}" for i in range(300)]
        for database in 0, 3:
            self.do("SELECT", database)
            self.do("RPUSH", "{q}l", *members)
            self.do("SADD", "{q}s", *members)
            self.do("ZADD", "{q}z", *(y for x in enumerate(members) for y in x))
            self.do("HSET", "{q}h", *(y for x in enumerate(members) for y in x))
            for i in range(1, 40):
                self.do("XADD", "{q}x", i, "field", members[i])
            self.do("XGROUP", "CREATE", "{q}x", "g", 0)
        self.take_reserves()
        removals = f"""LPOP @l; RPOP @l 20; BLPOP @l 1; BRPOP @l 1; LMPOP 1 @l LEFT; LTRIM @l 9 -9
            BLMPOP 1 1 @l LEFT; LREM @l 1 {members[99]}; LMOVE @l @m LEFT LEFT; RPOPLPUSH @l @m
            BLMOVE @l @m LEFT LEFT 1; BRPOPLPUSH @l @m 1; SREM @s {members[9]}; SPOP @s; SPOP @s 50
            ZPOPMIN @z; ZPOPMAX @z; BZPOPMIN @z 1; BZPOPMAX @z 1; ZMPOP 1 @z MIN; BZMPOP 1 1 @z MAX
            ZREM @z {members[99]}; ZREMRANGEBYRANK @z 5 30; ZREMRANGEBYSCORE @z 200 220; HDEL @h 1 7
            XREADGROUP GROUP g a COUNT 9 STREAMS @x >; XACK @x g 1; XCLAIM @x g b 0 2; XDEL @x 1
            XAUTOCLAIM @x g c 0 0; XTRIM @x MAXLEN 30; XGROUP DELCONSUMER @x g c
            MULTI; XREADGROUP GROUP g a COUNT 9 STREAMS @x >; XLEN @x; EXEC; XGROUP DESTROY @x g
            EVAL return(redis.call('LPOP',KEYS[1])) 1 @l; PEXPIRE @h 0; UNLINK @m; DEL @s"""
        for database in 0, 3:
            self.do("SELECT", database)
            for line in removals.replace("@", "{q}").replace("\n", ";").split(";"):
                with self.subTest(database=database, command=line[:50]):
                    self.assertTrue(self.do(*line.split()))
            for words in ["MULTI"], ["LPOP", "{q}l"], ["RPUSH", "{q}l", *members[:9]]:
                self.do(*words)
            for words in ["EXEC"], ["RPUSH", "{q}l", "more"]:
                with self.assertRaisesRegex(RespError, "DISKFULL"):
                    self.do(*words)
        self.wait(lambda: all(str(y["lag"]) == "0" for x in self.shards(1) for y in x["replicas"]),
                  "all slaves have taken the removals")


class HangingDisk(Nodes):
    def freeze(self, number):
        """Another process thaws the disk when this one lets go of its input, or is killed.
        Processes that wait for a frozen disk cannot be ended."""
        thawer = self.spawn("sh", "-c", 'timeout 100 cat; fsfreeze --unfreeze "$0"',
                            self.disk(number), stdin=subprocess.PIPE, start_new_session=True,
                            stop=None)
        run("fsfreeze", "--freeze", self.disk(number))
        return thawer

    def mount_ext4(self, number):
        if not (shutil.which("mkfs.ext4") and Path("/dev/loop-control").exists()):
            self.skipTest("needs mkfs.ext4 and loop devices")
        image = self.folder / "image"
        run("mkfs.ext4", "-q", image, "200M")
        self.mount(number, "-o", "loop", image)

    def test_the_device_is_flushed_before_each_answer(self):
        self.mount_ext4(1)
        self.found(None)
        client = self.client(1)
        self.repeat(client, "SET", "a", "first")
        device = self.disk(1).stat().st_dev
        counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")

        def flushes():
            return int(counters.read_text(encoding="utf-8").split()[15])

        for i in range(50):
            before = flushes()
            client.command("SET", "a", i)
            self.assertGreater(flushes(), before, i)

    def test_the_node_of_a_master_goes_on_answering(self):
        self.mount_ext4(1)
        self.found(None, DISK_BYTES, DISK_BYTES)
        client = self.client(1)
        self.wait(lambda: any(x["master"] == "n1" for x in self.shards(1)[1:]), "a master on n1")
        thawer = self.freeze(1)
        for key in "abcd":
            with self.in_time("a write", 5 + ANSWERS_WITHIN), contextlib.suppress(RespError):
                client.command("SET", key, "first")
        self.wait(lambda: all(x["master"] in ("n2", "n3") for x in self.shards(2)[1:]), "failover")
        for key in "abcd":
            self.repeat(client, "SET", key, "second")
        with self.in_time("/health"):
            self.request(1, "/health")
        with self.in_time("a new shell"):
            self.assertIn("second", self.succeeds(self.shell(1, "get a")).stdout)
        self.wait_for_alert(2, "disk_hangs")
        thawer.communicate()
        self.wait(lambda: "disk_hangs" not in self.shell(2, "alerts").stdout, "the alert ends")

    def test_a_single_node_answers_with_an_error(self):
        self.mount_ext4(1)
        self.found(None)
        client = self.client(1)
        self.repeat(client, "SET", "a", "first")
        thawer = self.freeze(1)
        with self.in_time("a write", 5 + ANSWERS_WITHIN):
            with self.assertRaisesRegex(RespError, "^(UNKNOWN|CLUSTERDOWN|TRYAGAIN)"):
                client.command("SET", "a", "second")
        with self.in_time("PING and /health"):
            self.assertEqual(client.command("PING"), "PONG")
            self.request(1, "/health")
        thawer.communicate()
        self.assertEqual(self.repeat(client, "SET", "a", "third"), "OK")


if __name__ == "__main__":
    continue_with_own_mounts()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    main()
