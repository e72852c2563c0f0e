"""Calls of entities without a key count once, while nodes are killed, upgraded and downgraded.

`make test-upgrade` runs it. EARLIER_BENCH is the path of `service_bench` of an earlier release."""

import http.client
import json
import os
import sys
import tempfile
import threading
import time
import unittest
from functools import partial
from pathlib import Path

from integration.lib import PROGRAMS, TIMEOUT, BareNodes, Workers, main, wait_until

EARLIER = os.path.realpath(os.environ.get("EARLIER_BENCH", ""))
CURRENT = os.path.realpath(PROGRAMS / "service_bench")
COUNTERS = [f"counter{i}" for i in range(4)]


def add(address, name):
    """Returns the new count, or None if the call may or may not have counted."""
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
    try:
        connection.request("POST", "/svc/counting.Counter/Add", json.dumps({"name": name}))
        response = connection.getresponse()
        return int(json.load(response)["count"]) if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


class RepliesUpgradeTest(unittest.TestCase):
    def count_up(self, name, stopping):
        """One call at a time. So after an answer, the next one must be greater by exactly 1."""
        last, unknown = 0, 0
        while not stopping.is_set():
            with self.calling[name]:
                count = add(self.address, name)
            if count is None:
                unknown += 1
                self.failures += 1
            else:
                self.assertIn(count - last, range(1, 2 + unknown), name)
                unknown -= count - last - 1
                last = count
                self.counts[name] = count
            time.sleep(0.0001 if count else 0.05)  # Lets `call_through` have the lock.

    def call_through(self, address):
        self.address = address
        for lock in self.calling.values():
            with lock:
                pass

    def load_goes_on(self, loads):
        before = dict(self.counts)
        wait_until(lambda: loads.check()
                   or all(self.counts[x] > before[x] + 50 for x in COUNTERS), "more calls")
        loads.check()

    def test_each_call_counts_once(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        nodes = self.enterContext(BareNodes(folder, 3))
        flags = ("--call.deadline", "30 s")
        for number in nodes.numbers:
            nodes.start(EARLIER, number, *flags)
        nodes.wait_until_served(1)
        self.address = nodes.http(1)
        self.counts = dict.fromkeys(COUNTERS, 0)
        self.calling = {x: threading.Lock() for x in COUNTERS}
        self.failures = 0
        with Workers(*(partial(self.count_up, x) for x in COUNTERS)) as loads:
            for program in (CURRENT, CURRENT, EARLIER):
                for number in nodes.numbers:
                    self.call_through(nodes.http((number + 1) % 3 + 1))
                    self.load_goes_on(loads)
                    nodes.kill(number)
                    self.load_goes_on(loads)
                    nodes.start(program, number, *flags)
                    nodes.wait_until_served(number)
            self.load_goes_on(loads)
        print(f"{sum(self.counts.values())} calls counted, {self.failures} failed", flush=True)


if __name__ == "__main__":
    if not os.path.isfile(EARLIER):
        sys.exit("set EARLIER_BENCH to the service_bench of an earlier release")
    sys.exit(main())
