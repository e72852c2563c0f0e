"""A cluster makes incremental backups to SeaweedFS, which survive the end of that store.

BACKUP_MEGABYTES sets the size of the data; allow ten times as much in TMPDIR. Needs root."""

import contextlib
import hashlib
import json
import os
import random
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

from conda_forge import from_conda_forge

sys.path.append(str(Path(__file__).resolve().parents[1]))

import seaweed  # noqa: E402

from integration.backups.backed_up import BackedUpTest, send_all  # noqa: E402
from integration.lib import (TIMEOUT, TROUPE, Connection, RespError, Workers,  # noqa: E402
                             environment, main, troupe, wait_until)

VALUE_BYTES = 1_000
KEYS = int(os.environ.get("BACKUP_MEGABYTES", "1000")) * 1_000_000 // VALUE_BYTES
SECONDS_MAX = 1_800  # For one backup or restore.
PLACE = "s3://backups/my shop"
COUNTERS = 64
programs = {}


def value_of(key, version):
    """No compression makes it smaller."""
    return hashlib.shake_128(b"%d %d" % (key, version)).digest(VALUE_BYTES)


def batches(keys):
    return (keys[i:i + 500] for i in range(0, len(keys), 500))


def write(node, keys, version):
    with Connection(node["resp"], TIMEOUT) as client:
        def is_written(some):
            client.socket.sendall(b"".join(
                b"*3\r\n$3\r\nSET\r\n$12\r\nkey:%08d\r\n$%d\r\n%s\r\n"
                % (x, VALUE_BYTES, value_of(x, version)) for x in some))
            replies = []
            for _ in some:
                try:
                    replies.append(client.read())
                except RespError as refusal:  # The disk does not keep up.
                    replies.append(refusal)
            return replies == ["OK"] * len(some)

        for batch in batches(keys):
            wait_until(lambda some=batch: is_written(some), "writes")


def digest_of(node):
    result = hashlib.sha256()
    with Connection(node["resp"], TIMEOUT) as client:
        for some in batches(range(KEYS)):
            client.socket.sendall(b"".join(b"GET key:%08d\r\n" % x for x in some))
            for _ in some:
                if (line := client.reader.readline()) != b"$%d\r\n" % VALUE_BYTES:
                    raise AssertionError(f"GET answers {line}")
                result.update(client.reader.read(VALUE_BYTES + 2))
    return result.hexdigest()


class Counter(Workers):
    """Writes 0, 1, 2, ... to keys of all shards in turn. So one cut has consecutive numbers."""

    def __init__(self, address: str) -> None:
        super().__init__(self.run)
        self.address, self.count = address, 0

    def run(self, stopping: threading.Event) -> None:
        with Connection(self.address, TIMEOUT) as client:
            while not stopping.wait(0.002):
                with contextlib.suppress(RespError):  # During an election.
                    client.command("SET", f"count:{self.count % COUNTERS}", self.count)
                    self.count += 1


