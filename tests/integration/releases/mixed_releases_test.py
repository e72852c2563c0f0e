"""Today's program meets running programs of 7d9aa6a.

`make test-upgrade` runs it. FIRST_MALL is the path of bin/mall of that commit."""

import os
import signal
import sys
from pathlib import Path

from integration.lib import MALL, BareNodes, Connection, main, run_program, wait_until
from integration.releases.data_samples import SAMPLES, SampleTest

FIRST = Path(os.environ.get("FIRST_MALL", "")).resolve()
REMEDY = "stop all its nodes"


class MixedReleasesTest(SampleTest):
    def test_a_cluster_is_killed_during_a_large_sale_and_migrated(self):
        sample = self.folder / "sample"
        # Without a time limit: it has its own, and a kill would leave its nodes running.
        run_program(SAMPLES / "write_sample.py", FIRST, sample, "--three-killed", "--buyers", "32",
                    "--seconds", "60", check=True, timeout=None, stdout=None, stderr=None)
        self.migrate_three(sample)

    def test_a_node_that_was_updated_alone_is_refused_until_all_are(self):
        nodes = self.enterContext(BareNodes(self.folder, 3))
        for number in nodes.numbers:
            nodes.start(FIRST, number)
        for number in nodes.numbers:
            nodes.wait_until_served(number)
        nodes.stop(3)
        nodes.start(MALL, 3)
        for number in nodes.numbers:
            wait_until(lambda x=number: REMEDY in nodes.log(x), f"n{number} names the remedy")
        nodes.wait_until_served(1)
        with Connection(nodes.resp(1)) as client:
            client.command("SET", "a", "meanwhile")

        self.fails(run_program(MALL, "shell", "--connect", nodes.link(1), "-c", "status"), 3,
                   REMEDY)
        for number in (1, 2):
            nodes.stop(number)
        for number in (1, 2):
            nodes.start(MALL, number)
        nodes.wait_until_served(3)
        with Connection(nodes.resp(3)) as client:
            self.assertEqual(client.command("GET", "a"), "meanwhile")
        refused = run_program(FIRST, "shell", "--connect", nodes.link(1), "-c", "status")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("use the program that the node runs", refused.stderr)

    def test_a_cluster_of_up_is_migrated_by_up(self):
        self.succeeds(run_program(FIRST, "up", "--dir", self.directory, "--nodes", 3,
                                  "--base-port", self.base))
        with Connection(self.nodes()[0]["resp"]) as client:
            client.command("SET", "a", "kept")
        self.succeeds(run_program(FIRST, "down", "--dir", self.directory))
        self.succeeds(self.up("--program", MALL))
        with Connection(self.nodes()[2]["resp"]) as client:
            self.assertEqual(client.command("GET", "a"), "kept")

    def test_the_way_back(self):
        nodes = self.unpack(SAMPLES / "7d9aa6a" / "one-node")
        self.assertTrue(self.interrupt_migration(nodes, 1, signal.SIGKILL, 0))
        nodes.start(FIRST, 1)
        self.assertEqual(nodes.processes[1].wait(60), 1)
        nodes.start(MALL, 1)
        nodes.wait_until_served(1)
        nodes.stop(1)
        for name in ("shards", "REPLICAS"):
            (nodes.data(1) / name).rename(nodes.data(1) / f"{name}.later")
            (nodes.data(1) / f"{name}.7d9aa6a").rename(nodes.data(1) / name)
        for program in (FIRST, MALL):
            nodes.start(program, 1)
            nodes.wait_until_served(1)
            self.check_contents(nodes.link(1), nodes.resp(1))
            nodes.stop(1)


if __name__ == "__main__":
    if not FIRST.is_file():
        sys.exit("set FIRST_MALL to the program mall of commit 7d9aa6a")
    sys.exit(main())
