"""A backup restores all data, also to a cluster with other shards, or nothing at all."""

import hashlib
import json
import shutil
import stat
import sys
import tarfile
import time
from datetime import datetime

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import (MALL, Connection, RespError, Workers, environment, http_reply, main,
                             metric_values, troupe, wait_until)
from integration.releases.data_samples import SAMPLES

KEYS = 600  # k596 is in slot 0, as the rows of the catalog are.
INVENTORY = "mall.Inventory"
VALUE = "x" * 10_000
SHORT_DELIVERIES = {"TROUPE_OUTBOX_DEADLINE": "1s"}  # A restore over data waits that long.


def reserve(item):
    order = {"item": item, "order": "o", "buyer": "b", "quantity": 1}
    return f"message {INVENTORY} Reserve {json.dumps(order)}"


def last_backup_of(node):
    return metric_values(node["http"], "troupe_router_last_backup_timestamp_seconds", timeout=60)[0]


def data_health_of(node):
    return http_reply(f"http://{node['http']}/health?data", timeout=60)


class BackupTest(BackedUpTest):
    def sold(self, node, item):
        return int(self.call(node, INVENTORY, "Stock", item=item).get("sold", 0))

    def test_a_backup_is_restored_to_another_cluster(self):
        # The stores do not have the acknowledged writes yet when the backup begins.
        self.first_up(3, "--shards", 2,
                      env=environment(TROUPE_STORAGE_APPLY_INTERVAL="3s", **SHORT_DELIVERIES))
        node = self.nodes()[0]
        backup = self.folder / "backup"
        with Connection(node["resp"]) as client:
            for i in range(KEYS):
                client.command("SET", f"k{i}", f"{i}" * 100)
            client.command("HSET", "hash", "one", "1", "two", "2")
            client.command("SET", "short", "x", "EX", "1000")

        # Clients continue meanwhile.
        def write(ended):
            with Connection(self.nodes()[1]["resp"]) as client:
                while not ended.is_set():
                    client.command("INCR", "counter")

        with Workers(write):
            run = troupe("backup", "--connect", node["link"], "--to", backup)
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

        new = self.another_cluster("other", 1, "--shards", 5)[0]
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

    def test_a_backup_is_private_and_says_what_it_is(self):
        self.first_up(1, "--shards", 2)
        node = self.nodes()[0]
        backup = self.back_up(node)
        for path in (backup, *backup.rglob("*")):
            self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o700 if path.is_dir() else 0o600)
        manifest = json.loads((backup / "backup.json").read_text(encoding="utf-8"))
        self.assertEqual((manifest["cluster"], manifest["one_cut"]), ("troupe", True))
        self.assertIn(troupe("version").stdout.split()[1], manifest["version"])
        made_at = datetime.fromisoformat(manifest["time"]).timestamp()
        self.assertAlmostEqual(made_at, time.time(), delta=120)
        self.assertEqual(
            {(backup / f"shard-{x['shard']}" / file["name"], file["bytes"], file["sha256"])
             for x in manifest["shards"] for file in x["files"]},
            {(x, x.stat().st_size, hashlib.sha256(x.read_bytes()).hexdigest())
             for x in backup.glob("shard-*/*")})
        self.assertIn("is intact", self.succeeds(troupe("backup", "verify", backup)).stdout)
        self.assertAlmostEqual(wait_until(lambda: last_backup_of(node), "the metric"), made_at,
                               delta=1)

        self.succeeds(self.restore(node, backup))
        wait_until(lambda: len(self.ask(node, "journal --kind backup")) == 3, "the journal")
        for event in self.ask(node, "journal --kind backup"):
            self.assertIn(str(backup), event["text"])

    def test_the_sample_of_format_2_is_restored(self):
        with tarfile.open(SAMPLES / "backup-format-2.tar.xz") as archive:
            archive.extractall(self.folder)
        self.first_up(1, "--program", MALL)
        node = self.nodes()[0]
        self.succeeds(self.restore(node, self.folder / "backup"))
        self.assertEqual(
            send_all(node["resp"], [("GET", "a"), ("HGETALL", "b"), ("PEXPIRETIME", "k596")]),
            ["text", ["field", "value"], 4_102_444_800_000])
        self.assertEqual(self.sold(node, "tea"), 2)

    def test_force_replaces_whole_values(self):
        self.first_up(1, "--program", MALL, env=environment(**SHORT_DELIVERIES))
        node = self.nodes()[0]
        self.call(node, INVENTORY, "Stock", item="tea", initial=5)
        with Connection(node["resp"]) as client:
            client.command("HSET", "{u}ann", "mail", "a")
            backup = self.back_up(node)
            client.command("HSET", "{u}ann", "phone", "1")
            client.command("HSET", "{u}bob", "card", "4111")
            self.call(node, INVENTORY, "Reserve", item="tea", order="o", buyer="b", quantity=1)
            self.succeeds(self.restore(node, backup, "--force"))
            client.command("HSET", "{u}eve", "name", "eve")
            self.assertIsNone(client.command("HGET", "{u}eve", "card"))
            client.command("DEL", "{u}eve")
            self.assertEqual(client.command("HGETALL", "{u}bob"), ["card", "4111"])
            self.assertEqual(client.command("HGETALL", "{u}ann"), ["mail", "a"])
            self.assertIsNone(client.command("HGET", "{u}ann", "phone"))
        self.assertEqual(self.sold(node, "tea"), 0)
        self.assertFalse(self.call(node, INVENTORY, "Order", item="tea", order="o").get("found"))

    def test_a_damaged_backup_is_refused_before_the_first_write(self):
        self.first_up(1, "--shards", 2)
        node = self.nodes()[0]
        send_all(node["resp"], [("SET", f"a{i}", i) for i in range(KEYS)])
        older = self.back_up(node, "older")
        send_all(node["resp"], [("SET", f"b{i}", i) for i in range(KEYS)])
        whole = self.back_up(node, "whole")
        new = self.another_cluster("other", 1)[0]
        backup = self.folder / "damaged"
        self.fails(troupe("backup", "verify", whole / "backup.json"), 2, "name the directory")

        def shorten():
            file = next(backup.glob("shard-2/MANIFEST-*"))
            file.write_bytes(file.read_bytes()[:-60])

        def flip():
            file = max(backup.glob("shard-2/*.sst"), key=lambda x: x.stat().st_size)
            content = bytearray(file.read_bytes())
            content[100] ^= 1
            file.write_bytes(content)

        def exchange():
            shutil.rmtree(backup / "shard-2")
            shutil.copytree(older / "shard-2", backup / "shard-2")

        def write_manifest(content):
            (backup / "backup.json").write_text(json.dumps(content), encoding="utf-8")

        def unlist():
            shutil.rmtree(backup / "shard-2")
            write_manifest({**manifest, "shards": manifest["shards"][:2]})

        manifest = json.loads((whole / "backup.json").read_text(encoding="utf-8"))
        positions = [{key: x[key] for key in ("shard", "epoch", "lsn")} for x in manifest["shards"]]
        for manifest in (manifest, {"format": 1, "shards": positions}):
            for damage, named in (
                    (shorten, "shard-2"), (flip, ".sst"), (exchange, "shard-2"),
                    (lambda: shutil.rmtree(backup / "shard-2"), "shard-2 is missing"),
                    (unlist, "the slots 8192-16383"),
                    (lambda: write_manifest({"format": 1}), "backup.json"),
                    (lambda: write_manifest({"format": "1"}), "backup.json")):
                shutil.rmtree(backup, ignore_errors=True)
                shutil.copytree(whole, backup)
                write_manifest(manifest)
                damage()
                self.fails(self.restore(new, backup), 1, named, "nothing was written")
                self.fails(troupe("backup", "verify", backup), 1, named)
        found = send_all(new["resp"], [("GET", f"a{i}") for i in range(KEYS)])
        self.assertEqual(set(found), {None})

    def test_a_job_waits_for_its_entity(self):
        """The job is in the first shard, and its entity in the last one."""
        self.first_up(1, "--program", MALL)
        node = self.nodes()[0]
        self.call(node, INVENTORY, "Stock", item="item10", initial=5)
        send_all(node["resp"], [("SET", f"k{i}", VALUE) for i in range(3000)])
        new = self.another_cluster("other", 1, "--program", MALL)[0]
        self.ask(node, f'jobs add job105 "in 4 s" {reserve("item10")}')
        backup = self.back_up(node)
        wait_until(lambda: self.sold(node, "item10"), "the job is due")
        self.succeeds(self.restore(new, backup))
        wait_until(lambda: "done" in str(self.ask(new, "jobs history job105")), "the job")
        wait_until(lambda: self.sold(new, "item10") == 1, "its message")

    def test_a_message_crosses_shards_beside_a_second_backup(self):
        """The entity is in the first shard, and the job in the last one."""
        self.first_up(1, "--program", MALL)
        node = self.nodes()[0]
        self.call(node, INVENTORY, "Stock", item="item0", initial=5)
        send_all(node["resp"], [("SET", f"k{i}", VALUE) for i in range(1000)])
        self.ask(node, f'jobs add job2 "in 3 s" {reserve("item0")}')
        first = self.start("backup", "--connect", node["link"], "--to", self.folder / "first")
        self.stop_at(first, "shard 1")
        wait_until(lambda: self.sold(node, "item0"), "the message")
        self.back_up(node, "second")
        self.assertNotIn("new copies", self.finish(first))
        new = self.another_cluster("other", 1, "--program", MALL)[0]
        self.succeeds(self.restore(new, self.folder / "first"))
        wait_until(lambda: self.sold(new, "item0") == 1, "the message in the restored cluster")

    def test_an_interrupted_restore_keeps_the_cluster_closed(self):
        source = self.another_cluster("source", 1)[0]
        keys = range(2000)
        send_all(source["resp"], [("HSET", f"h{i}", "f", VALUE, "n", i) for i in keys])
        backup = self.back_up(source)
        send_all(source["resp"], [("SET", "later", 1)])
        other = self.back_up(source, "another")
        short_waits = environment(TROUPE_DOOR_DEADLINE="3s", **SHORT_DELIVERIES)
        self.first_up(3, env=short_waits)
        node = self.nodes()[0]

        def interrupt(*flags):
            process = self.start("restore", "--connect", node["link"], "--from", backup, *flags)
            self.stop_at(process, "shard 1 is restored")
            process.kill()

        def is_closed():
            try:
                send_all(node["resp"], [("SET", "early", 1)])
            except RespError as why:
                return "TRYAGAIN" in str(why) and "waits for the end of a restore" in str(why)
            return self.fail("a client has written")

        def has_alert():
            return "restore_unfinished" in str(self.ask(node, "alerts"))

        interrupt()
        for pid in self.pids():
            self.end(pid)
        self.succeeds(self.up(env=short_waits))
        wait_until(is_closed, "the error of a closed cluster")
        self.fails(self.restore(node, other), 1, "another backup", "nothing was written")
        self.fails(troupe("backup", "--connect", node["link"], "--to", self.folder / "no"), 1,
                   "has not ended")
        self.assertFalse((self.folder / "no").exists())
        wait_until(has_alert, "the alert")
        status, body = data_health_of(node)
        self.assertEqual(status, 503)
        self.assertIn("restore", body)

        repeated = self.start("restore", "--connect", node["link"], "--from", backup)
        self.stop_at(repeated, "shard 1 is restored")
        self.end(self.pids()[1])
        self.finish(repeated)
        hashes = send_all(node["resp"], [("HGETALL", f"h{i}") for i in keys])
        self.assertEqual([sorted(x) for x in hashes],
                         [sorted(["f", VALUE, "n", str(i)]) for i in keys])
        self.assertEqual(send_all(node["resp"], [("GET", "early")]), [None])
        wait_until(lambda: not has_alert(), "the end of the alert")
        wait_until(lambda: data_health_of(node)[0] == 200, "all data")

        interrupt("--force")
        self.succeeds(troupe("restore", "--connect", node["link"], "--abandon"))
        self.assertEqual(send_all(node["resp"], [("SET", "early", 1)]), ["OK"])


if __name__ == "__main__":
    sys.exit(main())
