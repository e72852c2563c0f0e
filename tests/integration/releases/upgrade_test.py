"""A cluster of an earlier version is updated node by node, while clients write.

`make test-upgrade` runs it. EARLIER_TROUPE is the path of the earlier program. Its
format level may be lower than ours, or the same."""

import json
import os
import re
import subprocess
import sys
import time

from integration.lib import (ROOT, TIMEOUT, TROUPE, Connection, LocalClusterTest, environment, main,
                             run_program, troupe, wait_until)
from integration.lib.sharded_load import Load, Writer, tag_in

EARLIER = os.path.realpath(os.environ.get("EARLIER_TROUPE", ""))
CURRENT = os.path.realpath(TROUPE)
SHARD_CONFIG = ROOT / "storage/model/shard_config.hpp"
NEWEST_LEVEL = int(re.findall(r"newest_format = \S+\{(\d+)\}", SHARD_CONFIG.read_text("utf-8"))[0])
NO_WAIT = environment(TROUPE_STORAGE_FORMAT_AFTER="0 s")
YEAR_2100_MS = 4_102_444_800_000


class HashWriter(Writer):
    """Lets one hash after another outgrow its row, and renews it after each field."""

    FIELDS = 150

    def __init__(self, shard, addresses, first):
        super().__init__(shard["shard"], tag_in(shard["slots"], f"h{first}"),
                         addresses[first:] + addresses[:first])
        self.hashes = {}
        self.expiries = {}
        self.number = 0

    def write_on(self, connection, _, stopping):
        """Repeats both commands after a broken connection, which changes nothing."""
        while not stopping.is_set():
            key, field = (str(x) for x in divmod(self.number, self.FIELDS))
            key, value = f"{{{self.tag}}}:hash:{key}", f"value {self.number}"
            connection.command("HSET", key, field, value)
            self.hashes.setdefault(key, {})[field] = value
            connection.command("PEXPIREAT", key, YEAR_2100_MS + self.number)
            self.expiries[key] = YEAR_2100_MS + self.number
            self.times.append(time.monotonic())
            self.number += 1

    def differences(self, address):
        result = []
        with Connection(address) as connection:
            for key, fields in self.hashes.items():
                found = connection.command("HGETALL", key)
                if (dict(zip(found[::2], found[1::2])) != fields
                        or connection.command("PEXPIRETIME", key) != self.expiries[key]):
                    result.append(key)
        return result


class UpgradeTest(LocalClusterTest):
    def ask(self, command):
        run = troupe("shell", "--connect", self.nodes()[1]["link"], "--json", "-c", command)
        return json.loads(self.succeeds(run).stdout)

    def programs(self):
        return [os.readlink(f"/proc/{pid}/exe") for pid in self.pids()]

    def roll(self, *arguments, program=CURRENT):
        self.succeeds(
            self.up("--rolling", "--program", program, "--watch", "2 s", *arguments, env=NO_WAIT))

    def levels(self):
        return {x["format"] for x in self.ask("shards")}

    def check_versions(self):
        """n1 and n2 are current, and n3 is not. A node of 0.2 reports no version."""
        current, earlier = (
            subprocess.check_output([x, "version"], text=True, timeout=TIMEOUT).split()[1]
            for x in (CURRENT, EARLIER))
        allowed = [{"n1": current, "n2": current, "n3": x} for x in (earlier, None)]
        wait_until(lambda: {x["name"]: x["version"] for x in self.ask("members")} in allowed,
                   "the version of each member")

    def holders(self):
        """The names of all nodes with replicas; None while a replica moves."""
        replicas = [x for shard in self.ask("shards") for x in shard["replicas"]]
        at_rest = all(x["voter"] and not x["progress"] for x in replicas)
        return {x["node"] for x in replicas} if at_rest else None

    def each_writer_continues(self, load):
        now = time.monotonic()
        wait_until(lambda: all(x.times and x.times[-1] > now for x in load.writers),
                   "each writer gets an acknowledgement")

    def test_no_write_is_refused_or_lost(self):
        self.succeeds(run_program(EARLIER, "up", "--dir", self.directory, "--nodes", "3",
                                  "--base-port", self.base, env=NO_WAIT))
        self.assertEqual(self.programs(), [EARLIER] * 3)
        shards = [x for x in self.ask("shards") if x["slots"]]
        addresses = [node["resp"] for node in self.nodes()]
        # Through each node, so that ports and masters of both versions meet.
        hash_writers = [HashWriter(x, addresses, first) for x in shards for first in range(3)]
        with Load(shards, addresses, hash_writers) as load:
            self.each_writer_continues(load)
            for count in (1, 2):
                self.roll("--only", f"n{count}")
                self.assertEqual(self.programs(), [CURRENT] * count + [EARLIER] * (3 - count))
                self.each_writer_continues(load)
            self.check_versions()

            # While one replica is of the earlier version, that version reads what is written.
            self.roll("--only", "n1", program=EARLIER)
            self.assertEqual(self.programs(), [EARLIER, CURRENT, EARLIER])
            self.each_writer_continues(load)
            self.assertEqual([x for x in self.ask("shard digest") if not x["equal"]], [])

            self.roll()
            self.assertEqual(self.programs(), [CURRENT] * 3)
            wait_until(lambda: self.levels() == {NEWEST_LEVEL}, "the newest format level")
            counts = [len(x.hashes) for x in hash_writers]
            wait_until(lambda: all(len(x.hashes) > n + 1 for x, n in zip(hash_writers, counts)),
                       "each writer has let a small hash grow")

            # The members of shards that the earlier version has created can change.
            self.succeeds(self.up("--nodes", 4))
            self.ask("drain n1")
            wait_until(lambda: self.holders() == {"n2", "n3", "n4"}, "n1 has no replica")
            self.each_writer_continues(load)
        print(f"{load.count()} writes were acknowledged", flush=True)
        self.assertEqual([x.refusals for x in load.writers if x.refusals], [])
        self.assertEqual([key for x in hash_writers
                          for key in x.differences(self.nodes()[3]["resp"])], [])
        self.assertEqual(load.lost(self.nodes()[3]["resp"]), [])
        self.assertEqual([x for x in self.ask("shard digest") if not x["equal"]], [])


if __name__ == "__main__":
    if not os.path.isfile(EARLIER) or EARLIER == CURRENT:
        sys.exit("set EARLIER_TROUPE to the program of an earlier version")
    sys.exit(main())
