"""The one asyncio loop on which all async methods of a process run."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Coroutine
from typing import Any

from .calls import T

BLOCKED_SECONDS = 1.5

_loop: asyncio.AbstractEventLoop | None = None
_starting = threading.Lock()
_thread = threading.local()


def method_loop() -> asyncio.AbstractEventLoop:
    """Its thread starts with the first use."""
    global _loop
    with _starting:
        if _loop is None:
            _loop = asyncio.new_event_loop()
            threading.Thread(target=_run, args=[_loop], name="troupe-loop", daemon=True).start()
        return _loop


def is_on_method_loop() -> bool:
    return hasattr(_thread, "has_loop")


def run_on_method_loop(work: Coroutine[Any, Any, T]) -> T:
    return asyncio.run_coroutine_threadsafe(work, method_loop()).result()


class LoopWatch:
    """Tells whether a method blocks the loop, without waiting for the loop."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._is_asking = False
        self._task: object = None  # It has had the loop at each look since `_since`.
        self._since = 0.0

    def is_blocked(self) -> bool:
        """A loop that goes from task to task is only busy, however long its queue is."""
        if _loop is None:
            return False
        with self._lock:
            task = asyncio.current_task(_loop)
            if not self._is_asking or task is not self._task:
                self._task, self._since = task, time.monotonic()
            if not self._is_asking:
                self._is_asking = True
                _loop.call_soon_threadsafe(self._answer)
            return time.monotonic() > self._since + BLOCKED_SECONDS

    def _answer(self) -> None:
        self._is_asking = False


def _run(loop: asyncio.AbstractEventLoop) -> None:
    _thread.has_loop = True
    while True:
        # If a task raises one of these, asyncio gives it to the task's waiters and also stops.
        with contextlib.suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()
