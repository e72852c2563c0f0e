"""The gRPC server that nodes call."""

import signal
import sys
import time
import traceback
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from urllib.parse import quote

import grpc

from .calls import TEMPORARY, Failure, UsageError
from .clients import DualTransport
from .dispatch import text_of, wait_for_method, wait_for_turn
from .entity import Entity
from .entity_code_pb2 import Batch, Turn
from .heavy_calls import HeavyCalls
from .scheduler import SWITCH_SECONDS, THREADS_MAX
from .service import Context, Service
from .stream import Streams

STREAMS_EXPECTED = 64  # Each holds a thread of the server, beside those for unary calls.
REQUEST_BYTES_MAX = (4 << 20) + (64 << 10)
STOP_SECONDS = 5
# A text travels in a trailer, whose size is limited.
TEXT_LENGTH_MAX = 500
STATUSES = ({x: "UNAVAILABLE" for x in TEMPORARY} | {"unauthorized": "PERMISSION_DENIED"}
            | {x: x.upper() for x in ("invalid_argument", "not_found", "already_exists",
                                      "deadline_exceeded", "cancelled", "internal")})
NO_ATTACHMENTS = ("user-agent", "idempotency-key", "authorization", "cookie", "traceparent",
                  "caller", "troupe-from", "tri-service-group", "tri-service-version")

# Takes the request, the headers and the deadline.
Unary = Callable[[bytes, Mapping[str, str], float], bytes]


def answer(run: Unary, request: bytes, call: grpc.ServicerContext) -> bytes:
    if (seconds_left := call.time_remaining()) <= 0 or not call.is_active():
        call.abort(grpc.StatusCode.DEADLINE_EXCEEDED, "the call has ended before it could begin")
    fields = {name: x for name, x in call.invocation_metadata() if isinstance(x, str)}
    try:
        return run(request, fields, time.monotonic() + seconds_left)
    except Failure as refusal:
        failure = refusal
    except BaseException as error:
        traceback.print_exc()
        failure = Failure("internal", text_of(error))
    status = STATUSES.get(failure.code, "FAILED_PRECONDITION")
    # The method has run, so its caller must not get a code that says otherwise.
    code = "link_lost" if status == "UNAVAILABLE" else failure.code
    call.set_trailing_metadata([("troupe-code", quote(code))])
    call.set_code(grpc.StatusCode[status])
    call.set_details(failure.message[:TEXT_LENGTH_MAX])
    return b""


def serve(classes: Mapping[str, type[Service]], address: str,
          transport: DualTransport | None) -> None:
    """Returns after SIGTERM."""
    def run_entity(request: bytes, fields: Mapping[str, str], deadline: float) -> bytes:
        turn = Turn.FromString(request)
        turn.traceparent = fields.get("traceparent", "")
        return wait_for_turn(classes[turn.service], turn, transport, deadline)

    def run_service(code: type[Service], name: str, request: bytes, fields: Mapping[str, str],
                    deadline: float) -> bytes:
        origin = Turn(caller=fields.get("troupe-from", "") or fields.get("caller", ""),
                      attachments={x: fields[x] for x in fields if x not in NO_ATTACHMENTS},
                      traceparent=fields.get("traceparent", ""))
        context = Context(transport, deadline, origin, time.time())
        return heavy_calls.run((code, name), deadline,
                               partial(wait_for_method, code, name, request, context))

    def add(service: str, name: str, handler: grpc.RpcMethodHandler) -> None:
        server.add_generic_rpc_handlers(
            [grpc.method_handlers_generic_handler(service, {name: handler})])

    def unary(run: Unary) -> grpc.RpcMethodHandler:
        return grpc.unary_unary_rpc_method_handler(partial(answer, run))

    def stop(*_: object) -> None:
        streams.stop()
        server.stop(STOP_SECONDS)

    sys.setswitchinterval(SWITCH_SECONDS)
    streams, heavy_calls = Streams(classes, transport), HeavyCalls()
    server = grpc.server(ThreadPoolExecutor(THREADS_MAX + STREAMS_EXPECTED), options=[
        ("grpc.so_reuseport", 0), ("grpc.max_receive_message_length", REQUEST_BYTES_MAX)])
    add("troupe.entities.v1.EntityCode", "Run", unary(run_entity))
    add("troupe.entities.v1.EntityStream", "Run", grpc.stream_stream_rpc_method_handler(
        streams.serve, Batch.FromString))
    for service, code in classes.items():
        if not issubclass(code, Entity):
            for name in code._methods:
                add(service, name, unary(partial(run_service, code, name)))
    try:
        server.add_insecure_port(address)
    except RuntimeError:
        raise UsageError(f"cannot listen on {address}; check --host and --port") from None
    signal.signal(signal.SIGTERM, stop)
    server.start()
    server.wait_for_termination()
