"""The base of entities, and their state."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Generic, TypeVar, cast

from google.protobuf.message import Message

from .calls import Call, Failure, Reply, UsageError, encode
from .flows.rows import refuse_erasure_during_flow
from .service import Service
from .turn import Run

Stored = TypeVar("Stored", bound=Message)


@dataclass(frozen=True)
class FailedMessage:
    service: str
    method: str
    request: bytes
    failure: Failure
    may_have_run: bool = False  # An attempt has thrown, timed out, or lost its reply.
    is_refusal: bool = False  # The last attempt was refused, so the message has had no effect.


class Entity(Service):
    """A method may run more than once, so it must have no effects outside of its entity.

    Its changes are stored together when it returns. Times are in seconds."""

    _troupe_run: Run

    @property
    def key(self) -> str:
        return self._troupe_run.key

    @property
    def exists(self) -> bool:
        """Whether an earlier call has changed the entity, and none has erased it since."""
        return self._troupe_run.turn.exists

    @property
    def failed_message(self) -> FailedMessage | None:
        """In a call of `on_failure`, the message that was given up."""
        if not self._troupe_run.turn.HasField("failed"):
            return None
        x = self._troupe_run.turn.failed
        return FailedMessage(x.service, x.method, x.request,
                             Failure(x.failure.code, x.failure.message), x.may_have_run,
                             x.is_refusal)

    def later(self, call: Call, *, delay: float | None = None, name: str = "",
              on_reply: Call | None = None, on_failure: Call | None = None,
              attachments: Mapping[str, str] | None = None) -> None:
        """Stores a message, or with a delay a timer, which replaces the one with its name.

        When it has succeeded, `on_reply` is called, and when it is given up, `on_failure`."""
        if name and delay is None:
            raise ValueError("only a timer has a name; give it a delay")
        message = self._troupe_run.message_for(call)
        message.name = name
        message.attachments.update(attachments or {})
        if delay is not None:
            message.delay_ms = round(delay * 1000)
        if on_failure is not None:
            message.on_failure.CopyFrom(self._troupe_run.message_for(on_failure))
        if on_reply is not None:
            message.on_reply.CopyFrom(self._troupe_run.message_for(on_reply))
            if on_reply.key is None:
                raise ValueError(f"on_reply must call an entity, and {on_reply.service} is none")
            if delay is not None and not message.service and call.key == self.key:
                raise ValueError("an entity's timer for itself cannot have on_reply")
        if name:
            self._troupe_run.timers[name] = message
        else:
            self._troupe_run.effects.messages.append(message)

    def cancel_timer(self, name: str) -> None:
        self._troupe_run.timers[name] = None

    def publish(self, event: Message) -> None:
        self._troupe_run.effects.events.add(type=event.DESCRIPTOR.full_name,
                                            content=event.SerializeToString())

    def erase(self) -> None:
        """Deletes the state, the rows and the timers when the method ends.

        Fails with `wrong_state` while a flow of the entity has not ended."""
        refuse_erasure_during_flow(self._troupe_run, self._methods.values())
        self._troupe_run.effects.erase = True

    def set_expiry(self, delay: float) -> None:
        self._troupe_run.effects.expire_after_ms = round(delay * 1000)

    def cancel_expiry(self) -> None:
        self._troupe_run.effects.cancel_expiry = True


def reply_of(entity: Entity, kind: type[Reply]) -> Reply:
    """In a call of `on_reply`, the reply. Fails with `too_large` if it was too large to store."""
    if not entity._troupe_run.turn.HasField("replied"):
        raise UsageError("only the call of an on_reply has a reply")
    x = entity._troupe_run.turn.replied
    if not x.HasField("reply"):
        raise Failure("too_large", f"{x.service}.{x.method} has succeeded, but its reply is "
                                   "too large to store")
    return kind.FromString(x.reply)


class State(Generic[Stored]):
    """In the class of an entity: `booking = State(Booking)`. Change it in place, or assign it."""

    def __init__(self, kind: type[Stored]) -> None:
        self.kind = kind

    def __get__(self, entity: Entity, owner: object) -> Stored:
        if entity is None:
            return self
        run = entity._troupe_run
        if run.state is None:
            run.state = self.kind.FromString(run.stored_state)
            # Another language may have encoded the same value differently, which is no change.
            if run.state_before is None:
                run.state_before = run.state.SerializeToString(deterministic=True)
        return cast(Stored, run.state)

    def __set__(self, entity: Entity, value: Stored) -> None:
        encode(value, self.kind, "the state")
        self.__get__(entity, None)  # Notes the former value.
        entity._troupe_run.state = value
