"""Stock gRPC, Connect and Triple clients call real nodes."""

import json
import random
import signal

from integration.grpc.mirror_nodes import (DESCRIPTORS, NOT_SERVING, SERVICE_UNKNOWN, SERVING,
                                           TYPES, Code, MirrorTest, Wish, descriptor_pb2, grpc)
from integration.grpc.mirror_server import CODES, stock_server
from integration.lib import (LONG, PROGRAMS, ROOT, TIMEOUT, environment, main, node_environment,
                             run_program, troupe, wait_until)
from integration.lib.seeds import SEED

CALLS = 20_000 if LONG else 1_000
ENDLESS = 2**31


def draw_call(draw):
    size = draw.choices([0, 1, 1_100, 16_376, 65_530, 271_828, 4_200_000],
                        [200, 200, 200, 50, 20, 5, 1])[0] + draw.choice([0, draw.randrange(9)])
    # gRPC does not say whether an unknown method or a message above the limit is reported first.
    method = draw.choices(["Show", "Repeat", "Nothing"], [10, 5, size < 4_000_000])[0]
    wish = Wish(payload=draw.choice([draw.randbytes, bytes])(size),
                code=draw.choice([*CODES, *[""] * 10]),
                why="".join(draw.choices("ab %41\t\r\n\"\\\x7fü☺😈", k=draw.randrange(1, 20))),
                count=draw.choice([0, 1, 3, 70 if size < 2_000 else 2]))
    metadata = [(draw.choice(["lane", "dubbo.tag", "x-request_id", "0"]),
                 "".join(draw.choices("aZ ,;=%:~\"", k=draw.randrange(9))).strip())
                for _ in range(draw.randrange(4))]
    return method, wish, {"metadata": metadata, "timeout": draw.choice([50, 59.9, 4_000, 10**7]),
                          "compression": draw.choice([None, *grpc.Compression])}


def outcome(client, method, wish, options):
    messages = []
    try:
        for x in client.method(f"mirror.Mirror/{method}", kind="unary_stream")(wish, **options):
            messages.append(x)
    except grpc.RpcError as why:
        return why.code(), why.details() if why.code() in CODES.values() else "", messages
    return Code.OK, "", messages


