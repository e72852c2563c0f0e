"""Runs services and entities in a test, without nodes."""

import asyncio
import heapq
import itertools
import math
from collections import deque
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace

from .calls import NOT_EXECUTED, TEMPORARY, Call, Failure, Page
from .clients import KEYS_METHOD, Options, Transport
from .connection import metadata_of
from .dispatch import by_service, wait_for_method, wait_for_turn
from .entity import FailedMessage
from .entity_code_pb2 import Effects, Later, Row, Turn
from .listing_pb2 import EntityKeysRequest
from .service import Context, Service

RUNS_MAX = 32
NEEDED_ROWS_MAX = 1000
DELIVERIES_MAX = 100_000
ENTITY_RETENTION_MS = 600_000
SERVICE_RETENTION_MS = 120_000
# A node repeats a message after these codes.
REPEATED = TEMPORARY | {"internal", "unauthorized", "wrong_state", "too_large"}
EXPIRY = object()  # The name of the timer that erases an entity.


@dataclass(frozen=True)
class _Message:
    turn: Turn  # Without what its receiver has stored.
    on_failure: Turn | None = None


@dataclass(frozen=True)
class _Outcome:
    request: bytes
    result: bytes | Failure
    until_ms: int


@dataclass
class _Stored:
    state: bytes = b""
    rows: dict[str, bytes] = field(default_factory=dict)
    timers: dict[object, int] = field(default_factory=dict)  # Their numbers, by name.


def _page(names: Iterable[str], cursor: str, count: int) -> Page[str]:
    rest, count = sorted(x for x in names if x >= cursor), count or 100
    return Page(rest[:count], rest[count] if len(rest) > count else "")


class _Caller:
    """The transport of a test, or of one run of a method.

    Its async calls run one after the other, so only one thread at a time works in the cluster."""

    def __init__(self, cluster: Transport) -> None:
        self._cluster = cluster
        self.thread = ThreadPoolExecutor(1)  # Starts with the first async call.

    def send(self, call: Call, options: Options) -> bytes:
        return self._cluster.send(call, options)

    async def send_async(self, call: Call, options: Options) -> bytes:
        return await asyncio.wrap_future(self.thread.submit(self.send, call, options))


