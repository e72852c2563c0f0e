"""Three nodes of the mall with every part switched on, under light load.

With MINUTES=N, random faults strike for that long, and the memory and the descriptors of the
nodes must be flat in the second half. SEED repeats the plan of faults.

Without it, the clocks of all nodes leap ahead, as on machines that were suspended, until every
timer has expired: those of settings, and those that are constants.
"""

import collections
import json
import os
import random
import re
import shutil
import statistics
import subprocess
import time
from pathlib import Path

from integration.faults.soak_load import Load, Receiver
from integration.lib import (MALL, ROOT, Connection, LocalClusterTest, Origin, Process, environment,
                             free_base_port, main, skip_script, troupe, wait_until)
from integration.lib.fake_time import FAKETIME, WITHOUT_DEADLOCK, preloaded_libraries
from integration.lib.seeds import SEED
from integration.sql.supervised_servers import TABLES, SupervisedServers

MINUTES = float(os.environ.get("MINUTES", 0))
SETTINGS = ROOT / "docs/reference/settings.md"

MINUTE, HOUR, DAY = 60, 3600, 86400
# Each is several times the one before, so that a timer that starts another one expires, too.
LEAPS = (4 * MINUTE, 15 * MINUTE, 2 * HOUR, 30 * HOUR, 100 * DAY)
INJECTED = ("partition {node}", "one_way {node}", "delay {node} 30ms --jitter 20ms",
            "loss {node} 0.1", "reset {node} 0.01", "pause {node}", "slow_disk {node} 100ms",
            "stall_disk {node}", "disk_fills {node}", "wall_jump {node} 24h")
ROUTES = """[groups.shop]
servers = [{{address = "127.0.0.1:{port}"}}]
probe = "http"
[[routes]]
prefix = "/"
group = "shop"
"""
RULES = '[[rule]]\nname = "any"\nservice = "mall.Inventory"\ncondition = "=> node!=n9"\n'


class Node:
    def __init__(self, number, base, folder):
        self.name = f"n{number}"
        self.link, self.resp, self.http, self.front, self.sql = (
            base + number + 10 * kind for kind in range(5))
        self.folder = folder / self.name
        self.folder.mkdir()
        self.process = None
        self.samples = []

    def start(self, flags, variables):
        ports = {"link": self.link, "resp": self.resp, "http": self.http, "front": self.front,
                 "sql": self.sql}
        self.process = Process(
            MALL, "node", "--name", self.name, "--data-dir", self.folder / "data", *flags,
            *(f"--{kind}.listen=127.0.0.1:{port}" for kind, port in ports.items()),
            env=environment(**variables), stdin=subprocess.DEVNULL, log=self.folder / "log")

    def kill(self):
        if self.process:
            self.process.end()

    def last_lines(self):
        lines = (self.folder / "log").read_text("utf-8", "replace").splitlines()
        return "\n".join(lines[-30:])

    def sample(self):
        """Notes its memory in MiB, without the files that it has mapped, and its descriptors."""
        process = Path("/proc", str(self.process.pid))
        memory = re.search(r"RssAnon:\s*(\d+)", (process / "status").read_text("utf-8"))
        self.samples.append((int(memory[1]) / 1024, len(os.listdir(process / "fd"))))


