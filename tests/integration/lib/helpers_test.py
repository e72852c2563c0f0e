"""What the other scripts rely on: ports of their own, and that CI notices a skip."""

import os
import socket
import sys
import unittest
from unittest import mock

from integration.lib import free_base_port, local_cluster, release_ports, run_cases, run_program
from integration.lib.skipping import SKIPPED

CASE = """
import unittest
from integration.lib.skipping import leave_out, run_cases, skip_script
class Case(unittest.TestCase):
    def test_it(self):
        {}
run_cases()
"""


def python(code, ci=""):
    return run_program(sys.executable, "-B", "-c", code, env={**os.environ, "CI": ci})


class Ports(unittest.TestCase):
    def setUp(self):
        self.addCleanup(release_ports)

    def test_another_process_neither_gets_nor_probes_claimed_ports(self):
        base = free_base_port()
        other = python("from integration.lib import local_cluster\n"
                       "local_cluster.port_is_free = None\n"
                       f"print(local_cluster.claim({base}))")
        self.assertEqual(other.stdout, "False\n", other.stderr)

    def test_released_ports_can_be_claimed_again(self):
        for _ in range(len(local_cluster.BASES) + 1):
            self.assertIn(free_base_port(), local_cluster.BASES)
            release_ports()

    def test_a_base_with_a_port_in_use_is_not_given_out(self):
        base = free_base_port()
        with socket.create_server(("127.0.0.1", base + 20)):
            release_ports()
            with mock.patch.multiple(local_cluster, BASES=[base], TIMEOUT=0):
                self.assertRaises(TimeoutError, free_base_port)


class Skips(unittest.TestCase):
    def test_each_kind_of_skip_fails_in_ci_with_its_reason(self):
        for code, at_a_desk in ((CASE.format("self.skipTest('no ' + 'tool')"), SKIPPED), (
                CASE.format("leave_out('no ' + 'tool')"),
                0), ("from integration import lib; lib.skip_script('no ' + 'tool')", SKIPPED)):
            for ci, status in (("", at_a_desk), ("true", 1)):
                with self.subTest(code=code, ci=ci):
                    run = python(code, ci)
                    self.assertEqual(run.returncode, status, run.stderr)
                    self.assertIn("no tool", run.stderr)

    def test_cases_pass_and_fail_as_they_are(self):
        self.assertEqual(python(CASE.format("pass"), "true").returncode, 0)
        self.assertEqual(python(CASE.format("self.fail()")).returncode, 1)
        self.assertEqual(python("from integration import lib; lib.run_cases()").returncode, 1)


if __name__ == "__main__":
    run_cases()
