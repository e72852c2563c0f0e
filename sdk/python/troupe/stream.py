"""Serves EntityStream.Run, which entity_code.proto specifies."""

import threading
import time
import traceback
from collections import deque
from collections.abc import Iterator, Mapping

import grpc

from .clients import DualTransport
from .dispatch import context_of, is_async, run_async_turn, run_turn
from .entity import Entity
from .entity_code_pb2 import Answer, Answers, Batch, Chain, Effects
from .kept import KeptStates
from .scheduler import Scheduler, Signal
from .service import Context, Service
from .turn import Run

EFFECTS_BYTES_MAX = 4 << 20  # Unless the node names its limit.
MESSAGE_BYTES_MAX = 1 << 20  # Unless a single answer is larger.
EXCEPTION_LENGTH_MAX = 2000


class Streams:
    """What the streams of all nodes share."""

    def __init__(self, classes: Mapping[str, type[Service]],
                 transport: DualTransport | None) -> None:
        self.methods = {(service, name): (code, is_async(code, name))
                        for service, code in classes.items() if issubclass(code, Entity)
                        for name in code._methods}
        self.transport = transport
        self.scheduler = Scheduler()
        self.kept = KeptStates()
        self.is_stopping = False
        self._open: set[Stream] = set()

    def serve(self, batches: Iterator[Batch], call: grpc.ServicerContext) -> Iterator[bytes]:
        stream = Stream(self)
        if not call.add_callback(stream.close):
            return
        self._open.add(stream)
        try:
            threading.Thread(target=stream.read, args=[batches], daemon=True).start()
            yield from stream.messages()
        finally:
            self._open.discard(stream)
            stream.close()
        if self.is_stopping:
            call.set_code(grpc.StatusCode.UNAVAILABLE)
            call.set_details("the worker is stopping")

    def stop(self) -> None:
        """Each stream ends when the chains that have begun are done."""
        self.is_stopping = True
        for stream in list(self._open):
            stream.news.set()


class Stream:
    """One thread reads the batches, and another sends the answers.

    The sender is woken for each piece of news, but then needs the GIL. So it gathers answers until
    the methods are done or wait, or until the switch interval is over. The node's window bounds
    the chains and answers that wait here."""

    def __init__(self, shared: Streams) -> None:
        self.shared = shared
        self.effects_bytes_max = EFFECTS_BYTES_MAX
        self.answers: deque[Answer] = deque()
        self.begun = 0
        self.running: set[ChainJob] = set()
        self.news = Signal()
        self.is_closed = False
        self._last_id: int | None = None  # Set when the node has sent its last chain.

    def close(self) -> None:
        self.is_closed = True
        self.shared.kept.drop(self)
        self.news.set()

    def read(self, batches: Iterator[Batch]) -> None:
        last_id = 0
        try:
            for batch in batches:
                self.effects_bytes_max = batch.effects_bytes_max or self.effects_bytes_max
                arrival = time.monotonic()
                if jobs := [ChainJob(self, x, arrival) for x in batch.chains]:
                    last_id = jobs[-1].id
                    if not self.shared.is_stopping:
                        self.shared.scheduler.add(jobs)
        except grpc.RpcError:
            self.close()
        finally:
            self._last_id = last_id
            self.news.set()

    def messages(self) -> Iterator[bytes]:
        yield b""
        reported = 0
        while not self.is_closed:
            # In this order, because a chain is in `running` before it counts as begun.
            is_last = (self.shared.is_stopping or self._last_id is not None
                       and self.begun >= self._last_id) and not self.running
            if self.answers or self.begun > reported:
                message = self._gather()
                if self.begun > reported:
                    message.begun = reported = self.begun
                yield message.SerializeToString()
            elif is_last:
                return
            else:
                self.news.wait()

    def _gather(self) -> Answers:
        answers, size = [], 0
        while self.answers:
            size += self.answers[0].ByteSize()
            if size > MESSAGE_BYTES_MAX and answers:
                break
            answers.append(self.answers.popleft())
        return Answers(answers=answers)


