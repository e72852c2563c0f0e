"""Paces the calls of plain methods that compute.

gRPC begins each call at once, on its own thread. Under overload, those that compute would share
the GIL, all end too late, and keep the worker busy long after their callers have given up.
"""

import time
from collections.abc import Callable, Hashable
from concurrent.futures import Future

from .calls import Failure
from .scheduler import HEAVY_SECONDS, Scheduler

# A call that has waited needs this many times as long as the latest one, or it does not begin.
TIME_MARGIN = 1.25


class _Call:
    is_async = False

    def __init__(self, kind: Hashable, last_start: float, work: Callable[[], bytes]) -> None:
        self.kind, self._last_start, self._work = kind, last_start, work
        self.reply: Future[bytes] = Future()

    def run(self) -> bool:
        try:
            if time.monotonic() >= self._last_start:
                raise Failure("deadline_exceeded", "the call has waited too long to end in time")
            self.reply.set_result(self._work())
        except BaseException as error:
            self.reply.set_exception(error)
        return True

    async def run_async(self) -> bool:
        return False  # Asks for a thread.


class HeavyCalls:
    def __init__(self) -> None:
        self._scheduler = Scheduler()  # Not that of entities, whose turns must not wait here.
        self._heavy: dict[Hashable, float] = {}  # How long the latest call has taken.

    def run(self, kind: Hashable, deadline: float, work: Callable[[], bytes]) -> bytes:
        """Runs `work` on the caller's thread, unless the latest call of its kind was heavy."""
        def measured() -> bytes:
            start, cpu_start = time.monotonic(), time.thread_time()
            reply = work()
            if time.thread_time() > cpu_start + HEAVY_SECONDS:
                self._heavy[kind] = time.monotonic() - start
            else:
                self._heavy.pop(kind, None)
            return reply

        if (took := self._heavy.get(kind)) is None:
            return measured()
        # A call that hardly waits always begins, so that a wrong estimate is corrected.
        last_start = max(deadline - TIME_MARGIN * took, min(deadline, time.monotonic() + took))
        call = _Call(kind, last_start, measured)
        self._scheduler.add([call])
        return call.reply.result()
