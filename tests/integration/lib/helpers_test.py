"""What the other scripts rely on: their own ports, and that no failure or skip goes unnoticed."""

import os
import socket
import sys
import threading
import time
import unittest
from unittest import mock

from integration.lib import (TIMEOUT, Process, Workers, free_base_port, is_gone, local_cluster,
                             release_ports, run_cases, run_program, wait_until)
from integration.lib.fake_time import FAKETIME, wall_clock_variables
from integration.lib.skipping import SKIPPED

CASE = """
import unittest
from integration.lib.skipping import leave_out, run_cases, skip_script
class Case(unittest.TestCase):
    def test_it(self):
        {}
run_cases()
"""

# Sets a monotonic timer as Asio does for one that is overdue, and prints the wall clock's time.
OVERDUE_TIMER = """
import ctypes, select, time
libc = ctypes.CDLL(None)
timer = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
assert libc.timerfd_settime(timer, 1, (ctypes.c_long * 4)(0, 0, 0, 1), None) == 0
assert select.select([timer], [], [], 10)[0]
print(time.time())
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

    def test_nodes_of_different_bases_choose_different_ports_for_cluster_clients(self):
        # Scripts put Redis ports into each hundred of a base.
        chosen = [(base + hundred + node) % 4_000 for base in local_cluster.BASES
                  for hundred in (0, 100, 200) for node in range(1, 13)]
        self.assertEqual(len(set(chosen)), len(chosen))

    def test_a_base_with_a_port_in_use_is_not_given_out(self):
        base = free_base_port()
        with socket.create_server(("127.0.0.1", base + 20)):
            release_ports()
            with mock.patch.multiple(local_cluster, BASES=[base], TIMEOUT=0):
                self.assertRaises(TimeoutError, free_base_port)


class Background(unittest.TestCase):
    def test_a_process_ends_with_its_children(self):
        with Process("sh", "-c", "sleep 300 & echo $!; wait", piped=True,
                     with_children=True) as shell:
            child = int(shell.stdout.readline())
        wait_until(lambda: is_gone(child), "the end of the child")

    def test_a_process_without_a_signal_ends_by_itself(self):
        with Process("sh", "-c", "cat; exit 3", piped=True, stop=None) as shell:
            self.assertIsNone(shell.poll())
        self.assertEqual(shell.returncode, 3)

    def test_the_exception_of_a_worker_reaches_the_test(self):
        with Workers(lambda stopping: stopping.wait(TIMEOUT)) as workers:
            workers.check()
            self.assertEqual(workers.results(), [True])
        with mock.patch("threading.excepthook"), Workers(lambda _: 1 / 0) as workers:
            self.assertRaises(ZeroDivisionError, workers.results)
            self.assertRaises(ZeroDivisionError, workers.check)

    def test_a_worker_that_does_not_stop_fails_the_test(self):
        released = threading.Event()
        with Workers(lambda _: released.wait(TIMEOUT)) as workers:
            self.assertRaises(TimeoutError, workers.stop, 0.01)
            released.set()


class FakeTime(unittest.TestCase):
    def test_an_overdue_timer_expires_although_the_wall_clock_is_shifted(self):
        if FAKETIME is None:
            self.skipTest("libfaketime is not installed")
        for offset in -400_000, 90_000:
            with self.subTest(offset=offset):
                run = run_program(sys.executable, "-c", OVERDUE_TIMER,
                                  env=wall_clock_variables(FAKETIME=f"{offset:+d}"))
                self.assertEqual(run.returncode, 0, run.stderr)
                self.assertAlmostEqual(float(run.stdout), time.time() + offset, delta=TIMEOUT)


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
