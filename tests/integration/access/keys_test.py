"""Keys protect the links of a cluster: who has none, or a wrong one, is refused."""

import random
import shutil
import socket
import ssl
import sys
from pathlib import Path

from integration.lib import (Connection, LocalClusterTest, RespError, Workers, environment, main,
                             memory_bytes, run_program, self_signed, troupe, wait_until)
from integration.lib.seeds import SEED


STRANGERS = 10_000
draw = random.Random(SEED)


def hello_of_tls():
    """What a client sends first."""
    output = ssl.MemoryBIO()
    context = ssl.create_default_context()
    try:
        context.wrap_bio(ssl.MemoryBIO(), output, server_hostname="troupe").do_handshake()
    except ssl.SSLWantReadError:
        pass
    return output.read()


class Writer:
    """A client that writes until it is told to end; each write must succeed."""

    def __init__(self, address, key):
        self.address = address
        self.key = None
        self.next_key = key
        self.count = 0

    def run(self, stopping):
        with Connection(self.address) as client:
            while not stopping.is_set():
                if self.key != self.next_key:
                    next_key = self.next_key
                    client.command("AUTH", next_key)
                    self.key = next_key
                client.command("SET", f"{self.address}-{self.count % 100}", self.count)
                self.count += 1


class Keys(LocalClusterTest):
    def key(self, name, *arguments):
        """Makes a key, and returns the path of its file."""
        path = self.folder / name
        self.succeeds(troupe("key", "make", "--key-file", self.folder / "key", "--name", name,
                             "--out", path, *arguments))
        return path

    def shell(self, command, *arguments, **more):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}", "--json", "-c", command,
                      *arguments, timeout=60, env=environment(**more))

    def test_who_may_do_what(self):
        cluster, other = self.folder / "key", self.folder / "other"
        for path in cluster, other:
            self.succeeds(troupe("key", "init", "--out", path))
        self.fails(troupe("key", "init", "--out", cluster), 1, "exists")
        self.first_up(3, "--key-file", cluster)
        self.succeeds(self.shell("members", "--key-file", cluster))
        self.succeeds(self.shell("members", TROUPE_KEY=cluster.read_text(encoding="utf-8")))

        self.fails(self.shell("members"), 3, "wants a key")
        self.fails(self.shell("members", "--key-file", other), 3, "key")
        late = self.key("late", "--role", "operator", "--expires", "1 s")
        wait_until(lambda: self.shell("members", "--key-file", late).returncode == 3, "expiry")

        viewer = self.key("vera", "--role", "viewer")
        self.succeeds(self.shell("members", "--key-file", viewer))
        for command in "set a b", "get a", "leave --yes --force":
            self.fails(self.shell(command, "--key-file", viewer), 1, "unauthorized", "vera")
        app = self.key("shop", "--role", "app")
        self.succeeds(self.shell("set a b", "--key-file", app))
        self.fails(self.shell("shards", "--key-file", app), 1, "unauthorized", "shop")
        operator = self.key("olga", "--role", "operator")
        self.succeeds(self.shell("get a", "--key-file", operator))

        self.succeeds(self.shell("revoke olga", "--key-file", cluster))
        wait_until(lambda: self.shell("members", "--key-file", operator).returncode == 3, "end")
        self.succeeds(self.shell("members", "--key-file", app))
        self.down()
        self.succeeds(self.up("--key-file", cluster))
        self.fails(self.shell("members", "--key-file", operator), 3, "olga was revoked")
        for name in "z" * 65, "olga\t0":
            self.fails(self.shell(f"revoke '{name}'", "--key-file", cluster), 1, "name of a key")

        log = (self.directory / "n1" / "log").read_text(encoding="utf-8")
        self.assertIn("the key of late has expired", log)
        self.assertRegex(log, "msg=refused who=vera")
        cluster.chmod(0o644)
        self.fails(self.shell("members", "--key-file", cluster), 3, "chmod 600")

    def redis(self, *words, **options):
        return run_program("redis-cli", "-p", self.base + 101, "--no-auth-warning", *words,
                           timeout=60, **options).stdout.strip()

    def http(self, path, *options, scheme="http"):
        """The status of a response."""
        run = run_program("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", *options,
                          f"{scheme}://127.0.0.1:{self.base + 201}{path}", timeout=60)
        return run.stdout

    def test_redis_and_http_clients(self):
        self.succeeds(troupe("key", "init", "--out", self.folder / "key"))
        self.first_up(1, "--key-file", self.folder / "key")
        app = self.key("shop", "--role", "app").read_text(encoding="utf-8").strip()
        viewer = self.key("vera", "--role", "viewer").read_text(encoding="utf-8").strip()
        self.assertRegex(self.redis("get", "a"), "^NOAUTH")
        with Connection(f"127.0.0.1:{self.base + 101}") as stranger:
            self.assertRaisesRegex(RespError, "unauthenticated bulk",
                                   stranger.command, "AUTH", "\n" * 100_000)
        self.assertRegex(self.redis("-a", "secret", "get", "a"), "NOAUTH")
        self.assertEqual(self.redis("-a", app, "set", "a", "b"), "OK")
        self.assertEqual(self.redis("--user", "shop", "--pass", app, "get", "a"), "b")
        self.assertRegex(self.redis("--user", "vera", "--pass", app, "get", "a"), "NOAUTH")
        self.assertRegex(self.redis("-a", viewer, "get", "a"), "^NOPERM")
        self.assertIn("redis_version", self.redis("-a", viewer, "info"))
        self.assertEqual(self.http("/health"), "200")
        self.assertEqual(self.http("/metrics"), "401")
        self.assertEqual(self.http("/metrics", "-H", f"Authorization: Bearer {viewer}"), "200")
        self.assertEqual(self.http("/metrics", "-H", f"Authorization: Bearer {viewer}0"), "401")

    def test_clients_with_tls(self):
        key, pem = self.folder / "key", self.folder / "pem"
        self.succeeds(troupe("key", "init", "--out", key))
        self_signed(Path(f"{pem}.crt"), "localhost", "DNS:localhost,IP:127.0.0.1", pem, days=2)
        with open(pem, "a", encoding="ascii") as file:
            file.write(Path(f"{pem}.crt").read_text(encoding="ascii"))
        self.first_up(1, "--key-file", key,
                      env=environment(TROUPE_TLS_CERTIFICATES=str(pem)))
        tls = "--tls", "--cacert", f"{pem}.crt"
        self.assertNotEqual(self.redis("ping"), "PONG")
        cluster_key = key.read_text(encoding="ascii").splitlines()[-1]
        for size in 1, 5_000_000:
            self.assertEqual(self.redis(*tls, "-a", cluster_key, "-x", "set", "a",
                                        input="x" * size), "OK")
            self.assertEqual(self.redis(*tls, "-a", cluster_key, "get", "a"), "x" * size)
        self.assertEqual(self.http("/health"), "400")
        self.assertEqual(self.http("/health", "--cacert", f"{pem}.crt", scheme="https"), "200")

    def test_strangers_that_never_finish_their_handshake(self):
        key = self.new_cluster_key("key")
        self.first_up(1, "--key-file", key)
        self.succeeds(self.shell("set a b", "--key-file", key))
        [pid] = self.pids()
        before = memory_bytes(pid)
        hello = hello_of_tls()
        first_words = [b"", hello, hello[:len(hello) // 2], draw.randbytes(300),
                       b"GET / HTTP/1.1\r\n\r\n", b"\x16\x03\x01\xff\xff" + bytes(500)]
        connections = []
        for i in range(STRANGERS):
            connections.append(socket.create_connection(("127.0.0.1", self.base + 1), timeout=60))
            try:
                connections[-1].sendall(first_words[i % len(first_words)])
            except ConnectionError:
                pass  # The node has closed it already.
            if len(connections) == 500:
                self.succeeds(self.shell("get a", "--key-file", key))
                for old in connections[:250]:
                    old.close()
                del connections[:250]
        for connection in connections:
            connection.close()
        self.assertLess(memory_bytes(pid) - before, 100 << 20)
        self.assertEqual(self.pids(), [pid])

    def test_rotation_under_load(self):
        """The key of five nodes is replaced while clients write."""
        key, old = self.folder / "key", self.folder / "old"
        self.succeeds(troupe("key", "init", "--out", key))
        shutil.copy(key, old)
        self.first_up(5, "--key-file", key)
        pids = self.pids()

        def about_keys(command, *arguments):
            return troupe("key", command, "--key-file", key, *arguments)

        def new_key():
            return self.succeeds(
                about_keys("make", "--name", "shop", "--role", "app")).stdout.strip()

        where = "--connect", f"127.0.0.1:{self.base + 1}"
        writers = [Writer(f"127.0.0.1:{self.base + 101 + i}", new_key()) for i in range(5)]
        with Workers(*(x.run for x in writers)) as workers:
            wait_until(lambda: "shop" in about_keys("list", *where).stdout, "a user")
            self.fails(about_keys("rotate", *where), 1, "shop")
            self.succeeds(self.shell("members", "--key-file", old))
            key_of_writers = new_key()
            for writer in writers:
                writer.next_key = key_of_writers
            wait_until(lambda: all(x.key == key_of_writers for x in writers), "new keys")
            # An old copy of the file must not undo what the first run has done.
            self.fails(troupe("key", "rotate", "--key-file", old, *where), 1, "out of date")
            wait_until(lambda: about_keys("rotate", *where).returncode == 0, "the last step")
            self.fails(self.shell("members", "--key-file", old), 3, "refuses this key")
            counts = [writer.count for writer in writers]
            wait_until(lambda: all(x.count > y + 100 for x, y in zip(writers, counts)),
                       "writes with the new key")
        workers.results()
        self.assertEqual(self.pids(), pids)
        self.succeeds(self.shell("members", "--key-file", key))

    def test_a_node_that_others_can_reach_needs_a_key(self):
        self.fails(troupe("node", "--data-dir", self.folder / "data",
                          "--listen", f"0.0.0.0:{self.base}", "--link.advertise", "10.0.0.1:7400",
                          env=environment()), 2, "there is no key", "troupe key init")


if __name__ == "__main__":
    sys.exit(main())
