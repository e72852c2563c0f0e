"""Common uses of Redis work with unchanged libraries, and so do the tools of Redis.

ALL_LIBRARIES=1 adds Celery, RQ and Sidekiq, which `tools/setup.sh test redis-clients` installs.
AGAINST=redis runs the same against redis-server, which tells a fault of a test from one of troupe.

Each use gets the URL that `up` prints. Those on single keys also get the spread database."""

import operator
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import redis

from integration.lib import (TIMEOUT, LocalClusterTest, Process, main, node_environment,
                             run_program, wait_until)

HERE = Path(__file__).parent / "redis_libraries"
AGAINST_REDIS = os.environ.get("AGAINST") == "redis"
NODE_USES_OF_SINGLE_KEYS = ("ioredis", "node-redis", "redlock", "rate-limiter-flexible",
                            "connect-redis", "socket.io")
NODE_USES = (*NODE_USES_OF_SINGLE_KEYS, "cache-manager", "bullmq", "bull")
PHP = "session_id($argv[1]); session_start(); $_SESSION['n'] = ($_SESSION['n'] ?? 0) + 1;" \
      "echo $_SESSION['n'];"


class RedisLibraries(LocalClusterTest):
    def setUp(self):
        super().setUp()
        if AGAINST_REDIS:
            self.start("redis-server", "--bind", "127.0.0.1", "--port", self.base, "--save", "")
            self.addresses = [f"127.0.0.1:{self.base}"] * 2
            wait_until(lambda: self.cli("ping").stdout == "PONG\n", "redis-server")
        else:
            printed = re.search(r"redis://(\S+)", self.first_up(3).stdout)[1]
            self.addresses = [printed, f"127.0.0.1:{self.base + 157}"]

    def test_uses(self):
        """One cluster serves all, because its start takes longer than most uses."""
        on_single_keys = [self.redis_py, self.redis_py_pipeline, self.redis_py_lock,
                          self.django_sessions, self.php_sessions, self.php_sessions_with_locks,
                          self.command_line, self.benchmark]
        uses = [self.redis_py_default_pipeline, self.django_cache]
        if os.environ.get("ALL_LIBRARIES") == "1":
            uses += [self.celery, self.rq, self.sidekiq]
        for use in [*uses, *on_single_keys]:
            with self.subTest(use.__name__):
                use()
        with_packages = node_environment("redis/redis_libraries")
        for use in NODE_USES if with_packages else ():
            with self.subTest(use):
                self.is_done("node", HERE / "uses.js", use, *self.urls(), env=with_packages)
        if AGAINST_REDIS:
            return
        self.addresses = [node["resp"] for node in self.nodes()][:2]
        for use in [*on_single_keys, self.cluster_tool]:
            with self.subTest(use.__name__, database="spread"):
                use()
        for use in NODE_USES_OF_SINGLE_KEYS if with_packages else ():
            with self.subTest(use, database="spread"):
                self.is_done("node", HERE / "uses.js", use, *self.urls(), env=with_packages)

    # -- helpers

    def urls(self, database=0):
        """Of two nodes."""
        path = f"/{database}" if database else ""
        return [f"redis://{address}{path}" for address in self.addresses]

    def clients(self, database=0):
        made = [redis.from_url(url, socket_timeout=TIMEOUT) for url in self.urls(database)]
        for client in made:
            self.addCleanup(client.connection_pool.disconnect)
        return made

    def is_done(self, *command, **options):
        self.assertEqual(self.succeeds(run_program(*command, **options)).stdout, "done\n")

    def start(self, *command, **options):
        """Returns a function that shows the output so far."""
        output = tempfile.TemporaryFile()
        self.addCleanup(output.close)
        self.spawn(*command, stdout=output, stderr=output, cwd=self.folder, with_children=True,
                   **options)
        return lambda: os.pread(output.fileno(), 1 << 20, 0).decode(errors="replace")

    def cli(self, *words):
        host, port = self.addresses[0].split(":")
        return run_program("redis-cli", "-h", host, "-p", port, *words)

    # -- Python

    def redis_py(self):
        one, other = self.clients()
        self.assertTrue(one.set("greeting", b"\0\xff", ex=600))
        self.assertEqual(other.get("greeting"), b"\0\xff")

    def redis_py_pipeline(self):
        one, other = self.clients()
        one.set("stock", 10)
        self.assertEqual(one.pipeline().decr("stock").expire("stock", 600).execute(), [9, True])
        with one.pipeline() as watching:
            watching.watch("stock")
            other.decr("stock")
            watching.multi()
            self.assertRaises(redis.WatchError, watching.set("stock", 0).execute)
        self.assertEqual(other.get("stock"), b"8")

    def redis_py_default_pipeline(self):
        one, other = self.clients()
        self.assertEqual(one.pipeline().set("foo", 1).set("bar", 2).execute(), [True, True])
        self.assertEqual(other.mget("foo", "bar"), [b"1", b"2"])

    def redis_py_lock(self):
        one, other = (client.lock("lock", timeout=600) for client in self.clients())
        with one:
            self.assertFalse(other.acquire(blocking=False))
            self.assertTrue(one.extend(60))
            self.assertTrue(one.reacquire())
        self.assertTrue(other.acquire(blocking=False))
        other.release()
        self.assertFalse(one.locked())

    def django_cache(self):
        self.is_done(sys.executable, "-B", HERE / "django_uses.py", "cache", *self.urls())

    def django_sessions(self):
        self.is_done(sys.executable, "-B", HERE / "django_uses.py", "sessions", *self.urls())

    def celery(self):
        worker_url, url = self.urls()
        common = {**os.environ, "PYTHONPATH": str(HERE), "PYTHONDONTWRITEBYTECODE": "1"}
        shown = self.start(sys.executable, "-m", "celery", "-A", "celery_tasks", "worker", "-c", 2,
                           env={**common, "REDIS_URL": worker_url})
        self.is_done(sys.executable, "-c", """if True:
            from celery import chord
            from celery_tasks import add, app, total
            assert add.delay(1, 2).get(90) == 3
            assert add.apply_async((3, 4), countdown=0.3).get(90) == 7
            assert chord(add.s(n, n) for n in range(5))(total.s()).get(90) == 20
            assert app.control.ping(timeout=60, limit=1)
            print("done")""", env={**common, "REDIS_URL": url})
        self.assertNotIn("Traceback", shown())

    def rq(self):
        import rq
        queue = rq.Queue(connection=self.clients()[0])
        shown = self.start(sys.executable, "-c", "import rq.cli; rq.cli.main()", "worker",
                           "--url", self.urls()[1])
        first = queue.enqueue(operator.add, 1, 2)
        second = queue.enqueue(operator.mul, 3, 4, depends_on=first)
        broken = queue.enqueue(operator.truediv, 1, 0)
        wait_until(lambda: second.is_finished and broken.is_failed, "the jobs of RQ")
        self.assertEqual((first.return_value(), second.return_value()), (3, 12), shown())
        self.assertEqual(queue.failed_job_registry.get_job_ids(), [broken.id])

    # -- Ruby and PHP

    def sidekiq(self):
        worker_url, url = self.urls()
        jobs = HERE / "sidekiq_jobs.rb"
        shown = self.start("sidekiq", "-r", jobs, "-c", 2, "-q", "urgent", "-q", "default",
                           env={**os.environ, "REDIS_URL": worker_url})
        self.is_done("ruby", jobs, env={**os.environ, "REDIS_URL": url})
        client = self.clients()[0]
        wait_until(lambda: client.hlen("sums") == 3 and client.scard("processes") == 1,
                   "the jobs of Sidekiq")
        self.assertEqual(client.hgetall("sums"), {b"now": b"3", b"later": b"7", b"bulk": b"11"})
        self.assertNotRegex(shown(), "ERROR|WARN")

    def php(self, address, session, *settings):
        return Process("php", "-d", "session.save_handler=redis",
                       "-d", f"session.save_path=tcp://{address}",
                       *(word for setting in settings for word in ("-d", setting)), "-r", PHP,
                       session, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def php_sessions(self):
        counts = [self.php(address, "plain").communicate(timeout=TIMEOUT)[0]
                  for address in self.addresses]
        self.assertEqual(counts, ["1", "2"])

    def php_sessions_with_locks(self):
        requests = [self.php(address, "locked", "redis.session.locking_enabled=1",
                             "redis.session.lock_retries=10000", "redis.session.lock_expire=600")
                    for address in self.addresses * 3]
        counts = sorted(request.communicate(timeout=TIMEOUT)[0] for request in requests)
        self.assertEqual(counts, list("123456"))
        self.assertEqual(self.clients()[0].keys("*_LOCK"), [])

    # -- the tools of Redis

    def command_line(self):
        for database in (0, 5):
            client = self.clients(database)[0]
            names = [f"tool:{i}" for i in range(200)]
            client.mset(dict.fromkeys(names, "v"))
            client.rpush("longest", *range(500))
            listed = self.succeeds(self.cli("-n", database, "--scan", "--pattern", "tool:*"))
            self.assertEqual(set(listed.stdout.split()), set(names))
            self.assertRegex(self.succeeds(self.cli("-n", database, "--bigkeys")).stdout,
                             r"""Biggest +list found '"longest"' has 500 items""")

    def cluster_tool(self):
        shown = self.succeeds(self.cli("--cluster", "info", self.addresses[0])).stdout
        self.assertRegex(shown, r"\[OK\] \d+ keys in \d masters")

    def benchmark(self):
        host, port = self.addresses[0].split(":")
        ran = self.succeeds(run_program("redis-benchmark", "-h", host, "-p", port, "-n", 700, "-q"))
        self.assertNotRegex(ran.stdout + ran.stderr, "rror|WARNING")
        self.assertEqual(ran.stdout.count("requests per second"), 20, ran.stdout)


if __name__ == "__main__":
    main()
