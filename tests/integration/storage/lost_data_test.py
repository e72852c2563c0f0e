"""Disks that lose data without a trace: a shortened log, an old copy, a clone, missing files.

LONG=1 in the environment removes each small file of a node in turn. Otherwise several are
removed at once, and some not at all.
"""

import json
import os
import shutil
import signal
import sys
from pathlib import Path

from integration.lib import (LONG, TROUPE, Connection, LocalClusterTest, RespError, environment,
                             main, troupe, wait_until)

SETTINGS = environment(TROUPE_ALERTS_INTERVAL="200ms", TROUPE_ALERTS_END_AFTER="500ms")
FLUSHING = {**SETTINGS, "TROUPE_STORAGE_FLUSH_AFTER": "200ms"}
REPLICA = "shards/shard-1-*/"
HARMLESS = ["LOCK", "CHARTER", "ADDRESS", "SEEDS", "BALLAST", "masterships", "shards/log/SYNCED",
            REPLICA + "CURRENT_DB", REPLICA + "lost+found",
            *(REPLICA + "db-*/" + x for x in ("IDENTITY", "LOCK", "OPTIONS-*"))]


def value_of(i):
    return f"value-{i:04}"


def place_of(node, i):
    """The segment with the record of a key, and the offset of its value."""
    for path in sorted(Path(node["data_dir"], "shards", "log").glob("*.seg")):
        offset = path.read_bytes().find(value_of(i).encode())
        if offset >= 0:
            return path, offset
    return None


def shorten(node, i):
    os.truncate(*place_of(node, i))


def put_zeros(node, i):
    path, offset = place_of(node, i)
    length = path.stat().st_size
    os.truncate(path, offset)
    os.truncate(path, length)


def flip(node, i):
    path, offset = place_of(node, i)
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(b"w")  # One bit differs from the first letter.


class LostDataTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.pids_by_hand = {}
        self.env = SETTINGS
        self.asked = None

    def begin(self, count, env=None):
        self.env = env or SETTINGS
        self.first_up(count, "--shards", 1, env=self.env)
        self.asked = self.nodes()[0]
        self.write(0, 1)
        self.becomes_whole(count)
        return self.nodes()

    def node(self, name):
        return next(x for x in self.nodes() if x["name"] == name)

    def kill(self, *names):
        for name in names:
            self.end(self.pids_by_hand.pop(name, None) or self.node(name)["pid"])

    def start(self, name, *flags, log=None):
        """Starts one node; `up` would start all."""
        folder = self.directory / name
        process = self.spawn(TROUPE, "node", "--config", folder / "troupe.toml", *flags,
                             log=log or folder / "log", env=self.env)
        if not log:
            self.pids_by_hand[name] = process.pid
        return process

    def log_of(self, name):
        return (self.directory / name / "log").read_text(encoding="utf-8")

    def eventually(self, condition, what):
        try:
            return wait_until(condition, what)
        except TimeoutError:
            logs = "".join(f"\n{x['name']}:\n{self.log_of(x['name'])[-3000:]}"
                           for x in self.nodes())
            return self.fail(f"timed out: {what}\n{self.ask('shards')}{logs}")

    def says(self, name, text):
        self.eventually(lambda: text in self.log_of(name), f"{name} says '{text}'")

    def ask(self, command):
        run = troupe("shell", "--connect", self.asked["link"], "--json", "-c", command)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def alerts(self, condition):
        """The subjects of the alerts with this condition; None if there is no answer."""
        found = self.ask("alerts")
        if found is None:
            return None
        rows = found.get("alerts", []) if isinstance(found, dict) else found
        return [x["subject"] for x in rows if x["condition"] == condition]

    def replicas_of(self, name):
        return {(shard["shard"], x["replica"]) for shard in self.ask("shards") or []
                for x in shard["replicas"] if x["node"] == name}

    def becomes_whole(self, count=3):
        def is_whole():
            shards = self.ask("shards") or []
            return len(shards) == 2 and all(
                shard.get("master") and len(shard["replicas"]) == count
                and all(x.get("voter") and x.get("lag") == 0 and not x.get("progress")
                        and x["state"] == "alive" for x in shard["replicas"])
                for shard in shards)
        self.eventually(is_whole, "all replicas are whole")

    def is_rebuilt(self, name, before):
        self.eventually(lambda: (now := self.replicas_of(name)) and not now & before,
                        f"the replicas of {name} are replaced")
        self.becomes_whole()

    def a_slave(self):
        """Moves both masters to n1, and returns another node."""
        def has_both():
            for shard in (0, 1):
                self.ask(f"shard transfer {shard} n1")
            return {x.get("master") for x in self.ask("shards") or []} == {"n1"}
        self.eventually(has_both, "n1 is the master")
        return self.node("n3")

    def command(self, *words):
        def attempt():
            try:
                with Connection(self.asked["resp"]) as client:
                    return [client.command(*words)]
            except (OSError, RespError):
                return None
        return self.eventually(attempt, f"an answer to {words[0]}")[0]

    def write(self, first, end):
        self.command("SET", "{k}ready", "")
        with Connection(self.asked["resp"]) as client:
            for i in range(first, end):
                self.assertEqual(client.command("SET", f"{{k}}{i}", value_of(i)), "OK")

    def has(self, end, of=None):
        """The keys before `end` are there, and the others up to `of` are not."""
        keys = range(of or end)
        self.assertEqual(self.command("MGET", *(f"{{k}}{i}" for i in keys)),
                         [value_of(i) if i < end else None for i in keys])

    def copy_of(self, node):
        copy = self.folder / "copy"
        os.kill(node["pid"], signal.SIGSTOP)
        shutil.copytree(node["data_dir"], copy)
        os.kill(node["pid"], signal.SIGCONT)
        return copy

    def roll_back(self, node, copy):
        shutil.rmtree(node["data_dir"])
        copy.rename(node["data_dir"])

    def is_flushed(self, node, i):
        """Restarts do not need the log up to a key any more."""
        def has_tables():
            self.write(i, i + 1)
            folder = Path(node["data_dir"], "shards")
            # A table counts only when the manifest names it.
            manifests = folder.glob("shard-1-*/db-*/MANIFEST-*")
            return any(x.stat().st_mtime > since for x in manifests)

        def has_applied():
            replicas = [x for shard in self.ask("shards") or [] if shard["shard"] == 1
                        for x in shard["replicas"] if x["node"] == node["name"]]
            return replicas and replicas[0]["applied"] >= replicas[0]["commit"] > 0
        # A store that lags flushes older keys first.
        self.write(i, i + 1)
        self.eventually(has_applied, "the store has all keys")
        for _ in range(3):  # The first flush may have begun earlier, and a merge may follow it.
            (self.folder / "now").touch()
            since = (self.folder / "now").stat().st_mtime
            self.eventually(has_tables, "a flush")

    # -- a log that has lost its end

    def loses_nothing_by(self, damage):
        _, n2, _ = self.begin(3)
        before = self.replicas_of("n2")
        self.kill("n3")
        self.write(1, 200)
        self.kill("n1", "n2")
        damage(n2, 100)
        self.start("n2")
        self.start("n3")
        self.asked = n2
        self.says("n2", "the log is shorter than it was")
        self.eventually(lambda: len(self.ask("members") or []) > 1, "n2 and n3 meet")
        with Connection(n2["resp"]) as client, self.assertRaises(RespError):
            client.command("GET", "{k}199")  # With the vote of n2 there would be a master.
        self.start("n1")
        self.has(200)
        self.is_rebuilt("n2", before)

    def test_a_shortened_log_does_not_vote(self):
        self.loses_nothing_by(shorten)

    def test_a_log_with_zeros_for_its_end_does_not_vote(self):
        self.loses_nothing_by(put_zeros)

    def test_a_single_node_goes_on_when_the_loss_is_accepted(self):
        (node,) = self.begin(1)
        self.write(1, 200)
        self.kill("n1")
        shorten(node, 100)
        for _ in range(2):
            (self.directory / "n1" / "log").write_text("", encoding="utf-8")
            self.start("n1")
            self.says("n1", "ACCEPT_LOSS")
            self.says("n1", "replica is quarantined")
            self.kill("n1")
        accept = Path(node["data_dir"], "ACCEPT_LOSS")
        accept.touch()
        self.start("n1")
        self.has(100, of=200)
        self.assertIn("a loss of data was accepted", self.log_of("n1"))
        self.assertFalse(accept.exists())
        self.write(100, 110)
        self.kill("n1")
        self.start("n1")
        self.has(110, of=200)

    def loses_all_frames(self, node):
        first, *others = sorted(Path(node["data_dir"], "shards", "log").glob("*.seg"))
        os.truncate(first, 200)  # Within its header.
        for path in others:
            path.unlink()
        Path(node["data_dir"], "ACCEPT_LOSS").touch()
        self.start("n1")

    def test_a_loss_of_everything_is_not_accepted(self):
        (node,) = self.begin(1)
        backup = self.folder / "backup"
        self.kill("n1")
        self.succeeds(troupe("backup", "--data-dir", node["data_dir"], "--to", backup))
        self.loses_all_frames(node)
        self.says("n1", "nothing is left; start with an empty directory, and restore a backup")
        self.says("n1", "replica is quarantined")
        self.assertNotIn("a loss of data was accepted", self.log_of("n1"))
        self.assertFalse(Path(node["data_dir"], "ACCEPT_LOSS").exists())
        self.fails(troupe("restore", "--connect", node["link"], "--from", backup,
                          "--timeout", "2s"), 1, "nothing was written", "to a new cluster")

    def test_an_accepted_loss_of_the_whole_log_survives_a_restart(self):
        (node,) = self.begin(1, FLUSHING)
        self.write(1, 10)
        self.is_flushed(node, 9)
        self.eventually(lambda: list(Path(node["data_dir"]).glob("shards/shard-0-*/db-*/*.sst")),
                        "the catalog is flushed")
        self.kill("n1")
        self.loses_all_frames(node)
        self.write(10, 20)
        self.kill("n1")
        self.start("n1")
        self.has(20)

    # -- old copies

    def is_rebuilt_after_a_rollback(self, restarts):
        self.begin(3)
        victim = self.a_slave()
        before = self.replicas_of("n3")
        copy = self.copy_of(victim)
        if restarts:  # So the next incarnation of the copy has been used.
            self.kill("n3")
            self.start("n3")
        self.write(1, 50)
        self.becomes_whole()
        self.kill("n3")
        self.roll_back(victim, copy)
        if restarts:
            self.assertEqual(self.start("n3").wait(timeout=60), 1)
        self.start("n3")
        self.says("n3", "is an old copy")
        self.is_rebuilt("n3", before)
        self.kill("n2")
        self.write(50, 60)
        self.has(60)

    def test_a_rolled_back_slave_is_rebuilt(self):
        self.is_rebuilt_after_a_rollback(restarts=False)

    def test_an_incarnation_is_not_used_twice(self):
        self.is_rebuilt_after_a_rollback(restarts=True)

    def test_writes_through_an_unnoticed_old_copy_are_executed(self):
        n3 = self.begin(3)[2]
        copy = self.copy_of(n3)
        self.kill("n3")

        def count():
            starts = self.log_of("n3").count("phase=ready")
            self.start("n3")
            self.eventually(lambda: self.log_of("n3").count("phase=ready") > starts, "n3 is ready")
            self.becomes_whole()
            with Connection(n3["resp"]) as client:
                reply = client.command("INCR", "count")
                self.kill("n3")  # Its session stays open.
                return reply

        self.assertEqual(count(), 1)
        self.kill("n1", "n2")  # So they forget the process.
        self.roll_back(n3, copy)
        self.start("n1")
        self.start("n2")
        self.write(1, 2)
        self.assertEqual(count(), 2)

    def test_a_clone_is_refused_and_does_not_vote(self):
        n1, n2, n3 = self.begin(3)
        copy = self.copy_of(n3)
        self.kill("n2")
        self.write(1, 50)
        self.kill("n1")
        self.start("n2")
        log = self.folder / "clone.log"
        ports = [f"127.0.0.1:{self.base + x}" for x in (50, 51, 52)]
        flags = ["--data-dir", copy, "--listen", ports[0], "--resp.listen", ports[1],
                 "--http.listen", ports[2],
                 "--cluster.founders", f"n1={n1['link']},n2={n2['link']},n3={ports[0]}"]
        self.assertEqual(self.start("n3", *flags, log=log).wait(timeout=60), 1)
        self.assertIn(f"a copy of that of n3, which runs at {n3['link']}",
                      log.read_text(encoding="utf-8"))
        self.asked = n2
        self.has(50)
        self.eventually(lambda: self.alerts("clone_refused") == ["n3"], "the alert")
        self.assertIn("A process on 127.0.0.1 was", str(self.ask("alerts")))

        # A copy that does not know where its original is.
        (copy / "ADDRESS").unlink()
        self.assertEqual(self.start("n3", *flags, log=log).wait(timeout=60), 1)
        self.write(50, 60)  # It needs the original.
        self.assertNotIn("old copy", self.log_of("n3"))

        # The original itself may move.
        self.kill("n3")
        self.start("n3", *flags[2:])
        self.write(60, 70)
        self.assertNotIn("quarantined", self.log_of("n3"))

    def test_records_that_an_old_copy_has_lost_raise_an_alert(self):
        _, n2, n3 = self.begin(3, FLUSHING)
        self.a_slave()
        copy = self.copy_of(n3)
        self.kill("n2")
        self.write(1, 50)
        self.is_flushed(self.node("n1"), 49)  # So n1 knows that they were committed.
        self.kill("n1", "n3")
        self.roll_back(n3, copy)
        self.start("n2")
        self.start("n3")
        self.asked = n2
        self.has(1, of=50)  # Nobody who knows better is there.
        before = self.replicas_of("n1")
        self.start("n1")
        self.eventually(lambda: self.alerts("records_lost") == ["n1"], "the alert")
        self.eventually(lambda: not {x for x in before if x[0] == 1} & self.replicas_of("n1"),
                        "the replica with these records is replaced")
        self.assertGreaterEqual(self.ask("shard lost replay 1")["written"], 49)
        self.has(50)
        self.assertIsNotNone(self.ask("shard lost dismiss"))
        self.eventually(lambda: self.alerts("records_lost") == [], "the end of the alert")

    # -- damage that loses nothing

    def test_a_single_node_survives_what_its_database_has(self):
        (node,) = self.begin(1, {**FLUSHING, "TROUPE_STORAGE_SCRUB_INTERVAL": "1s"})
        self.write(1, 50)
        self.is_flushed(node, 49)
        flip(node, 10)
        self.says("n1", "damage was found in the log")
        self.has(50)
        self.kill("n1")
        flip(node, 30)
        self.start("n1")
        self.has(50)

        self.write(50, 100)
        self.is_flushed(node, 99)
        self.kill("n1")
        flip(node, 60)
        next(Path(node["data_dir"], "shards").glob("shard-1-*/CURRENT_DB")).unlink()
        self.start("n1")
        self.has(100)
        self.assertIn("CURRENT_DB was missing", self.log_of("n1"))
        self.assertNotIn("quarantined", self.log_of("n1"))

    # -- missing files

    def restart_without(self, patterns):
        """Returns the replicas that n3 had before."""
        self.becomes_whole()
        before = self.replicas_of("n3")
        self.kill("n3")
        data = Path(self.node("n3")["data_dir"])
        for path in [x for pattern in patterns for x in data.glob(pattern)]:
            (shutil.rmtree if path.is_dir() else os.remove)(path)
        self.write(1, 50)
        self.start("n3")
        return before

    def test_files_that_can_be_written_again(self):
        self.begin(3)
        self.kill("n3")
        data = Path(self.node("n3")["data_dir"])
        (data / "NODE").rename(self.folder / "NODE")  # Nothing else shows which node it was.
        self.assertEqual(self.start("n3").wait(timeout=60), 2)
        self.assertIn("empty data directory", self.log_of("n3"))
        (self.folder / "NODE").rename(data / "NODE")
        self.start("n3")
        for patterns in [["troupe-data"]] + ([[x] for x in HARMLESS] if LONG else [HARMLESS]):
            before = self.restart_without(patterns)
            self.becomes_whole()
            self.assertEqual(self.replicas_of("n3"), before, patterns)
        self.kill("n2")
        self.write(50, 60)
        self.has(60)

    def test_damaged_files_count_as_missing(self):
        self.begin(3)
        self.write(1, 50)
        before = self.replicas_of("n3")
        self.kill("n3")
        data = Path(self.node("n3")["data_dir"])
        for name, text in ("troupe-data", b""), ("CHARTER", b""), ("REPLICAS", b"other bytes"):
            (data / name).write_bytes(text)
        self.start("n3")
        self.says("n3", "replica is quarantined")
        self.is_rebuilt("n3", {x for x in before if x[0] == 1})
        self.has(50)
        self.assertEqual((data / "REPLICAS.damaged").read_bytes(), b"other bytes")
        self.assertIn(b"format 1", (data / "troupe-data").read_bytes())

    def is_rebuilt_without(self, pattern):
        self.begin(3)
        before = self.restart_without([pattern])
        self.says("n3", "replica is quarantined")
        self.is_rebuilt("n3", {x for x in before if x[0] == 1})
        self.has(50)

    def single_node_goes_on_without(self, pattern):
        (node,) = self.begin(1)
        self.write(1, 50)
        self.kill("n1")
        for path in Path(node["data_dir"]).glob(pattern):
            path.unlink()
        self.start("n1", "--storage.shards", 7)
        self.says("n1", "replica is quarantined")
        self.kill("n1")
        Path(node["data_dir"], "ACCEPT_LOSS").touch()
        self.start("n1", "--storage.shards", 7)
        self.has(50)
        self.assertNotIn(7, [x["shard"] for x in self.ask("shards")])


# Each in a cluster of its own, because a shard pauses between two repairs.
for check, files in (
        (LostDataTest.is_rebuilt_without,
         ["REPLICAS", "shards/log/*.seg", REPLICA + "IDENT", REPLICA + "db-*/CURRENT",
          REPLICA + "db-*/MANIFEST-*"]),
        (LostDataTest.single_node_goes_on_without, ["CHARTER", "REPLICAS", REPLICA + "IDENT"])):
    for each in files if LONG else files[:1]:
        setattr(LostDataTest, f"test_{check.__name__} {each}",
                lambda self, run=check, pattern=each: run(self, pattern))

if __name__ == "__main__":
    sys.exit(main())
