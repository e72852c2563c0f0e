"""A cluster has lost the majority of its disks, and `backup --data-dir` saves the rest."""

import fcntl
import hashlib
import json
import os
import re
import shutil
import socket
import struct
import sys
from pathlib import Path

from integration.backups.backed_up import BackedUpTest, send_all
from integration.lib import (ROOT, TROUPE, environment, main, run_program, skip_script, slot_of,
                             troupe, wait_until)

PAGE = ROOT / "docs/operate/cluster.md"
KEYS = [f"k{i}" for i in range(600)]  # k596 is in slot 0, as the rows of the catalog are.
SET_INTERFACE_FLAGS = 0x8914


def continue_with_own_ports():
    """The page names fixed ports, so the script starts anew in a network namespace."""
    unshare = ["unshare", "--map-root-user", "--net"]
    if not os.environ.get("HAS_OWN_PORTS"):
        if run_program(*unshare, "true").returncode != 0:
            skip_script("this machine does not allow namespaces")
        os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv],
                   {**os.environ, "HAS_OWN_PORTS": "1"})
    with socket.socket() as any_socket:  # Turns the loopback device on.
        fcntl.ioctl(any_socket, SET_INTERFACE_FLAGS, struct.pack("16sh14x", b"lo", 1))


def fingerprint(directory):
    return {x: (x.stat().st_mode, x.stat().st_mtime_ns,
                x.is_file() and hashlib.sha256(x.read_bytes()).digest())
            for x in directory.rglob("*")}


