"""Awaits several steps at once."""

import inspect
from collections.abc import Awaitable, Sequence
from typing import Any

from ..calls import Failure
from .replay import Replay, is_wait
from .steps import FOREIGN, Pending, Step, Task


class First(Pending[int]):
    def __init__(self, replay: Replay, steps: Sequence[Step[Any]]) -> None:
        super().__init__(replay)
        self._replay, self._steps = replay, steps
        if replay.is_over:
            return
        if not steps or not all(isinstance(x, Step) and x._runner is replay for x in steps):
            replay.pause("flow.first takes one or more steps, and no coroutines or groups")
        if any(x._is_done for x in steps):
            self._decide()
        else:
            for step in steps:
                step._notify(self._decide)

    def _decide(self) -> None:
        if self._is_done:
            return
        for step in self._steps:
            if not step._is_done and is_wait(step):
                if any(x != self._decide for x in step._waiters):
                    step._refuse_waiter()  # That waiter would wait for ever.
                self._replay.abandon(step)
        self._settle(min((x._position, i) for i, x in enumerate(self._steps) if x._is_done)[1])


class All(Pending[tuple[Any, ...]]):
    def __init__(self, replay: Replay, parts: Sequence[Awaitable[Any]]) -> None:
        super().__init__(replay)
        # All tasks exist before one runs, so that each coroutine is closed in the end.
        made = [Task(replay, x) if inspect.iscoroutine(x) else x for x in parts]
        if replay.is_over:
            return
        self._parts = [x for x in made if isinstance(x, Pending) and x._runner is replay]
        if len(self._parts) != len(parts):
            replay.pause(FOREIGN)
        self._left = len(parts) + 1
        for part in self._parts:
            if isinstance(part, Task):
                part.resume()
            if part._is_done:
                self._count()
            else:
                part._notify(self._count)
        self._count()

    def _count(self) -> None:
        self._left -= 1
        if self._left:
            return
        errors = [x._error for x in self._parts if x._error is not None]
        self._settle(tuple(x._value for x in self._parts),
                     min(errors, key=lambda x: isinstance(x, Failure), default=None))