class ChainJob:
    """Runs the turns of a chain. It returns to the scheduler where sync and async turns meet."""

    _next = 0  # The index of the turn that runs, or runs next.
    _state = b""
    _is_own_encoding = False
    _has_ended = False  # The remaining turns are skipped.

    def __init__(self, stream: Stream, chain: Chain, arrival: float) -> None:
        self.id = chain.id
        self._stream, self._chain, self._arrival = stream, chain, arrival
        self._turns = chain.turns[:]
        self._look_up()

    def run(self) -> bool:
        if not self._begin():
            return True
        while not self.is_async and (turn := self._prepare()):
            try:
                self._answer(turn[1], run_turn(*turn))
            except BaseException as error:
                self._throw(error)
        return self._has_ended

    async def run_async(self) -> bool:
        if not self._begin():
            return True
        while self.is_async and (turn := self._prepare()):
            try:
                self._answer(turn[1], await run_async_turn(*turn))
            except BaseException as error:
                self._throw(error)
        return self._has_ended

    def _look_up(self) -> None:
        self._code, self.is_async = None, False
        if self._next < len(self._turns):
            turn = self._turns[self._next]
            self._code, self.is_async = self._stream.shared.methods.get(
                (turn.service, turn.method), (None, False))

    def _begin(self) -> bool:
        """Returns whether there are turns to run."""
        if self._next:
            return True
        stream = self._stream
        if stream.shared.is_stopping or stream.is_closed:
            return False
        stream.running.add(self)
        if self.id > stream.begun:
            stream.begun = self.id
        stream.news.set()
        if kept_id := self._chain.kept_state:
            if kept := stream.shared.kept.take(stream, kept_id):
                self._state, self._is_own_encoding = kept
                return True
        elif self._turns:
            self._state = self._turns[0].state
            return True
        self._end(keep=False)
        return False

    def _prepare(self) -> tuple[type[Service], Run, Context] | None:
        """Returns what the next turn needs, or ends the chain."""
        if self._has_ended:
            return None
        turn = self._turns[self._next]
        deadline = self._arrival + turn.timeout_ms / 1000
        if time.monotonic() >= deadline or self._stream.is_closed:
            self._end(keep=self._next > 0)
        elif self._code is None:
            self._end(keep=False, last=Answer(
                exception=f"the worker has no entity method {turn.service}.{turn.method}"))
        else:
            return (self._code, Run(turn, self._state, self._is_own_encoding),
                    context_of(turn, self._stream.shared.transport, deadline, turn.traceparent))
        return None

    def _answer(self, run: Run, effects: Effects) -> None:
        if (size := effects.ByteSize()) > (size_max := self._stream.effects_bytes_max):
            effects = Effects(failure={"code": "too_large", "message":
                                       f"the turn's effects have {size} bytes; {size_max} fit"})
        elif run.state_after is not None:
            self._state, self._is_own_encoding = run.state_after, True
        answer = Answer(id=self.id + self._next, effects=effects)
        if effects is run.needs or effects.erase or self._next + 1 == len(self._turns):
            self._end(keep=not effects.erase, last=answer)
        else:
            self._stream.answers.append(answer)
            self._stream.news.set()
            self._next += 1
            self._look_up()

    def _throw(self, error: BaseException) -> None:
        traceback.print_exc()
        self._end(keep=False, last=Answer(exception=text_of(error)[:EXCEPTION_LENGTH_MAX]))

    def _end(self, keep: bool, last: Answer | None = None) -> None:
        """Answers the current turn with `last`, if there is one, and skips the others."""
        stream, next_id = self._stream, self.id + self._next
        if last is not None:
            last.id = next_id
            next_id += 1
        # Before the answers leave, because the node may then name the state at once.
        if keep and self._chain.keep and not stream.is_closed:
            stream.shared.kept.put(stream, next_id - 1, (self._state, self._is_own_encoding))
        if last is not None:
            stream.answers.append(last)
        for turn_id in range(next_id, self.id + len(self._turns)):
            stream.answers.append(Answer(id=turn_id, skipped=True))
        self._has_ended = True
        stream.running.discard(self)
        stream.news.set()


def text_of(error: BaseException) -> str:
    """Never raises, and returns what Protobuf accepts as a string."""
    try:
        text = f"{type(error).__name__}: {error}"
    except Exception:
        text = type(error).__name__
    return text.encode(errors="replace").decode()
