"""Starts today's nodes on the samples that tests/data/write_sample.py writes."""

import hashlib
import json
import signal
import tarfile
import time

from integration.lib import (MALL, ROOT, TIMEOUT, TROUPE, BareNodes, Connection, LocalClusterTest,
                             run_program, troupe, wait_until)
from integration.lib.seeds import SEED

SAMPLES = ROOT / "tests/data"


def files_in(folder):
    return {str(x.relative_to(folder)): hashlib.sha1(x.read_bytes()).hexdigest()
            for x in folder.rglob("*") if x.is_file()}


def is_migrating(data):
    return "being migrated" in (data / "troupe-data").read_text(encoding="utf-8")


class SampleTest(LocalClusterTest):
    def unpack(self, sample, count=1):
        with tarfile.open(sample.with_suffix(".tar.xz")) as archive:
            archive.extractall(self.folder)
        self.replies = json.loads(sample.with_suffix(".json").read_text(encoding="utf-8"))
        return self.enterContext(BareNodes(self.folder, count))

    def ask(self, link, command):
        return json.loads(
            self.succeeds(troupe("shell", "--connect", link, "--json", "-c", command)).stdout)

    def check_contents(self, link, resp):
        self.assertGreater(len(self.replies), 40)
        with Connection(resp) as client:
            self.assertEqual([[words, client.command(*words)] for words, _ in self.replies],
                             self.replies)
        if (self.folder / "sale").exists():
            wait_until(lambda: "mall.Inventory" in str(self.ask(link, "services")), "the mall")
            books = self.succeeds(run_program(MALL, "check", "--connect", link,
                                              "--journal", self.folder / "sale")).stdout
            print(books, flush=True)
            self.assertRegex(books, r"; [1-9]\d* acknowledged orders read back")

    def start_and_check(self, nodes, program):
        """Also after a write and a crash, which today's program must survive on these files."""
        for _ in range(2):
            nodes.start(program, 1)
            nodes.wait_until_served(1)
            self.check_contents(nodes.link(1), nodes.resp(1))
            with Connection(nodes.resp(1)) as client:
                client.command("HSET", "later", "field", "value")
            self.replies.append([["HGET", "later", "field"], "value"])
            nodes.kill(1)
        self.assertNotIn("quarantine", nodes.log(1))

    def interrupt_migration(self, nodes, number, how, delay):
        nodes.start(MALL, number)
        process = nodes.processes[number]
        end = time.monotonic() + TIMEOUT
        # The new log exists only while the migration writes.
        begun = nodes.data(number) / "shards" / "log"
        while not (is_migrating(nodes.data(number)) and begun.exists()):
            self.assertIsNone(process.poll(), nodes.log(number))
            self.assertLess(time.monotonic(), end, nodes.log(number))
            time.sleep(0.001)
        time.sleep(delay)
        process.send_signal(how)
        process.wait(TIMEOUT)
        return is_migrating(nodes.data(number))

    def migrate_three(self, sample):
        nodes = self.unpack(sample, 3)
        before = [files_in(nodes.data(x) / "shards") for x in nodes.numbers]
        interrupted = [self.interrupt_migration(nodes, 1, signal.SIGKILL, 0.1),
                       self.interrupt_migration(nodes, 2, signal.SIGTERM, 0),
                       self.interrupt_migration(nodes, 3, signal.SIGKILL, 0)]
        self.assertIn(True, interrupted)

        # Without n1, so that the records that only it has must be removed.
        for number in (2, 3):
            nodes.start(MALL, number)
        nodes.wait_until_served(3)
        self.check_contents(nodes.link(3), nodes.resp(3))
        nodes.start(TROUPE, 1)  # Its replicas must be equal, although it is no mall.
        nodes.wait_until_served(1)

        def are_equal():
            result = troupe("shell", "--connect", nodes.link(2), "--json", "-c", "shard digest")
            return result.returncode == 0 and json.loads(result.stdout)

        digests = wait_until(are_equal, "all replicas have a digest")
        self.assertEqual([x["equal"] for x in digests], [True] * 3, digests)
        self.assertEqual([files_in(nodes.data(x) / "shards.7d9aa6a") for x in nodes.numbers],
                         before)
        for number in nodes.numbers:
            self.assertNotIn("quarantine", nodes.log(number))
            self.assertNotIn("does not parse", nodes.log(number))

        # The two that were behind have everything, and the shop goes on.
        nodes.kill(2)
        nodes.wait_until_served(3)
        self.check_contents(nodes.link(3), nodes.resp(3))
        self.succeeds(
            run_program(MALL, "sale", "--connect", nodes.link(3), "--buyers", 2, "--seconds", 1,
                        "--seed", SEED + 1, "--journal", self.folder / "next sale"))
        return nodes