class BackupsTest(BackedUpTest):
    def setUp(self):
        super().setUp()
        self.store = seaweed.Seaweed(programs["weed"], programs["rclone"], self.folder / "weed")
        self.store.start()
        self.addCleanup(self.store.kill)
        self.relay = seaweed.Relay()
        self.addCleanup(self.relay.close)
        self.key = self.folder / "backup.key"
        self.succeeds(troupe("backup", "key", self.key))
        self.variables = {"AWS_ACCESS_KEY_ID": seaweed.KEY_ID, "AWS_SECRET_ACCESS_KEY": seaweed.KEY,
                          "AWS_SESSION_TOKEN": "", "TMPDIR": str(self.folder)}
        wait_until(self.store.is_writable, "SeaweedFS")
        self.node = None

    def settings(self, **more):
        values = {"to": PLACE, "key_file": str(self.key), "pause_max": "2s",
                  "s3_endpoint": f"http://127.0.0.1:{seaweed.RELAY_PORT}", **more}
        return environment(**self.variables,
                           **{f"TROUPE_BACKUP_{name.upper()}": x for name, x in values.items()})

    def command(self, *arguments, **variables):
        begin = time.monotonic()
        run = subprocess.run(
            [TROUPE, *arguments, "--backup-key-file", self.key, "--s3-endpoint",
             f"http://127.0.0.1:{seaweed.PORT}"], capture_output=True, text=True, check=False,
            timeout=SECONDS_MAX, env=environment(**{**self.variables, **variables}))
        print(f"{' '.join(arguments[:2])}: {time.monotonic() - begin:.1f} s", flush=True)
        return run

    def listed(self):
        run = self.succeeds(self.command("backup", "list", PLACE, "--json"))
        return [x["name"] for x in json.loads(run.stdout)]

    def back_up_now(self):
        """Returns the bytes that went to the store, and the failure if there is one."""
        begin, bytes_before = time.monotonic(), self.relay.uploaded_bytes
        before = self.ask(self.node, "backups")
        self.ask(self.node, "backup-now")
        while (state := self.ask(self.node, "backups"))["running"] or all(
                state[x] == before[x] for x in ("backups", "failure")):
            self.assertLess(time.monotonic() - begin, SECONDS_MAX)
            time.sleep(0.5)
        uploaded = self.relay.uploaded_bytes - bytes_before
        print(f"backup: {uploaded:,} bytes in {time.monotonic() - begin:.1f} s", flush=True)
        return uploaded, state["failure"]

    def change_all_files(self):
        """Lets RocksDB compact, and gives each shard a master whose files are other ones."""
        self.ask(self.node, "shard compact")
        for shard in self.ask(self.node, "shards"):
            other = next(x["node"] for x in shard["replicas"] if x["node"] != shard["master"])
            wait_until(lambda command=f"shard transfer {shard['shard']} {other}": troupe(
                "shell", "--connect", self.node["link"], "-c", command).returncode == 0, "transfer")
        self.wait_for_masters(self.node)

    def flip_a_bit(self):
        """In the largest object, which has rows that never change."""
        remote, file = "store:" + PLACE.removeprefix("s3://"), self.folder / "object"
        found = json.loads(self.succeeds(self.store.rclone(
            "lsjson", "-R", "--no-modtime", "--no-mimetype", remote)).stdout)
        remote += "/" + max(found, key=lambda x: x["Size"])["Path"]
        self.succeeds(self.store.rclone("copyto", remote, file))
        content = bytearray(file.read_bytes())
        content[len(content) // 2] ^= 1
        file.write_bytes(content)
        self.succeeds(self.store.rclone("copyto", "--ignore-times", file, remote))

    def test_the_schedule_outlasts_a_master_an_outage_and_a_flipped_bit(self):
        keys = 30_000
        self.first_up(3, "--shards", 4)
        write(self.nodes()[0], range(keys), 1)
        self.succeeds(self.down())
        self.relay.alarm = keys * VALUE_BYTES * 3 // 4, self.store.kill
        self.succeeds(self.up(env=self.settings(schedule="@every 15 s", keep="3")))
        # The test kills a master other than nodes[0], so the node with the fewest comes first.
        masters = [x["master"] for x in self.ask(self.nodes()[0], "shards")]
        nodes = sorted(self.nodes(), key=lambda x: masters.count(x["name"]))
        counter = self.enterContext(Counter(nodes[0]["resp"]))
        wait_until(lambda: self.relay.alarm is None, "the end of the store")
        masters = [x["master"] for x in self.ask(nodes[0], "shards")]
        self.end(next(x["pid"] for name in masters for x in nodes[1:] if x["name"] == name))
        time.sleep(60)
        self.store.start()
        first = wait_until(lambda: self.ask(nodes[0], "backups")["backups"], "the backup")[-1]
        journal = [x["text"] for x in self.ask(nodes[0], "journal --kind backup")]
        print(f"{self.relay.uploaded_bytes:,} bytes were sent:", *journal, sep="\n", flush=True)
        self.assertNotIn("(attempt", str(journal))  # No request was given up.

        new = self.another_cluster("new", 1, "--shards", 3)[0]
        self.succeeds(self.command("restore", "--connect", new["link"], "--from", PLACE,
                                   "--name", first["id"]))
        counts = sorted(int(x) for x in send_all(
            new["resp"], [("GET", f"count:{i}") for i in range(COUNTERS)]) if x is not None)
        self.assertEqual(counts, list(range(max(counts[-1] + 1 - COUNTERS, 0), counts[-1] + 1)))
        self.assertLess(counts[-1], counter.count - COUNTERS)
        self.assertEqual(self.keys_of(new), keys + len(counts))

        wait_until(lambda: not self.ask(nodes[0], "backups")["running"], "a pause")
        self.flip_a_bit()
        newest = self.listed()[-1]
        wait_until(lambda: any(x["condition"] == "backup_damaged"
                               for x in self.ask(nodes[0], "alerts")), "the alert")
        self.assertIn(newest, self.listed())
        wait_until(lambda: (x := self.ask(nodes[0], "backups"))["backups"][0]["id"]
                   not in x["damaged"], "a whole backup")
        self.succeeds(self.command("backup", "verify", PLACE))

    def test_backups_are_incremental_and_outlast_their_store(self):
        self.first_up(3, "--shards", 4, env=self.settings(
            keep="2", retry_after="1h", retry_after_max="1h", s3_retry_for="4s"))
        self.node = self.nodes()[0]
        write(self.node, range(KEYS), 1)
        first, failure = self.back_up_now()
        self.assertIsNone(failure)
        self.assertGreater(first, KEYS * VALUE_BYTES)

        changed = random.sample(range(KEYS), KEYS // 100)
        write(self.node, changed, 2)
        self.change_all_files()
        second, failure = self.back_up_now()
        self.assertIsNone(failure)
        print(f"the second backup uploads {100 * second / first:.2f} % of the first", flush=True)
        self.assertLessEqual(second, 0.15 * first)
        digest = digest_of(self.node)
        earlier = self.listed()
        self.assertEqual(len(earlier), 2)

        write(self.node, range(KEYS // 20), 3)
        self.relay.alarm = self.relay.uploaded_bytes + KEYS // 40 * VALUE_BYTES, self.store.kill
        self.assertIsNotNone(self.back_up_now()[1])
        self.assertIsNone(self.relay.alarm)
        wait_until(lambda: any(x["condition"] == "backup_failed"
                               for x in self.ask(self.node, "alerts")), "the alert")
        self.store.start()
        wait_until(self.store.is_writable, "SeaweedFS")
        self.assertEqual(self.listed(), earlier)
        run = self.succeeds(self.command("backup", "verify", PLACE, "--all"))
        self.assertEqual(run.stdout.count("is intact"), 2)

        # The next success removes the first backup, but not the objects that the second needs.
        self.assertIsNone(self.back_up_now()[1])
        wait_until(lambda: self.listed()[:-1] == earlier[1:], "the pruning")
        self.succeeds(self.down())
        shutil.rmtree(self.directory)
        self.fails(self.command("backup", "list", PLACE, AWS_SECRET_ACCESS_KEY="wrong"), 1, "403")

        copy = self.folder / "copy"
        self.succeeds(self.store.rclone("copy", "store:" + PLACE.removeprefix("s3://"), copy))
        self.succeeds(self.command("backup", "verify", str(copy)))
        shutil.rmtree(copy)

        new = self.another_cluster("new", 1, "--shards", 3)[0]
        self.succeeds(self.command("restore", "--connect", new["link"], "--from", PLACE,
                                   "--name", earlier[1]))
        self.assertEqual(digest_of(new), digest)
        self.assertEqual(self.keys_of(new), KEYS)

    def keys_of(self, node):
        with Connection(node["resp"], TIMEOUT) as client:
            return client.command("DBSIZE")


if __name__ == "__main__":
    programs["weed"] = from_conda_forge(Path.cwd(), "seaweedfs", "weed")
    programs["rclone"] = from_conda_forge(Path.cwd(), "rclone", "rclone")
    seaweed.enter_loopback_network()
    main()
