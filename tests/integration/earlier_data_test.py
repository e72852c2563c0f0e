"""What each release has stored opens whole, and its backups are restored (tests/data)."""

import sys

from data_samples import MALL, SAMPLES, SampleTest
from local_cluster import TROUPE, main, troupe


class EarlierDataTest(SampleTest):
    def test_each_sample_has_a_case(self):
        self.assertEqual(
            sorted(str(x.relative_to(SAMPLES)) for x in SAMPLES.glob("*/*.tar.xz")),
            ["0c2b9207/one-node.tar.xz", "2ac48d97/one-node.tar.xz", "7d9aa6a/one-node.tar.xz",
             "7d9aa6a/three-killed.tar.xz", "a14a56d/one-node.tar.xz"])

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

    def test_a_log_that_states_its_length_opens(self):
        self.start_and_check(self.unpack(SAMPLES / "2ac48d97" / "one-node"), MALL)

    def test_a_backup_of_format_1_is_restored(self):
        self.restore("0c2b9207")

    def test_a_backup_of_format_2_is_restored(self):
        self.restore("2ac48d97")

    def restore(self, commit):
        self.unpack(SAMPLES / commit / "one-node")
        self.first_up(1, "--shards", 3, "--program", MALL)
        node = self.nodes()[0]
        self.succeeds(
            troupe("restore", "--connect", node["link"], "--from", self.folder / "backup"))
        self.check_contents(node["link"], node["resp"])
        self.assertIn("yearly", str(self.ask(node["link"], "jobs")))


if __name__ == "__main__":
    sys.exit(main())
