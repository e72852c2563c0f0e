"""Numbered databases and sets of them: on all nodes, after failures, moves and restores."""

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import TIMEOUT, Connection, RespError, environment, main, troupe, wait_until

MANY = range(400)
VALUES = [
    ("MSET", "a", 1, "b", 2),
    ("SET", "expires", 1, "EX", 1000),
    ("HSET", "hash", *(f"field{i // 2}" for i in MANY)),
    ("RPUSH", "list", *(f"element{i}" for i in MANY)),
    ("SADD", "set", *(f"member{i}" for i in MANY)),
    ("ZADD", "zset", *(x for i in MANY for x in (i, f"member{i}"))),
    *(("XADD", "stream", f"{i + 1}-0", "field", "v" * 50) for i in range(50)),
]
READS = [("MGET", "a", "b"), ("HGET", "hash", "field150"), ("LRANGE", "list", 0, -1),
         ("SCARD", "set"), ("SISMEMBER", "set", "member300"), ("ZRANGE", "zset", 0, -1),
         ("XRANGE", "stream", "-", "+"), ("DBSIZE",)]
KEYS = ["a", "b", "expires", "hash", "list", "set", "stream", "zset"]


def in_database(node, number, commands):
    return send_all(node["resp"], [("SELECT", number), *commands])[1:]


def scan(clients, *options):
    """Sends each call to the next of the clients."""
    keys, cursor, calls = [], 0, 0
    while True:
        cursor, some = clients[calls % len(clients)].command("SCAN", cursor, *options)
        keys += some
        calls += 1
        if cursor == "0":
            return sorted(keys)


