"""What the function of a flow gets to work with."""

import hashlib
import math
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar, overload
from uuid import UUID

from ..calls import CallOf, Reply
from ..flow_pb2 import Begun
from ..turn import Run
from .groups import All, First
from .replay import Replay
from .steps import Step

A = TypeVar("A")
B = TypeVar("B")
C = TypeVar("C")
D = TypeVar("D")


class Flow:
    """The function runs again from its start after each step, and gets the recorded outcomes.

    So it must decide only by its request and by what it gets from here. Times are in seconds."""

    def __init__(self, replay: Replay, run: Run, request_bytes_max: int) -> None:
        self._replay, self._run, self._request_bytes_max = replay, run, request_bytes_max
        self._draws: Counter[str] = Counter()

    @property
    def now(self) -> float:
        """When the flow has started, or its latest step has ended, in seconds since 1970."""
        return self._replay.now_ms / 1000

    def step(self, name: str, call: CallOf[Reply], *, cancellable: bool = True,
             accepts_unknown: bool = False) -> Step[Reply]:
        """Sends the call as a message. The step has its reply, or raises its Failure.

        If the message is given up and may have had its effect, it is parked for an operator. With
        `accepts_unknown`, the step raises UnknownOutcome instead."""
        replay = self._replay
        if not isinstance(call, CallOf):
            replay.pause("flow.step takes a name and a call, such as StockCalls.Reserve(purchase)")
        if call.key == "":
            replay.pause(f"the request of the step '{name}' lacks the key of its entity")
        if len(call.request) > self._request_bytes_max:
            replay.pause(f"the request of the step '{name}' has more than 256 KiB, together with "
                         "its follow-ups")
        step = replay.create(name, Begun.CALL, call.reply, method=f"{call.service}.{call.method}",
                             cancellable=cancellable)
        step._accepts_unknown = accepts_unknown
        if replay.is_new(step) and not step._begun.is_held:
            message = self._run.message_for(call)
            message.parks_if_unknown = not accepts_unknown
            replay.messages.append((step._number, message))
        return step

    def sleep(self, name: str, seconds: float, *, cancellable: bool = True) -> Step[None]:
        """Like a wait for a signal, it fails with `flow_cancelled` if it is cancellable."""
        return self._replay.create(name, Begun.SLEEP, due_ms=self._after(seconds),
                                   cancellable=cancellable)

    def sleep_until(self, name: str, time: float, *, cancellable: bool = True) -> Step[None]:
        return self._replay.create(name, Begun.SLEEP, due_ms=max(round(time * 1000), 1),
                                   cancellable=cancellable)

    @overload
    def signal(self, name: str, kind: None = None, *, timeout: float | None = None,
               cancellable: bool = True) -> Step[None]:
        ...

    @overload
    def signal(self, name: str, kind: type[Reply], *, timeout: float | None = None,
               cancellable: bool = True) -> Step[Reply]:
        ...

    def signal(self, name: str, kind: Any = None, *, timeout: float | None = None,
               cancellable: bool = True) -> Step[Any]:
        """Waits for `send_signal`, which may also have come before. Fails with `timed_out`."""
        due_ms = 0 if timeout is None or timeout == math.inf else self._after(timeout)
        return self._replay.create(name, Begun.SIGNAL, kind, cancellable=cancellable, due_ms=due_ms)

    @overload
    def local(self, name: str, function: Callable[[], object], returns: None = None) -> Step[None]:
        ...

    @overload
    def local(self, name: str, function: Callable[[], Reply], returns: type[Reply]) -> Step[Reply]:
        ...

    def local(self, name: str, function: Callable[[], object], returns: Any = None) -> Step[Any]:
        """Runs the function once, as a method of the entity would run. It must not fail.

        Only there can a flow use the entity's state, rows, timers and messages."""
        step = self._replay.create(name, Begun.LOCAL, returns)
        self._replay.plan_local_step(step, function)
        return step

    @overload
    def all(self, a: Awaitable[A], b: Awaitable[B], /) -> Awaitable[tuple[A, B]]:
        ...

    @overload
    def all(self, a: Awaitable[A], b: Awaitable[B], c: Awaitable[C],
            /) -> Awaitable[tuple[A, B, C]]:
        ...

    @overload
    def all(self, a: Awaitable[A], b: Awaitable[B], c: Awaitable[C], d: Awaitable[D],
            /) -> Awaitable[tuple[A, B, C, D]]:
        ...

    @overload
    def all(self, *parts: Awaitable[A]) -> Awaitable[tuple[A, ...]]:
        ...

    def all(self, *parts: Awaitable[Any]) -> Awaitable[tuple[Any, ...]]:
        """Waits until all steps or coroutines have ended, also if one fails."""
        self._replay.check_place("flow.all")
        return All(self._replay, parts)

    def first(self, *steps: Step[object]) -> Awaitable[int]:
        """Gives the position of the step that ends first, or raises that step's error.

        It ends the sleeps and signals among the others. Their calls go on."""
        self._replay.check_place("flow.first")
        return First(self._replay, steps)

    def patched(self, name: str) -> bool:
        """False in the flows that have passed this place before the code asked for this patch.

        Name it after its first new step. Then it is also true if that step has run unguarded."""
        return self._replay.patched(name)

    def random(self, name: str) -> float:
        """At least 0, and below 1."""
        return (int.from_bytes(self._draw(name, "flow.random")[:8], "big") >> 11) / (1 << 53)

    def uuid(self, name: str) -> str:
        return str(UUID(bytes=self._draw(name, "flow.uuid")[:16], version=4))

    def _after(self, seconds: float) -> int:
        return max(self._replay.now_ms + round(seconds * 1000), 1)

    def _draw(self, name: str, what: str) -> bytes:
        self._replay.check_place(what)
        count = self._draws[name]
        self._draws[name] += 1
        return hashlib.sha256(self._replay.head.seed + f"{name}\0{count}".encode()).digest()
