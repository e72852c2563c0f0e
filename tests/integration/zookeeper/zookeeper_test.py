"""Curator, Kazoo and raw clients use the ZooKeeper port of real nodes."""

import logging
import queue
import select
import socket
import ssl
import subprocess
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NoAuthError, UnimplementedError

from integration.lib import LONG, TIMEOUT, LocalClusterTest, environment, main, troupe, wait_until
from integration.zookeeper import client as zk
from integration.zookeeper.servers import CLASS_PATH, SHORT_RUN, RegistryNodes

KILLS = 5 if LONG else 2
logging.getLogger("kazoo").setLevel(logging.CRITICAL)


class ZooKeeperTest(LocalClusterTest):
    def start(self, count, *flags, name="nodes"):
        return self.enterContext(RegistryNodes(self.folder / name, count, *flags)).serve()

    def kazoo(self, nodes, **options):
        client = KazooClient(nodes.hosts, 30, command_retry={"max_tries": 100, "max_delay": 1},
                             connection_retry={"max_tries": -1, "max_delay": 1}, **options)
        client.start(TIMEOUT)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def session(self, nodes, **options):
        result = zk.Session(nodes.ports[0], **options)
        self.addCleanup(result.disconnect)
        return result

    def test_curator_survives_kills_a_drain_and_a_move(self):
        nodes = self.start(3)
        load = self.spawn("java", *SHORT_RUN, "-cp", CLASS_PATH,
                          Path(__file__).with_name("CuratorLoad.java"), nodes.hosts,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

        def progresses():
            load.stdin.write(b"\n")
            self.assertTrue(select.select([load.stdout], [], [], TIMEOUT)[0])
            self.assertEqual(load.stdout.readline(), b"ok\n")

        progresses()
        for end in [nodes.kill] * KILLS + [nodes.stop]:
            end(nodes.leader())
            progresses()
            nodes.serve()
        nodes.shell("slots move 2181 2")
        wait_until(lambda: "2181" in str(nodes.shell("slots")), "the move")
        progresses()
        self.assertEqual(len(nodes.shell("zookeeper ls /services/*")["znodes"]), 3)

    def test_kazoo_the_shell_and_alerts(self):
        nodes = self.start(1, "--zookeeper.container_interval", "100ms")
        client, other, lists = self.kazoo(nodes), self.kazoo(nodes), queue.Queue()
        self.assertEqual(client.server_version(), (3, 8, 0))
        client.ensure_path("/app/members")
        client.ChildrenWatch("/app/members", lists.put)
        other.create("/app/members/m", b"\xffhi", ephemeral=True, sequence=True)
        self.assertEqual([lists.get(timeout=TIMEOUT) for _ in range(2)], [[], ["m0000000000"]])
        shown, = nodes.shell("zookeeper get /app/*/*")["znodes"]
        self.assertEqual((shown["data"], shown["session"]), ("\\xffhi", hex(other.client_id[0])))
        self.assertIn((shown["session"], 1), [
            (x["id"], x["ephemerals"]) for x in nodes.shell("zookeeper sessions")["sessions"]])
        self.assertTrue(other.Lock("/lock").acquire())
        self.assertFalse(client.Lock("/lock").acquire(blocking=False))
        other.stop()
        self.assertEqual(lists.get(timeout=TIMEOUT), [])
        self.assertTrue(client.Lock("/lock").acquire(timeout=TIMEOUT))
        both = client.transaction()
        both.create("/never")
        both.check("/app", 7)
        self.assertIsInstance(both.commit()[1], BadVersionError)
        self.assertIsNone(client.exists("/never"))
        self.assertEqual(client.get("/zookeeper/config")[0], b"")
        self.assertRaises(UnimplementedError, client.get_acls, "/app")
        silent = self.session(nodes, timeout_ms=1)
        self.assertEqual([silent.create("/box", mode=4), silent.create("/box/x", mode=1)], [0, 0])
        wait_until(lambda: not client.exists("/box"), "the expiry")
        self.assertEqual(self.session(nodes, former=silent).timeout_ms, 0)
        wait_until(lambda: "getACL" in str(nodes.shell("alerts")), "the alert")
        self.assertEqual(nodes.shell("stats troupe_zookeeper_expired")[0]["value"], 1)
        self.assertIn("zk_server_state\tleader\n", client.command(b"mntr"))

    def test_clients_past_a_limit_do_not_disturb_others(self):
        nodes = self.start(1, "--zookeeper.tree_bytes_max", "3MiB")
        good, large, greedy, deaf = (self.session(nodes) for _ in range(4))
        self.assertEqual([good.create(f"/{x}", bytes(10**6)) for x in range(4)], [0, 0, 0, -125])
        large.socket.sendall(zk.jute(2**20))
        self.assertRaises(ConnectionError, large.reply)
        self.assertRaises(ConnectionError, self.session, nodes, zxid=2**62)
        greedy.send(*[(zk.GET, "/0", False)] * 2_000)
        long = "/" + "x" * 30_000
        self.assertEqual([good.create(long + x) for x in ("", "y", "z", "x" * 3000)], [0, 0, 0, -8])
        deaf.ask(zk.ADD_WATCH, "/", 1)
        for _ in range(40):
            good.ask(zk.MULTI, *[(zk.SET, False, -1, long, b"", -1)] * 30, -1, True, -1)
        wait_until(lambda: "connections\t3\n" in zk.word(nodes.ports[0], "mntr"), "its end")
        status = Path(f"/proc/{nodes.pids()[0]}/status").read_text(encoding="ascii")
        self.assertLess(int(status.split("VmRSS:")[1].split()[0]), 1_000_000)
        self.assertEqual({len(greedy.reply()[1].text()) for _ in range(30)}, {10**6})
        good.send(*[(zk.CHILDREN2, "/", False)] * 200)
        for _ in range(200):
            self.assertIn(long[1:].encode() + b"z", good.reply()[1].names())

    def test_keys_and_rights(self):
        key = ("--key-file", self.folder / "key")
        self.succeeds(troupe("key", "init", "--out", key[1]))
        nodes = self.start(1, *key)
        proof = "x:" + troupe("key", "make", *key, "--name", "shop", "--role", "app").stdout.strip()
        stranger = self.session(nodes)
        self.assertEqual([stranger.create("/x"), stranger.ask(zk.GET, "/", False)[0],
                          stranger.ask(zk.AUTH, 0, "digest", "shop:wrong")[0]], [-102, -102, -115])
        self.assertEqual(self.session(nodes, former=stranger).timeout_ms, 0)
        client = self.kazoo(nodes, auth_data=[("digest", proof)])
        for path in "/dubbo/shop.Cart/providers", "/services/bank", "/secret":
            client.ensure_path(path)
        self.assertRaises(NoAuthError, client.create, "/dubbo/shop.Cart/providers/a")
        shop = self.session(nodes)
        self.assertEqual(shop.ask(zk.AUTH, 0, "digest", proof)[0], 0)
        shop.ask(zk.ADD_WATCH, "/secret", 1)
        nodes.shell("rights set shop provide=shop.* read=zookeeper:/dubbo* write=zookeeper:*", *key)
        wait_until(lambda: shop.create("/dubbo/shop.Cart/providers/a") == 0, "the right")
        self.assertEqual(client.get_children("/dubbo/shop.Cart/providers"), ["a"])
        self.assertRaises(NoAuthError, client.create, "/services/bank/a")
        self.assertRaises(NoAuthError, client.get, "/secret")
        wait_until(lambda: "shop at /dubbo/shop.Cart" in nodes.log(1), "the line in the log")
        wait_until(lambda: all(f"has sent {x}" in str(nodes.shell("alerts", *key))
                               for x in ("no key", "a wrong key")), "the alerts")
        self.assertEqual((shop.create("/secret/x"), shop.events), (0, []))
        client.stop()
        nodes.shell("revoke shop", *key)
        with self.assertRaises(ConnectionError):
            wait_until(lambda: shop.ask(zk.PING)[0], "the end of the connection")

    def test_tls(self):
        key, port = ("--key-file", self.folder / "key"), self.base + 50
        self.succeeds(troupe("key", "init", "--out", key[1]))
        self.first_up(1, *key, env=environment(
            TROUPE_TLS_AUTOMATIC="true", TROUPE_ZOOKEEPER_TLS="true",
            TROUPE_ZOOKEEPER_LISTEN=f"127.0.0.1:{port}"))
        context = ssl.create_default_context(cadata=troupe("key", "ca", *key).stdout)
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), TIMEOUT),
                                 server_hostname="127.0.0.1") as peer:
            peer.sendall(b"ruok")
            self.assertEqual(peer.recv(4), b"imok")
        self.assertNotEqual(zk.word(port, "ruok"), "imok")

    def test_a_restore_brings_back_persistent_znodes(self):
        nodes, backup, values = self.start(1), self.folder / "backup", queue.Queue()
        client = self.kazoo(nodes)
        client.create("/rules", b"old")
        client.create("/rules/gone", ephemeral=True)
        self.succeeds(troupe("backup", "--connect", nodes.link(1), "--to", backup))
        client.delete("/rules/gone")
        client.set("/rules", b"new")
        first = client.create("/rules/b", ephemeral=True, sequence=True)
        client.DataWatch("/rules", lambda data, _: values.put(data))
        self.succeeds(troupe("restore", "--connect", nodes.link(1), "--from", backup, "--force"))
        self.assertEqual([values.get(timeout=TIMEOUT) for _ in range(2)], [b"new", b"old"])
        self.assertEqual(client.retry(client.get_children, "/rules"), [first[7:]])
        self.assertGreater(client.retry(client.create, "/rules/a", sequence=True)[8:], first[8:])
        self.first_up(1)  # Without the port.
        link = ("--connect", self.nodes()[0]["link"])
        self.fails(troupe("shell", *link, "-c", "zookeeper get /rules"), 1, "no znode")
        self.succeeds(troupe("restore", *link, "--from", backup))
        self.assertIn("\nold", troupe("shell", *link, "-c", "zookeeper get /rules").stdout)


if __name__ == "__main__":
    main()
