"""Which jobs let the next one begin. The scheduler's patience has no end, unless a case says so."""

import hashlib
import sys
import threading
import time
import unittest
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from unittest import mock

from troupe import Failure, scheduler
from troupe.heavy_calls import HeavyCalls

SECONDS = 30


@dataclass(eq=False)
class Job:
    work: Callable[[], object]
    kind: Hashable = "method"
    is_async: bool = False

    def run(self) -> bool:
        self.work()
        return True

    async def run_async(self) -> bool:
        return self.run()


def compute() -> bytes:
    until = time.thread_time() + 2 * scheduler.HEAVY_SECONDS
    while time.thread_time() < until:
        pass
    return b"computed"


class HeavyCallsTest(unittest.TestCase):
    def test_only_calls_of_a_heavy_kind_are_queued(self) -> None:
        calls, deadline = HeavyCalls(), time.monotonic() + 10 * SECONDS

        def thread_of(kind: str) -> bytes:
            return calls.run(kind, deadline, lambda: threading.current_thread().name.encode())

        self.assertEqual(calls.run("heavy", deadline, compute), b"computed")
        with self.assertRaisesRegex(Failure, "^deadline_exceeded"):
            calls.run("heavy", 0, compute)
        self.assertEqual([thread_of(x) for x in ("light", "heavy", "heavy")],
                         [b"MainThread", b"troupe-turns", b"MainThread"])


class SchedulerTest(unittest.TestCase):
    def setUp(self) -> None:
        sys.setswitchinterval(scheduler.SWITCH_SECONDS)
        self.enterContext(mock.patch.multiple(scheduler, PATIENCE_SECONDS=1e9,
                                              SHORT_PATIENCE_SECONDS=1e9))
        self.scheduler = scheduler.Scheduler()
        self.done = threading.Event()
        self.addCleanup(self.done.set)

    def repeat(self, work: Callable[[], object]) -> None:
        while not self.done.is_set():
            work()

    def check_next_begins_beside(self, work: Callable[[], object]) -> None:
        self.scheduler.add([Job(work), Job(self.done.set)])
        self.assertTrue(self.done.wait(SECONDS))

    def test_a_job_that_computes_outside_the_gil(self) -> None:
        self.check_next_begins_beside(
            lambda: self.repeat(lambda: hashlib.pbkdf2_hmac("sha256", b"a", b"b", 100_000)))

    def test_a_job_that_blocks_while_another_thread_computes(self) -> None:
        threading.Thread(target=self.repeat, args=[int]).start()
        self.check_next_begins_beside(self.done.wait)

    def test_light_jobs_begin_beside_one_that_holds_the_gil(self) -> None:
        with mock.patch.object(scheduler, "SHORT_PATIENCE_SECONDS", 0.004):
            self.check_next_begins_beside(lambda: self.repeat(int))

    def test_a_light_job_does_not_wait_behind_a_heavy_one(self) -> None:
        self.run_heavy_jobs()
        with mock.patch.object(scheduler, "SHORT_PATIENCE_SECONDS", 0.004):
            self.scheduler.add([Job(lambda: self.repeat(int), "heavy") for _ in range(2)]
                               + [Job(self.done.set)])
            self.assertTrue(self.done.wait(SECONDS))

    def test_heavy_jobs_have_the_long_patience(self) -> None:
        self.run_heavy_jobs()
        with mock.patch.object(scheduler, "PATIENCE_SECONDS", 0.004):
            self.scheduler.add([Job(lambda: self.repeat(int)), Job(self.done.set, "heavy")])
            self.assertTrue(self.done.wait(SECONDS))

    def test_a_light_job_does_not_wait_behind_a_few_heavy_ones(self) -> None:
        self.run_heavy_jobs()
        self.run_alone(int, "light")
        heavy = [Job(lambda: self.repeat(int), "heavy") for _ in range(scheduler.SHARING_MAX)]
        self.scheduler.add([*heavy, Job(self.done.set, "light")])
        self.assertTrue(self.done.wait(SECONDS))

    def test_many_heavy_jobs_do_not_begin_at_once_for_a_light_one(self) -> None:
        self.run_heavy_jobs()
        self.run_alone(int, "light")
        second = threading.Event()
        others = [Job(second.set, "heavy") for _ in range(scheduler.SHARING_MAX)]
        with mock.patch.object(self.scheduler, "_watch_job", lambda *_: self.done.wait()):
            self.scheduler.add([Job(self.done.wait, "heavy"), *others, Job(int, "light")])
            self.assertFalse(second.wait(0.3))

    def test_a_kind_that_has_computed_only_once_is_not_heavy(self) -> None:
        self.run_alone(compute, "method")
        with mock.patch.object(scheduler, "SHORT_PATIENCE_SECONDS", 0.004):
            self.check_next_begins_beside(lambda: self.repeat(int))

    def run_heavy_jobs(self) -> None:
        for _ in range(scheduler.HEAVY_STREAK):
            self.run_alone(compute, "heavy")

    def run_alone(self, work: Callable[[], object], kind: str) -> None:
        """Returns when the scheduler has noted what the job has cost."""
        self.scheduler.add([Job(work, kind)])
        end = time.monotonic() + SECONDS
        while self.scheduler._busy:
            self.assertLess(time.monotonic(), end)
            time.sleep(0.01)

    def test_a_kind_that_has_blocked_needs_no_watchdog(self) -> None:
        first = threading.Event()
        self.addCleanup(first.set)
        has_begun = threading.Event()
        self.scheduler.add([Job(first.wait), Job(has_begun.set, "other")])
        self.assertTrue(has_begun.wait(SECONDS))
        with mock.patch.object(self.scheduler, "_watch_job", lambda *_: self.done.wait()):
            self.check_next_begins_beside(self.done.wait)


if __name__ == "__main__":
    unittest.main()
