"""A backup restores all data, also to a cluster with other shards."""

import sys
import threading

from local_cluster import LocalClusterTest, environment, free_base_port, main, troupe
from resp_client import Connection

KEYS = 500


class BackupTest(LocalClusterTest):
    def another_cluster(self):
        directory = self.folder / "other"
        self.addCleanup(troupe, "down", "--dir", directory)
        self.directory, old = directory, self.directory
        self.base = free_base_port()
        self.first_up(1, "--shards", 5)
        nodes = self.nodes()
        self.directory = old
        return nodes

    def test_a_backup_is_restored_to_another_cluster(self):
        # The stores do not have the acknowledged writes yet when the backup begins.
        self.first_up(3, "--shards", 2, env=environment(TROUPE_STORAGE_APPLY_INTERVAL="3s"))
        node = self.nodes()[0]
        backup = self.folder / "backup"
        with Connection(node["resp"]) as client:
            for i in range(KEYS):
                client.command("SET", f"k{i}", f"{i}" * 100)
            client.command("HSET", "hash", "one", "1", "two", "2")
            client.command("SET", "short", "x", "EX", "1000")

        # Clients continue meanwhile.
        ended = threading.Event()

        def write():
            with Connection(self.nodes()[1]["resp"]) as client:
                while not ended.is_set():
                    client.command("INCR", "counter")

        writer = threading.Thread(target=write)
        writer.start()
        run = troupe("backup", "--connect", node["link"], "--to", backup)
        ended.set()
        writer.join()
        print(run.stdout, flush=True)
        self.succeeds(run)
        self.fails(troupe("backup", "--connect", node["link"], "--to", backup), 2, "exists")

        restore = ("restore", "--connect", node["link"], "--from", backup)
        with Connection(node["resp"]) as client:
            client.command("SET", "k0", "newer")
            self.fails(troupe(*restore), 1, "has data; nothing was written")
            self.assertEqual(client.command("GET", "k0"), "newer")
            self.succeeds(troupe(*restore, "--force"))
            self.assertEqual(client.command("GET", "k0"), "0" * 100)

        new = self.another_cluster()[0]
        run = self.succeeds(troupe("restore", "--connect", new["link"], "--from", backup))
        print(run.stdout, flush=True)
        with Connection(new["resp"]) as client:
            for i in range(KEYS):
                self.assertEqual(client.command("GET", f"k{i}"), f"{i}" * 100)
            self.assertEqual(client.command("HGET", "hash", "two"), "2")
            self.assertEqual(client.command("HLEN", "hash"), 2)
            self.assertGreater(client.command("TTL", "short"), 800)
            client.command("HDEL", "hash", "one", "two")
            self.assertEqual(client.command("EXISTS", "hash"), 0)


if __name__ == "__main__":
    sys.exit(main())
