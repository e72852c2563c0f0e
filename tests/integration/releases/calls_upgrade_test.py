"""A node of 0c2b9207 and one of today's program call each other, many calls at a time.

`make test-upgrade` runs it. EARLIER_BENCH is the path of `service_bench` of 0c2b9207."""

import http.client
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from integration.lib import PROGRAMS, TIMEOUT, BareNodes, main, run_program

EARLIER = os.path.realpath(os.environ.get("EARLIER_BENCH", ""))
CURRENT = os.path.realpath(PROGRAMS / "service_bench")
CALLS = 5_000
DRIVER, ECHO = 1, 2


def frames_out(address):
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
    try:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    finally:
        connection.close()
    return sum(float(x.split()[-1]) for x in lines
               if x.startswith("troupe_cluster_link_frames_out_total"))


class CallsUpgradeTest(unittest.TestCase):
    def start(self, program, number):
        provides = {DRIVER: "driver", ECHO: "echo"}.get(number, "nothing")
        with mock.patch.dict(os.environ, BENCH_PROVIDES=provides):
            self.nodes.start(program, number)

    def replace(self, program, number):
        self.nodes.kill(number)
        self.start(program, number)
        self.nodes.wait_until_served(number)

    def frames_for_calls(self, shell):
        before = frames_out(self.nodes.http(DRIVER))
        ended = run_program(shell, "shell", "--connect", self.nodes.link(DRIVER), "--json", "-c",
                            f"""call bench.Driver Run '{{"calls":"{CALLS}","in_flight":64}}'""")
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        self.assertEqual(int(json.loads(ended.stdout)["reply"]["failures"]), 0)
        return frames_out(self.nodes.http(DRIVER)) - before

    def test_only_two_current_nodes_use_batches(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.nodes = self.enterContext(BareNodes(folder, 3))
        for number in self.nodes.numbers:
            self.start(CURRENT if number == DRIVER else EARLIER, number)
        for number in self.nodes.numbers:
            self.nodes.wait_until_served(number)
        self.assertGreaterEqual(self.frames_for_calls(EARLIER), CALLS)
        self.replace(CURRENT, ECHO)
        self.assertLess(self.frames_for_calls(CURRENT), CALLS / 2)
        self.replace(EARLIER, ECHO)  # The driver's link has known version 3.
        self.assertGreaterEqual(self.frames_for_calls(CURRENT), CALLS)
        self.replace(CURRENT, ECHO)
        self.replace(EARLIER, DRIVER)
        self.assertGreaterEqual(self.frames_for_calls(CURRENT), CALLS)


if __name__ == "__main__":
    if not os.path.isfile(EARLIER):
        sys.exit("set EARLIER_BENCH to a service_bench of 0c2b9207")
    sys.exit(main())
