"""A gRPC call through nodes is the same as a direct one, for its client and for its server.

With EARLIER_TROUPE=PATH, the bin/troupe of release 0.3, also beside its nodes.
"""

import base64
import http.client
import itertools
import json
import os
import queue
import signal
import struct
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from integration.grpc.mirror_nodes import Code, MirrorTest, descriptor_pb2, grpc
from integration.lib import TIMEOUT, TROUPE, environment, main, memory_bytes, troupe, wait_until

Fields = Sequence[tuple[str, Any]]
SHAPES = ("unary_unary", "unary_stream", "stream_unary", "stream_stream")  # The methods.
Gzip, Deflate = grpc.Compression.Gzip, grpc.Compression.Deflate
TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
KEY = "troupe-key:of/another/cluster:" + "5" * 64
MIB = 1 << 20
PATIENCE = 20  # Seconds for which a server waits for its client.


@dataclass(frozen=True)
class Kind:
    metadata: Fields = ()
    requests: Sequence[bytes] = (b"a", b"b", b"c")  # A method without a stream has the first.
    timeout: float | None = 100
    compression: Any = None
    trace: Fields = (("traceparent", TRACE),)
    # What the server does.
    head: Fields | None = None  # It goes on only when the client has this.
    sleep: float = 0
    reads: int | None = None
    replies: Sequence[bytes] = (b"x", b"y")
    reply_compression: Any = None
    trailers: Fields = ()
    code: Any = Code.OK
    details: str = ""
    shapes: Sequence[str] = SHAPES
    # What differs through a node; None: the field is missing.
    differs: dict[str, Any] = field(default_factory=dict)


def sent(name: str, *values: Any) -> Kind:
    return Kind([(name, x) for x in values])