class Soak(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.servers = self.enterContext(SupervisedServers(free_base_port()))
        self.servers.sql(0, TABLES)
        self.upstream = self.enterContext(
            Origin(Receiver, self.base + 90, paths=collections.Counter()))
        self.members = [Node(number, self.base, self.folder) for number in (1, 2, 3)]
        self.start_nodes()
        self.switch_parts_on()
        self.load = self.enterContext(Load(self.members, self.key))
        self.wait_until_all_works()

    def start_nodes(self):
        self.key_file, self.clock_file = self.folder / "key", self.folder / "clock"
        self.succeeds(troupe("key", "init", "--out", self.key_file))
        self.succeeds(troupe("key", "make", "--key-file", self.key_file, "--name", "load",
                             "--role", "operator", "--out", self.folder / "load.key"))
        self.key = (self.folder / "load.key").read_text("utf-8").strip()
        routes = self.write_file("routes.toml", ROUTES.format(port=self.upstream.server_port))
        self.url = f"http://127.0.0.1:{self.upstream.server_port}"
        self.flags = ["--allow-inject", "--key-file", self.key_file]
        self.variables = {
            **self.servers.settings(), "TROUPE_FRONT_ROUTES": str(routes),
            "TROUPE_ALERTS_WEBHOOK": self.url + "/alert", "TROUPE_STORAGE_SEGMENT_BYTES": "16MiB",
            # RocksDB keeps the blocks of replaced files until the cache is full. A cache that
            # follows the machine's memory would go on filling for hours, and look like a leak.
            "TROUPE_STORAGE_BLOCK_CACHE_BYTES": "1MiB",
            "TROUPE_CLUSTER_FOUNDERS": ",".join(
                f"{x.name}=127.0.0.1:{x.link}" for x in self.members)}
        if not MINUTES:
            self.set_clocks(0)
            self.variables |= {
                "LD_PRELOAD": preloaded_libraries(),
                "FAKETIME_TIMESTAMP_FILE": str(self.clock_file),
                "FAKETIME_CACHE_DURATION": "1", "FAKETIME_ONLY_CMDS": "mall",
                "FAKETIME_DONT_FAKE_MONOTONIC": "0", "NO_FAKE_STAT": "1", **WITHOUT_DEADLOCK}
        for node in self.members:
            self.addCleanup(node.kill)
            node.start(self.flags, self.variables)

    def switch_parts_on(self):
        rules = self.write_file("rules.toml", RULES)
        self.wait_for(lambda: self.shell("set first 1").returncode == 0, "a cluster")
        servers = " ".join(f"n{i}:{port}" for i, port in enumerate(self.servers.ports, 1))
        for command in (f"sql init shop {servers}", f"rules set '{rules}'",
                        f'jobs add beat "every 2 s" get {self.url}/beat',
                        f'jobs add hourly "0 * * * *" get {self.url}/hourly',
                        'jobs add count "every 5 s" call mall.Inventory Stock {"item":"item0"}'):
            self.succeeds(self.shell(command))
        self.wait_for_sql_servers()

    def set_clocks(self, seconds_ahead):
        draft = self.clock_file.with_suffix(".new")
        draft.write_text(f"+{seconds_ahead}\n", "utf-8")
        draft.replace(self.clock_file)

    def shell(self, command):
        return troupe("shell", "--connect", f"127.0.0.1:{self.members[0].link}", "--key-file",
                      self.key_file, "--json", "-c", command)

    def check_alive(self):
        for node in self.members:
            if node.process.poll() is not None:
                self.fail(f"{node.name} has ended by itself:\n{node.last_lines()}")

    def wait_for(self, condition, what):
        def holds():
            self.check_alive()
            return condition()
        wait_until(holds, what)

    def wait_for_sql_servers(self):
        def states():
            shown = self.shell("sql status shop")
            return [x["state"] for x in json.loads(shown.stdout)] if shown.returncode == 0 else []
        self.wait_for(lambda: sorted(states()) == ["master", "slave", "slave"], "all SQL servers")

    def counts(self):
        return {**self.load.counts(), "jobs": self.upstream.paths["/beat"]}

    def wait_until_all_works(self):
        before = self.counts()

        def stuck():
            return [kind for kind, count in self.counts().items() if count < before[kind] + 2]
        try:
            self.wait_for(lambda: not stuck(), "each part")
        except TimeoutError:
            self.fail("\n".join((f"no progress of {stuck()}: {self.load.last_errors}",
                                 *(self.shell(x).stdout for x in ("status", "shards")),
                                 *(x.last_lines() for x in self.members))))

    def check_orders(self):
        """A sample of the acknowledged orders, and their number."""
        self.load.stop()
        node, orders = self.members[0], self.load.orders
        for item, order in random.Random(SEED).sample(orders, min(len(orders), 300)):
            self.assertTrue(self.load.call(node, "Order", item=item, order=order)["found"], order)
        sold = sum(int(self.load.call(node, "Stock", item=item).get("sold", 0))
                   for item in {item for item, _ in orders})
        self.assertGreaterEqual(sold, len(orders))

    def test_no_node_ends_and_none_grows(self):
        if MINUTES:
            self.suffer()
        else:
            self.leap()
        self.wait_until_all_works()
        self.check_orders()
        self.check_alive()
        print(self.counts())
        if MINUTES:
            self.check_flat()

    # -- the short form

    def leap(self):
        units = {"min": MINUTE, "h": HOUR, "d": DAY}
        defaults = re.findall(r"^\| \S+ \| `(\d+) (min|h|d)`", SETTINGS.read_text("utf-8"), re.M)
        self.assertLess(max(int(count) * units[unit] for count, unit in defaults), LEAPS[-1])
        with Connection(f"127.0.0.1:{self.members[0].resp}") as redis:
            redis.command("AUTH", self.key)
            redis.command("SET", "for a month", "x", "EX", 31 * DAY)
        for number in range(len(LEAPS)):
            self.set_clocks(sum(LEAPS[:number + 1]))
            time.sleep(2)  # Until each node has read the file, and its timers have expired.
            self.wait_until_all_works()
        # The nodes have really seen the time pass.
        self.assertGreater(self.upstream.paths["/hourly"], 0)
        self.wait_for(lambda: self.shell("get 'for a month'").stdout.strip() == "null", "expiry")

    # -- the long form

    def suffer(self):
        plan = random.Random(SEED)
        begin = time.monotonic()
        while (passed := time.monotonic() - begin) < MINUTES * MINUTE:
            print(f"{passed:5.0f} s {self.strike(plan)}", end="; ", flush=True)
            time.sleep(plan.uniform(10, 25))
            self.wait_until_all_works()
            for node in self.members:
                node.sample()
            print(", ".join("{:.0f} MiB {} files".format(*x.samples[-1]) for x in self.members),
                  flush=True)

    def strike(self, plan):
        """Only the last node is killed, so that the others show what an hour does to them."""
        seconds, kind = plan.randint(1, 8), plan.randrange(len(INJECTED) + 4)
        if kind < len(INJECTED):
            node = plan.choice(self.members).name
            command = f"inject {INJECTED[kind].format(node=node)} --for {seconds}s"
            self.succeeds(self.shell(command))
            time.sleep(seconds)
            return command
        if kind == len(INJECTED):
            self.members[-1].kill()
            time.sleep(seconds)
            self.members[-1].start(self.flags, self.variables)
            return f"kill {self.members[-1].name}"
        if kind == len(INJECTED) + 1:
            self.succeeds(troupe("backup", "--connect", f"127.0.0.1:{self.members[0].link}",
                                 "--key-file", self.key_file, "--to", self.folder / "backup"))
            shutil.rmtree(self.folder / "backup")
            return "backup"
        self.wait_for_sql_servers()
        if kind == len(INJECTED) + 2:
            self.shell("sql switchover shop")
            return "sql switchover"
        server = plan.randrange(3)
        self.servers.signal(server, 9)
        return f"kill SQL server {server}"

    def check_flat(self):
        """Compares the medians of the last two quarters."""
        for node in self.members[:-1]:
            quarter = len(node.samples) // 4
            self.assertGreater(quarter, 0, "MINUTES is too small to compare anything")
            (memory, files), (later_memory, later_files) = (
                map(statistics.median, zip(*part))
                for part in (node.samples[-2 * quarter:-quarter], node.samples[-quarter:]))
            print(f"{node.name}: {memory:.1f} to {later_memory:.1f} MiB, "
                  f"{files:.0f} to {later_files:.0f} descriptors")
            with self.subTest(node.name):
                self.assertLessEqual(later_memory, memory * 1.1)
                self.assertLessEqual(later_files, files + 10)


if __name__ == "__main__":
    if not shutil.which("mariadbd", path="/usr/sbin") or not (MINUTES or FAKETIME):
        skip_script("the packages mariadb-server and libfaketime are needed")
    main()
