"""After a flipped bit in a table file, the data is whole, or the command fails and names the file.

The turn chooses a few blocks. LONG=1 damages each kind of block of each file.
"""

import random
import shutil
from pathlib import Path

from integration.backups.backed_up import BackedUpTest
from integration.lib import (LONG, TIMEOUT, Connection, environment, free_base_port, main,
                             metric_values, request_of, troupe, wait_until)
from integration.lib.seeds import SEED
from integration.storage.table_files import blocks_of, flip

draw = random.Random(SEED)
VALUES = {f"key{i:03}": draw.randbytes(5000).hex() for i in range(130)}
MOVE = "slots move 8192 2"  # The slot of database 1.
# A stored row and a deleted range, in a later file above the others.
LATER = [("SET", "key000", VALUES["key000"]), ("DEL", "hash")]


def in_database(node, commands):
    """Returns the replies. A numbered database has one slot, so one scan crosses all files."""
    with Connection(node["resp"], TIMEOUT) as client:
        client.command("SELECT", 1)
        client.socket.sendall(b"".join(request_of(*x) for x in commands))
        return [client.read() for _ in commands]


def tables_of(node):
    return sorted(Path(node["data_dir"], "shards").glob("shard-1*/db-*/*.sst"))


class FlippedBitsTest(BackedUpTest):
    def setUp(self):
        super().setUp()
        self.store = self.folder / "store"
        self.key = self.folder / "backup.key"
        self.succeeds(troupe("backup", "key", self.key))
        self.settings = environment(
            TROUPE_LIMITS_DISK_RESERVE="8MiB",  # For files of 512 KiB.
            TROUPE_STORAGE_FLUSH_AFTER="1h", TROUPE_SLOTS_STEP_MAX="1s",
            TROUPE_BACKUP_TO=str(self.store),
            TROUPE_BACKUP_KEY_FILE=str(self.key), TROUPE_BACKUP_PAUSE_MAX="5s")
        self.node = None
        self.spare_base = free_base_port()

    def fill(self, node_count):
        """Returns the files of the master of shard 1, which has all slots."""
        self.first_up(node_count, "--shards", 1, env=self.settings)
        self.await_format(4)
        self.node = self.nodes()[0]
        fields = [x for i in range(600) for x in (f"field{i}", "v" * 70)]
        in_database(self.node, [("HSET", "hash", *fields), *(("SET", *x) for x in VALUES.items())])
        self.ask(self.node, "shard add")
        wait_until(lambda: sum(bool(x.get("master")) for x in self.ask(self.node, "shards")) == 3,
                   "the new shard")
        master = self.ask(self.node, "shards")[1]["master"]
        self.node = next(x for x in self.nodes() if x["name"] == master)
        self.back_up(self.node, "flush")  # A compaction of release 0.4 skips an only file.
        in_database(self.node, [("SET", "key000", "outdated")])
        self.ask(self.node, "shard compact 1")
        wait_until(lambda: metric_values(self.node["http"], "troupe_limits_compactions_total")[0],
                   "the compaction")
        self.assertGreaterEqual(len(tables_of(self.node)), 3)
        in_database(self.node, LATER)
        return tables_of(self.node)

    def check_whole(self, node):
        *values, of_hash = in_database(node, [*(("GET", x) for x in VALUES), ("HLEN", "hash")])
        self.assertEqual([x for x, y in zip(VALUES, values, strict=True) if VALUES[x] != y], [])
        self.assertEqual(of_hash, 0)

    def check_restore(self, *source):
        """To a new cluster, because a restore to a used one waits for its calls."""
        spare = self.another_cluster("spare", 1, "--shards", 1, base=self.spare_base)[0]
        try:
            self.succeeds(self.restore(spare, *source))
            self.check_whole(spare)
        finally:
            troupe("down", "--dir", self.folder / "spare")
            shutil.rmtree(self.folder / "spare")

    def state_when(self, command, condition):
        return wait_until(lambda: x if condition(x := self.ask(self.node, command)) else None,
                          command)

    # Each operation checks its result, or returns the text of its failure.

    def move(self):
        self.ask(self.node, MOVE)
        # A busy machine can fail an attempt, too.
        left = self.state_when("slots moves", lambda x: not x["moves"] or "damaged" in x["trouble"])
        return left["trouble"] if left["moves"] else self.check_whole(self.node)

    def upload(self):
        self.ask(self.node, "backup-now")
        state = self.state_when("backups", lambda x: x["failure"] or x["backups"])
        if state["failure"]:
            self.assertEqual(state["backups"], [])
            return state["failure"]["why"]
        return self.check_restore(self.store, "--backup-key-file", self.key)

    def copy(self):
        to = self.folder / "copy"
        shutil.rmtree(to, ignore_errors=True)
        run = troupe("backup", "--connect", self.node["link"], "--pause-max", "5s", "--to", to)
        return run.stderr if run.returncode else self.check_restore(to)

    def export(self):
        to = self.folder / "dump.rdb"
        to.unlink(missing_ok=True)
        run = troupe("redis", "export", to, "--pause-max", "5s", "--connect", self.node["link"])
        if run.returncode:
            self.assertFalse(to.exists())
            return run.stderr
        dump = to.read_bytes()
        self.assertEqual([x for x, value in VALUES.items() if value.encode() not in dump], [])
        return None

    def compact(self):
        run = troupe("shell", "--connect", self.node["link"], "--timeout", "60s",
                     "-c", "shard compact 1 --wait")
        return run.stderr if run.returncode else self.check_whole(self.node)

    def test_a_move_takes_the_rows_of_a_whole_replica(self):
        table = self.fill(3)[1]
        flip(table, 100)
        self.ask(self.node, MOVE)
        self.state_when("slots moves", lambda x: not x["moves"])
        self.check_whole(self.node)
        log = Path(self.directory, self.node["name"], "log")
        self.assertIn(table.name, log.read_text(encoding="utf-8"))

    def test_a_single_node_lists_no_backup_of_a_damaged_file(self):
        table = self.fill(1)[1]
        flip(table, 100)
        self.assertIn(table.name, self.upload())

    def test_each_kind_of_block(self):
        self.fill(1)
        backup = self.back_up(self.node)  # It flushes the later changes.
        self.succeeds(self.down())
        data = Path(self.node["data_dir"])
        whole = shutil.copytree(data, self.folder / "whole")
        cases = [(x, *block) for x in tables_of(self.node) for block in blocks_of(x).items()]
        self.assertIn("deleted ranges", [kind for _, kind, _ in cases])
        for number, (table, kind, offset) in enumerate(cases if LONG else draw.sample(cases, 2)):
            with self.subTest(table=table.name, kind=kind):
                self.down()
                for folder in data, self.store:
                    shutil.rmtree(folder, ignore_errors=True)
                shutil.copytree(whole, data)
                self.succeeds(self.up(env=self.settings))
                self.node = self.nodes()[0]
                self.wait_for_masters(self.node)
                flip(table, offset)
                self.run_all(SEED + number, table, kind)
                flip(backup / "shard-1" / table.name, offset)
                run = self.restore(self.node, backup, "--force")
                flip(backup / "shard-1" / table.name, offset)
                self.fails(run, 1, table.name)

    def run_all(self, turn, table, kind):
        """Only the first operation is sure to meet a replica in service, so they take turns."""
        operations = [self.move, self.upload, self.compact, self.copy, self.export]
        first = turn % len(operations)
        outcomes = []
        for operation in operations[first:] + operations[:first]:
            failure = operation()
            if failure is not None:
                self.assertIn(table.name, failure, operation.__name__)
            outcomes.append(f"{operation.__name__} {'fails' if failure else 'is whole'}")
        print(f"{table.name}, {kind}: {', '.join(outcomes)}", flush=True)


if __name__ == "__main__":
    main()
