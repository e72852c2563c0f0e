"""Checks the classes of an app and runs their methods, for a worker and for a test alike."""

import difflib
import inspect
from collections.abc import Iterable
from dataclasses import replace

from .calls import Failure, T, UsageError, encode
from .entity import Entity, State
from .entity_code_pb2 import Effects, Turn
from .rows import Rows
from .service import Context, Service
from .turn import RowsNeeded, Run


def members(code: type[Service], kind: type[T]) -> list[T]:
    return [x for _, x in inspect.getmembers(code) if isinstance(x, kind)]


def check_class(code: type[Service]) -> None:
    for name in code._methods:
        if name in code.__abstractmethods__:
            similar = difflib.get_close_matches(name, vars(code).keys() - code._methods, 1)
            raise UsageError(f"the class {code.__name__} lacks the method {name} of "
                             + code._service + "".join(f"; it has {x}" for x in similar))
        if inspect.iscoroutinefunction(getattr(code, name)):
            raise UsageError(f"{code.__name__}.{name} must not be async")
    if len(members(code, State)) > 1:
        raise UsageError(f"the class {code.__name__} can have only one state")
    if not issubclass(code, Entity) and [*members(code, State), *members(code, Rows)]:
        raise UsageError(f"to store data, {code._service} needs the option (troupe.options.entity)")


def by_service(classes: Iterable[type[Service]]) -> dict[str, type[Service]]:
    found: dict[str, type[Service]] = {}
    for code in classes:
        check_class(code)
        if (other := found.setdefault(code._service, code)) is not code:
            raise UsageError(f"both {other.__name__} and {code.__name__} implement {code._service}")
    return found


def run_method(code: type[Service], name: str, request: bytes, context: Context,
               run: Run | None = None) -> bytes:
    service = code.__new__(code)
    vars(service).update(_troupe_context=context, _troupe_run=run)  # For `__init__` too.
    code.__init__(service)
    method = service._methods[name]
    reply = getattr(service, name)(method.request.FromString(request))
    return encode(reply, method.reply, f"the reply of {method.service}.{name}")


def run_turn(code: type[Service], turn: Turn, context: Context) -> Effects:
    run = Run(turn)
    context = replace(context, now=turn.now_ms / 1000, caller=turn.caller,
                      attachments=dict(turn.attachments), in_entity=True)
    try:
        reply = run_method(code, turn.method, turn.request, context, run)
    except (Exception, RowsNeeded) as error:
        if run.needs:
            return run.needs
        if isinstance(error, Failure):
            return Effects(failure={"code": error.code, "message": error.message})
        raise
    return run.needs or run.finish(reply)
