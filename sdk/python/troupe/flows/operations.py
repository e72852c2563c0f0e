"""What the other methods of an entity do with its flow. Generated bases call most of these."""

from typing import Any

from google.protobuf.message import Message

from ..calls import FLOW_RUNNING, TEMPORARY, Failure, Method, Reply
from ..entity import Entity
from ..flow_pb2 import Status
from .history import NAME_RULE, is_valid_name
from .rows import CONTENT_BYTES_MAX, FlowRows

SIGNALS_MAX = 100
RETRIED = TEMPORARY | {"internal", FLOW_RUNNING}


def rows_of(entity: Entity, flow: Method[Any, Status]) -> FlowRows:
    if not isinstance(flow, Method) or flow.service != entity._service:
        raise TypeError(f"name a flow of {entity._service} itself, such as OrderCalls.Checkout")
    return FlowRows(entity._troupe_run, flow)


def started_rows_of(entity: Entity, flow: Method[Any, Status]) -> FlowRows:
    if not (rows := rows_of(entity, flow)).has_started:
        raise Failure("not_found", f"the flow {flow.name} has not started")
    return rows


def send_signal(entity: Entity, flow: Method[Any, Status], name: str,
                content: Message | None = None) -> bool:
    """Keeps the signal until this entity's flow waits for it. False if the flow has ended."""
    if not is_valid_name(name):
        raise ValueError(NAME_RULE)
    rows = rows_of(entity, flow)
    if rows.has_started and not rows.is_under_way:
        return False
    signals = rows.head.signals
    signals.add(name=name, content=b"" if content is None
                else content.SerializeToString(deterministic=True))
    if len(signals) > SIGNALS_MAX or sum(len(x.content) for x in signals) > CONTENT_BYTES_MAX:
        raise Failure("too_large", f"at most {SIGNALS_MAX} signals with 256 KiB can wait for "
                                   f"the flow {flow.name}")
    if rows.is_under_way:
        rows.wake()
    elif not rows.exists:
        rows.set_timer(rows.terms.retention_ms)
    rows.write()
    return True


def status(entity: Entity, flow: Method[Any, Status]) -> Status:
    return rows_of(entity, flow).head.status


def cancel(entity: Entity, flow: Method[Any, Status]) -> Status:
    rows = started_rows_of(entity, flow)
    if rows.is_under_way and not rows.head.status.is_cancelled:
        rows.head.status.is_cancelled = rows.head.is_cancellation_pending = True
        rows.wake()
        rows.write()
    return rows.head.status


def result(entity: Entity, flow: Method[Any, Status], kind: type[Reply]) -> Reply:
    rows = started_rows_of(entity, flow)
    if rows.head.status.state == Status.PAUSED:
        raise Failure(FLOW_RUNNING, rows.head.status.error.message)
    if rows.is_under_way:
        raise Failure(FLOW_RUNNING, f"the flow {flow.name} has not ended yet")
    if rows.head.status.state == Status.SUCCEEDED:
        return kind.FromString(rows.head.result)
    error = rows.head.status.error
    if error.code in RETRIED:
        raise Failure("flow_failed", f"{error.code}: {error.message}")
    raise Failure(error.code, error.message)
