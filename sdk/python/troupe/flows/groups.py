"""Awaits several steps at once."""

import inspect
from collections.abc import Awaitable, Sequence
from functools import partial
from typing import Any

from ..calls import Failure, text_of
from .replay import Replay, is_wait
from .steps import FOREIGN, Pending, Step, Task, UnknownOutcome


class First(Pending[int]):
    def __init__(self, replay: Replay, steps: Sequence[Step[Any]]) -> None:
        super().__init__(replay)
        self._replay, self._steps = replay, steps
        if replay.is_over:
            return
        if not steps or not all(isinstance(x, Step) and x._runner is replay for x in steps):
            replay.pause("flow.first takes one or more steps, and no coroutines or groups")
        for step in steps:
            step._notify(self)  # Pauses if an earlier `first` has ended it.
        if self._has_winner:
            self()

    @property
    def _has_winner(self) -> bool:
        return any(x._is_done for x in self._steps)

    def __call__(self) -> None:
        """One of its steps has ended."""
        if self._is_done:
            return
        for step in self._steps:
            if not step._is_done and is_wait(step):
                if not all(isinstance(x, First) and x._has_winner for x in step._waiters):
                    step._refuse_waiter()  # That waiter would wait for ever.
                self._replay.abandon(step)
        _, winner = min((x._position, i) for i, x in enumerate(self._steps) if x._is_done)
        self._settle(winner, self._steps[winner]._error)


class All(Pending[tuple[Any, ...]]):
    def __init__(self, replay: Replay, parts: Sequence[Awaitable[Any]]) -> None:
        super().__init__(replay)
        self._replay = replay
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
                self._take(part)
            else:
                part._notify(partial(self._take, part))
        self._count()

    def _take(self, part: Pending[Any]) -> None:
        error, replay = part._error, self._replay
        if not (error is None or isinstance(error, (Failure, UnknownOutcome)) or replay.is_over):
            replay.error = error
            replay.pause(f"the flow has thrown {text_of(error)}")
        self._count()

    def _count(self) -> None:
        self._left -= 1
        if self._left:
            return
        errors = [x._error for x in self._parts if x._error is not None]
        self._settle(tuple(x._value for x in self._parts),
                     min(errors, key=lambda x: isinstance(x, Failure), default=None))