MIXED = [("a", "1"), ("b-bin", b"\0\xff"), ("a", "2"), ("b-bin", b"")]
EQUAL = {
    "plain": Kind(),
    "a token": sent("authorization", "Bearer abc"),
    "a password": sent("authorization", "Basic YTpi"),
    "a cookie": sent("cookie", "a=1;b=2"),
    "two cookies": Kind([("x", "1"), ("cookie", "a=1"), ("cookie", "b=2")]),
    "an idempotency key": sent("idempotency-key", "k"),
    "a repeated text": sent("x", "1", "2", "1"),
    "a text with commas": sent("x", "1, 2,%41"),
    "an empty text": sent("x", ""),
    "all bytes": sent("x-bin", bytes(range(256))),
    "repeated bytes": sent("x-bin", b"1", b"12", b"", b"123"),
    "mixed fields": Kind(MIXED),
    "100 fields": Kind([(f"x{i}", "1") for i in range(100)]),
    "a long name": sent("x" * 200, "1"),
    "a long value": sent("x", "1" * 10_000),
    "names of HTTP": Kind([(x, "1") for x in ("accept", "date", "referer", "sec-x", "connect-x")]),
    "a trace's state": Kind([("tracestate", "a=1"), ("baggage", "b=2")]),
    "a wrong trace": Kind(trace=[("traceparent", "none")]),
    "a deadline of 300 s": Kind(timeout=300),
    "a deadline of a week": Kind(timeout=604_800),
    "a stream without a deadline": Kind(timeout=None, sleep=1.1, shapes=SHAPES[1:]),
    "gzip": Kind(requests=[bytes(5_000), b"", bytes(9_000)], compression=Gzip),
    "deflate": Kind(requests=[bytes(5_000), b"", bytes(9_000)], compression=Deflate),
    "replies in gzip": Kind(replies=[bytes(5_000)], reply_compression=Gzip),
    "replies in deflate": Kind(replies=[bytes(5_000)], reply_compression=Deflate),
    "empty messages": Kind(requests=[b""] * 2, replies=[b""] * 2),
    "large messages": Kind(requests=[os.urandom(3 * MIB)] * 2, replies=[os.urandom(3 * MIB)] * 2),
    "many messages": Kind(requests=[b"%d" % i for i in range(300)], replies=[b"x"] * 300),
    "no request": Kind(requests=[], shapes=SHAPES[2:]),
    "one request": Kind(requests=[b"a"], shapes=SHAPES[2:]),
    "no reply": Kind(replies=[], shapes=SHAPES[1::2]),
    "an early answer": Kind(requests=[bytes(MIB)] * 30, reads=1, shapes=SHAPES[2:]),
    "an early failure": Kind(reads=0, code=Code.UNAUTHENTICATED, shapes=SHAPES[2:]),
    "a head": Kind(head=MIXED),
    "an empty head": Kind(head=[]),
    "a head with names of HTTP": Kind(head=[("set-cookie", "a=1"), ("set-cookie", "b=2"),
                                            ("authorization", "c"), ("server", "d")]),
    "a head and a failure": Kind(head=MIXED, replies=[], trailers=MIXED, code=Code.UNAVAILABLE),
    "trailers": Kind(trailers=[*MIXED, ("date", "today"), ("traceparent", TRACE)]),
    "only trailers": Kind(replies=[], trailers=MIXED, code=Code.NOT_FOUND),
    "details": Kind(trailers=[("grpc-status-details-bin", b"\x08\x0a")], code=Code.ABORTED),
    "a text in UTF-8": Kind(code=Code.INTERNAL, details="ü\n☺ 100%"),
    "a refused token": Kind([("authorization", "t")], code=Code.UNAUTHENTICATED, details="not t"),
    **{x.name: Kind(code=x, details="why") for x in Code},
}
# docs/reference/grpc.md lists them.
EXCEPTIONS = {
    "a unary call gets a deadline": Kind(
        timeout=None, sleep=1.1, shapes=SHAPES[:1], differs={"deadline": 3_600}),
    "a call with a key has a limit": Kind(
        [("idempotency-key", "l")], timeout=7_200, shapes=SHAPES[:1], differs={"deadline": 3_600}),
    "a call gets a trace": Kind(trace=[], differs={"field traceparent": ["new"]}),
    "keys of troupe are removed": Kind(
        [("authorization", "bearer " + KEY), ("x", KEY), ("x-bin", KEY.encode()),
         ("authorization", "Basic " + base64.b64encode(f"a:{KEY}".encode()).decode()),
         ("cookie", f"a=1; troupe-key={KEY}; b=2")],
        differs={"field authorization": None, "field x": None, "field x-bin": None,
                 "field cookie": ["a=1; b=2"]}),
    "only nodes set their names": Kind(
        [("caller", "a"), ("troupe-from", "b")],
        differs={"field caller": None, "field troupe-from": None}),
    "fields of one hop end at the node": Kind(
        [("proxy-authorization", "a")], differs={"field proxy-authorization": None}),
    "blanks around a value are removed": Kind([("x", " a ")], differs={"field x": ["a"]}),
    "a server cannot log in to the console": Kind(
        head=[("set-cookie", "troupe-key=a")], differs={"head": []}),
    "a long text is cut": Kind(
        code=Code.INTERNAL, details="a" * 7_000, differs={"details": "a" * 6_000 + "..."}),
}


def descriptors() -> str:
    files = descriptor_pb2.FileDescriptorSet()
    file = files.file.add(name="probe.proto", package="probe", syntax="proto3")
    file.message_type.add(name="Any")
    service = file.service.add(name="Probe")
    for x in SHAPES:
        service.method.add(name=x, input_type=".probe.Any", output_type=".probe.Any",
                           client_streaming=x.startswith("stream"),
                           server_streaming=x.endswith("stream"))
    return base64.b64encode(files.SerializeToString()).decode()


def begin(client: Any, shape: str, requests: Any, timeout: float | None = TIMEOUT,
          **options: Any) -> Any:
    """On the wire, each call is a two-way stream. The result yields the replies."""
    if shape.startswith("unary"):
        return client.channel.unary_stream(f"/probe.Probe/{shape}")(requests[0], timeout, **options)
    return client.channel.stream_stream(f"/probe.Probe/{shape}")(iter(requests), timeout, **options)


def echo(requests: Iterator[bytes], _: Any) -> Iterator[bytes]:
    yield from requests


