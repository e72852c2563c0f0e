"""What each release has stored opens whole, and its backups are restored (tests/data)."""

import json
import os
import sys
import time
from functools import partial
from unittest import mock

from integration.lib import (MALL, PROGRAMS, TROUPE, Connection, environment, main, metric_values,
                             troupe, wait_until)
from integration.lib.fake_time import FAKETIME, wall_clock_variables
from integration.releases.data_samples import SAMPLES, SampleTest


class EarlierDataTest(SampleTest):
    def test_each_sample_has_a_case(self):
        self.assertEqual(
            sorted(str(x.relative_to(SAMPLES)) for x in SAMPLES.glob("*/*.tar.xz")),
            ["0c2b9207/one-node.tar.xz", "14e2446e/receipts.tar.xz", "2ac48d97/one-node.tar.xz",
             "2d855e48/one-node.tar.xz", "357aeb56/lost-records.tar.xz", "4cff9560/messages.tar.xz",
             "5922cd1b/lost-records.tar.xz", "652a81e5/one-node.tar.xz", "7d9aa6a/one-node.tar.xz",
             "7d9aa6a/three-killed.tar.xz", "a14a56d/one-node.tar.xz",
             "f53df6e3/flows.tar.xz"])  # Its case needs a worker, and is in flows_test.py.

    def test_a_node_of_7d9aa6a_is_migrated_after_a_refused_start(self):
        nodes = self.unpack(SAMPLES / "7d9aa6a" / "one-node")
        self.start_and_check(nodes, TROUPE)
        self.assertEqual(nodes.log(1).count("data migrated"), 1)

    def test_three_killed_nodes_of_7d9aa6a_are_migrated(self):
        self.migrate_three(SAMPLES / "7d9aa6a" / "three-killed")

    def test_format_level_1_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "a14a56d" / "one-node"), TROUPE)

    def test_format_level_2_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "0c2b9207" / "one-node"), MALL)

    def test_format_level_3_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "2d855e48" / "one-node"), MALL)

    def test_format_level_4_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "652a81e5" / "one-node"), MALL)

    def test_a_log_that_states_its_length_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "2ac48d97" / "one-node"), MALL)

    def test_timers_and_waiting_and_failed_messages_open(self):
        self.deliver_messages(self.unpack(SAMPLES / "4cff9560" / "messages"), kept_with_undo=1)

    def test_messages_with_receipts_take_effect_once(self):
        """The receiver of eve has executed two of her four waiting messages."""
        nodes = self.unpack(SAMPLES / "14e2446e" / "receipts")
        link = nodes.link(1)

        def waiting():
            return [x for x in self.ask(link, "outbox") if x["to"] == "till.Receiver.Take"]

        def swept():
            return metric_values(nodes.http(1), "troupe_router_outbox_receipts_deleted_total")[0]

        # Without receivers, the sweep comes before the delivery. It must keep the receipts of eve.
        self.start_till(nodes, "--entity.retention", "3 s", hours=2, TILL_SENDERS="1")
        wait_until(lambda: len(waiting()) == 14, "ten messages of bob, and four of eve")
        # The first sweep may miss a shard that has no master yet. Bob's timer needs a later one.
        wait_until(lambda: swept() > 3, "the sweep of three receipts of ann and dan, and of bob's")
        nodes.kill(1)
        self.deliver_messages(nodes, kept_with_undo=0)
        books = [self.read_till(link, "Receiver", x) for x in ("dan", "eve")]
        self.assertEqual([(x["sold"], x["confirmed"]) for x in books], [(2, 2), (4, 4)])

    def start_till(self, nodes, *flags, hours, **variables):
        if FAKETIME is None:
            self.skipTest("libfaketime is not installed")
        # Hours after the writing, timers and sweeps are due, and no failed message has expired.
        written = int((self.folder / "written").read_text(encoding="utf-8"))
        offset = written + 3600 * hours - time.time()
        with mock.patch.dict(
                os.environ, wall_clock_variables(FAKETIME=f"{offset:+.0f}"), **variables):
            nodes.start(PROGRAMS / "till_app", 1, *flags)
        nodes.wait_until_served(1)

    def read_till(self, link, service, buyer):
        request = json.dumps({"buyer": buyer})
        return self.ask(link, f"call till.{service} Read {request}")["reply"]

    def deliver_messages(self, nodes, kept_with_undo):
        """Before 0.4, a refused message was kept although it had a failure method."""
        self.start_till(nodes, hours=3, TILL_RECEIVERS="1")
        link = nodes.link(1)
        self.check_contents(link, nodes.resp(1))
        read = partial(self.read_till, link)
        wait_until(lambda: len(self.ask(link, "outbox failed")) >= 3 + kept_with_undo
                   and read("Sender", "bob")["charged"] >= 3
                   and not self.ask(link, "outbox"), "all messages and timers")
        self.assertEqual(
            sorted((x["to"], x["failure_method"]) for x in self.ask(link, "outbox failed")),
            [("till.Receiver.Refuse", "")] * 2
            + [("till.Receiver.Refuse", "till.Sender.Undo")] * kept_with_undo
            + [("till.Sender.Refuse", "till.Sender.Undo")])
        self.assertEqual([read("Sender", x)["charged"] for x in ("ann", "bob")], [1, 3])
        self.assertEqual([read("Receiver", "bob")[x] for x in ("sold", "confirmed")], [10, 10])
        self.assertEqual(self.ask(link, "outbox retry all")["count"], 2)

    def open_lost_records(self, commit):
        nodes = self.unpack(SAMPLES / commit / "lost-records", 3)
        for number in nodes.numbers:
            nodes.start(TROUPE, number, "--ack", "async")
        for number in nodes.numbers:
            nodes.wait_until_served(number)
        link = nodes.link(1)
        wait_until(lambda: self.ask(link, "shard lost list 1")["ranges"], "the lost records")
        return nodes, link

    def test_lost_records_with_fates_open(self):
        nodes, link = self.open_lost_records("5922cd1b")
        [lost] = self.ask(link, "shard lost show 1")["ranges"]
        self.assertEqual([x["verdict"] for x in lost["records"]].count("has_run"), 10)
        self.check_contents(link, nodes.resp(1))

    def test_lost_records_that_were_replayed_in_part_open(self):
        nodes, link = self.open_lost_records("357aeb56")

        def replay():
            result = self.ask(link, "shard lost replay 1")
            return result["written"], result["changed"], len(list(self.folder.rglob("*.done")))

        self.assertEqual(replay(), (0, 1, 10))
        self.check_contents(link, nodes.resp(1))
        with Connection(nodes.resp(1)) as client:
            client.command("DEL", "{b}both")  # An absent key is not an unchanged one.
            self.assertEqual(replay(), (0, 1, 10))
            self.assertIsNone(client.command("GET", "{b}both"))

    def test_a_backup_of_format_1_is_restored(self):
        self.restore("0c2b9207")

    def test_a_backup_of_format_2_is_restored(self):
        self.restore("2ac48d97")

    def test_a_backup_of_level_3_is_restored_at_level_1(self):
        self.restore("2d855e48", TROUPE_STORAGE_FORMAT_AT_FOUNDING="false")
        node = self.nodes()[0]
        self.assertEqual({x["format"] for x in self.ask(node["link"], "shards")}, {1})
        with Connection(node["resp"]) as client:  # A small hash would be scanned at once.
            self.assertNotEqual(client.command("HSCAN", "small", 0, "COUNT", 1)[0], "0")

    def test_a_backup_of_level_4_is_restored(self):
        self.restore("652a81e5")

    def restore(self, commit, **variables):
        self.unpack(SAMPLES / commit / "one-node")
        self.first_up(1, "--shards", 3, "--program", MALL, env=environment(**variables))
        node = self.nodes()[0]
        self.succeeds(
            troupe("restore", "--connect", node["link"], "--from", self.folder / "backup"))
        at_once = self.succeeds(troupe("shell", "--connect", node["link"], "-c", "jobs"))
        self.assertRegex(at_once.stdout, "yearly|may lack jobs of shard|does not answer")
        self.check_contents(node["link"], node["resp"])
        wait_until(lambda: "yearly" in str(self.ask(node["link"], "jobs")), "the restored job")


if __name__ == "__main__":
    sys.exit(main())
