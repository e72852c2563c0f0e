"""The base of entities, and their state."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Generic, TypeVar, cast

from google.protobuf.message import Message

from .calls import Call, Failure, encode
from .entity_code_pb2 import Later
from .service import Service
from .turn import Run

Stored = TypeVar("Stored", bound=Message)


@dataclass(frozen=True)
class FailedMessage:
    service: str
    method: str
    request: bytes
    failure: Failure


class Entity(Service):
    """A method may run more than once, so it must have no effects outside of its entity.

    Its changes are stored together when it returns. Times are in seconds."""

    _troupe_run: Run

    @property
    def key(self) -> str:
        return self._troupe_run.turn.key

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
                             Failure(x.failure.code, x.failure.message))

    def later(self, call: Call, *, delay: float | None = None, name: str = "",
              on_failure: Call | None = None, attachments: Mapping[str, str] | None = None) -> None:
        """Stores a message, or with a delay a timer, which replaces the one with its name."""
        if name and delay is None:
            raise ValueError("only a timer has a name; give it a delay")
        message = self.__message(call)
        message.name = name
        message.attachments.update(attachments or {})
        if delay is not None:
            message.delay_ms = round(delay * 1000)
        if on_failure is not None:
            message.on_failure.CopyFrom(self.__message(on_failure))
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
        """Deletes the state, the rows and the timers when the method ends."""
        self._troupe_run.effects.erase = True

    def set_expiry(self, delay: float) -> None:
        self._troupe_run.effects.expire_after_ms = round(delay * 1000)

    def cancel_expiry(self) -> None:
        self._troupe_run.effects.cancel_expiry = True

    def __message(self, call: Call) -> Later:
        if not isinstance(call, Call):
            raise TypeError("later() takes a call, such as SeatCalls.Sell(order)")
        if call.key == "" and self.key:
            raise ValueError(f"the request of {call.service}.{call.method} lacks its entity's key")
        to = f"{call.group}/{call.service}:{call.version}".strip("/:")
        # An empty `service` means this entity's own service, group and version.
        return Later(service="" if to == self._service else to, method=call.method,
                     request=call.request)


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
