"""The one asyncio loop on which all async methods of a process run."""

import asyncio
import contextlib
import threading
from collections.abc import Coroutine
from typing import Any

from .calls import T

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


def _run(loop: asyncio.AbstractEventLoop) -> None:
    _thread.has_loop = True
    while True:
        # If a task raises one of these, asyncio gives it to the task's waiters and also stops.
        with contextlib.suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()