class Databases(BackedUpTest):
    def connect(self, address, *first):
        client = self.enterContext(Connection(address, TIMEOUT))
        if first:
            client.command(*first)
        return client

    def test_all_nodes_serve_list_and_flush_databases(self):
        self.first_up(3)
        self.await_format(4)
        nodes = self.nodes()
        for number in range(1, 16):
            in_database(nodes[number % 3], number, [("MSET", "a", number, "b", number)])
        for number in range(1, 16):
            self.assertEqual(in_database(nodes[0], number, [("MGET", "a", "b")]),
                             [[str(number)] * 2])
        keys = sorted([f"k{i}" for i in range(1500)] + [f"{{tag}}{i}" for i in range(300)])
        for number in 0, 1:
            in_database(nodes[0], number, [("DEL", "a", "b")] + [("SET", x, 1) for x in keys])
            clients = [self.connect(x["resp"], "SELECT", number) for x in nodes]
            self.assertEqual(scan(clients, "COUNT", 50), keys)
            self.assertEqual(len(scan(clients, "MATCH", "k1?", "TYPE", "string", "COUNT", 500)), 10)
            self.assertEqual(sorted(clients[1].command("KEYS", "*")), keys)
            self.assertIn(clients[2].command("RANDOMKEY"), keys)
            self.assertEqual(
                in_database(nodes[1], number, [("SET", "new", 1), ("DBSIZE",), ("FLUSHDB",),
                                               ("SET", "after", 1), ("KEYS", "*")]),
                ["OK", len(keys) + 1, "OK", "OK", ["after"]])
        self.assertEqual(
            in_database(nodes[2], 2, [("MULTI",), ("DBSIZE",), ("FLUSHDB",), ("SET", "c", 1),
                                      ("KEYS", "*"), ("EXEC",)])[-1], [2, "OK", "OK", ["c"]])

        in_database(nodes[0], 3, [("SET", "soon", 1, "PX", 50)])
        wait_until(lambda: in_database(nodes[0], 3, [("DBSIZE",)]) == [2], "the expiry")
        self.connect(nodes[0]["resp"], "FLUSHALL")
        for number in range(16):
            self.assertEqual(in_database(nodes[1], number, [("DBSIZE",)]), [0])

    def test_a_new_master_goes_on_with_evictions(self):
        self.first_up(3)
        self.await_format(4)
        first = self.nodes()[0]
        in_database(first, 1, [("MSET", *(x for i in range(100) for x in (f"k{j}:{i}", 1)))
                               for j in range(200)])
        slot = self.ask(first, "redis limit --database 1")["slot"]
        shard = next(x["shard"] for x in self.ask(first, "slots")
                     if x["first"] <= slot <= x["last"])
        name = next(x["master"] for x in self.ask(first, "shards") if x["shard"] == shard)
        master = next(x for x in self.nodes() if x["name"] == name)
        other = next(x for x in self.nodes() if x["name"] != name)
        self.assertEqual(
            in_database(other, 1, [("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"),
                                   ("CONFIG", "SET", "maxmemory", 5000)]), ["OK", "OK"])
        self.end(master["pid"])

        def is_within_budget():
            try:
                return 0 < in_database(other, 1, [("DBSIZE",)])[0] <= 5000 // 40
            except RespError:
                return False
        wait_until(is_within_budget, "the end of the evictions")
        with self.assertRaisesRegex(RespError, "database 0 of the common set is spread"):
            in_database(other, 0, [("CONFIG", "SET", "maxmemory", 5000)])

    def test_a_key_and_a_port_have_a_set_of_their_own(self):
        cluster_key = self.new_cluster_key("key")
        bound_port = f"127.0.0.1:{self.base + 190}"
        settings = environment(TROUPE_RESP_DATABASE_PORTS=f"mall={bound_port}")
        self.first_up(1, "--key-file", cluster_key, env=settings)
        self.await_format(4, "--key-file", cluster_key)
        node = self.nodes()[0]
        keys = {name: self.succeeds(troupe("key", "make", "--key-file", cluster_key, "--name", name,
                                           "--role", "app")).stdout.strip()
                for name in ("shop-app", "other")}

        def shell(command):
            return troupe("shell", "--connect", node["link"], "--key-file", cluster_key,
                          "-c", command)

        def clients():
            return [self.connect(node["resp"], "AUTH", keys["shop-app"]),
                    self.connect(node["resp"], "AUTH", keys["other"]),
                    self.connect(bound_port, "AUTH", keys["other"])]

        self.succeeds(shell("redis bind shop-app shop"))
        self.fails(shell("redis bind other 'a b'"), 1, "letters")
        for i, client in enumerate(clients()):
            client.command("MSET", "a", i, "b", i)
        self.assertRegex(self.succeeds(shell("redis sets")).stdout, r"shop +shop-app\s+mall")
        self.succeeds(self.down())
        self.succeeds(self.up("--key-file", cluster_key, env=settings))
        shop, common, mall = clients()
        self.assertEqual([x.command("GET", "a") for x in (shop, common, mall)], ["0", "1", "2"])
        shop.command("FLUSHALL")
        self.assertEqual([x.command("DBSIZE") for x in (shop, common, mall)], [0, 2, 2])

    def test_a_move_and_a_restore_carry_databases(self):
        self.first_up(1, "--shards", 2, env=environment(TROUPE_OUTBOX_DEADLINE="1s"))
        self.await_format(4)
        node = self.nodes()[0]
        for number in 0, 1:
            in_database(node, number, VALUES)
        slot = self.ask(node, "redis limit --database 1 max_bytes=10mb ack=async")["slot"]
        expected = in_database(node, 1, READS)

        def check(where):
            for number in 0, 1:
                self.assertEqual(in_database(where, number, READS), expected)
                self.assertEqual(sorted(in_database(where, number, [("KEYS", "*")])[0]), KEYS)
            self.assertEqual(self.ask(where, "redis limit --database 1")["max_bytes"], 10 << 20)

        def owner():
            return next(x["shard"] for x in self.ask(node, "slots")
                        if x["first"] <= slot <= x["last"])

        target = 3 - owner()
        self.ask(node, f"slots move {slot} {target}")
        wait_until(lambda: self.ask(node, "slots moves")["moves"] == [] and owner() == target,
                   "the move")
        check(node)

        client = self.connect(node["resp"])
        flushed = client.command("SCRIPT", "LOAD", "return 1")
        client.command("SCRIPT", "FLUSH")
        digest = client.command("SCRIPT", "LOAD", "return redis.call('get', KEYS[1])")

        def check_scripts(where):
            self.assertEqual(in_database(where, 1, [
                ("EVALSHA", digest, 1, "b"), ("SCRIPT", "EXISTS", flushed)]), ["2", [0]])

        backup = self.back_up(node)
        other = self.another_cluster("restored", 1, "--shards", 3)[0]
        self.succeeds(self.restore(other, backup))
        check(other)
        check_scripts(other)
        self.assertEqual(in_database(other, 1, [("DEL", *KEYS), ("DBSIZE",)]), [len(KEYS), 0])

        in_database(node, 1, [("FLUSHDB",), ("RPUSH", "later", *MANY)])
        in_database(node, 2, [("SET", "stays", 1)])
        client.command("SCRIPT", "FLUSH")
        self.succeeds(self.restore(node, backup, "--force"))
        check(node)
        check_scripts(node)
        self.assertEqual(in_database(node, 2, [("KEYS", "*")]), [["stays"]])

    def test_a_cluster_below_level_4_refuses_them(self):
        self.first_up(1)
        self.await_format(4)
        in_database(self.nodes()[0], 1, [("SET", "a", 1)])
        backup = self.back_up(self.nodes()[0])
        self.succeeds(self.down())
        self.directory = self.folder / "old"
        self.addCleanup(troupe, "down", "--dir", self.directory)
        self.first_up(1, env=environment(TROUPE_STORAGE_FORMAT_AT_FOUNDING="false"))
        old = self.nodes()[0]
        self.fails(self.restore(old, backup), 1, "format level 4", "nothing was written")
        for number, command in (1, ("SET", "a", 1)), (0, ("RPUSH", "a", 1)):
            with self.assertRaisesRegex(RespError, "TRYAGAIN .* format level 4"):
                in_database(old, number, [command])
        self.assertEqual(in_database(old, 0, [("SET", "a", 1), ("FLUSHALL",), ("DBSIZE",)]),
                         ["OK", "OK", 0])


if __name__ == "__main__":
    main()
