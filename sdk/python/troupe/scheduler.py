"""Begins jobs in their order, and no faster than the process can run them.

One thread at a time is the leader, which takes jobs from the queue. It runs them in a row, so a
quick job costs no thread switch. If it blocks or computes, a watchdog makes another thread the
leader. Only heavy jobs wait long for one that holds the GIL, because they would all end later if
they shared it. While the next job is async, the asyncio loop is the leader.
"""

import asyncio
import contextvars
import threading
import time
from collections import deque
from collections.abc import Hashable, Iterable
from itertools import islice
from typing import Protocol

from .loop import method_loop

THREADS_MAX = 256
# The watchdog's period. After a job has blocked, the next ones are likely to block too.
WATCH_SECONDS, WATCH_AGAIN_SECONDS = 0.001, 0.0002
# How long a thread waits for the GIL before it interrupts another. The worker sets it.
SWITCH_SECONDS = 0.002
# A kind of jobs is heavy if each of its latest jobs has taken more CPU time than this. One such job
# is not enough, because a method that seldom computes would then wait for nothing.
HEAVY_SECONDS, HEAVY_STREAK = 0.02, 2
# How long a job that holds the GIL can hold up heavy jobs, and how long others. Both times grow
# with each job that still computes.
PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS = 0.25, 0.004
# Jobs begin in their order. So that a light one need not wait, up to this many that compute begin
# at once before it. Without a limit, none of them would end in time under overload.
SHARING_MAX = 6
# The loop continues the jobs that have begun before it begins more than this.
TASKS_AT_ONCE = 8
# Jobs that take more CPU time than this begin no faster than the watchdog sees them block.
LIGHT_SECONDS = 0.005


class Job(Protocol):
    """Both ways to run it return whether it is done. If not, it is the next to begin again."""

    is_async: bool
    kind: Hashable  # Jobs of one kind are likely to behave alike. There are few kinds.

    def run(self) -> bool: ...

    async def run_async(self) -> bool: ...


class Signal:
    """Wakes one thread. It costs a fraction of a threading.Event."""

    def __init__(self) -> None:
        self._unset = threading.Lock()
        self._unset.acquire()
        self.wait = self._unset.acquire

    def set(self) -> None:
        if self._unset.locked():
            try:
                self._unset.release()
            except RuntimeError:  # Another thread has just set it.
                pass


class _Runner(threading.Thread):
    def __init__(self, scheduler: "Scheduler") -> None:
        super().__init__(target=scheduler._work, args=[self], name="troupe-turns", daemon=True)
        self.appointed = Signal()
        self.computes = False  # It has lost the lead without having blocked.
        self.kind: Hashable = None  # Of its latest job.

    def cpu_ns(self) -> int:
        return time.clock_gettime_ns(time.pthread_getcpuclockid(self.ident or 0))

    def wants_cpu(self) -> bool:
        """CPU time cannot tell this, because a thread on a busy machine gets little of it."""
        try:
            with open(f"/proc/self/task/{self.native_id}/stat", "rb", buffering=0) as stat:
                return stat.read(200).rpartition(b") ")[2].startswith(b"R")
        except OSError:
            return False


