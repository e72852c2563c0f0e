"""INFO, the exporter for Prometheus, metrics, shell and console report on databases."""

import json
import re
import shutil
import subprocess

from integration.lib import (Connection, LocalClusterTest, RespError, http_text, main, request_of,
                             troupe, wait_until)
from integration.monitor.console_test import PICTURES, By, ConsolePage, browser

EXPORTER = "prometheus-redis-exporter"


def fetch(url):
    try:
        return http_text(url, timeout=10)
    except OSError:
        return ""


class RedisStatistics(ConsolePage, LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.first_up(3)
        self.client = self.connect(0)
        wait_until(self.has_databases, "the format level of databases")

    def has_databases(self):
        try:
            self.client.command("SELECT", 3)
            return self.client.command("RPUSH", "jobs", "first", b"\xff\x1b[2J<b>") == 2
        except RespError:
            return False

    def connect(self, node):
        client = Connection(self.nodes()[node]["resp"])
        self.addCleanup(client.close)
        return client

    def info(self, *sections, client=None):
        text = (client or self.client).command("INFO", *sections)
        return dict(x.split(":", 1) for x in text.splitlines() if ":" in x)

    def shell(self, line, *flags):
        return troupe("shell", "--connect", self.nodes()[1]["link"], *flags, "-c", line)

    def ask(self, line):
        return json.loads(self.succeeds(self.shell(line, "--json")).stdout)

    def use_databases(self):
        """Makes 23 hits and 1 miss."""
        self.client.command("SET", "user:1", "ann", "EX", 1000)
        for key in ("user:1", "user:1", "user:1", "user:2"):
            self.client.command("GET", key)
        with self.assertRaises(RespError):
            self.client.command("INCR", "jobs")
        spread = self.connect(2)
        for i in range(20):
            spread.command("SET", f"key:{i}", i)
            spread.command("GET", f"key:{i}")
        wait_until(lambda: self.info("keyspace").get("db0", "").startswith("keys=20,")
                   and self.info("keyspace").get("db3", "").startswith("keys=2,expires=1,")
                   and self.info("stats")["keyspace_hits"] == "23", "the counts in INFO")

    def push_in_pipeline(self, *keys):
        self.client.socket.sendall(b"".join(request_of("LPUSH", x, i) for i, x in enumerate(keys)))
        return [self.client.reader.readline().split()[0] for _ in keys]

    def check_pipelined_writes_count_singly(self):
        self.assertEqual(self.push_in_pipeline("a", "user:1", "a"), [b":1", b"-WRONGTYPE", b":2"])
        self.assertRegex(self.info("commandstats")["cmdstat_lpush"], "^calls=3,.*failed_calls=1$")
        waiter = self.connect(0)
        waiter.command("SELECT", 3)
        waiter.socket.sendall(request_of("BLPOP", "b", 0))
        wait_until(lambda: self.info("clients")["blocked_clients"] == "1", "the waiter")
        self.assertEqual(self.push_in_pipeline("b", "b"), [b":1", b":1"])
        self.assertEqual(waiter.read(), ["b", "0"])

    def test_info_counts_for_the_whole_cluster(self):
        self.use_databases()
        other = self.connect(1)
        wait_until(lambda: self.info("stats", client=other)["keyspace_hits"] == "23", "the hits")
        info = self.info("all")
        self.assertEqual((info["keyspace_misses"], info["redis_mode"]), ("1", "standalone"))
        self.assertRegex(info["cmdstat_get"], "^calls=4,")
        self.assertRegex(info["cmdstat_incr"], "failed_calls=1$")
        self.assertEqual(info["errorstat_WRONGTYPE"], "count=1")
        self.check_pipelined_writes_count_singly()

        self.client.command("SET", "soon", 1, "PX", 1)
        wait_until(lambda: self.info("stats")["expired_keys"] == "1", "the expiry")
        self.client.command("CONFIG", "RESETSTAT")
        self.assertEqual(self.info("stats")["keyspace_hits"], "0")
        self.assertNotIn("cmdstat_get", self.info("commandstats"))

        self.end(self.pids()[2])
        self.assertEqual(self.info("stats", client=other)["keyspace_hits"], "23")

    def test_the_exporter_and_the_metrics_show_databases(self):
        self.assertTrue(shutil.which(EXPORTER), f"{EXPORTER} is not there; run tools/setup.sh")
        self.use_databases()
        address = f"127.0.0.1:{self.base}"
        self.spawn(EXPORTER, "-redis.addr", "redis://" + self.nodes()[0]["resp"],
                   "-web.listen-address", address, stderr=subprocess.DEVNULL)
        text = wait_until(lambda: fetch(f"http://{address}/metrics"), "the exporter")
        for line in ("redis_up 1", 'redis_exporter_last_scrape_error{err=""} 0',
                     'redis_db_keys{db="db0"} 20', 'redis_db_keys{db="db3"} 2',
                     'redis_db_keys_expiring{db="db3"} 1', "redis_keyspace_hits_total 23",
                     "redis_keyspace_misses_total 1", "redis_evicted_keys_total 0",
                     'redis_commands_total{cmd="get"} 4', "redis_memory_max_bytes 0",
                     'redis_errors_total{err="WRONGTYPE"} 1'):
            self.assertIn(line, text.splitlines())

        def values(name):
            texts = "".join(fetch(f"http://{x['http']}/metrics") for x in self.nodes())
            return [float(x) for x in re.findall(
                rf'^troupe_router_redis_{name}{{database="3".*}} (\S+)$', texts, re.MULTILINE)]
        wait_until(lambda: sum(values("hits_total")) == 3 and 2 in values("database_keys"),
                   "the metrics of database 3")

    def test_the_shell_lists_databases_and_keys(self):
        self.use_databases()
        self.succeeds(self.shell("redis limit --database 3 max_bytes=1000000 policy=allkeys-lru"))
        page = self.ask("redis keys --database 3")
        self.assertEqual(
            [(x["key"], x["type"], x["size"], x["start"]) for x in page["keys"]],
            [("jobs", "list", 2, ["first", r"\xff\x1b[2J<b>"]), ("user:1", "string", 3, ["ann"])])
        self.assertGreater(page["keys"][1]["ttl_ms"], 0)

        found, cursor = [], "0"
        while cursor:
            page = self.ask(f"redis keys key:1* --count 5 --cursor {cursor}")
            found += [x["key"] for x in page["keys"]]
            cursor = page["next"]
        self.assertEqual(sorted(found), ["key:1"] + [f"key:1{i}" for i in range(10)])

        wait_until(lambda: [(x["number"], x["keys"], x["hit_ratio"], x["max_bytes"])
                            for x in self.ask("redis databases")["databases"]]
                   == [(0, 20, 1, None), (3, 2, 0.75, 1000000)], "the list of databases")
        self.assertIn("75.0 %", self.succeeds(self.shell("redis databases")).stdout)
        self.assertNotEqual(self.shell("redis keys --database 16").returncode, 0)
        self.assertNotEqual(self.shell("redis databases --set none").returncode, 0)

    def test_the_console_shows_databases_and_keys(self):
        self.use_databases()
        self.page = browser(self.base)
        self.addCleanup(self.page.quit)
        PICTURES.mkdir(exist_ok=True)
        self.go("redis")
        self.sees("75.0 %")
        self.picture("redis")
        self.page.find_element(By.LINK_TEXT, "Database 3").click()
        self.sees(r"first · \xff\x1b[2J<b>")
        self.picture("redis-keys")
        self.page.find_element(By.CSS_SELECTOR, ".form input").send_keys("user:*")
        self.click("Find")
        wait_until(lambda: "ann" in self.text("tbody") and "jobs" not in self.text("tbody"),
                   "only the matching key")


if __name__ == "__main__":
    main()
