"""Clients that read from slaves: what they see, and that they still do without a master."""

import re
import sys
import time
from pathlib import Path

from integration.lib import (Connection, LocalClusterTest, RespError, environment, http_text, main,
                             node_environment, run_program, slot_of, wait_until)

HERE = Path(__file__).parent
KEYS = [f"key{i}" for i in range(40)]
PORT_OFFSET = 50  # Between the ports that `up` uses.
LAG_MAX = "1 s"   # door.read_lag_max


class SlaveReadsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3, env=environment(TROUPE_RESP_SLAVE_PORT_OFFSET=str(PORT_OFFSET),
                                         TROUPE_DOOR_READ_LAG_MAX=LAG_MAX,
                                         TROUPE_STORAGE_BALANCE_AFTER="1h"))
        # One node may have won all first elections, and would have no slave to read from.
        for shard, node in enumerate(self.nodes(), start=1):
            self.ask(f"shard transfer {shard} {node['name']}")

    def masters(self):
        """Key -> the name of the node that is master of its shard."""
        return {key: shard["master"] for shard in self.ask("shards") for key in KEYS
                if any(x["first"] <= slot_of(key) <= x["last"] for x in shard["slots"])}

    def readonly(self, node):
        connection = Connection(node["resp"])
        self.addCleanup(connection.close)
        self.assertEqual(connection.command("READONLY"), "OK")
        return connection

    @staticmethod
    def slave_reads(node, masters):
        """How many reads the node has answered for shards of which it is not the master."""
        text = http_text(f"http://{node['http']}/metrics")
        roles = dict(re.findall(r'^troupe_storage_role\{shard="(\d+)"\} (\d)', text, re.M))
        reads = re.findall(r'^troupe_storage_reads_total\{shard="(\d+)"\} (\d+)', text, re.M)
        return sum(int(count) for shard, count in reads if roles[shard] != "3")

    def check_own_writes(self):
        """A client sees each of its writes at once, and the slaves do the reading."""
        masters = self.masters()
        for node in self.nodes():
            before = self.slave_reads(node, masters)
            connection = self.readonly(node)
            begin = time.monotonic()
            for i in range(5):
                for key in KEYS:
                    value = f"{node['name']}-{i}"
                    self.assertEqual(connection.command("SET", key, value), "OK")
                    self.assertEqual(connection.command("GET", key), value)
            took = time.monotonic() - begin
            answered = self.slave_reads(node, masters) - before
            print(f"{node['name']}: {5 * len(KEYS)} writes, each read at once: {took:.2f} s; "
                  f"{answered} reads answered by a slave here", flush=True)
            self.assertGreater(answered, 0)

    def check_cluster_clients(self):
        """The node that is asked answers; without READONLY it redirects."""
        masters = self.masters()
        node = self.nodes()[0]
        key = next(key for key, master in masters.items() if master != node["name"])
        with Connection(node["resp"]) as connection:
            connection.command("CLUSTER", "SLOTS")
            with self.assertRaisesRegex(RespError, "^MOVED "):
                connection.command("GET", key)
            connection.command("READONLY")
            self.assertIsNotNone(connection.command("GET", key))
            with self.assertRaisesRegex(RespError, "^MOVED "):
                connection.command("SET", key, 1)
            connection.command("READWRITE")
            with self.assertRaisesRegex(RespError, "^MOVED "):
                connection.command("GET", key)

    def check_listed_slaves(self):
        """Clients that look for slaves find them, and can read there."""
        ports = {int(node["resp"].rsplit(":", 1)[1]) + PORT_OFFSET for node in self.nodes()}
        with Connection(self.nodes()[0]["resp"]) as connection:
            for _, _, _, *slaves in connection.command("CLUSTER", "SLOTS"):
                self.assertEqual(len(slaves), 2)
                self.assertLess({port for _, port, *_ in slaves}, ports)
            self.assertEqual(connection.command("CLUSTER", "NODES").count(" slave "), 8)

        def has_last_writes(port):  # A new client may get rows that are LAG_MAX old.
            got = run_program("redis-cli", "-c", "-p", port, check=True,
                              input="".join(f"get {key}\n" for key in KEYS))
            return got.stdout.split().count("n3-4") == len(KEYS)
        wait_until(lambda: all(map(has_last_writes, ports)), "the last writes on all ports")
        if with_ioredis := node_environment("redis/ioredis"):
            port = self.nodes()[0]["resp"].rsplit(":", 1)[1]
            ran = run_program("node", HERE / "ioredis" / "slave_reads.js", "127.0.0.1", port,
                              env=with_ioredis)
            print(self.succeeds(ran).stdout, end="", flush=True)

    def check_without_master(self):
        """Two of three nodes die. The last one still answers reads, and refuses writes."""
        *killed, last = self.nodes()
        before = self.readonly(last)
        values = {key: before.command("GET", key) for key in KEYS}
        for node in killed:
            self.end(node["pid"])
        begin = time.monotonic()
        for connection in (before, self.readonly(last)):
            for key in KEYS:
                self.assertEqual(connection.command("GET", key), values[key])
        print(f"all keys read twice {time.monotonic() - begin:.2f} s after the kill", flush=True)
        # A master on this node still appends writes until it steps down.
        with self.assertRaisesRegex(RespError, "^(CLUSTERDOWN|UNKNOWN) "):
            self.readonly(last).command("SET", KEYS[0], 1)
        wait_until(lambda: time.monotonic() > begin + 3, "the data is older than LAG_MAX")
        with self.assertRaisesRegex(RespError, "^CLUSTERDOWN "):
            self.readonly(last).command("SET", KEYS[0], 1)
        for key in KEYS:
            self.assertEqual(before.command("GET", key), values[key])

    def test_reads_from_slaves(self):
        self.check_own_writes()
        self.check_cluster_clients()
        self.check_listed_slaves()
        self.check_without_master()


if __name__ == "__main__":
    sys.exit(main())