class GrpcPassingTest(MirrorTest):
    key: tuple[Any, ...] = ()
    secret = ""
    handler: Callable[[Iterator[bytes], Any], Iterator[bytes]] = staticmethod(echo)

    def cluster(self, *flags: Any, **settings: str) -> None:
        self.settings = environment(TROUPE_PROVIDER_LEASE="1h", **settings)
        self.first_up(2, *self.key, *flags, env=self.settings)
        self.near, self.far = (self.client(x["http"]) for x in self.nodes())

    def request(self, method: str, path: str, body: Any, node: int = 0, **fields: str) -> bytes:
        connection = http.client.HTTPConnection(self.nodes()[node]["http"], timeout=TIMEOUT)
        self.addCleanup(connection.close)
        connection.request(method, path, body, {"Authorization": f"Bearer {self.secret}", **fields})
        return connection.getresponse().read()

    def serve(self, *options: tuple[str, int], node: int = 0) -> Any:
        """Starts a server that runs `self.handler`. Returns a direct client."""
        method = grpc.stream_stream_rpc_method_handler(lambda *x: self.handler(*x))
        server = grpc.server(
            ThreadPoolExecutor(32),
            [grpc.method_handlers_generic_handler("probe.Probe", dict.fromkeys(SHAPES, method))],
            options=[("grpc.max_metadata_size", 12_000), *options])
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, 0)
        lease = json.dumps({"address": address, "descriptors": descriptors()})
        wait_until(lambda: b'"ready"' in self.request("PUT", "/providers", lease, node), "a lease")
        for x in self.near, self.far:
            x.await_service("probe.Probe", metadata=[("troupe-key", self.secret)])
        return self.client(address)

    def observe(self, client: Any, shape: str, kind: Kind) -> dict[str, Any]:
        """All that the server and the client see of a call."""
        seen: dict[str, Any] = {"replies": []}
        has_head = threading.Event()

        def handler(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
            for name, value in context.invocation_metadata():
                is_new = name == "traceparent" and not kind.trace and len(value) == len(TRACE)
                seen.setdefault(f"field {name}", []).append("new" if is_new else value)
            if not kind.differs:
                seen["order"] = [name for name, _ in context.invocation_metadata()]
            # gRPC rounds a deadline up to three digits.
            left = context.time_remaining()
            seen["deadline"] = next((x for x in (kind.timeout, 3_600)
                                     if x and x - PATIENCE < left < x * 1.02), left < 1e12 and left)
            if kind.reply_compression:
                context.set_compression(kind.reply_compression)
            if kind.head is not None:
                context.send_initial_metadata(kind.head)
                seen["head in time"] = has_head.wait(PATIENCE)
            time.sleep(kind.sleep)
            seen["requests"] = list(itertools.islice(requests, kind.reads))
            yield from kind.replies[:None if shape.endswith("stream") else kind.code == Code.OK]
            context.set_trailing_metadata(kind.trailers)
            context.set_code(kind.code)
            context.set_details(kind.details)

        self.handler = handler
        call = begin(client, shape, kind.requests, kind.timeout, compression=kind.compression,
                     metadata=[*kind.metadata, *kind.trace])
        seen["head"] = list(call.initial_metadata())
        has_head.set()
        try:
            seen["replies"].extend(call)
        except grpc.RpcError:
            pass
        return seen | {"code": call.code(), "details": call.details() or "",
                       "trailers": list(call.trailing_metadata())}

    def test_each_kind_of_call_is_the_same_as_a_direct_one(self) -> None:
        self.cluster()
        direct = self.serve()
        for name, kind in (EQUAL | EXCEPTIONS).items():
            for shape in kind.shapes:
                with self.subTest(name, shape=shape):
                    wanted = self.observe(direct, shape, kind)
                    self.assertEqual((wanted["code"], "requests" in wanted), (kind.code, True))
                    # The second call with a key would get the reply of the first.
                    has_key = "idempotency-key" in dict(kind.metadata)
                    for client in [self.far] if has_key else [self.near, self.far]:
                        got = self.observe(client, shape, kind)
                        differs = {x: got.get(x) for x in wanted | got
                                   if got.get(x) != wanted.get(x)}
                        self.assertTrue(differs == kind.differs, f"{differs!s:.500}")

    def converse(self, client: Any, timeout: float = TIMEOUT, **options: Any) -> Any:
        """The server speaks first. Returns the open call, its requests, and the server's end."""
        ended = threading.Event()

        def handler(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
            context.add_callback(ended.set)
            yield b"hello"
            yield from filter(None, requests)

        self.handler = handler
        requests: queue.Queue[bytes | None] = queue.Queue()
        self.addCleanup(requests.put, None)
        call = begin(client, "stream_stream", iter(requests.get, None), timeout, **options)
        self.assertEqual(next(call), b"hello")
        for x in b"1", b"2", b"3":
            requests.put(x)
            self.assertEqual(next(call), x)
        return call, requests, ended

    def test_both_ends_learn_how_a_conversation_ends(self) -> None:
        self.cluster(TROUPE_HTTP_CLIENT_DEADLINE="1s")
        self.serve()
        paused, requests, _ = self.converse(self.far)
        call, _, ended = self.converse(self.far)
        call.cancel()
        self.assertTrue(ended.wait(PATIENCE))
        call, _, ended = self.converse(self.far, 4)
        self.assertEqual((call.code(), ended.wait(PATIENCE)), (Code.DEADLINE_EXCEEDED, True))
        requests.put(None)
        self.assertEqual(list(paused), [])
        call, _, ended = self.converse(self.far)
        self.end(self.pids()[1], signal.SIGTERM)
        self.assertEqual((call.code(), ended.wait(PATIENCE)), (Code.UNKNOWN, True))
        self.succeeds(self.up(env=self.settings))
        far = self.client(self.nodes()[1]["http"])
        far.await_service("probe.Probe")
        call, _, ended = self.converse(far)
        self.end(self.pids()[0])
        self.assertEqual((call.code(), ended.wait(PATIENCE)), (Code.UNKNOWN, True))

    def peaks_mib(self) -> int:
        return sum(memory_bytes(x, "VmHWM") for x in self.pids()) >> 20

    def test_a_server_that_does_not_read_stops_its_clients(self) -> None:
        self.cluster(TROUPE_LINK_QUEUE_BYTES_MAX="64 KiB")
        self.serve(("grpc.http2.bdp_probe", 0))
        made, reads, count = [], threading.Event(), 320

        def messages() -> Iterator[bytes]:
            for number in range(count):
                made.append(number)
                yield struct.pack("I", number) * 25_000

        def handler(requests: Iterator[bytes], _: Any) -> Iterator[bytes]:
            first = next(requests)
            if first != b"other":
                reads.wait(TIMEOUT)
            yield b"%d" % sum(x == struct.pack("I", i) * 25_000
                              for i, x in enumerate(itertools.chain([first], requests)))

        self.handler = handler
        self.addCleanup(reads.set)
        before = self.peaks_mib()
        calls = [begin(self.far, "stream_unary", messages()) for _ in range(8)]
        wait_until(lambda: made.count(3) == len(calls), "the first messages")
        time.sleep(3)
        self.assertLess(max(made), 30)
        self.assertEqual(list(begin(self.far, "unary_unary", [b"other"])), [b"0"])
        reads.set()
        self.assertEqual([list(x) for x in calls], [[b"%d" % count]] * len(calls))
        self.assertLess(self.peaks_mib() - before, 100)  # Each node has passed 244 MiB.

    def test_limits_settings_and_other_protocols(self) -> None:
        self.cluster()
        self.serve(("grpc.max_connection_age_ms", 300))
        one = b"\0\0\0\0\1a"
        for kind, body, answer in (
                ("connect+proto", iter([one, one[:2], one[2:]]), one + one + b"\2"),
                ("connect+json", one, b"a stream of Protobuf"), ("proto", b"", b"a stream of")):
            self.assertIn(answer, self.request("POST", "/probe.Probe/stream_stream", body, 1,
                                               **{"Content-Type": f"application/{kind}"}))
        self.assertIn(b"only gRPC clients can send one",
                      self.request("POST", "/svc/probe.Probe/stream_unary", "{}"))
        self.refused(Code.UNIMPLEMENTED, "takes one request", self.far.channel.stream_unary(
            "/probe.Probe/unary_unary"), iter([b"a", b"b"]), TIMEOUT)
        until = time.monotonic() + 2  # The server sends GOAWAY several times.
        while time.monotonic() < until:
            self.assertEqual(list(begin(self.far, "stream_stream", [b"a", b"b"])), [b"a", b"b"])
        unary = partial(self.observe, self.far, "unary_unary")
        wait_until(lambda: "takes 12000 bytes" in unary(sent("x", "1" * 13_000))["details"],
                   "the server's limit")
        self.assertEqual(
            [unary(Kind([("idempotency-key", "k"), ("authorization", who)], replies=[x]))["replies"]
             for who, x in (("ann", b"1"), ("bob", b"2"), ("ann", b"3"))], [[b"1"], [], [b"1"]])
        self.shell("service set probe.Probe deadline=1s")
        wait_until(lambda: unary(Kind(timeout=None, sleep=1.5))["code"] == Code.DEADLINE_EXCEEDED,
                   "the deadline of the service")

    def test_keys_reach_no_server_and_tokens_no_file(self) -> None:
        self.key = ("--key-file", self.folder / "key")
        self.succeeds(troupe("key", "init", "--out", self.key[1]))
        key = troupe("key", "make", *self.key, "--name", "shop", "--role", "app").stdout.strip()
        self.secret = key
        self.cluster(TROUPE_LOG_LEVEL="trace")
        self.shell("rights set shop provide=probe.* call=probe.*", *self.key)
        self.serve()
        token = "Bearer a-token-of-the-server"
        for shape in SHAPES:
            for proof in ([("authorization", f"Bearer {key}")], [("troupe-key", key)],
                          [("cookie", f"troupe-key={key}"), ("x-troupe", "1")]):
                own = ("cookie" if proof[0][0] == "cookie" else "authorization", token)
                got = self.observe(self.far, shape, Kind(
                    [*proof, own, ("x", key)], trailers=[("set-cookie", token)],
                    code=Code.UNAUTHENTICATED, details=f"{token} is wrong"))
                self.assertEqual((got["field caller"], got[f"field {own[0]}"], got["details"]),
                                 (["shop"], [token], f"{token} is wrong"))
                self.assertNotIn(key[-64:], str(got))
        self.assertEqual(self.observe(self.far, "stream_stream", Kind([("authorization", token)]))[
            "code"], Code.UNAUTHENTICATED)
        call, requests, ended = self.converse(self.far, metadata=[("troupe-key", key)])
        self.shell("revoke shop", *self.key)
        wait_until(lambda: requests.put(b"") or ended.is_set(), "the end of the stream")
        self.refused(Code.UNAUTHENTICATED, "have ended", list, call)
        self.succeeds(self.down())
        written = b"".join(x.read_bytes() for x in self.directory.rglob("*") if x.is_file())
        self.assertEqual([x.encode() in written for x in ("a call failed", token[7:], key[-64:])],
                         [True, False, False])

    if "EARLIER_TROUPE" in os.environ:
        def test_an_earlier_node_refuses_only_streams_of_requests(self) -> None:
            self.cluster("--program", os.environ["EARLIER_TROUPE"])
            self.end(self.pids()[1])
            self.succeeds(self.up("--program", TROUPE, env=self.settings))

            def passes_as_before(client: Any) -> None:
                for shape in SHAPES[:2]:
                    got = self.observe(client, shape, Kind([("x", "1")], trailers=MIXED))
                    self.assertEqual((got["code"], got["field x"], got["trailers"]),
                                     (Code.OK, ["1"], MIXED))

            def upload(client: Any, count: int = 2) -> str:
                got = self.observe(client, "stream_stream", Kind(requests=[b"a"] * count))
                return "passed" if got["code"] == Code.OK else got["details"]

            self.serve(node=0)
            passes_as_before(self.far)
            self.assertIn("at most 32 attachments",
                          self.observe(self.far, "unary_unary", EQUAL["100 fields"])["details"])
            self.assertIn("upgrade the node n1", upload(self.far))
            self.serve(node=1)
            wait_until(lambda: upload(self.far) == "passed", "the second server")
            self.assertEqual({upload(self.far) for _ in range(30)}, {"passed"})
            self.assertIn("clients cannot send streams", upload(self.near))
            wait_until(lambda: "newer than 0.3" in upload(self.near, 1), "the refusal")
            for _ in range(10):
                passes_as_before(self.near)


if __name__ == "__main__":
    main()
