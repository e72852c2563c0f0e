"""Somebody is told of an outage, of troubles, and of replicas that lag or are cut off.

With EARLIER_TROUPE=PATH, also beside nodes of that program."""

import json
import shutil
import signal
import sys
import time

from integration.lib import Connection, Origin, OriginHandler, main, wait_until
from integration.monitor.watched_nodes import EARLIER, WatchedNodesTest

OUTAGE = 'troupe_alerts{condition="shard_without_master",severity="critical"}'
NO_ROOM = "--limits.disk_reserve", "1024GiB"


class Outages(WatchedNodesTest):
    def setUp(self):
        super().setUp()
        self.posts = posts = []

        class Handler(OriginHandler):
            def do_POST(self):
                post = json.loads(self.read_body())
                posts.append({**post, "key": self.headers["Idempotency-Key"]})
                self.send_response(200)
                self.end_headers()

        webhook = self.enterContext(Origin(Handler))
        self.flags = ("--alerts.webhook", f"http://127.0.0.1:{webhook.server_port}/",
                      "--alerts.interval", "200ms", "--alerts.master_after", "3s",
                      "--alerts.end_after", "1s", "--alerts.replicas_after", "2s",
                      "--allow-inject")

    def posted(self, event, alert, count=1):
        def found():
            return [x for x in self.posts if (x["event"], x["id"]) == (event, alert["id"])]
        wait_until(lambda: len(found()) >= count, f"{count} posts: {event} {alert}")
        return found()

    def test_each_survivor_tells_of_an_outage_and_its_end(self):
        self.found(5)
        wait_until(lambda: self.get(1, "/health?data")[0] == 200, "all data")
        holders = [int(x["node"][1:]) for x in self.ask(1, "shards")[0]["replicas"]]
        killed = holders[:max(len(holders) // 2 + 1, 3)]
        one, other = (x for x in self.cluster.numbers if x not in killed)
        wait_until(lambda: self.ask(one, "alerts") == self.ask(other, "alerts") == [], "calm")
        self.cluster.kill(*killed)

        alert = self.alert(one, "shard_without_master")
        self.assertEqual((alert["severity"], alert["subject"]), ("critical", "shard 0"))
        self.assertEqual(self.alert(other, "shard_without_master")["id"], alert["id"])
        self.assertEqual(len({x["key"] for x in self.posted("raised", alert, 2)}), 1)
        for number in one, other:
            self.assertRegex(self.cluster.log(number), f"error.*alert={alert['id']}")
            self.assertIn("the catalog has no master", self.problems(number))
            self.shows(number, OUTAGE, 1)
        self.assertIn("troupe backup --data-dir", self.problems(one))
        self.assertIn("docs/operate/cluster.md#the-last-resort", self.problems(one))
        self.assertEqual(self.get(one, "/health")[0], 200)
        status, body = self.get(one, "/health?data")
        self.assertEqual(status, 503)
        self.assertIn(0, json.loads(body)["unreached_shards"])
        self.shows(one, 'troupe_cluster_members{state="dead"}', 3)
        self.assertGreater(self.metrics(one)["troupe_storage_shards_without_master"], 0)

        self.start(*killed)
        for post in self.posted("ended", alert, 2):
            self.assertIn("is over", post["text"])
        wait_until(lambda: not self.problems(one), "the end of all problems")
        self.shows(one, OUTAGE, 0)
        self.assertEqual(self.get(one, "/health?data")[0], 200)

    def test_a_node_tells_of_frozen_peers_and_of_its_troubles(self):
        self.found(3)
        wait_until(lambda: self.get(1, "/health?data")[0] == 200, "all data")
        for number in 2, 3:
            self.cluster.processes[number].send_signal(signal.SIGSTOP)
        outage = self.alert(1, "shard_without_master")
        self.posted("raised", outage)
        self.assertIn("damaged or lost", str(outage))
        self.assertEqual(self.get(1, "/health?data")[0], 503)

        # It starts during the outage, with a trouble.
        self.cluster.kill(1, 2, 3)
        self.start(1, more=NO_ROOM)
        self.assertEqual(self.alert(1, "shard_without_master")["id"], outage["id"])
        trouble = self.alert(1, "disk_reserve")
        self.assertEqual((trouble["subject"], trouble["severity"]), ("n1", "critical"))
        self.posted("raised", trouble)
        self.assertIn("reserve", self.problems(1))
        for metric in "troupe_alerts", "troupe_troubles":
            self.shows(1, metric + '{condition="disk_reserve",severity="critical"}', 1)

        # The next master continues with that alert, and ends it although its node has restarted.
        self.start(2, 3)
        self.assertEqual(self.alert(2, "disk_reserve")["id"], trouble["id"])
        self.assertIn(f"alert {trouble['id']}", self.problems(2))
        self.cluster.kill(1)
        self.start(1)
        self.posted("ended", trouble)
        self.assertEqual(len(self.posted("raised", trouble)), 1)

    def test_replicas_that_lag_or_are_cut_off_raise_alerts(self):
        self.found(3)
        wait_until(lambda: self.get(1, "/health?data")[0] == 200, "all data")
        master = int(self.ask(1, "shards")[0]["master"][1:])
        one, other = (x for x in self.cluster.numbers if x != master)
        for shard in 1, 2:
            if self.ask(1, "shards")[shard]["master"] != f"n{master}":
                self.ask(1, f"shard transfer {shard} n{master}")

        self.ask(master, f"inject stall_disk n{one}")
        with Connection(self.cluster.resp(master)) as client:
            client.command("SET", "a", "1")
        self.assertIn("although it runs", self.alert(master, "replicas_missing")["text"])
        self.assertEqual(self.alert(other, "disk_hangs")["subject"], f"n{one}")
        wait_until(lambda: any(value > 0 for name, value in self.metrics(master).items()
                               if name.startswith("troupe_storage_lag_records")), "the lag")
        self.ask(master, "heal")
        wait_until(lambda: not self.problems(master), "the end of the alerts")

        self.ask(master, f"inject partition n{one}/n{other}")
        self.assertRegex(self.alert(master, "peers_unreachable")["text"],
                         f"n{one} cannot reach n{other}|n{other} cannot reach n{one}")

    def test_metrics_and_status_follow_the_loss_of_nodes(self):
        began = time.time()
        self.found(3)
        size = 'troupe_storage_shard_bytes{shard="1"}'
        wait_until(lambda: self.metrics(1).get(size, 0) > 0, "the size of a shard")
        self.shows(1, 'troupe_cluster_members{state="alive"}', 3)
        self.shows(1, 'troupe_storage_replicas{shard="1"}', 3)
        metrics = self.metrics(1)
        self.assertRegex("\n".join(metrics), r'troupe_build_info\{version="\d')
        started = metrics["process_start_time_seconds"]  # It follows from the time of the boot.
        self.assertTrue(began - 2 < started < time.time() + 2, (began, started))
        self.assertGreater(metrics["process_resident_memory_bytes"], 5e6)
        self.assertGreater(metrics["process_cpu_seconds_total"], 0)
        self.assertTrue(10 < metrics["process_open_fds"] < metrics["process_max_fds"])
        self.assertEqual(len(json.loads(self.get(1, "/api/stats/cluster_members")[1])), 4)

        self.cluster.stop(3)
        wait_until(lambda: "n3 is down" in self.problems(1), "the missing replicas")
        self.shows(1, 'troupe_storage_replicas_alive{shard="1"}', 2)

        self.cluster.kill(2)
        for number in 2, 3:
            shutil.rmtree(self.cluster.data(number))
        self.start(2, 3)
        wait_until(lambda: "the data of n2, n3 is gone" in self.problems(1), "the lost disks")
        self.assertIn("troupe backup --data-dir", self.problems(1))
        self.assertNotIn("with the same data", self.problems(1))

    if EARLIER:
        def test_troubles_are_told_beside_an_earlier_version(self):
            self.found(3, program=EARLIER)
            master = int(self.ask(1, "shards")[0]["master"][1:])
            new, old = (x for x in self.cluster.numbers if x != master)
            self.cluster.stop(new)
            self.start(new, more=NO_ROOM)
            trouble = self.alert(new, "disk_reserve")
            self.posted("raised", trouble)
            # A master of this version stores it, and the earlier one reads it.
            self.cluster.stop(master)
            self.start(master)
            wait_until(lambda: self.ask(old, "shards")[0]["master"] == f"n{master}"
                       or self.shell(old, f"shard transfer 0 n{master}").returncode == 0,
                       "a new master")
            self.assertEqual(self.alert(old, "unknown")["id"], trouble["id"])


if __name__ == "__main__":
    sys.exit(main())
