"""A node of an earlier release and one of today's program call each other, many calls at a time.

`make test-upgrade` runs it. EARLIER_BENCH is the path of `service_bench` of that release, and
EARLIER_RELEASE its number."""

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
HAS_BATCHES = os.environ.get("EARLIER_RELEASE") != "0.2"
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
            # The driver makes all its calls within one call, which has only 1 s by default.
            self.nodes.start(program, number, "--call.deadline", "60s")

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

    def check_mixed_calls(self, shell):
        if HAS_BATCHES:
            self.assertLess(self.frames_for_calls(shell), CALLS / 2)
        else:
            self.assertGreaterEqual(self.frames_for_calls(shell), CALLS)

    def test_batches_are_used_if_both_nodes_have_them(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.nodes = self.enterContext(BareNodes(folder, 3))
        for number in self.nodes.numbers:
            self.start(CURRENT if number == DRIVER else EARLIER, number)
        for number in self.nodes.numbers:
            self.nodes.wait_until_served(number)
        self.check_mixed_calls(EARLIER)
        self.replace(CURRENT, ECHO)
        self.assertLess(self.frames_for_calls(CURRENT), CALLS / 2)
        self.replace(EARLIER, ECHO)  # The driver's link has known version 3.
        self.check_mixed_calls(CURRENT)
        self.replace(CURRENT, ECHO)
        self.replace(EARLIER, DRIVER)
        self.check_mixed_calls(CURRENT)


if __name__ == "__main__":
    if not os.path.isfile(EARLIER):
        sys.exit("set EARLIER_BENCH to the service_bench of an earlier release")
    sys.exit(main())