class Scheduler:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._jobs: deque[Job] = deque()
        self._leader: _Runner | asyncio.AbstractEventLoop | None = None
        self._steps = 0  # Grows whenever a thread takes the lead or a job.
        self._busy: list[_Runner] = []
        self._idle: list[_Runner] = []
        self._tasks: dict[Job, asyncio.Task[None]] = {}  # The loop has only weak references.
        self._blocking: set[Hashable] = set()  # The kinds whose latest job has blocked.
        self._streaks: dict[Hashable, int] = {}  # By kind: how many jobs in a row were heavy.
        self._jobs_wait = Signal()
        threading.Thread(target=self._watch, name="troupe-watchdog", daemon=True).start()

    def add(self, jobs: Iterable[Job]) -> None:
        with self._lock:
            self._jobs.extend(jobs)
            self._attend()

    def _resume(self, job: Job) -> None:
        with self._lock:
            self._jobs.appendleft(job)
            self._attend()

    def _attend(self) -> None:
        if self._leader is None:
            self._appoint()
        else:
            self._jobs_wait.set()

    def _appoint(self) -> None:
        self._leader = None
        if not self._jobs:
            return
        if self._jobs[0].is_async:
            self._leader = method_loop()
            self._leader.call_soon_threadsafe(self._begin_tasks)
        elif self._idle or self._add_thread():  # Otherwise the next one to end its job leads.
            self._leader = self._idle.pop()
            self._busy.append(self._leader)
            self._steps += 1
            self._leader.appointed.set()
            if len(self._jobs) > 1:
                self._jobs_wait.set()

    def _add_thread(self) -> bool:
        if len(self._busy) >= THREADS_MAX:
            return False
        runner = _Runner(self)
        try:
            runner.start()
        except RuntimeError:  # The system allows no more threads.
            return False
        self._idle.append(runner)
        return True

    def _work(self, runner: _Runner) -> None:
        while runner.appointed.wait():
            while job := self._take(runner):
                kind, cpu_start = job.kind, time.thread_time()
                is_done = self._run_aside(runner, job) if kind in self._blocking else job.run()
                if time.thread_time() > cpu_start + HEAVY_SECONDS:
                    self._streaks[kind] = self._streaks.get(kind, 0) + 1
                else:
                    self._streaks[kind] = 0
                if not is_done:
                    self._resume(job)

    def _run_aside(self, runner: _Runner, job: Job) -> bool:
        """Passes on the lead first, so that a burst of such jobs does not wait for the watchdog."""
        with self._lock:
            if self._leader is runner:
                self._appoint()
        kind, start, cpu_start = job.kind, time.monotonic(), time.thread_time()
        is_done = job.run()
        if (time.monotonic() < start + WATCH_SECONDS
                or time.thread_time() > cpu_start + LIGHT_SECONDS):
            self._blocking.discard(kind)
        return is_done

    def _take(self, runner: _Runner) -> Job | None:
        with self._lock:
            if self._leader is runner and self._jobs and not self._jobs[0].is_async:
                self._steps += 1
                job = self._jobs.popleft()
                runner.kind = job.kind
                # The watchdog would be slow here, because it competes for the GIL.
                if self._streaks.get(job.kind) and self._is_light_job_near():
                    runner.computes = True
                    self._appoint()
                return job
            runner.computes, runner.kind = False, None
            self._busy.remove(runner)
            self._idle.append(runner)
            if self._leader is runner or self._leader is None:
                self._appoint()
            return None

    def _begin_tasks(self) -> None:
        loop = asyncio.get_running_loop()
        with self._lock:
            if not (self._jobs and self._jobs[0].is_async):
                self._appoint()
                return
            for _ in range(TASKS_AT_ONCE):
                if self._jobs and self._jobs[0].is_async:
                    job = self._jobs.popleft()
                    self._tasks[job] = loop.create_task(self._run_task(job),
                                                        context=contextvars.Context())
        loop.call_soon(self._begin_tasks)  # After the first step of each of these tasks.

    async def _run_task(self, job: Job) -> None:
        is_done = await job.run_async()
        del self._tasks[job]
        if not is_done:
            self._resume(job)

    def _watch(self) -> None:
        while self._jobs_wait.wait():
            pause = WATCH_SECONDS
            while self._jobs and isinstance(leader := self._leader, _Runner):
                has_replaced = self._watch_job(leader, pause)
                pause = WATCH_AGAIN_SECONDS if has_replaced else WATCH_SECONDS

    def _watch_job(self, leader: _Runner, pause: float) -> bool:
        """Returns when the leader has gone on, or has been replaced, and says whether it was."""
        steps, since, free_looks = self._steps, time.monotonic(), 0
        while True:
            cpu_ns, late = leader.cpu_ns(), time.monotonic() + pause + SWITCH_SECONDS
            time.sleep(pause)
            if steps != self._steps:
                return False
            # A thread that waits for the GIL wakes in each switch interval, so its clock moves.
            wants_cpu, has_run = leader.wants_cpu(), leader.cpu_ns() != cpu_ns
            is_blocked = not (wants_cpu or has_run)
            # Being on time means that the GIL was free. Once, that can be chance.
            free_looks = free_looks + 1 if has_run and time.monotonic() < late else 0
            with self._lock:
                if steps != self._steps or self._leader is not leader or not self._jobs:
                    return False
                if is_blocked and leader.kind is not None:
                    self._blocking.add(leader.kind)
                computes = not is_blocked and free_looks < 2
                if not computes or time.monotonic() > since + self._patience():
                    leader.computes = computes
                    self._appoint()
                    return True
            pause = WATCH_AGAIN_SECONDS if free_looks else WATCH_SECONDS

    def _is_light_job_near(self) -> bool:
        room = max(0, SHARING_MAX - sum(x.computes for x in self._busy))
        return any(x.is_async or self._streaks.get(x.kind) == 0 for x in islice(self._jobs, room))

    def _patience(self) -> float:
        if self._is_light_job_near():
            return SHORT_PATIENCE_SECONDS
        computing = sum(x.computes for x in self._busy)
        # A kind that is neither known as light nor as heavy may be either.
        if all(self._streaks.get(x.kind, 0) >= HEAVY_STREAK for x in islice(self._jobs, 2)):
            return PATIENCE_SECONDS * 2.0 ** computing
        return SHORT_PATIENCE_SECONDS * 4.0 ** computing
