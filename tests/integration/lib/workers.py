"""Clients that keep a cluster under load while a test disturbs it."""

import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import nullcontext, suppress
from typing import Any, Self

from .processes import TIMEOUT

Work = Callable[[threading.Event], Any]


class Workers:
    """Runs each work in a thread, from `with` to its end or to stop().

    A work gets the event `stopping`, and returns soon after that is set. Its exception is printed
    at once, and fails the test in check() and results()."""

    def __init__(self, *works: Work) -> None:
        self.works = list(works)
        self.stopping = threading.Event()
        self.futures: list[Future[Any]] = []

    def __enter__(self) -> Self:
        self.futures = [Future() for _ in self.works]
        for pair in zip(self.works, self.futures):
            threading.Thread(target=self._run, args=pair, daemon=True).start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        # A work that waits for a dead server must not hide the failure of the test.
        with suppress(TimeoutError) if failure else nullcontext():
            self.stop()

    def stop(self, timeout: float = TIMEOUT) -> None:
        self.stopping.set()
        if running := wait(self.futures, timeout).not_done:
            raise TimeoutError(f"{len(running)} works have not ended within {timeout} s")

    def check(self) -> None:
        """Raises the exception of a work that has already failed."""
        for future in filter(Future.done, self.futures):
            future.result()

    def results(self) -> list[Any]:
        """Stops the works, and returns what they have returned."""
        self.stop()
        return [x.result() for x in self.futures]

    def _run(self, work: Work, future: Future[Any]) -> None:
        try:
            future.set_result(work(self.stopping))
        except BaseException as failure:
            future.set_exception(failure)
            raise
