"""A failover raises the alert about lost records only if somebody may miss them, and neither a
replay nor the repeat of a call executes anything twice."""

import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from integration.backups.backed_up import send_all
from integration.lib import (MALL, Connection, LocalClusterTest, RespError, Workers, environment,
                             http_reply, main, troupe, wait_until)

NAMES = ["n1", "n2", "n3"]
ALERT_DELAY = 9  # Seconds in which a node tries to prove that nobody misses its records.


class SafeReplayTest(LocalClusterTest):
    def begin(self, **settings):
        self.env = environment(TROUPE_ALERTS_INTERVAL="200ms", TROUPE_ALERTS_END_AFTER="500ms",
                               TROUPE_CALL_DEADLINE="30s", **settings)
        self.first_up(3, "--shards", 1, "--allow-inject", "--program", MALL, env=self.env)
        self.await_format(4)
        self.running = self.pids()
        self.old = NAMES.index(wait_until(lambda: self.master(0), "a master"))
        self.other, self.third = (x for x in range(3) if x != self.old)

    def answer(self, command, node):
        run = self.shell(command, node)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def master(self, node):
        return next((x["master"] for x in self.answer("shards", node) or [] if x["shard"] == 1),
                    None)

    def await_failover(self):
        wait_until(lambda: self.master(self.other) not in (None, NAMES[self.old]), "a failover")

    def kill(self, *nodes):
        for node in nodes:
            self.end(self.running[node])

    def start(self, *nodes):
        for node in nodes:
            folder = self.directory / NAMES[node]
            self.running[node] = self.spawn(MALL, "node", "--config", folder / "troupe.toml",
                                            log=folder / "log", env=self.env).pid

    def redis(self, node, database, *commands):
        return send_all(self.nodes()[node]["resp"], [("SELECT", database), *commands])[1:]

    def cut_off(self):
        self.ask(f"inject partition {NAMES[self.old]}", self.old)

    def has_alert(self):
        return "records_lost" in [x["condition"] for x in self.ask("alerts", self.other)]

    def await_loss(self):
        wait_until(lambda: (self.answer("shard lost list 1", self.old) or {}).get("ranges"),
                   "lost records")

    def verdicts(self):
        return {x["verdict"] for each in self.ask("shard lost show 1", self.old)["ranges"]
                for x in each["records"]} - {"no_data"}

    def wallet(self, node, method, **gift):
        url = f"http://{self.nodes()[node]['http']}/svc/mall.Wallet/{method}"
        status, body = http_reply(url, json.dumps(gift).encode())
        return int(json.loads(body).get("cents", 0)) if status == 200 else None

    def test_jobs_that_were_repeated_and_done_do_not_return(self):
        self.begin(TROUPE_STORAGE_ELECTION_TIMEOUT="2s", TROUPE_RESP_DEADLINE="30s")
        self.cut_off()
        with ThreadPoolExecutor() as pool:
            pushed = pool.submit(self.redis, self.old, 0, ("RPUSH", "jobs", "pay"))
            self.await_failover()
            self.ask("heal", self.old)
            self.assertEqual(pushed.result(), [1])
        self.assertEqual(self.redis(self.other, 0, ("LPOP", "jobs")), ["pay"])
        self.await_loss()
        self.assertEqual(self.ask("shard lost replay 1", self.old)["written"], 0)
        self.assertEqual(self.redis(self.other, 0, ("LLEN", "jobs")), [0])
        self.assertLessEqual(self.verdicts(), {"has_run", "unacknowledged"})

    def test_a_crash_raises_no_alert_and_each_record_is_shown(self):
        self.begin(TROUPE_STORAGE_ELECTION_TIMEOUT="2s", TROUPE_RESP_DEADLINE="300ms")
        self.cut_off()
        for command in ("DEL", "absent"), ("SET", "key", 1):
            with Connection(self.nodes()[self.old]["resp"]) as client, self.assertRaises(RespError):
                client.command(*command)
        self.kill(self.old)
        self.await_failover()
        self.shell("heal", self.other)  # It may report that the dead node does not answer.
        self.start(self.old)
        self.await_loss()
        time.sleep(ALERT_DELAY)
        self.assertFalse(self.has_alert())
        self.kill(self.third)  # The verdict must outlast its witness.
        shown = troupe("shell", "--connect", self.nodes()[self.old]["link"], "-c",
                       "shard lost show 1").stdout
        self.assertIn("it changes no data", shown)
        self.assertIn("it was never acknowledged", shown)
        self.assertNotIn("shard lost replay", shown)

    def test_a_database_with_a_weaker_ack_keeps_the_alert(self):
        self.begin(TROUPE_STORAGE_ELECTION_TIMEOUT="2s")
        for database in 1, 2:
            self.ask(f"redis limit --database {database} ack=async", self.old)
        self.cut_off()
        for database in 1, 2:
            self.assertEqual(self.redis(self.old, database, ("SET", "key", "lost")), ["OK"])
        self.kill(self.old)
        self.await_failover()
        self.shell("heal", self.other)  # It may report that the dead node does not answer.
        self.assertEqual(self.redis(self.other, 2, ("DEL", "key")), [0])
        wait_until(lambda: self.answer("redis limit --database 1 ack=quorum", self.other), "quorum")
        self.start(self.old)
        wait_until(self.has_alert, "the alert")
        result = self.ask("shard lost replay 1", self.old)
        self.assertEqual([self.redis(self.other, x, ("GET", "key")) for x in (1, 2)],
                         [["lost"], [None]])
        self.assertEqual((result["written"], result["changed"]), (1, 1))
        self.assertEqual(self.verdicts(), {"has_run", "changed"})
        self.assertTrue(self.has_alert())

    def test_a_flush_is_not_undone(self):
        self.begin(TROUPE_STORAGE_ELECTION_TIMEOUT="2s")
        self.ask("redis limit --database 0 ack=async", self.old)
        self.cut_off()
        self.assertEqual(self.redis(self.old, 0, ("SET", "session", "ann")), ["OK"])
        self.await_failover()
        self.ask("heal", self.old)
        self.await_loss()
        wait_until(lambda: self.verdicts() == {"replayable"}, "the verdict")
        self.fails(self.shell("shard lost replay 1 n2", self.old), 2, "takes only a shard")
        self.assertEqual(self.redis(self.other, 0, ("FLUSHDB",)), ["OK"])
        self.assertEqual(self.ask("shard lost replay 1", self.old)["written"], 0)
        self.assertEqual(self.verdicts(), {"changed"})

    def test_a_voter_that_was_rolled_back_keeps_the_alert(self):
        self.begin()
        data = Path(self.nodes()[self.third]["data_dir"])
        self.kill(self.third)
        shutil.copytree(data, self.folder / "copy", ignore=shutil.ignore_patterns("BALLAST"))
        self.start(self.third)
        wait_until(lambda: self.master(self.third), "the voter's return")
        self.kill(self.other)
        self.assertEqual(self.redis(self.old, 0, ("SET", "key", "paid")), ["OK"])
        gift = {"owner": "ann", "to": "bob", "cents": 80_000}
        wait_until(lambda: self.wallet(self.old, "Give", **gift), "a gift")
        self.kill(self.old, self.third)
        shutil.rmtree(data)
        (self.folder / "copy").rename(data)
        self.start(self.other, self.third)
        self.await_failover()
        self.start(self.old)
        wait_until(self.has_alert, "the alert")
        self.assertEqual(self.ask("shard lost replay 1", self.old)["written"], 1)
        self.assertEqual(self.redis(self.other, 0, ("GET", "key")), ["paid"])
        self.assertEqual(self.verdicts(), {"has_run", "not_redis"})

    def test_a_deadline_above_the_retention_doubles_no_call(self):
        self.begin(TROUPE_ENTITY_RETENTION="1s", TROUPE_STORAGE_EXPIRY_INTERVAL="100ms")
        served = set()

        def give(owner, over):
            calls = paid = 0
            while not over.is_set():
                calls += 1
                if balance := self.wallet(self.other, "Give", owner=owner, to="bank", cents=1):
                    paid = max(paid, -balance - calls)
                    served.add(owner)
            return paid

        owners = [f"owner {x}" for x in range(16)]
        wait_until(lambda: self.wallet(self.other, "Read", owner="bank") == 0, "the wallets")
        # The calls then spend most of their time between their execution and their reply.
        for name in NAMES:
            self.ask(f"inject slow_disk {name} 50ms", self.old)
        with Workers(*(partial(give, x) for x in owners)) as workers:
            wait_until(lambda: len(served) == len(owners), "gifts")
            self.ask(f"inject partition {NAMES[self.other]} --for 4s", self.other)
            time.sleep(4)
            served.clear()
            wait_until(lambda: len(served) == len(owners), "more gifts")
        self.assertEqual(workers.results(), [0] * len(owners), "cents that were paid twice")


if __name__ == "__main__":
    main()
