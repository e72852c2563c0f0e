"""The messages that wait in a test, their order, and their follow-ups."""

from collections import deque
from collections.abc import Hashable, Iterator
from dataclasses import dataclass

from ..calls import Failure
from ..entity import FailedMessage
from ..entity_code_pb2 import Turn

REPLY_BYTES_MAX = 256 << 10


@dataclass(eq=False)
class Message:
    turn: Turn  # Without what its receiver has stored.
    on_reply: Turn | None = None
    on_failure: Turn | None = None
    parks_if_unknown: bool = False
    order: Hashable = None  # Messages with the same one, unless it is None, keep their order.
    due_ms: int = 0
    may_be_slow: bool = True
    losses: int = 0
    errors: int = 0  # Exceptions and timeouts.
    first_error_ms: int = 0

    def failed(self, why: Failure, is_refusal: bool) -> FailedMessage:
        return FailedMessage(self.turn.service, self.turn.method, self.turn.request, why,
                             self.losses + self.errors > 0, is_refusal)


class Outbox:
    def __init__(self) -> None:
        self.waiting: deque[Message] = deque()
        self.parked: dict[Message, FailedMessage] = {}

    def ready(self, now_ms: int) -> Iterator[Message]:
        blocked: set[Hashable] = set()
        for message in self.waiting:
            if message.due_ms <= now_ms and message.order not in blocked:
                yield message
            if message.order is not None:
                blocked.add(message.order)

    def next_due_ms(self, now_ms: int) -> int | None:
        return min((x.due_ms for x in self.waiting if x.due_ms > now_ms), default=None)

    def follow_reply(self, message: Message, reply: bytes) -> None:
        if turn := message.on_reply:
            turn.replied.service, turn.replied.method = message.turn.service, message.turn.method
            if len(reply) <= REPLY_BYTES_MAX:
                turn.replied.reply = reply
            self.waiting.append(Message(turn))

    def follow_failure(self, message: Message, x: FailedMessage, is_dropped: bool = False) -> None:
        if turn := message.on_failure:
            turn.MergeFrom(Turn(failed={
                "service": x.service, "method": x.method, "request": x.request,
                "failure": {"code": x.failure.code, "message": x.failure.message},
                "may_have_run": x.may_have_run, "is_refusal": x.is_refusal,
                "is_dropped": is_dropped}))
            self.waiting.append(Message(turn))
