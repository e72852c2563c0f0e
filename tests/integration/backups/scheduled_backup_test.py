"""A cluster makes backups by itself, also when its coordinator dies, and says why it cannot."""

import hashlib
import json
import os
import random
import signal

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import (TROUPE, Connection, Workers, environment, main, metric_values,
                             run_program, troupe, wait_until)
from integration.lib.seeds import SEED

KEYS = [f"k{i}" for i in range(1500)]
QUESTIONS = [*(("GET", key) for key in KEYS), ("HGET", "hash", "one"), ("LRANGE", "list", 0, -1),
             ("DBSIZE",)]
draw = random.Random(SEED)


def digest_of(node):
    return hashlib.sha256(repr(send_all(node["resp"], QUESTIONS)).encode()).hexdigest()


def metric_of(node, name):
    return metric_values(node["http"], f"troupe_router_{name} ", timeout=60)[0]


class ScheduledBackupTest(BackedUpTest):
    def setUp(self):
        super().setUp()
        self.store = self.folder / "store"
        self.key = self.folder / "backup.key"
        self.succeeds(troupe("backup", "key", self.key))
        self.source = ("--from", self.store, "--backup-key-file", self.key)

    def settings(self, **more):
        values = {"to": self.store, "key_file": self.key, "keep": 2, "retry_after": "300ms",
                  "retry_after_max": "1s", "pause_max": "2s", **more}
        return environment(**{f"TROUPE_BACKUP_{name.upper()}": str(value)
                              for name, value in values.items()})

    def shell(self, node, command, *flags):
        return troupe("shell", "--connect", node["link"], *flags, "-c", command)

    def state_when(self, node, condition, what):
        def look():
            run = self.shell(node, "backups", "--json")  # It may fail during an election.
            state = json.loads(run.stdout) if run.returncode == 0 else None
            return state if state and condition(state) else None
        return wait_until(look, what)

    def back_up_now(self, node):
        """Returns the state after a backup that has begun after the call."""
        known = {x["id"] for x in self.state_when(node, bool, "the state")["backups"]}
        wait_until(lambda: self.shell(node, "backup-now").returncode == 0, "a start")
        return self.state_when(
            node, lambda x: not x["running"] and not x["failure"] and x["backups"]
            and x["backups"][0]["id"] not in known, "a backup")

    def failure_with(self, node, text):
        self.state_when(node, lambda x: x["failure"] and text in x["failure"]["why"], text)

    def alerts(self, node):
        return self.shell(node, "alerts", "--json").stdout

    def test_backups_go_on_without_their_coordinator_and_restore(self):
        self.first_up(3, "--shards", 3, env=self.settings(schedule="@every 1 s"))
        self.await_format(4)
        nodes = self.nodes()
        send_all(nodes[0]["resp"], [*(("SET", key, draw.randbytes(200).hex()) for key in KEYS),
                                    ("HSET", "hash", "one", 1), ("RPUSH", "list", "a", "b")])
        seen = set()

        def has_made_three(state):
            seen.update(x["id"] for x in state["backups"])
            return len(seen) >= 3

        self.state_when(nodes[1], has_made_three, "three backups by the schedule")
        self.down()
        self.succeeds(self.up(env=self.settings()))
        nodes = self.nodes()
        before = self.back_up_now(nodes[0])

        # Reading a key from a pipe blocks the run, so the kill cannot come too late.
        key_text = self.key.read_bytes()
        self.key.unlink()
        os.mkfifo(self.key, 0o600)
        name = wait_until(lambda: self.shell(nodes[0], "backup-now").stdout, "a start").split()[0]
        self.end(next(x["pid"] for x in nodes if x["name"] == name), signal.SIGKILL)
        self.replace_pipe(key_text)
        node = next(x for x in nodes if x["name"] != name)
        self.state_when(node, lambda x: not x["running"] and not x["failure"]
                        and x["backups"][0] != before["backups"][0], "the successor's backup")
        for text in ("A backup has failed", "is complete", "Old backups were removed"):
            wait_until(lambda: text in self.shell(node, "journal --kind backup").stdout, text)

        with Connection(node["resp"], 60) as client:
            client.command("SET", KEYS[0], "changed")
            client.command("DEL", KEYS[1])
        state = self.back_up_now(node)
        last = state["backups"][0]
        self.assertLess(last["uploaded_bytes"], last["bytes"] / 5)
        self.assertLessEqual(len(state["backups"]), 3)  # A killed run may protect one more.
        listed = self.succeeds(troupe("backup", "list", *self.source)).stdout
        for backup in state["backups"]:
            self.assertIn(backup["id"], listed)
        self.assertNotIn(min(seen), listed)
        wait_until(lambda: metric_of(node, "last_backup_timestamp_seconds") * 1000
                   > last["time_ms"] - 1, "the metric of the time")
        self.assertEqual(metric_of(node, "last_backup_bytes"), last["bytes"])
        self.assertEqual(metric_of(node, "last_backup_uploaded_bytes"), last["uploaded_bytes"])
        self.assertIn(last["id"], self.succeeds(self.shell(node, "backups")).stdout)
        wait_until(lambda: not any("/copy-" in x[0]
                                   for x in os.walk(self.directory / node["name"])), "no copies")

        new = self.another_cluster("other", 1, "--shards", 2)[0]
        self.succeeds(troupe("restore", "--connect", new["link"], *self.source))
        self.assertEqual(digest_of(new), digest_of(node))
        state = self.ask(new, "backups")
        self.assertEqual((state["configured"], state["backups"]), (False, []))
        self.fails(self.shell(new, "backup-now"), 1, "has no backup.to")

    def replace_pipe(self, text):
        """Puts the key back, and lets those who wait at the pipe go on."""
        pipe = self.folder / "pipe"
        os.link(self.key, pipe)
        fresh = self.folder / "fresh.key"
        fresh.touch(0o600)
        fresh.write_bytes(text)
        fresh.replace(self.key)

        def wake_readers(ended):
            while not ended.wait(0.1):
                os.close(os.open(pipe, os.O_RDWR))

        self.enterContext(Workers(wake_readers))

    def test_nodes_that_differ_make_no_backup(self):
        own = "/proc/self/cwd/store"  # Each node has another working directory.
        self.first_up(3, "--shards", 3, env=self.settings(to=own, old_after="1s"))
        node, _, other = self.nodes()
        wait_until(lambda: "backup_old" in self.alerts(node), "the alert for no backup at all")
        wait_until(lambda: len({x["master"] for x in self.ask(node, "shards")} - {None, ""}) > 1,
                   "masters on several nodes")
        wait_until(lambda: self.shell(node, "backup-now").returncode == 0, "a start")
        self.failure_with(node, "all nodes must share the folder")
        wait_until(lambda: "backup_failed" in self.alerts(node), "the alert for the failure")
        wait_until(lambda: metric_of(node, "backup_failures") > 0, "the metric of failures")
        self.assertEqual(self.state_when(node, bool, "the state")["backups"], [])

        self.end(other["pid"])
        self.succeeds(self.up(env=self.settings(to=own, keep=1)))
        wait_until(lambda: self.shell(node, "backup-now")
                   and "backup.keep differs" in self.shell(node, "backups").stdout, "the reason")

    def test_mistakes_in_the_settings_are_found_before_the_start(self):
        def check(**settings):
            return troupe("node", "--check", "--data-dir", self.folder / "data",
                          env=self.settings(**settings))

        self.succeeds(check(schedule="0 */6 * * *", time_zone="Europe/Berlin"))
        self.fails(check(schedule="0 25 * * *"), 2, "backup.schedule")
        self.fails(check(time_zone="Europe/Nowhere"), 2, "backup.time_zone")
        self.fails(check(key_file=self.folder / "none"), 2, "backup.key_file")
        self.assertNotIn("warning", self.succeeds(check()).stderr)
        closed = self.folder / "closed"
        closed.mkdir(0o555)
        # Without this capability, modes also bind root.
        bound = ["setpriv", "--bounding-set=-dac_override"] if os.geteuid() == 0 else []
        run = run_program(*bound, TROUPE, "node", "--check", "--data-dir", self.folder / "data",
                          env=self.settings(to=closed))
        self.assertIn("warning: backup.to", self.succeeds(run).stderr)
        self.fails(check(to=self.key), 2, "is no folder")
        self.fails(check(to=self.folder / "none" / "store"), 2, "there is no folder")
        self.fails(check(to="s3://bucket", s3_endpoint="http://127.0.0.1:1",
                         s3_credentials_file=self.folder / "none"), 2, "backup.to")
        self.assertFalse(self.store.exists())


if __name__ == "__main__":
    main()