class LastResortTest(BackedUpTest):
    def data(self, number):
        return self.directory / f"n{number}" / "data"

    def write(self, value, keys=tuple(KEYS)):
        send_all(self.nodes()[0]["resp"], [("SET", key, value) for key in keys])

    def wait_until_stored(self, name):
        """A write is acknowledged before the last replica has it."""
        node = next(x for x in self.nodes() if x["name"] == name)
        wait_until(lambda: all(int(replica.get("lag", 1)) == 0 for x in self.ask(node, "shards")
                               for replica in x["replicas"] if replica["node"] == name),
                   f"{name} has all records")

    def rescue(self, name, *flags):
        return troupe("backup", "--to", self.folder / name, *flags)

    def restored(self, name):
        node = self.another_cluster(f"from-{name}", 1)[0]
        self.succeeds(self.restore(node, self.folder / name))
        return send_all(node["resp"], [("GET", key) for key in KEYS])

    def test_the_lines_of_the_manual_bring_back_every_key(self):
        self.directory = self.folder / "shop"
        for name in ("shop", "shop-new"):
            self.addCleanup(troupe, "down", "--dir", self.folder / name)
        self.succeeds(self.up("--nodes", 3))
        self.write("kept")
        send_all(self.nodes()[0]["resp"], [("HSET", "hash", "field", "kept")])
        self.wait_until_stored("n1")
        for number in (2, 3):
            self.end(self.pids()[number - 1])
            shutil.rmtree(self.data(number))
        self.fails(self.rescue("early", "--data-dir", self.data(1)), 1, "a node runs")

        section = PAGE.read_text(encoding="utf-8").split("\n## The last resort\n")[1]
        lines = re.search(r"```\n(.*?)```", section, re.DOTALL)[1]
        self.succeeds(run_program("bash", "-e", "-c", lines, cwd=self.folder, env=environment(
            PATH=f"{Path(TROUPE).parent}:{os.environ['PATH']}")))
        self.assertEqual(
            send_all("127.0.0.1:7502", [("GET", x) for x in KEYS] + [("HGET", "hash", "field")]),
            ["kept"] * (len(KEYS) + 1))

    def test_the_newest_replica_of_crashed_nodes_wins_and_nothing_changes(self):
        self.first_up(3, "--shards", 2)
        self.write("old")
        self.wait_until_stored("n3")
        self.end(self.pids()[2])
        self.write("new")
        for pid in self.pids()[:2]:
            self.end(pid)
        before = fingerprint(self.directory)
        run = self.succeeds(self.rescue("both", "--data-dir", self.data(3), "--data-dir",
                                        self.data(1), "--data-dir", self.data(3)))
        self.assertRegex(run.stdout, r"shard 2 as of record \d+ .*n1/data")
        self.assertIn("may be lost", run.stderr)
        self.assertEqual(fingerprint(self.directory), before)
        self.assertEqual(self.restored("both"), ["new"] * len(KEYS))
        stranger = self.folder / "from-both"
        self.succeeds(troupe("down", "--dir", stranger))
        self.fails(self.rescue("mixed", "--data-dir", self.data(1), "--data-dir",
                               stranger / "n1" / "data"), 1, "another cluster")
        self.fails(self.rescue("none", "--data-dir", self.folder), 2, "no data directory")
        self.fails(self.rescue("none", "--data-dir", self.data(1).parent), 2,
                   f"did you mean {self.data(1)}?")
        (self.folder / "bare" / "shards").mkdir(parents=True)
        self.fails(self.rescue("none", "--data-dir", self.folder / "bare"), 1, "no replicas",
                   "has kept its disk")

    def test_a_bad_small_file_loses_nothing(self):
        self.first_up(1, "--shards", 2)
        self.write("first")
        self.write("second")
        self.end(self.pids()[0])

        def flip(file, offset=10):
            content = bytearray(file.read_bytes())
            content[offset] ^= 1
            file.write_bytes(content)

        def remove_all_ids(data):
            for file in (data / "CHARTER", *data.glob("shards/*/IDENT")):
                file.unlink()

        def rescue_after(name, damage):
            data = shutil.copytree(self.data(1), self.folder / f"data-{name}")
            damage(data)
            run = self.succeeds(self.rescue(name, "--data-dir", data))
            manifest = json.loads((self.folder / name / "backup.json").read_text(encoding="utf-8"))
            return run, manifest["cluster_id"], [x["lsn"] for x in manifest["shards"]]

        _, cluster, ends = rescue_after("whole", lambda data: None)
        for name, damage in (("list", lambda data: flip(data / "REPLICAS")),
                             ("charter", lambda data: flip(data / "CHARTER")),
                             ("no-charter", lambda data: (data / "CHARTER").unlink())):
            self.assertEqual(rescue_after(name, damage)[1:], (cluster, ends), name)
        self.assertEqual(rescue_after("no-ids", remove_all_ids)[2], ends)
        self.assertEqual(self.restored("list"), ["second"] * len(KEYS))

        def make_gap(data):
            segment = min(data.glob("shards/log/*.seg"))
            flip(segment, segment.read_bytes().index(b"first"))

        run = rescue_after("gap", make_gap)[0]
        self.assertIn("later writes are lost", run.stderr)
        self.assertNotIn("lost+found", run.stderr)

    def test_damage_loses_only_what_it_has_hit(self):
        self.first_up(1, "--shards", 2)
        self.write("first")
        self.write("second")
        self.end(self.pids()[0])
        shutil.copytree(self.data(1), self.folder / "short")
        segment = min((self.folder / "short" / "shards" / "log").glob("*.seg"))
        os.truncate(segment, segment.read_bytes().index(b"second"))
        run = self.succeeds(self.rescue("shortened", "--data-dir", self.folder / "short"))
        self.assertIn("is damaged", run.stderr)
        self.assertEqual(self.restored("shortened"), ["first"] * len(KEYS))

        shutil.rmtree(next(self.data(1).glob("shards/shard-2-*")))
        self.fails(self.rescue("half", "--data-dir", self.data(1)), 1, "slots 8192-16383",
                   "--partial")
        self.succeeds(self.rescue("half", "--data-dir", self.data(1), "--partial"))
        run = self.succeeds(troupe("backup", "verify", self.folder / "half"))
        self.assertIn("lacks all keys of the slots 8192-16383", run.stderr)
        self.assertEqual(self.restored("half"),
                         ["second" if slot_of(key) < 8192 else None for key in KEYS])


if __name__ == "__main__":
    continue_with_own_ports()
    sys.exit(main())
