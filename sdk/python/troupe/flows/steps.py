"""What a flow can await, and how its coroutines run. asyncio takes no part in it."""

from collections import deque
from collections.abc import Callable, Coroutine, Generator
from typing import Any, Generic, NoReturn, TypeVar

from google.protobuf.message import Message

from ..flow_pb2 import Begun

Value = TypeVar("Value", covariant=True)

CLOSINGS_MAX = 100  # A coroutine needs one for each `finally` block that awaits.
FOREIGN = ("the flow awaits something that is none of its steps; use flow.step for a call, "
           "flow.sleep for a pause, and flow.all for coroutines")


class UnknownOutcome(Exception):
    """The call of a step may have had its effect. This is no Failure, so nothing undoes it."""

    def __init__(self, code: str, message: str = "") -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class Halt(BaseException):
    """Leaves the flow's code when its run is over. Catching it changes nothing."""


class Runner:
    """Runs the coroutines of a flow one after the other, in an order that each replay repeats."""

    def __init__(self) -> None:
        self.is_over = False  # From now on, the flow's code has no effects, and no await returns.
        self.cause = ""  # Why the flow pauses.
        self.ready: deque[Task] = deque()
        self.tasks: list[Task] = []

    def pause(self, cause: str) -> NoReturn:
        if not self.is_over:
            self.is_over, self.cause = True, cause
        raise Halt

    def close(self) -> None:
        """Runs the `finally` blocks now, where they are harmless, and not in the collector."""
        self.is_over = True
        for task in self.tasks:  # The list may still grow.
            task.close()


class Pending(Generic[Value]):
    """An outcome that may not be there yet."""

    _is_done = False
    _value: Any = None
    _error: BaseException | None = None

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self._waiters: list[Callable[[], None]] = []

    def __await__(self) -> Generator[Any, None, Value]:
        while not self._is_done or self._runner.is_over:
            yield self
        if self._error is not None:
            raise self._error
        value: Value = self._value
        return value

    def _notify(self, waiter: Callable[[], None]) -> None:
        self._waiters.append(waiter)

    def _settle(self, value: object = None, error: BaseException | None = None) -> None:
        self._is_done, self._value, self._error = True, value, error
        waiters, self._waiters = self._waiters, []
        for waiter in waiters:
            waiter()


class Step(Pending[Value]):
    """It has begun when the flow gets it. Await it for its value, at once or later."""

    _number = -1
    _position = -1  # Among the outcomes that were delivered.
    _begun: Begun
    _type: type[Message] | None = None
    _accepts_unknown = False
    _is_cancellable = False
    _is_abandoned = False  # It is a wait that was not the first.

    def _notify(self, waiter: Callable[[], None]) -> None:
        if self._is_abandoned:
            self._refuse_waiter()
        self._waiters.append(waiter)

    def _refuse_waiter(self) -> NoReturn:
        self._runner.pause(f"the flow awaits '{self._begun.name}', which flow.first has ended "
                           "because another step was first")


class Task(Pending[Any]):
    """Runs a coroutine until it waits."""

    def __init__(self, runner: Runner, coroutine: Coroutine[Any, Any, Any]) -> None:
        super().__init__(runner)
        self._coroutine = coroutine
        runner.tasks.append(self)

    def resume(self) -> None:
        runner = self._runner
        try:
            awaited = self._coroutine.send(None)
        except StopIteration as end:
            self._settle(end.value)
        except BaseException as error:
            if isinstance(error, RuntimeError) and "event loop" in str(error):
                runner.pause(FOREIGN)
            self._settle(error=error)
        else:
            if not isinstance(awaited, Pending) or awaited._runner is not runner:
                runner.pause(FOREIGN)
            awaited._notify(self._wake)
        if runner.is_over:
            raise Halt

    def _wake(self) -> None:
        self._runner.ready.append(self)

    def close(self) -> None:
        """The coroutine's own `close` would drop an inner one that awaits in a `finally` block."""
        for _ in range(0 if self._is_done else CLOSINGS_MAX):
            try:
                self._coroutine.throw(Halt())
            except BaseException:
                return
