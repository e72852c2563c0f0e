"""The Redis URL that `up` prints leads to one plain Redis of its own cluster.

EARLIER_TROUPE names the program of release 0.3, and adds the upgrade from it."""

import json
import os
import pty
import re
import socket
import subprocess

from integration.lib import (TROUPE, LocalClusterTest, environment, main, run_program, troupe,
                             wait_until)

EARLIER = os.environ.get("EARLIER_TROUPE")
PHP_TRANSACTION = """
$redis = new Redis();
$redis->connect('127.0.0.1', (int) $argv[1]);
try {
    $redis->multi()->set('foo', 1)->set('bar', 2)->exec();
} catch (RedisException $why) {
    echo $why->getMessage();
}"""


def output_of(*command: object) -> str:
    return run_program(*command, check=True).stdout.strip()


def redis(url: str, *words: object) -> str:
    return output_of("redis-cli", "-u", url, *words)


def urls_in(run: subprocess.CompletedProcess) -> list[str]:
    return re.findall(r"rediss?://\S+", run.stdout + run.stderr)


class RedisUrl(LocalClusterTest):
    def url_at(self, offset: int) -> str:
        return f"redis://127.0.0.1:{self.base + offset}"

    def shell(self, command: str, *flags: object) -> subprocess.CompletedProcess:
        return troupe("shell", "--connect", self.nodes()[0]["link"], "--json", *flags,
                      "-c", command)

    def test_two_clusters_side_by_side_have_their_own(self) -> None:
        [url] = urls_in(self.first_up(3))
        self.assertEqual(redis(url, "msetnx", "foo", 1, "bar", 2), "1")
        self.assertEqual(redis(self.url_at(158), "get", "bar"), "2")
        self.assertEqual(redis(f"{url}/1", "msetnx", "foo", 3, "bar", 4), "1")
        self.assertEqual(redis(url, "script", "flush"), "OK")
        self.assertEqual(json.loads(self.shell("redis url").stdout), url)
        for action in "keys", "limit --database 1":
            run = troupe("shell", "--connect", self.nodes()[0]["link"], "-c", f"redis {action}")
            self.assertIn(f"for {url}, add --set standalone", run.stdout + run.stderr)
        other = self.folder / "other"
        self.addCleanup(troupe, "down", "--dir", other)
        [other_url] = urls_in(self.succeeds(
            troupe("up", "--dir", other, "--nodes", 1, "--base-port", self.base + 50)))
        self.assertEqual(redis(other_url, "dbsize"), "0")

    def test_the_shell_reaches_its_keys(self) -> None:
        [url] = urls_in(self.first_up(1))
        self.succeeds(self.shell("set colour blue --set standalone --database 2"))
        redis(url, "set", "colour", "red")
        self.assertEqual(json.loads(self.shell("get colour --set standalone").stdout), "red")
        self.assertIsNone(json.loads(self.shell("get colour").stdout))
        self.succeeds(self.shell("del colour --set standalone"))
        self.assertEqual((redis(url, "dbsize"), redis(f"{url}/2", "get", "colour")), ("0", "blue"))
        self.fails(self.shell("get colour --set absent"), 1, "no such set")

    def test_a_terminal_shows_it_first(self) -> None:
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        self.assertRegex(self.first_up(1).stdout, r"\An1  pid .*\nRedis URL: .*\n1 node is .*\n\Z")
        troupe("up", "--dir", self.directory, stdout=terminal, check=True, stderr=None)
        self.assertRegex(os.read(screen, 4096).decode(),
                         f"(?s)^Redis URL: {self.url_at(156)}.*--connect {self.nodes()[0]['link']}")

    def test_a_taken_port_is_reported_and_never_recommended(self) -> None:
        with socket.create_server(("127.0.0.1", self.base + 156)):
            run = self.first_up(1)
            self.assertEqual(urls_in(run), [])
            self.assertRegex(run.stderr, f"n1 has no standalone Redis port: .*{self.base + 156}")
            self.assertNotEqual(self.shell("redis url").returncode, 0)
            self.assertIn("select another database", redis(self.url_at(101), "rename", "a", "b"))
            self.assertEqual(urls_in(self.succeeds(self.up("--nodes", 2))), [self.url_at(157)])

    def test_a_client_at_the_spread_database_learns_the_port(self) -> None:
        self.first_up(1)
        spread, remedy = self.url_at(101), f"connect to port {self.base + 156},"
        self.assertIn(remedy, output_of("php", "-r", PHP_TRANSACTION, self.base + 101))
        for words in (("rename", "a", "b"), ("watch", "a", "b"), ("eval", "return 1", 2, "a", "b"),
                      ("eval", "return redis.call('get', 'b')", 1, "a"),
                      ("eval_ro", "return 1", 2, "a", "b")):
            self.assertIn(remedy, redis(spread, *words), words)
        self.assertEqual(redis(spread, "dbsize"), "0")
        self.succeeds(self.down())
        [line] = re.findall(".*CROSSSLOT.*", (self.directory / "n1" / "log").read_text("utf-8"))
        self.assertRegex(line, r"peer=127\.0\.0\.1:\d+ .*command=set")

    def test_it_needs_a_key_and_serves_the_set_of_a_bound_one(self) -> None:
        cluster_key = self.new_cluster_key("cluster.key")
        with_key = ("--key-file", cluster_key)
        [url] = urls_in(self.first_up(1, *with_key))
        self.assertIn("NOAUTH", redis(url, "get", "a"))
        self.succeeds(self.shell("redis bind shop shop", *with_key))
        keys = {}
        for name in "shop", "blog":
            self.succeeds(troupe("key", "make", *with_key, "--name", name, "--role", "app",
                                 "--out", self.folder / name))
            keys[name] = (self.folder / name).read_text("utf-8").strip()
            self.assertEqual(redis(url, "-a", keys[name], "setnx", "a", name), "1")
        self.assertEqual(redis(self.url_at(101), "-a", keys["shop"], "get", "a"), "shop")
        for name, own, other in ("shop", "shop", "standalone"), ("blog", "standalone", "shop"):
            as_app = ("--key-file", self.folder / name)
            self.assertEqual(json.loads(self.shell(f"get a --set {own}", *as_app).stdout), name)
            self.fails(self.shell(f"get a --set {other}", *as_app), 1, "not bound to that set")
        self.fails(self.shell("get a", "--key-file", self.folder / "shop"), 1, "not bound")

    def test_no_database_looks_empty_after_a_restart(self) -> None:
        self.first_up(1)
        self.await_format(4)
        # The first count of so many keys takes longer than the command waits for it.
        fill = "for i = 1, 2000 do redis.call('set', KEYS[1] .. i, 1) end return 1"
        for tag in range(200):
            self.assertEqual(redis(self.url_at(101), "eval", fill, 1, f"{{{tag}}}"), "1")
        redis(self.url_at(101) + "/3", "set", "a", 1)
        self.succeeds(self.down())
        self.succeeds(self.up())

        def is_counted() -> bool:
            shown = json.loads(self.succeeds(self.shell("redis databases")).stdout)
            counts = [x["keys"] for x in shown["databases"]]
            self.assertIn(counts, ([None, 1], [400_000, 1]))
            return None not in counts

        wait_until(is_counted, "the count of database 0")

    if EARLIER:
        def test_the_directory_of_an_earlier_release_keeps_its_data_and_output(self) -> None:
            own_port = environment(TROUPE_RESP_DATABASE_PORTS=f"shop=127.0.0.1:{self.base + 20}")
            before = run_program(EARLIER, "up", "--dir", self.directory, "--nodes", "1",
                                 "--base-port", self.base, check=True, env=own_port)
            self.await_format(4)
            places = [self.url_at(20), *(f"{self.url_at(101)}/{i}" for i in (0, 1, 15))]
            for place in places:
                self.assertEqual(redis(place, "set", "a", place), "OK")

            def state(run: subprocess.CompletedProcess) -> list[object]:
                return [re.sub(r"pid \d+|Redis URL: .*\n", "", run.stdout),
                        [{**x, "pid": 0} for x in self.nodes()],
                        (self.directory / "n1" / "troupe.toml").read_text("utf-8"),
                        [redis(x, "get", "a") for x in places]]

            expected = state(before)

            def restart(program: str) -> list[str]:
                self.succeeds(self.down())
                run = self.succeeds(self.up("--program", program, env=own_port))
                self.assertEqual(state(run), expected)
                return urls_in(run)

            self.assertEqual(restart(EARLIER), [])
            [url] = restart(TROUPE)
            self.assertEqual(redis(f"{url}/1", "dbsize"), "0")
            self.assertEqual(redis(url, "flushall"), "OK")
            self.succeeds(self.down())
            with socket.create_server(("127.0.0.1", self.base + 156)):
                self.assertEqual(restart(TROUPE), [])
            self.assertEqual(restart(EARLIER), [])


if __name__ == "__main__":
    main()
