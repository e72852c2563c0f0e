"""Reads and checks what the options of a .proto file say about flows and deliveries."""

import re
from dataclasses import dataclass
from typing import Any

from . import options_pb2
from .calls import UsageError

STATUS = "troupe.flows.Status"
RETENTION = "7d"
NO_SIDE_EFFECTS = 1
# The roles are named after the functions in flows/operations.py.
ROLES = {"flow": "flow", "result_of": "result", "status_of": "status", "cancels": "cancel"}
UNITS_MS = {name: ms for ms, names in (
    (1e-6, "ns nsec nanosecond nanoseconds"), (1e-3, "us µs μs microsecond microseconds"),
    (1, "ms msec millis millisecond milliseconds"), (1000, "s sec secs second seconds"),
    (60_000, "m min mins minute minutes"), (3_600_000, "h hr hrs hour hours"),
    (86_400_000, "d day days"), (604_800_000, "w week weeks")) for name in names.split()}
TERM = re.compile(r"\s*([0-9]+(?:\.[0-9]+)?)\s*([^\W\d]+)\s*")


@dataclass
class Terms:
    role: str = ""  # One of ROLES, or empty for an ordinary method.
    flow: str = ""  # The flow that the method is about, unless it starts one.
    retention_ms: int = 0
    result: Any = None  # Of a flow: the Descriptor of its result, if it has one.
    give_up_after_ms: int | None = None


def milliseconds(text: str, what: str) -> int:
    terms = TERM.findall(text.lower())
    if not TERM.sub("", text.lower()) and all(unit in UNITS_MS for _, unit in terms):
        if (total := round(sum(float(x) * UNITS_MS[unit] for x, unit in terms))) > 0:
            return total
    raise UsageError(f'{what} must be a time such as "90s", "2min" or "7d", not "{text}"')


def terms_of(service: Any, declared: Any) -> list[Terms]:
    """Takes a ServiceDescriptor, and its ServiceDescriptorProto for the options."""
    terms = {x.name: own_terms(x, each) for x, each in zip(service.methods, declared.method)}
    for method in service.methods:
        own = terms[method.name]
        if own.role and not declared.options.Extensions[options_pb2.entity]:
            raise UsageError(f"only entities have flows, so {service.full_name} needs the option "
                             "(troupe.options.entity)")
        if not own.flow:
            continue
        if (flow := terms.get(own.flow, Terms())).role != "flow":
            raise UsageError(f"{method.full_name} names '{own.flow}', which must be a method of "
                             f"{service.name} with the option (troupe.options.flow)")
        if own.role == "result":
            if flow.result not in (None, method.output_type):
                raise UsageError(f"{method.full_name} must return {flow.result.full_name}, as "
                                 f"the other result of {own.flow} does")
            flow.result = method.output_type
    return list(terms.values())


def own_terms(method: Any, declared: Any) -> Terms:
    def option(name: str) -> Any:
        return declared.options.Extensions[getattr(options_pb2, name)]

    terms, name = Terms(), method.full_name
    if text := option("delivery").deadline:
        milliseconds(text, f"the deadline of {name}")
    if text := option("delivery").give_up_after:
        terms.give_up_after_ms = milliseconds(text, f"give_up_after of {name}")
    if option("retention") and not option("flow"):
        raise UsageError(f"{name} has a retention, so it needs the option (troupe.options.flow)")
    if not (chosen := [x for x in ROLES if option(x)]):
        return terms
    if len(chosen) > 1:
        raise UsageError(f"{name} can have only one of the options {' and '.join(chosen)}")
    terms.role = ROLES[chosen[0]]
    if terms.role == "flow":
        terms.retention_ms = milliseconds(option("retention") or RETENTION,
                                          f"the retention of {name}")
    else:
        terms.flow = option(chosen[0])
    if declared.client_streaming or declared.server_streaming and terms.role != "status":
        raise UsageError(f"{name} has the option {chosen[0]}, so it cannot have a stream")
    if terms.role != "result" and method.output_type.full_name != STATUS:
        raise UsageError(f'{name} must return {STATUS}; import "troupe/flow.proto"')
    if terms.role in ("flow", "cancel") and declared.options.idempotency_level == NO_SIDE_EFFECTS:
        raise UsageError(f"{name} changes its entity, so it cannot have NO_SIDE_EFFECTS")
    return terms
