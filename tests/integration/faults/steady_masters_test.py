"""No master moves and no node counts as sick, if all nodes are equally busy, distant or slow.

Three clusters with default settings run at the same time. LONG=1 watches them for 30 minutes,
and MINUTES=N for any time."""

import collections
import itertools
import json
import math
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from integration.lib import (LONG, TIMEOUT, Connection, LocalClusterTest, RespError, Workers,
                             environment, free_base_port, main, request_of, troupe, wait_until)
from integration.lib.sharded_load import tag_in

# A symptom must last for 5 s to make a node sick.
SECONDS = 60 * float(os.environ.get("MINUTES", 30 if LONG else 0.25))
KEYS = 200_000 if SECONDS > 60 else 20_000
VALUE_BYTES = 500
PIPELINE = 100
FLOODS_PER_NODE = 4
CHECK_SECONDS = 5


def pipelines():
    """They write all keys, and read every second one."""
    return [b"".join([*(request_of("SET", i, os.urandom(VALUE_BYTES // 2).hex()) for i in keys),
                      *(request_of("GET", i) for i in keys[::2])])
            for keys in (range(x, x + PIPELINE) for x in range(0, KEYS, PIPELINE))]


def flood(address, batches, stopping):
    """Returns the number of replies, by their kind."""
    replies = collections.Counter()
    with Connection(address, TIMEOUT) as client:
        while not stopping.is_set():
            client.socket.sendall(random.choice(batches))
            for _ in range(PIPELINE + PIPELINE // 2):
                try:
                    client.read()
                    replies["answered"] += 1
                except RespError as refusal:
                    replies[str(refusal).split()[0]] += 1
    return replies


class Cluster:
    """With its faults, no write can take less than `write_seconds_min`."""

    def __init__(self, name, folder, faults=(), write_seconds_min=0):
        self.name, self.faults, self.write_seconds_min = name, faults, write_seconds_min
        self.directory, self.base = folder / name, free_base_port()
        self.write_seconds = {}  # The fastest write, by node and shard.
        self.findings = []

    def start(self):
        run = troupe("up", "--dir", self.directory, "--nodes", 3, "--base-port", self.base,
                     "--allow-inject", env=environment(TROUPE_NODE_INJECT_MAX="1 d"))
        assert run.returncode == 0, run.stdout + run.stderr
        self.nodes = json.loads((self.directory / "nodes.json").read_text(encoding="utf-8"))
        # Otherwise the balancer would move a master after a minute.
        wait_until(self.is_balanced, f"{self.name}: balanced masters")
        self.shards = self.ask("shards")
        self.first_masters = self.masters()
        for fault in self.faults:
            self.ask(f"inject {fault}")

    def ask(self, command):
        run = troupe("shell", "--connect", self.nodes[0]["link"], "--timeout", "1min", "--json",
                     "-c", command)
        assert run.returncode == 0, f"{self.name}: {command}: {run.stdout}{run.stderr}"
        return json.loads(run.stdout)

    def is_balanced(self):
        plan = self.ask("rebalance")
        shards = self.ask("shards")
        counts = [sum(x["master"] == node["name"] for x in shards if x["slots"])
                  for node in self.nodes]
        return (not plan["moving"] and not plan["next"] and max(counts) - min(counts) <= 1
                and all(x["master"] for x in shards))

    def masters(self):
        """The epoch also shows a master that has left and returned."""
        return {x["shard"]: (x["master"], x["epoch"]) for x in self.ask("shards")}

    def writers(self):
        """One for each shard at each node."""
        return [partial(self.write, node, shard)
                for node in self.nodes for shard in self.shards if shard["slots"]]

    def write(self, node, shard, stopping):
        replies = collections.Counter()
        key, route = tag_in(shard["slots"], node["name"]), (node["name"], shard["shard"])
        with Connection(node["resp"], TIMEOUT) as client:
            for number in itertools.takewhile(lambda _: not stopping.is_set(), itertools.count()):
                begin = time.monotonic()
                try:
                    client.command("SET", key, number)
                except RespError as refusal:
                    replies[str(refusal).split()[0]] += 1
                    continue
                self.write_seconds[route] = min(time.monotonic() - begin,
                                                self.write_seconds.get(route, math.inf))
                replies["answered"] += 1
        return replies

    def note(self, finding):
        if (text := f"{self.name}: {finding}") not in self.findings:
            self.findings.append(text)
            print(time.strftime("%X"), text, flush=True)

    def check_health(self):
        if (masters := self.masters()) != self.first_masters:
            self.note(f"masters and epochs were {self.first_masters}, and are {masters}")
        for alert in self.ask("alerts"):
            if alert["condition"] == "node_sick":
                self.note(f"node_sick: {alert['text']}")
        # The log also has a sickness that has ended between two checks.
        for node in self.nodes:
            log = (self.directory / node["name"] / "log").read_text(encoding="utf-8")
            for line in log.splitlines():
                if "this node is sick" in line:
                    self.note(line)

    def check_faults(self):
        if len(standing := self.ask("inject list")) != len(self.faults):
            self.note(f"the faults are {standing}")
        if len(self.write_seconds) != len(self.writers()):
            self.note(f"only these nodes and shards took a write: {sorted(self.write_seconds)}")
        if (fastest := min(self.write_seconds.values(), default=0)) < self.write_seconds_min:
            self.note(f"the fault is not in effect: a write took {1000 * fastest:.1f} ms")

    def report(self, replies):
        fastest = min(self.write_seconds.values(), default=0)
        print(f"{self.name}: {replies.pop('answered', 0) / SECONDS:,.0f} requests a second, "
              f"fastest write {1000 * fastest:.1f} ms, refused: {dict(replies)}", flush=True)
        if self.findings:
            for event in self.ask("journal --kind placement"):
                print(f"  {event['time']} {event['subject']}: {event['text']}", flush=True)


class SteadyMastersTest(LocalClusterTest):
    def test_masters_stay_under_full_load_at_a_distance_and_on_slow_disks(self):
        clusters = busy, _, _ = [
            Cluster("full load", self.folder),
            # A delay applies in each direction, and would double if both ends had it.
            Cluster("distance", self.folder, ["delay n1 30ms", "delay n2:n3 30ms"], 0.060),
            Cluster("slow disks", self.folder, [f"slow_disk n{x} 10ms" for x in (1, 2, 3)], 0.010)]
        for cluster in clusters:
            self.addCleanup(troupe, "down", "--dir", cluster.directory)
        with ThreadPoolExecutor() as pool:
            list(pool.map(Cluster.start, clusters))
        loads = {x: Workers(*x.writers()) for x in clusters}
        batches = pipelines()
        loads[busy].works += [partial(flood, x["resp"], batches)
                              for x in busy.nodes * FLOODS_PER_NODE]
        for load in loads.values():
            self.enterContext(load)

        # A finding in one cluster does not end the watch of the others.
        end = time.monotonic() + SECONDS
        while (left := end - time.monotonic()) > 0:
            time.sleep(min(left, CHECK_SECONDS))
            for cluster, load in loads.items():
                load.check()
                cluster.check_health()
        for load in loads.values():
            load.stopping.set()
        for cluster, load in loads.items():
            replies = sum(load.results(), collections.Counter())
            cluster.check_health()
            cluster.check_faults()
            cluster.report(replies)
        self.assertEqual([x for cluster in clusters for x in cluster.findings], [])


if __name__ == "__main__":
    main()