class GrpcPortTest(MirrorTest):
    def run_javascript(self, case):
        if variables := node_environment("grpc/grpc_clients"):
            (self.folder / "all.pb").write_bytes(DESCRIPTORS)
            self.assertIn(f"{case}: done", self.succeeds(
                run_program("node", ROOT / "tests/integration/grpc/grpc_clients/clients.js", case,
                            self.addresses[0], self.folder / "all.pb", env=variables)).stdout)

    def test_generated_calls_end_as_at_a_stock_server(self):
        ours = self.start()
        server = stock_server()
        theirs = self.client(f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}")
        server.start()
        self.addCleanup(server.stop, 0)
        draw, seen = random.Random(SEED), set()
        for number in range(CALLS):
            call = draw_call(draw)
            got, wanted = outcome(ours, *call), outcome(theirs, *call)
            if got != wanted:
                self.fail(f"call {number}, {call[0]} {call[2]}: {got!s:.400}, not {wanted!s:.400}")
            seen.add(got[0])
        self.assertGreaterEqual(seen, {Code.OK, Code.UNIMPLEMENTED, *CODES.values()})

    def test_unchanged_clients_call_the_example(self):
        client = self.start(1, "visits_app", "visits.Counter")
        add = client.method("visits.Counter/Add", "visits.Count")
        ann = TYPES["visits.Visitor"](name="ann")
        self.assertEqual([add(ann, TIMEOUT, [("idempotency-key", x)]).count for x in "aaba"],
                         [1, 1, 2, 1])
        self.run_javascript("visits")
        for version in "v1", "v1alpha":
            listed, method, message, file, extension, numbers, missing = client.reflect([
                {"list_services": ""}, {"file_containing_symbol": "visits.Counter.Add"},
                {"file_containing_symbol": "visits.Count"}, {"file_by_filename": "visits.proto"},
                {"file_containing_extension": {"containing_type": "google.protobuf.ServiceOptions",
                                               "extension_number": 51510}},
                {"all_extension_numbers_of_type": "google.protobuf.ServiceOptions"},
                {"file_containing_symbol": "no.Such"}], version)
            self.assertEqual([x.name for x in listed.list_services_response.service],
                             ["grpc.health.v1.Health", "visits.Counter"])
            files = ["visits.proto", "troupe/options.proto", "google/protobuf/descriptor.proto"]
            self.assertEqual([[descriptor_pb2.FileDescriptorProto.FromString(x).name
                               for x in reply.file_descriptor_response.file_descriptor_proto]
                              for reply in (method, message, file, extension)],
                             [files, files, files, files[1:]])
            self.assertIn(51510, numbers.all_extension_numbers_response.extension_number)
            self.assertEqual(missing.error_response.error_code, 5)

    def test_deadlines_names_streams_and_health(self):
        client = self.start(TROUPE_CALL_DEADLINE="100ms", TROUPE_CALL_DEADLINE_MAX="4s")
        with self.subTest("cancellation"):
            for begin in client.show.future, client.repeat:
                call = begin(Wish(sleep_ms=10**7, count=2), 10**5)
                wait_until(lambda: client.running() == 1, "the call")
                call.cancel()
                wait_until(lambda: client.running() == 0, "its end")
            self.assertEqual(self.counted('troupe_grpc_calls_total{code="canceled"}'), 2)
        capped = client.show.future(Wish(sleep_ms=10**7), TIMEOUT)
        with self.subTest("names and metadata"):
            blue = [("tri-service-group", "blue"), ("tri-service-version", "2")]
            self.assertEqual(
                client.show(Wish(), TIMEOUT, [*blue, ("caller", "root"), ("a-bin", b"\xff\0\1"),
                                              ("authorization", "x"), ("job-run", "7")]).attached,
                {"a-bin": "/wAB"})
            self.refused(Code.UNIMPLEMENTED, "no service blue/mirror.Mirror",
                         client.show, Wish(), TIMEOUT, blue[:1])
            self.refused(Code.UNIMPLEMENTED, "did you mean 'Show'",
                         client.method("mirror.Mirror/Shw"), Wish(), TIMEOUT)
            self.assertEqual(client.show(Wish(), TIMEOUT, [("x", "a ")]).attached, {"x": "a"})
            self.refused(Code.RESOURCE_EXHAUSTED, "at most 32 attachments", client.show, Wish(),
                         TIMEOUT, [(f"x{i}", "") for i in range(33)])
            for method, code in ("Show", Code.UNAVAILABLE), ("ShowOnce", Code.UNKNOWN):
                self.refused(code, "passed on", client.method(f"mirror.Mirror/{method}"),
                             Wish(code="unreachable", why="passed on"), TIMEOUT)
            why = self.refused(Code.FAILED_PRECONDITION, "üüü", client.show,
                               Wish(code="sold_out", why="ü" * 50_000), TIMEOUT)
            self.assertIn(("troupe-code", "sold_out"), why.trailing_metadata())
        with self.subTest("a reader that pauses"):
            stream = client.repeat(Wish(count=ENDLESS, payload=bytes(100_000)), TIMEOUT)
            next(stream)
            self.run_javascript("mirror")
            self.assertLess(self.counted("troupe_app_images_total"), 1_000)
            self.assertEqual([next(stream).number for _ in range(1_000)], [*range(1, 1_001)])
            stream.cancel()
        with self.subTest("deadlines"):
            client.show(Wish(sleep_ms=200), TIMEOUT)
            self.refused(Code.DEADLINE_EXCEEDED, "has set no deadline, so the limit was 100 ms",
                         client.show, Wish(sleep_ms=10**5))
            self.refused(Code.DEADLINE_EXCEEDED, "call.deadline_max", capped.result)
        with self.subTest("health"):
            self.assertEqual([client.health(x).status for x in ("", "blue/mirror.Mirror:2")],
                             [SERVING, SERVING])
            self.refused(Code.NOT_FOUND, "no.Such", client.health, "no.Such")
            self.assertEqual(next(client.health("no.Such", "Watch")).status, SERVICE_UNKNOWN)
            states = client.health("mirror.Mirror", "Watch")
            self.assertEqual(next(states).status, SERVING)
            self.shell("provider drain n1 mirror.Mirror")
            self.assertEqual(next(states).status, NOT_SERVING)
            self.refused(Code.UNAVAILABLE, "no provider", client.show, Wish())

    def test_calls_survive_a_leaving_port_and_a_killed_provider(self):
        first = self.start(3)
        third = self.client(self.addresses[2])
        states = third.health("", "Watch")
        self.assertEqual(next(states).status, SERVING)
        self.under_load(self.client("ipv4:" + ",".join(self.addresses)).show,
                        lambda: self.end(self.pids()[2], signal.SIGTERM))
        self.assertEqual(next(states).status, NOT_SERVING)
        self.refused(Code.UNAVAILABLE, "", next, states)
        self.under_load(first.show, lambda: self.end(self.pids()[1]))

    def test_a_named_key_lists_entities_only_with_its_rule(self):
        key = ("--key-file", self.folder / "key")
        self.succeeds(troupe("key", "init", "--out", key[1]))
        self.first_up(1, *key, "--program", PROGRAMS / "visits_app")
        client = self.client(self.nodes()[0]["http"])
        shop, other = (
            [("authorization", "Bearer " + troupe("key", "make", *key, "--name", name,
                                                  "--role", "app").stdout.strip())]
            for name in ("shop", "other"))
        client.await_service("visits.Counter", metadata=shop)
        client.method("visits.Counter/Add", "visits.Count")(
            TYPES["visits.Visitor"](name="ann"), TIMEOUT, shop)

        def keys(who):  # count_max = 100
            return client.channel.unary_unary("/visits.Counter/troupe.keys").future(
                b"\x10\x64", TIMEOUT, who)
        self.refused(Code.PERMISSION_DENIED, "shop may list keys only if", keys(shop).result)
        rules = self.folder / "rules.toml"
        rules.write_text("[[rule]]\nname = 'reports'\nservice = 'visits.Counter'\n"
                         "methods = ['troupe.keys']\ncallers = ['shop']\n", encoding="utf-8")
        self.shell(f"rules set '{rules}'", *key)
        wait_until(lambda: keys(shop).code() == Code.OK, "the rule")
        self.assertIn(b"\x0a\x03ann", keys(shop).result())
        self.refused(Code.PERMISSION_DENIED, "'reports'", keys([*other, ("caller", "shop")]).result)
        self.refused(Code.UNAUTHENTICATED, "needs a key", keys([]).result)

    def test_tls_keys_and_rights(self):
        key = ("--key-file", self.folder / "key")
        self.succeeds(troupe("key", "init", "--out", key[1]))
        self.first_up(1, *key, "--program", PROGRAMS / "mirror_app",
                      env=environment(TROUPE_TLS_AUTOMATIC="true"))
        root = troupe("key", "ca", *key).stdout
        client = self.client(self.nodes()[0]["http"], grpc.ssl_channel_credentials(root.encode()))
        shop, other, viewer = (
            [("authorization", "Bearer " + troupe("key", "make", *key, "--name", name,
                                                  "--role", role).stdout.strip())]
            for name, role in (("shop", "app"), ("other", "app"), ("vera", "viewer")))
        client.await_service("mirror.Mirror", metadata=shop)
        self.assertEqual(client.show(Wish(), TIMEOUT, shop).attached, {"caller": "shop"})
        self.assertEqual(client.health("").status, SERVING)
        self.refused(Code.UNAUTHENTICATED, "needs a key", client.health, "mirror.Mirror")
        self.refused(Code.UNAUTHENTICATED, "needs a key", client.show, Wish(), TIMEOUT)
        self.refused(Code.UNAUTHENTICATED, "needs a key", client.reflect, [{"list_services": ""}])
        self.refused(Code.PERMISSION_DENIED, "vera", client.show, Wish(), TIMEOUT, viewer)
        self.refused(Code.PERMISSION_DENIED, "the page", client.show, Wish(), TIMEOUT,
                     [*shop, ("origin", "https://other.test")])
        for who, command in (other, "revoke other"), (shop, "rights set shop call=mall.*"):
            stream = client.repeat(Wish(count=ENDLESS, sleep_ms=50), TIMEOUT, who)
            next(stream)
            self.shell(command, *key)
            self.refused(Code.UNAUTHENTICATED, "have ended", list, stream)
        self.refused(Code.PERMISSION_DENIED, "permissions of shop", client.show, Wish(), TIMEOUT,
                     shop)
        listed, described = client.reflect(
            [{"list_services": ""}, {"file_containing_symbol": "mirror.Mirror"}], metadata=shop)
        self.assertEqual(len(listed.list_services_response.service), 1)
        self.assertEqual(described.error_response.error_code, 5)
        (self.folder / "ca.pem").write_text(root, encoding="ascii")
        body, version = run_program("curl", "-s", "--cacert", self.folder / "ca.pem",
                                    "-w", "%{http_version}",
                                    f"https://{self.nodes()[0]['http']}/health").stdout.splitlines()
        self.assertEqual((json.loads(body), version), ({"phase": "ready"}, "2"))


if __name__ == "__main__":
    main()
