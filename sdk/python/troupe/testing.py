"""Runs services and entities in a test, without nodes."""

import math
from collections import deque
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from .calls import TEMPORARY, Call, Failure, Page
from .clients import KEYS_METHOD, Options
from .dispatch import by_service, run_method, run_turn
from .entity import FailedMessage
from .entity_code_pb2 import Effects, Later, Row, Turn
from .listing_pb2 import EntityKeysRequest
from .service import Context, Service

RUNS_MAX = 32
NEEDED_ROWS_MAX = 1000
DELIVERIES_MAX = 100_000
# A node repeats a message after these codes.
REPEATED = TEMPORARY | {"internal", "unauthorized", "wrong_state", "too_large"}
EXPIRY = object()  # The name of the timer that erases an entity.


@dataclass(frozen=True)
class _Message:
    turn: Turn  # Without what its receiver has stored.
    on_failure: Turn | None = None


@dataclass
class _Stored:
    state: bytes = b""
    rows: dict[str, bytes] = field(default_factory=dict)
    timers: dict[object, tuple[int, _Message | None]] = field(default_factory=dict)


def _page(names: Iterable[str], cursor: str, count: int) -> Page[str]:
    rest, count = sorted(x for x in names if x >= cursor), count or 100
    return Page(rest[:count], rest[count] if len(rest) > count else "")


class Cluster:
    """Clients take it in place of a connection. Only `advance` delivers messages."""

    def __init__(self, *classes: type[Service], now: float = 1_700_000_000) -> None:
        self.failed_messages: list[FailedMessage] = []
        self._classes = by_service(classes)
        self._now_ms = round(now * 1000)
        self._entities: dict[tuple[str, str], _Stored] = {}
        self._outbox: deque[_Message] = deque()
        self._replies: dict[tuple[Call, str], tuple[bytes, bytes]] = {}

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
                self._deliver(self._outbox[0])
                self._outbox.popleft()
            elif not self._fire_timer(end_ms):
                self._now_ms = end_ms
                return
            deliveries = deliveries + 1 if self._now_ms == before_ms else 0
        raise RuntimeError("the messages cause each other without end")

    def send(self, call: Call, options: Options) -> bytes:
        if call.method == KEYS_METHOD:
            asked = EntityKeysRequest.FromString(call.request)
            page = _page((key for service, key in self._entities if service == call.service),
                         asked.cursor.decode(), asked.count_max)
            keys = [x.encode() for x in page.items]
            return EntityKeysRequest.Reply(keys=keys, next=page.next).SerializeToString()
        identity = (replace(call, request=b""), options.idempotency_key)
        request, reply = self._replies.get(identity) or (call.request, self._execute(Turn(
            service=call.service, method=call.method, request=call.request,
            attachments=options.attachments)))
        if request != call.request:
            raise Failure("key_reused", "the idempotency key belongs to another request")
        if options.idempotency_key:
            self._replies[identity] = request, reply
        return reply

    def _fire_timer(self, end_ms: int) -> bool:
        due = [(at_ms, address, name) for address, stored in self._entities.items()
               for name, (at_ms, _) in stored.timers.items() if at_ms <= end_ms]
        if not due:
            return False
        self._now_ms, address, name = min(due, key=lambda x: x[0])
        if message := self._entities[address].timers.pop(name)[1]:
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
        key = method(method.request.FromString(turn.request)).key
        if key == "":
            raise Failure("invalid_argument", f"the request lacks the key '{method.key_field}'")
        context = Context(self, self.now, math.inf, turn.caller, dict(turn.attachments))
        try:
            if key is None:
                return run_method(code, turn.method, turn.request, context)
            return self._run_entity(key, turn, context)
        except Failure:
            raise
        except Exception as error:
            raise Failure("internal", f"{type(error).__name__}: {error}") from error

    def _run_entity(self, key: str, call: Turn, context: Context) -> bytes:
        stored = self._entities.get((call.service, key), _Stored())
        turn = Turn(key=key, state=stored.state, now_ms=self._now_ms,
                    exists=(call.service, key) in self._entities)
        turn.MergeFrom(call)
        for _ in range(RUNS_MAX):
            effects = run_turn(self._classes[turn.service], turn, context)
            if effects.HasField("failure"):
                raise Failure(effects.failure.code, effects.failure.message)
            if not (effects.needs or effects.listings):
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
            stored.timers[EXPIRY] = self._now_ms + max(effects.expire_after_ms, 0), None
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
                stored.timers[x.name or object()] = self._now_ms + max(x.delay_ms, 0), message
            else:
                self._outbox.append(message)
