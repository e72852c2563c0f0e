"""What a failed master had alone is kept, and can be written again."""

import base64
import json
import os
import sys
from pathlib import Path

from integration.backups.backed_up import send_all
from integration.lib import TROUPE, Connection, LocalClusterTest, main, troupe, wait_until

ELEMENTS = [f"element{i}" for i in range(1000)]  # More than one row has.


def in_database(node, number, *commands):
    return send_all(node["resp"], [("SELECT", number), *commands])[1:]


class LostRecordsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3, "--shards", 1, "--ack", "async")
        self.await_format(4)

    def start(self, node):
        self.spawn(TROUPE, "node", "--config", self.directory / node["name"] / "troupe.toml",
                   log=os.devnull)

    def ask(self, node, command):
        run = troupe("shell", "--connect", node["link"], "--json", "-c", command)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def master(self, node):
        """The master of the keys, as the node knows it."""
        for shard in self.ask(node, "shards") or []:
            if shard["shard"] == 1:
                return shard["master"]
        return None

    def test_lost_records_are_written_again(self):
        nodes = self.nodes()
        wait_until(lambda: self.master(nodes[0]), "a master")
        name = self.master(nodes[0])
        master = next(x for x in nodes if x["name"] == name)
        others = [x for x in nodes if x["name"] != name]
        with Connection(master["resp"]) as client:
            client.command("SET", "both", "old")
            for number in 1, 2:
                in_database(master, number, ("SET", "old", 1), ("RPUSH", "list", *ELEMENTS[:500]))
            for x in others:
                self.end(x["pid"])
            for i in range(5):
                self.assertEqual(client.command("SET", f"lost{i}", str(i)), "OK")
            self.assertEqual(client.command("SET", "both", "lost"), "OK")
        for number in 1, 2, 3:
            in_database(master, number, ("SET", "lost", 1), ("RPUSH", "list", *ELEMENTS[500:]),
                        ("RENAME", "lost", "old"))
        # The second record needs rows of the first, which will be left out.
        in_database(master, 0, ("MULTI",), ("SET", "both", "lost"),
                    ("RPUSH", "{both}list", *ELEMENTS), ("EXEC",),
                    ("RENAME", "{both}list", "{both}renamed"))
        self.end(master["pid"])

        for x in others:
            self.start(x)
        wait_until(lambda: self.master(others[0]) not in (None, name), "another master")
        with Connection(others[0]["resp"]) as client:
            self.assertIsNone(client.command("GET", "lost1"))
            self.assertEqual(client.command("SET", "both", "newer"), "OK")
        in_database(others[0], 2, ("SET", "newer", 1))
        self.start(master)
        wait_until(lambda: (self.ask(others[0], "shard lost list") or {}).get("ranges"),
                   "the lost records are listed")
        for action in "list", "show", "export", "replay", "dismiss":
            typo = troupe("shell", "--connect", others[0]["link"], "-c", f"shard lost {action} 99")
            self.assertIn("no shard 99", typo.stderr)
        listed = self.ask(others[0], "shard lost list 1")["ranges"]
        self.assertEqual([(x["node"], x["rows"]) for x in listed], [(name, [])])
        shown = self.ask(others[0], "shard lost show 1")["ranges"]
        self.assertEqual([x["node"] for x in shown], [name])
        rows = shown[0]["rows"]
        self.assertEqual([(x["key"], x["value"]) for x in rows[:6]],
                         [*((f"lost{i}", str(i)) for i in range(5)), ("both", "lost")])
        self.assertEqual(len({x["lsn"] for x in rows}), 6 + 3 * 3 + 2)

        # What was written since then stays.
        result = self.ask(others[0], "shard lost replay 1")
        self.assertEqual(in_database(others[0], 0, ("EXISTS", "{both}list", "{both}renamed")), [0])
        self.assertEqual((result["written"], result["changed"]), (5 + 2 * 3, 1 + 3 + 2))
        again = self.ask(others[0], "shard lost replay 1")
        self.assertEqual((again["written"], again["changed"]), (0, result["changed"]))
        # Any write to a numbered database keeps its lost records back.
        for number, keys, elements in ((1, ["list", "old"], ELEMENTS),
                                       (2, ["list", "newer", "old"], ELEMENTS[:500]),
                                       (3, ["list", "old"], ELEMENTS[500:])):
            found = in_database(others[0], number, ("KEYS", "*"), ("DBSIZE",),
                                ("LRANGE", "list", 0, -1))
            self.assertEqual([sorted(found[0]), *found[1:]], [keys, len(keys), elements])
        with Connection(others[0]["resp"]) as client:
            for i in range(5):
                self.assertEqual(client.command("GET", f"lost{i}"), str(i))
            self.assertEqual(client.command("GET", "both"), "newer")

        # Also the replayed records stay.
        (file,) = self.ask(others[0], "shard lost export 1")["files"]
        path = Path(master["data_dir"], file["path"])
        exported = [(base64.b64decode(x["key"]), base64.b64decode(x["value"]))
                    for line in path.read_text(encoding="utf-8").splitlines()
                    for x in json.loads(line)["rows"]]
        self.assertEqual((len(exported), exported[0]), (len(rows), (b"lost0", b"0")))
        self.assertTrue(any(b"element999" in value for _, value in exported))

        next(path.parent.glob("*.rec")).write_bytes(b"damaged")
        failed = self.ask(others[0], "shard lost replay 1")
        self.assertEqual(([x["node"] for x in failed["failures"]], failed["silent_nodes"]),
                         ([name], []))


if __name__ == "__main__":
    sys.exit(main())
