"""Entities, services and clients for troupe. See docs/services/languages.md."""

from .calls import Call, Failure, Method, Page
from .clients import AsyncClient, AsyncEntityClient, AsyncTransport, Client, EntityClient, Transport
from .connection import Connection
from .entity import Entity, FailedMessage, State
from .rows import Rows
from .service import Service

__all__ = ["AsyncClient", "AsyncEntityClient", "AsyncTransport", "Call", "Client", "Connection",
           "Entity", "EntityClient", "FailedMessage", "Failure", "Method", "Page", "Rows",
           "Service", "State", "Transport"]
