"""The base of all services, and what a method knows about its call."""

import time
from abc import ABC
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any, ClassVar

from .calls import Call, Failure, Method, UsageError
from .clients import DualTransport, Options
from .connection import is_metadata


@dataclass(slots=True)
class Context:
    """It is also the transport of the method's own calls, which inherit from it."""

    transport: DualTransport | None
    now: float
    deadline: float  # By time.monotonic().
    caller: str
    attachments: Mapping[str, str]
    traceparent: str = ""
    in_entity: bool = False

    def send(self, call: Call, options: Options) -> bytes:
        return self._transport_for(call).send(call, self._inherit(options))

    async def send_async(self, call: Call, options: Options) -> bytes:
        return await self._transport_for(call).send_async(call, self._inherit(options))

    def _transport_for(self, call: Call) -> DualTransport:
        if self.in_entity and not call.idempotent:
            raise Failure("invalid_argument", f"{call.service}.{call.method} has no "
                          "idempotency_level, so an entity must call it with later()")
        if self.transport is None:
            raise UsageError("to call services, start the worker with --nodes")
        return self.transport

    def _inherit(self, options: Options) -> Options:
        inherited = {name: x for name, x in self.attachments.items() if is_metadata(name, x)}
        if self.traceparent:
            inherited["traceparent"] = self.traceparent
        return replace(options, timeout=min(options.timeout, self.deadline - time.monotonic()),
                       attachments={**inherited, **options.attachments})


class Service(ABC):
    """Each call gets a new object."""

    _service: ClassVar[str]
    _methods: ClassVar[Mapping[str, Method[Any, Any]]]
    _troupe_context: Context  # Apps name their own members `_context`, `_run` and the like.

    @property
    def now(self) -> float:
        """When the call began, in seconds since 1970."""
        return self._troupe_context.now

    @property
    def caller(self) -> str:
        return self._troupe_context.caller

    @property
    def attachments(self) -> Mapping[str, str]:
        return self._troupe_context.attachments

    @property
    def connection(self) -> DualTransport:
        """For clients. Their calls get the deadline and the attachments of this one."""
        return self._troupe_context
