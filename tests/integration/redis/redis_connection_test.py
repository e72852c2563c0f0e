"""Real clients at the RESP port: transactions, order, RESP3, databases, and the cluster's map."""

import json
import logging
import os
import signal
import sys

import redis

from integration.lib import (ROOT, TIMEOUT, Connection, LocalClusterTest, environment, main,
                             node_environment, run_program, slot_of, wait_until)

RESP3_CLIENT = ROOT / "tests/integration/sessions/session_clients/resp3_client.js"
logging.getLogger("redis.cluster").disabled = True  # It prints each redirection.


def port_of(address):
    return int(address.rsplit(":", 1)[1])


class RedisConnection(LocalClusterTest):
    def client(self, node=0, **options):
        result = redis.Redis("127.0.0.1", port_of(self.nodes()[node]["resp"]),
                             decode_responses=True, socket_timeout=TIMEOUT, **options)
        self.addCleanup(result.connection_pool.disconnect)
        return result

    def connection(self, node=0):
        return self.enterContext(Connection(self.nodes()[node]["resp"], TIMEOUT))

    def shard_of(self, key):
        shards = json.loads(self.succeeds(self.shell("shards")).stdout)
        return next(x for x in shards
                    if any(each["first"] <= slot_of(key) <= each["last"] for each in x["slots"]))

    def give(self, key, name):
        """Makes that node the master of the key."""
        def is_done():
            shard = self.shard_of(key)
            if shard["master"] != name:
                print(self.shell(f"shard transfer {shard['shard']} {name}").stderr, end="")
            return shard["master"] == name
        wait_until(is_done, f"{name} as the master of {key}")

    def test_clients(self):
        self.first_up(3)
        for check in (self.check_transactions, self.check_databases, self.check_node_redis,
                      self.check_waiting_clients, self.check_cluster_clients):
            with self.subTest(check.__name__):
                check()

    def check_transactions(self):
        client, other = self.client(), self.client(1)
        client.set("stock", 10)
        plain = self.connection()
        said = [plain.command(*x.split()) for x in ("MULTI", "DECRBY stock 3", "DISCARD")]
        self.assertEqual(said, ["OK", "QUEUED", "OK"])
        self.assertEqual(client.pipeline().decr("stock").expire("stock", 600).execute(), [9, True])
        with self.assertRaisesRegex(redis.ResponseError, "same slot"):
            client.pipeline().decr("stock").delete("lock").execute()
        with client.pipeline() as watching, self.assertRaises(redis.WatchError):
            watching.watch("stock")
            self.assertEqual(other.decr("stock"), 8)
            watching.multi()
            watching.set("stock", 0).execute()
        script = client.script_load("return redis.call('get', KEYS[1])")
        replies = client.pipeline().ping().evalsha(script, 1, "stock").publish("c", 1).execute()
        self.assertEqual(replies, [True, "8", 0])

    def check_databases(self):
        for number in (0, 1, 2):
            self.assertTrue(self.client(db=number).mset({"a": number, "b": "x", "c": "y"}))
        for number in (0, 1, 2):
            client = self.client(1, db=number)
            self.assertEqual(client.mget("a", "nothing", "b"), [str(number), None, "x"])
            self.assertEqual(client.delete("b", "c", "nothing"), 2)
            self.assertEqual(client.info()["redis_mode"], "standalone" if number else "cluster")
        many = {f"many:{i}": str(i) for i in range(3000)}
        self.assertTrue(self.client().mset(many))
        self.assertEqual(self.client(2).mget(list(many)), list(many.values()))

    def check_node_redis(self):
        if with_packages := node_environment("sessions/session_clients"):
            self.succeeds(
                run_program("node", RESP3_CLIENT, self.nodes()[0]["resp"], env=with_packages))

    def check_waiting_clients(self):
        client = self.client(db=3)

        def blocked():
            return [x for x in client.client_list() if x["flags"] == "b"]
        gone = self.connection()
        gone.socket.sendall(b"SELECT 3\r\nBLPOP jobs 0\r\nBLPOP jobs 0\r\n")
        self.assertEqual(gone.read(), "OK")
        wait_until(blocked, "a blocked client")
        gone.close()
        wait_until(lambda: not blocked(), "the end of that client")
        worker = self.connection()
        worker.socket.sendall(b"SELECT 3\r\nBLPOP jobs 0\r\nLLEN jobs\r\n")
        wait_until(blocked, "a blocked client")
        self.client(1, db=3).rpush("jobs", "a", "b")
        self.assertEqual([worker.read() for _ in range(3)], ["OK", ["jobs", "a"], 1])
        self.assertEqual(worker.command("SUBSCRIBE", "news"), ["subscribe", "news", 1])
        self.assertEqual(worker.command("PING"), ["pong", ""])
        self.assertEqual(client.client_kill_filter(_type="pubsub"), 1)
        with self.assertRaises(ConnectionError):
            worker.read()

    def check_cluster_clients(self):
        self.give("stock", "n1")
        client = redis.RedisCluster("127.0.0.1", port_of(self.nodes()[0]["resp"]))
        self.addCleanup(client.close)
        client.set("stock", 0)
        before = client.get_node_from_key("stock").name
        self.give("stock", "n2")
        wait_until(lambda: client.incr("stock")
                   and client.get_node_from_key("stock").name != before,
                   "a client that knows the new master")

        def listed_once():
            client.nodes_manager.initialize()
            keys = [x.decode() for x in client.scan_iter(count=1000)]
            return sorted(keys) == sorted(self.client().keys())
        wait_until(listed_once, "each key from one master")

    def test_a_lock_is_released_after_the_write_before_it(self):
        self.first_up(3)
        self.give("stock", "n1")
        self.give("lock", "n3")
        holder, other = self.connection(1), self.client(2)
        holder.command("MSET", "stock", 10, "lock", "A")
        stopped = self.pids()[0]
        os.kill(stopped, signal.SIGSTOP)
        self.addCleanup(os.kill, stopped, signal.SIGCONT)
        holder.socket.sendall(b"SET stock 9\r\nDEL lock\r\n")
        wait_until(lambda: other.set("lock", "B", nx=True), "the lock")
        # A read of the stopped master would wait for the failover, and so hide a wrong order.
        self.assertNotEqual(self.masters_in_map(1)[slot_of("stock")], self.link_port(0))
        self.assertEqual(other.get("stock"), "9")
        self.assertEqual([holder.read(), holder.read()], ["OK", 1])

    def link_port(self, node):
        return port_of(self.nodes()[node]["link"])

    def masters_in_map(self, node):
        """The link port of the node that CLUSTER NODES shows for each slot."""
        with Connection(self.nodes()[node]["resp"]) as connection:
            lines = [x.split() for x in connection.command("CLUSTER", "NODES").splitlines()]
        return {slot: int(x[1].split("@")[1]) for x in lines for slots in x[8:]
                for slot in range(int(slots.split("-")[0]), int(slots.split("-")[-1]) + 1)}

    def test_a_master_without_a_port_is_behind_a_gateway(self):
        self.first_up(3)
        self.end(self.pids()[2], signal.SIGTERM)
        self.succeeds(self.up(env=environment(TROUPE_NODE_ROLES="data,management")))
        self.give("lock", "n3")
        port = str(port_of(self.nodes()[0]["resp"]))

        def is_covered():
            checked = run_program("redis-cli", "--cluster", "check", f"127.0.0.1:{port}")
            return checked.returncode == 0 and "All 16384 slots covered" in checked.stdout
        wait_until(is_covered, "a map that redis-cli accepts")
        self.assertNotIn(self.link_port(2), self.masters_in_map(0).values())
        client = redis.RedisCluster("127.0.0.1", int(port))
        self.addCleanup(client.close)
        self.assertTrue(client.set("lock", 1))

    def test_info_names_the_master_of_a_replica(self):
        self.first_up(2, "--shards", 1)
        self.give("key", "n1")
        info = wait_until(lambda: "master_host" in (x := self.client(1).info()) and x, "a replica")
        self.assertEqual((info["role"], info["master_port"], info["master_link_status"]),
                         ("master", port_of(self.nodes()[0]["resp"]), "up"))
        wait_until(lambda: "master_host" not in self.client(0).info(), "the master")

    def test_a_drain_ends_a_blocked_command(self):
        self.first_up(1)
        worker = self.connection()
        worker.socket.sendall(b"BLPOP jobs 0\r\n")
        client = self.client()
        wait_until(lambda: client.info("clients")["blocked_clients"] == 1, "a blocked client")
        self.end(self.pids()[0], signal.SIGTERM)
        self.assertEqual(worker.reader.read(), b"*-1\r\n")


if __name__ == "__main__":
    sys.exit(main())
