"""The bases of generated clients."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar, Generic, Protocol

from .calls import Call, Method, Page, Reply, Request
from .listing_pb2 import EntityKeysRequest

KEYS_METHOD = "troupe.keys"
TIMEOUT = 10.0


@dataclass(frozen=True)
class Options:
    timeout: float = TIMEOUT
    idempotency_key: str = ""
    attachments: Mapping[str, str] = field(default_factory=dict)


class Transport(Protocol):
    """A connection, or the cluster of a test."""

    def send(self, call: Call, options: Options) -> bytes:
        """Returns the reply, or raises a Failure."""


class Client:
    _service: ClassVar[str]

    def __init__(self, transport: Transport, *, group: str = "", version: str = "") -> None:
        self._transport = transport
        self._target = {"group": group, "version": version}


@dataclass(frozen=True)
class BoundMethod(Generic[Request, Reply]):
    client: Client
    method: Method[Request, Reply]

    def __call__(self, request: Request, *, timeout: float = TIMEOUT, idempotency_key: str = "",
                 attachments: Mapping[str, str] | None = None) -> Reply:
        call = self.method(request).to(**self.client._target)
        options = Options(timeout, idempotency_key, attachments or {})
        return self.method.reply.FromString(self.client._transport.send(call, options))


@dataclass(frozen=True)
class ClientMethod(Generic[Request, Reply]):
    method: Method[Request, Reply]

    def __get__(self, client: Client, owner: object) -> BoundMethod[Request, Reply]:
        return BoundMethod(client, self.method)


class EntityClient(Client):
    def keys(self, cursor: str = "", count: int = 100, *, timeout: float = TIMEOUT) -> Page[str]:
        """Lists the stored entities, in no order. A rule must allow `troupe.keys`."""
        method = Method(self._service, KEYS_METHOD, EntityKeysRequest, EntityKeysRequest.Reply,
                        idempotent=True)
        request = EntityKeysRequest(cursor=cursor.encode(), count_max=count)
        reply = BoundMethod(self, method)(request, timeout=timeout)
        return Page([x.decode() for x in reply.keys], reply.next)
