"""A node that starts serves with no rules but the current ones, or its last ones if it is alone."""

import collections
import contextlib
import http.client
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from integration.lib import (LONG, TIMEOUT, TROUPE, BareNodes, Connection, LocalClusterTest,
                             RespError, Workers, main, self_signed, troupe, wait_until)

RESTARTS = 100 if LONG else 6
SITE = '[[sites]]\nhosts = ["127.0.0.1"]\n'
ROUTE = '[[sites.routes]]\nprefix = "{}"\nstatus = 200\ntext = "hello"\n'
OPEN = SITE + ROUTE.format("/admin/")
CLOSED = OPEN + 'deny = ["all"]\n' + ROUTE.format("/")


class PortRules(LocalClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.keys = ["--key-file", self.folder / "key"]
        self.succeeds(troupe("key", "init", "--out", self.folder / "key"))
        self.write_file("open", OPEN)
        self.write_file("closed", CLOSED)
        made = troupe("key", "make", *self.keys, "--name", "bob", "--role", "app")
        self.bob = made.stdout.strip()
        self.cluster = self.enterContext(BareNodes(self.folder, 3))
        for node in self.cluster.numbers:
            self.start(node, "--storage.flush_after", "1s")
        self.shell("front set open")

    def start(self, node: int, *flags: str) -> None:
        self.cluster.start(
            TROUPE, node, *self.keys, "--front.routes", self.folder / "open",
            "--front.listen", f"127.0.0.1:{self.base + node}",
            "--front.tls_listen", f"127.0.0.1:{self.base + 10 + node}", *flags)

    def shell(self, command: str) -> None:
        words = "shell", "--connect", self.cluster.link(1), *self.keys, "-c", command
        wait_until(lambda: troupe(*words, cwd=self.folder).returncode == 0, command)

    def status(self, port: int, path: str, **fields: str) -> int | None:
        """None if there is no response."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, TIMEOUT)) as client:
            try:
                client.request("GET", path, headers=fields)
                return client.getresponse().status
            except ConnectionError:
                return None

    def admin(self, node: int) -> int | None:
        return self.status(self.base + node, "/admin/")

    def close_site(self) -> None:
        self.shell("front set closed")
        wait_until(lambda: {self.admin(x) for x in self.cluster.processes} == {403}, "the deny")

    def redis(self, node: int, *command: str) -> str:
        """Bob's reply, or an empty text without a connection."""
        try:
            with Connection(self.cluster.resp(node), TIMEOUT) as client:
                client.command("AUTH", self.bob)
                return str(client.command(*command))
        except ConnectionError:
            return ""
        except RespError as why:
            return str(why)

    def handshake(self, node: int) -> bool:
        """False without a connection."""
        context = ssl.create_default_context(cafile=self.folder / "a.crt")
        try:
            with socket.create_connection(("127.0.0.1", self.base + 10 + node), TIMEOUT) as plain:
                context.wrap_socket(plain, server_hostname="a.test").close()
        except ConnectionRefusedError:
            return False
        return True

    def test_restarts_under_load(self) -> None:
        self.close_site()
        seen = {x: collections.Counter[tuple[str, int]]() for x in self.cluster.numbers}

        def load(node: int, done: threading.Event) -> None:
            while not done.wait(0.005):
                for path in "/", "/admin/":
                    if status := self.status(self.base + node, path):
                        seen[node][path, status] += 1

        def restart(node: int, is_orderly: bool) -> None:
            (self.cluster.stop if is_orderly else self.cluster.kill)(node)
            self.start(node)
            before = seen[node]["/", 200]
            wait_until(lambda: seen[node]["/", 200] > before + 10, f"answers of n{node}")

        with Workers(*(partial(load, x) for x in seen)):
            for i in range(RESTARTS):
                restart(i % 3 + 1, i % 2 == 0)
        answers = seen[1] + seen[2] + seen[3]
        print(f"{RESTARTS} restarts: {dict(answers)}")
        self.assertEqual(set(answers), {("/", 200), ("/admin/", 403)})

    def test_a_node_waits_for_what_it_has_missed(self) -> None:
        wait_until(lambda: self.redis(3, "PING") == "PONG", "bob's login")
        self.cluster.kill(3)
        self.shell("revoke bob")
        self.close_site()
        self.start(3)

        def api() -> int | None:
            port = self.cluster.base + 203
            status = self.status(port, "/api", Authorization=f"Bearer {self.bob}")
            return None if status == 503 else status

        with ThreadPoolExecutor() as pool:
            probes = api, lambda: self.admin(3), lambda: self.redis(3, "PING")[:9]
            first = [pool.submit(wait_until, x, "the first answer") for x in probes]
        self.assertEqual([x.result() for x in first], [401, 403, "WRONGPASS"])

    def test_a_shell_waits_for_revocations(self) -> None:
        eve = self.folder / "eve"
        made = troupe("key", "make", *self.keys, "--name", "eve", "--role", "viewer")
        eve.write_text(made.stdout, "utf-8")
        eve.chmod(0o600)
        words = "shell", "--connect", self.cluster.link(3), "--key-file", eve, "-c", "members"
        wait_until(lambda: troupe(*words).returncode == 0, "eve's login")
        self.cluster.kill(3)
        self.shell("revoke eve")
        self.cluster.kill(1, 2)
        self.start(3)
        wait_until(lambda: self.status(self.cluster.base + 203, "/health"), "the start")
        # Alone, the node admits her too, but only when its wait is over.
        is_admitted = troupe(*words).returncode == 0
        is_waiting = self.status(self.cluster.base + 203, "/api") == 503
        self.assertFalse(is_admitted and is_waiting)

    def test_a_node_alone_does_not_deny_that_a_service_exists(self) -> None:
        def call() -> int:
            port = self.cluster.base + 203
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, TIMEOUT)) as to:
                to.request("POST", "/no.Such/Method", "{}", {
                    "Authorization": f"Bearer {self.bob}", "Content-Type": "application/json",
                    "Connect-Protocol-Version": "1", "Connect-Timeout-Ms": "2000"})
                return to.getresponse().status

        wait_until(lambda: self.redis(3, "PING") == "PONG" and call() == 501, "the refusal")
        self.cluster.kill(1, 2, 3)
        self.start(3)
        wait_until(lambda: self.redis(3, "PING") == "PONG", "the stored rules")
        self.assertEqual(call(), 503)

    def test_rights_that_the_catalog_has_lost_stay(self) -> None:
        self.cluster.kill(3)
        (self.cluster.data(3) / "rights").write_text("bob read=public:*\n", "utf-8")
        self.start(3)
        self.assertIn("NOPERM", wait_until(lambda: self.redis(3, "GET", "secret"), "a reply"))

    def test_a_node_alone_has_its_last_rules_or_serves_nobody(self) -> None:
        self.shell("rights set bob read=*")
        wait_until(lambda: self.redis(3, "GET", "secret") == "None", "bob's first read")
        time.sleep(3)  # The replicas flush the former rules, and then no later ones.
        self.cluster.kill(3)
        self.start(3)
        self_signed(self.folder / "a.crt", "a", "DNS:a.test", self.folder / "a.key",
                    kind=["ed25519"])
        self.shell("certificate add a.crt a.key")
        self.shell("rights set bob read=public:*")
        self.close_site()
        self.cluster.kill(1, 2, 3)
        self.start(3)
        wait_until(lambda: self.handshake(3), "the first handshake")
        self.assertEqual(self.admin(3), 403)
        self.assertIn("NOPERM", self.redis(3, "GET", "secret"))

        self.cluster.kill(3)
        (self.cluster.data(3) / "catalog-copy").write_text("damaged", "utf-8")
        self.start(3)
        self.assertIn("NOPERM", wait_until(lambda: self.redis(3, "GET", "secret"), "a reply"))
        self.assertIsNone(self.admin(3))
        self.start(1)
        self.assertEqual(wait_until(lambda: self.admin(3), "a response"), 403)


if __name__ == "__main__":
    main()
