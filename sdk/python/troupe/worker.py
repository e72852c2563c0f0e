"""The gRPC server that nodes call."""

import signal
import time
import traceback
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from urllib.parse import quote

import grpc

from .calls import TEMPORARY, Failure, UsageError
from .clients import Transport
from .dispatch import run_method, run_turn
from .entity import Entity
from .entity_code_pb2 import Turn
from .service import Context, Service

THREADS_MAX = 256
STOP_SECONDS = 5
# A text travels in a trailer, whose size is limited.
TEXT_LENGTH_MAX = 500
STATUSES = ({x: "UNAVAILABLE" for x in TEMPORARY} | {"unauthorized": "PERMISSION_DENIED"}
            | {x: x.upper() for x in ("invalid_argument", "not_found", "already_exists",
                                      "deadline_exceeded", "cancelled", "internal")})
NO_ATTACHMENTS = ("user-agent", "idempotency-key", "authorization", "cookie", "traceparent",
                  "caller", "troupe-from", "tri-service-group", "tri-service-version")


def answer(run: Callable[[bytes, Context], bytes], transport: Transport | None, request: bytes,
           call: grpc.ServicerContext) -> bytes:
    fields = {name: x for name, x in call.invocation_metadata() if isinstance(x, str)}
    context = Context(transport, time.time(), time.monotonic() + call.time_remaining(),
                      fields.get("troupe-from", "") or fields.get("caller", ""),
                      {name: x for name, x in fields.items() if name not in NO_ATTACHMENTS},
                      fields.get("traceparent", ""))
    try:
        return run(request, context)
    except Failure as refusal:
        failure = refusal
    except Exception as error:
        traceback.print_exc()
        failure = Failure("internal", f"{type(error).__name__}: {error}")
    status = STATUSES.get(failure.code, "FAILED_PRECONDITION")
    # The method has run, so its caller must not get a code that says otherwise.
    code = "link_lost" if status == "UNAVAILABLE" else failure.code
    call.set_trailing_metadata([("troupe-code", quote(code))])
    call.set_code(grpc.StatusCode[status])
    call.set_details(failure.message[:TEXT_LENGTH_MAX])
    return b""


def serve(classes: Mapping[str, type[Service]], address: str, transport: Transport | None) -> None:
    """Returns after SIGTERM."""
    def run_entity(request: bytes, context: Context) -> bytes:
        turn = Turn.FromString(request)
        return run_turn(classes[turn.service], turn, context).SerializeToString()

    def add(service: str, name: str, run: Callable[[bytes, Context], bytes]) -> None:
        handler = grpc.unary_unary_rpc_method_handler(partial(answer, run, transport))
        server.add_generic_rpc_handlers(
            [grpc.method_handlers_generic_handler(service, {name: handler})])

    server = grpc.server(ThreadPoolExecutor(THREADS_MAX), options=[("grpc.so_reuseport", 0)])
    add("troupe.entities.v1.EntityCode", "Run", run_entity)
    for service, code in classes.items():
        if not issubclass(code, Entity):
            for name in code._methods:
                add(service, name, partial(run_method, code, name))
    try:
        server.add_insecure_port(address)
    except RuntimeError:
        raise UsageError(f"cannot listen on {address}; check --host and --port") from None
    signal.signal(signal.SIGTERM, lambda *_: server.stop(STOP_SECONDS))
    server.start()
    server.wait_for_termination()
