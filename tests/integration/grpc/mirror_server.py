"""The service of mirror_app.cpp in gRPC's own server: mirror_server.py FEATURE...

From SIGUSR1 to SIGUSR2, it is unhealthy with `health`, and has another service with `grows`."""

import os
import signal
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from integration.grpc.mirror_nodes import (DESCRIPTORS, NOT_SERVING, SERVING, TYPES, Code, Image,
                                           Wish, descriptor_pb2, grpc, serialized)

CODES = {"invalid_argument": Code.INVALID_ARGUMENT, "not_found": Code.NOT_FOUND,
         "unauthorized": Code.PERMISSION_DENIED, "internal": Code.INTERNAL,
         "sold_out": Code.FAILED_PRECONDITION}
OPTIONS = {"goaway": ("grpc.max_connection_age_ms", 300),
           "narrow": ("grpc.max_concurrent_streams", 2)}
running = set()
signalled = threading.Event()


def repeat(wish: Any, context: Any, count: int | None = None) -> Iterator[Any]:
    attached: dict[str, str] = {}
    for name, value in context.invocation_metadata():
        if name not in ("user-agent", "traceparent") or wish.why == "all":
            value = value.hex() if name.endswith("-bin") else value
            attached[name] = f"{attached[name]},{value}" if name in attached else value
    if "lane" in attached and count:
        context.send_initial_metadata([("seen-lane", attached["lane"])])
    context.set_trailing_metadata([("port", os.environ.get("PORT", "")), ("raw-bin", b"\0\xff")])
    ended = threading.Event()
    context.add_callback(ended.set)
    running.add(ended)
    ended.wait(wish.sleep_ms / 1000)
    running.remove(ended)
    for number in range(wish.count if count is None else count):
        yield Image(payload=wish.payload, attached=attached, number=number)
    if wish.code:
        context.abort(CODES.get(wish.code) or Code[wish.code], wish.why)


def reflect(requests: Iterator[Any], _: Any) -> Iterator[Any]:
    files = {x.name: x for x in descriptor_pb2.FileDescriptorSet.FromString(DESCRIPTORS).file}
    for x in requests:
        reply = TYPES["grpc.reflection.v1.ServerReflectionResponse"]()
        if x.HasField("list_services"):
            for name in "mirror.Mirror", "grpc.reflection.v1alpha.ServerReflection":
                reply.list_services_response.service.add(name=name)
            if signalled.is_set() and "grows" in sys.argv:
                reply.list_services_response.service.add(name="visits.Counter")
        else:
            reply.file_descriptor_response.file_descriptor_proto.append(
                serialized(files[x.file_by_filename
                                 or x.file_containing_symbol.split(".")[0] + ".proto"]))
        yield reply


def check(request: bytes, _: Any) -> Any:
    return TYPES["grpc.health.v1.HealthCheckResponse"](
        status=NOT_SERVING if request and signalled.is_set() else SERVING)


def stock_server(*features: str) -> Any:
    def unary(handler: Any, read: Any = Wish.FromString) -> Any:
        return grpc.unary_unary_rpc_method_handler(handler, read, serialized)
    show = unary(lambda wish, context: list(repeat(wish, context, 1))[0])
    services = {"mirror.Mirror": {
        "Show": show, "ShowOnce": show, "Running": unary(lambda *_: Image(number=len(running))),
        "Repeat": grpc.unary_stream_rpc_method_handler(repeat, Wish.FromString, serialized)}}
    if "health" in features:
        services["grpc.health.v1.Health"] = {"Check": unary(check, None)}
    if "reflection" in features:
        services["grpc.reflection.v1alpha.ServerReflection"] = {
            "ServerReflectionInfo": grpc.stream_stream_rpc_method_handler(
                reflect, TYPES["grpc.reflection.v1.ServerReflectionRequest"].FromString,
                serialized)}
    return grpc.server(
        ThreadPoolExecutor(32),
        [grpc.method_handlers_generic_handler(*x) for x in services.items()],
        options=[OPTIONS[x] for x in features if x in OPTIONS])


if __name__ == "__main__":
    signal.signal(signal.SIGUSR1, lambda *_: signalled.set())
    signal.signal(signal.SIGUSR2, lambda *_: signalled.clear())
    server = stock_server(*sys.argv)
    server.add_insecure_port(f"127.0.0.1:{os.environ['PORT']}")
    server.start()
    for _ in range(6_000):  # Only the main thread handles signals.
        time.sleep(0.1)
