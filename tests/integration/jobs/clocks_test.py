"""A wrong wall clock, made with libfaketime, costs no key and stops no job."""

import json
import sys
import time

from integration.lib import (Connection, LocalClusterTest, environment, main, skip_script, troupe,
                             wait_until)
from integration.lib.fake_time import FAKETIME, wall_clock_variables

DAY = 86_400
LIFE = 1_800
KEYS = [f"k{i}" for i in range(200)]
JOBS = [f"job{i}" for i in range(6)]


class Clocks(LocalClusterTest):
    def start(self, nodes):
        """Each node reads the offset of its clock from a file in its working directory."""
        self.variables = environment(
            **wall_clock_variables(FAKETIME_TIMESTAMP_FILE="clock", FAKETIME_CACHE_DURATION="1"),
            TROUPE_ALERTS_INTERVAL="200ms", TROUPE_ALERTS_END_AFTER="1s",
            TROUPE_STORAGE_BALANCE_AFTER="1s")
        self.first_up(nodes, env=self.variables)
        self.asked = self.nodes()[-1]
        wait_until(lambda: "n1" in self.masters(), "a master on n1")

    def set_clock(self, name, seconds):
        new = self.directory / name / "clock.new"
        new.write_text(f"{seconds:+d}\n", "utf-8")
        new.rename(new.with_suffix(""))

    def ask(self, command, node=None):
        link = (node or self.asked)["link"]
        return json.loads(
            self.succeeds(troupe("shell", "--connect", link, "--json", "-c", command)).stdout)

    def redis(self, node=None):
        result = Connection((node or self.asked)["resp"])
        self.addCleanup(result.close)
        return result

    def masters(self, first=1):
        return [x["master"] for x in self.ask("shards") if x["shard"] >= first]

    def complaints(self):
        """The nodes whose clocks an alert is about."""
        return sorted(x["subject"] for x in self.ask("alerts") if x["condition"] == "clock_differs")

    def offset(self, node):
        return self.ask("stats clocks_offset", node)[0]["value"]

    def write_keys(self):
        redis = self.redis()
        for key in KEYS:
            self.assertEqual(redis.command("SET", key, "v", "EX", LIFE), "OK")

    def check_keys(self, keys=KEYS):
        redis = self.redis()
        left = {key: redis.command("TTL", key) for key in keys}
        self.assertEqual({key: x for key, x in left.items() if not LIFE - 300 < x <= LIFE + 1}, {})

    def add_jobs(self, when):
        for name in JOBS:
            self.ask(f'jobs add {name} "{when}" get http://{self.asked["http"]}/health')

    def due_times(self, name):
        return {x["due"] for x in self.ask(f"jobs history {name}")}

    def check_jobs_run(self):
        before = {name: self.due_times(name) for name in JOBS}
        for name in JOBS:
            wait_until(lambda name=name: len(self.due_times(name) - before[name]) >= 2,
                       f"runs of {name}")

    def wait_for_no_master_on_n1(self):
        wait_until(lambda: not {"n1", None} & set(self.masters(0)), "n1 is master of nothing")

    def test_one_clock_of_three_jumps(self):
        self.start(3)
        self.write_keys()
        self.add_jobs("every 1 s")
        first = self.nodes()[0]
        redis, written = self.redis(first), []
        self.set_clock("n1", DAY)
        # Through n1, before, during and after the jump.
        end = time.monotonic() + 3
        while time.monotonic() < end:
            written.append(f"new{len(written)}")
            self.assertEqual(redis.command("SET", written[-1], "v", "EX", LIFE), "OK")
            self.assertEqual(redis.command("GET", KEYS[len(written) % len(KEYS)]), "v")
        self.check_keys(KEYS + written)
        wait_until(lambda: self.complaints() == ["n1"], "the alert")
        self.wait_for_no_master_on_n1()
        wait_until(lambda: abs(self.offset(first) - DAY) <= 2, "an offset of a day")
        self.check_jobs_run()
        self.assertNotIn("n1", self.masters(0))  # The placer has had the time to balance.

        self.set_clock("n1", 0)
        wait_until(lambda: not self.complaints(), "the end of the alert")
        wait_until(lambda: "n1" in self.masters(), "a master on n1 again")
        self.check_keys()
        self.check_jobs_run()

    def test_a_node_starts_with_a_wrong_clock(self):
        self.start(3)
        self.write_keys()
        for pid in self.pids():
            self.end(pid)
        self.set_clock("n1", DAY)
        self.succeeds(self.up(env=self.variables))
        wait_until(lambda: None not in self.masters(0), "masters")
        time.sleep(2)  # For the search for expired keys.
        self.check_keys()
        wait_until(lambda: self.complaints() == ["n1"], "the alert")
        self.wait_for_no_master_on_n1()
        for name in ("n2", "n3"):  # Also if one of them has met n1 first.
            self.assertNotIn("clock differs", (self.directory / name / "log").read_text("utf-8"))

    def test_without_a_majority_the_node_stays_master_and_keeps_its_time(self):
        self.start(2)
        self.write_keys()
        masters = self.masters()
        self.set_clock("n1", DAY)
        time.sleep(3)
        self.check_keys()
        wait_until(lambda: self.complaints() == ["n1"], "the alert")
        self.assertEqual(self.masters(), masters)

    def test_jobs_of_a_single_node_come_back(self):
        self.start(1)
        self.add_jobs("every 1 s")
        self.ask(f'jobs add minutely "* * * * *" get http://{self.asked["http"]}/health')

        def is_tomorrow():
            return {x["next"] > time.strftime("%FT%T", time.gmtime(time.time() + DAY / 2))
                    for x in self.ask("jobs")}

        self.set_clock("n1", DAY)
        wait_until(lambda: is_tomorrow() == {True}, "jobs that are due tomorrow")
        self.set_clock("n1", 0)
        wait_until(lambda: is_tomorrow() == {False}, "jobs that are due today")
        self.check_jobs_run()


if __name__ == "__main__":
    if FAKETIME is None:
        skip_script("libfaketime is not installed")
    sys.exit(main())