class Cluster:
    """Clients take it in place of a connection. Only `advance` delivers messages."""

    def __init__(self, *classes: type[Service], now: float = 1_700_000_000) -> None:
        self.failed_messages: list[FailedMessage] = []
        self._classes = by_service(classes)
        self._now_ms = round(now * 1000)
        self._entities: dict[tuple[str, str], _Stored] = {}
        self._outbox: deque[_Message] = deque()
        self._replies: dict[tuple[Call, str], _Outcome] = {}
        # By time and number. Timers that were replaced or cancelled stay here until they are due.
        self._agenda: list[tuple[int, int, tuple[str, str], object, _Message | None]] = []
        self._numbers = itertools.count()
        self._changes = 0
        self._running: set[tuple[str, str | None]] = set()
        self._caller = _Caller(self)

    @property
    def now(self) -> float:
        return self._now_ms / 1000

    def advance(self, seconds: float = 0) -> None:
        """Delivers messages and events, and runs each timer at its time.

        If a node would repeat a message, this raises its failure, and the message stays."""
        if seconds < 0:
            raise ValueError("the clock cannot go back")
        end_ms, deliveries = self._now_ms + round(seconds * 1000), 0
        while deliveries < DELIVERIES_MAX:
            before_ms = self._now_ms
            if self._outbox:
                deliveries += 1
                self._deliver(self._outbox[0])
                self._outbox.popleft()
            elif not self._fire_timer(end_ms):
                self._now_ms = end_ms
                return
            if self._now_ms != before_ms:
                deliveries = 0
        raise RuntimeError("the messages cause each other without end")

    def send(self, call: Call, options: Options) -> bytes:
        metadata_of(call, options)  # Refuses what a connection refuses.
        if call.method == KEYS_METHOD:
            asked = EntityKeysRequest.FromString(call.request)
            page = _page((key for service, key in self._entities if service == call.service),
                         asked.cursor.decode(), asked.count_max)
            keys = [x.encode() for x in page.items]
            return EntityKeysRequest.Reply(keys=keys, next=page.next).SerializeToString()
        outcome = self._outcome(call, options)
        if outcome.request != call.request:
            raise Failure("key_reused", "the idempotency key belongs to another request")
        if isinstance(outcome.result, Failure):
            raise outcome.result
        return outcome.result

    async def send_async(self, call: Call, options: Options) -> bytes:
        return await self._caller.send_async(call, options)

    def _outcome(self, call: Call, options: Options) -> _Outcome:
        identity, changes = (replace(call, request=b""), options.idempotency_key), self._changes
        if (known := self._replies.get(identity)) and self._now_ms < known.until_ms:
            return known
        result: bytes | Failure
        try:
            result = self._execute(Turn(service=call.service, method=call.method,
                                        request=call.request, attachments=options.attachments))
        except Failure as why:
            if why.code in TEMPORARY or call.key and why.code == "internal":
                raise
            result = why
        retention_ms = ENTITY_RETENTION_MS if call.key else SERVICE_RETENTION_MS
        outcome = _Outcome(call.request, result, self._now_ms + retention_ms)
        has_only_read = call.key and call.idempotent and changes == self._changes
        if options.idempotency_key and not has_only_read:
            self._replies[identity] = outcome
        return outcome

    def _plan(self, turn: Turn, name: object, delay_ms: int, message: _Message | None) -> int:
        at_ms, number = self._now_ms + max(delay_ms, 0), next(self._numbers)
        heapq.heappush(self._agenda, (at_ms, number, (turn.service, turn.key), name, message))
        return number

    def _fire_timer(self, end_ms: int) -> bool:
        if not self._agenda or self._agenda[0][0] > end_ms:
            return False
        self._now_ms, number, address, name, message = heapq.heappop(self._agenda)
        timers = self._entities.get(address, _Stored()).timers
        if timers.get(name) != number:
            return True
        del timers[name]
        if message:
            self._outbox.append(message)
        else:
            del self._entities[address]
        return True

    def _deliver(self, message: _Message) -> None:
        turn = message.turn
        try:
            self._execute(turn)
        except Failure as why:
            if why.code in REPEATED:
                raise
            self.failed_messages.append(FailedMessage(turn.service, turn.method, turn.request, why))
            if message.on_failure:
                message.on_failure.MergeFrom(Turn(failed={
                    "service": turn.service, "method": turn.method, "request": turn.request,
                    "failure": {"code": why.code, "message": why.message}}))
                self._outbox.append(_Message(message.on_failure))

    def _execute(self, turn: Turn) -> bytes:
        if not (code := self._classes.get(turn.service)):
            raise Failure("unreachable", f"the cluster has no class for {turn.service}")
        method = code._methods[turn.method]
        if method.internal and not turn.caller:
            raise Failure("unauthorized", f"{turn.service}.{turn.method} is internal")
        key = method(method.request.FromString(turn.request)).key
        if key == "":
            raise Failure("invalid_argument", f"the request lacks the key '{method.key_field}'")
        if (turn.service, key) in self._running:
            raise Failure("deadline_exceeded", f"the entity '{key}' waits for itself")
        caller = _Caller(self)
        try:
            if key is None:
                context = Context(caller, math.inf, turn, self.now)
                return wait_for_method(code, turn.method, turn.request, context)
            self._running.add((turn.service, key))
            return self._run_entity(key, turn, caller)
        except Failure as why:
            if key is None and why.code in NOT_EXECUTED:  # As a worker reports it.
                raise Failure("link_lost", why.message) from why
            raise
        except Exception as error:
            raise Failure("internal", f"{type(error).__name__}: {error}") from error
        finally:
            caller.thread.shutdown()
            self._running.discard((turn.service, key))

    def _run_entity(self, key: str, call: Turn, caller: _Caller) -> bytes:
        stored = self._entities.get((call.service, key), _Stored())
        turn = Turn(key=key, state=stored.state, now_ms=self._now_ms,
                    exists=(call.service, key) in self._entities)
        turn.MergeFrom(call)
        for _ in range(RUNS_MAX):
            effects = Effects.FromString(
                wait_for_turn(self._classes[turn.service], turn, caller, math.inf))
            if effects.HasField("failure"):
                raise Failure(effects.failure.code, effects.failure.message)
            if not (effects.needs or effects.listings):
                self._changes += effects != Effects(reply=effects.reply)
                self._store(turn, effects, stored)
                self._post(turn, effects, stored)
                return effects.reply
            turn.rows.extend(Row(name=x, value=stored.rows.get(x)) for x in set(effects.needs))
            if len(turn.rows) > NEEDED_ROWS_MAX:
                raise RuntimeError(f"a turn can need at most {NEEDED_ROWS_MAX} rows")
            for asked in effects.listings:
                page = _page((x for x in stored.rows if x.startswith(asked.prefix)),
                             asked.cursor, asked.count)
                turn.pages.add(rows=[Row(name=x, value=stored.rows[x]) for x in page.items],
                               next=page.next)
        raise RuntimeError(f"the method still asks for rows after {RUNS_MAX} runs; use get_many")

    def _store(self, turn: Turn, effects: Effects, stored: _Stored) -> None:
        if effects.HasField("state"):
            stored.state = effects.state
        for row in effects.rows:
            if row.HasField("value"):
                stored.rows[row.name] = row.value
            else:
                stored.rows.pop(row.name, None)
        for name in effects.cancel_timers:
            stored.timers.pop(name, None)
        if effects.HasField("expire_after_ms"):
            stored.timers[EXPIRY] = self._plan(turn, EXPIRY, effects.expire_after_ms, None)
        elif effects.cancel_expiry:
            stored.timers.pop(EXPIRY, None)
        if effects.erase:
            self._entities.pop((turn.service, turn.key), None)
        elif (effects.HasField("state") or effects.rows or stored.timers
              or any(x.HasField("delay_ms") for x in effects.messages)):
            self._entities[turn.service, turn.key] = stored

    def _post(self, turn: Turn, effects: Effects, stored: _Stored) -> None:
        def turn_of(x: Later) -> Turn:
            service = x.service.split("/")[-1].split(":")[0] or turn.service
            attachments: Mapping[str, str] = {**turn.attachments, **x.attachments}
            return Turn(service=service, method=x.method, request=x.request, caller=turn.service,
                        attachments=attachments)

        events = [Later(service=x.service, method=x.name, request=event.content)
                  for event in effects.events
                  for code in self._classes.values() for x in code._methods.values()
                  if x.event and x.request.DESCRIPTOR.full_name == event.type]
        for x in *effects.messages, *events:
            message = _Message(turn_of(x), turn_of(x.on_failure) if x.on_failure.method else None)
            if x.HasField("delay_ms"):
                name = x.name or object()
                stored.timers[name] = self._plan(turn, name, x.delay_ms, message)
            else:
                self._outbox.append(message)
