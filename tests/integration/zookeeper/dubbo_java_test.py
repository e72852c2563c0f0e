"""Servers that register and reflect as those of Dubbo's Java do: with the names of interfaces.

Source: Dubbo's ReflectionV1AlphaService and Dubbo3TripleStub.mustache."""

import contextlib
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote_plus

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

from integration.grpc.mirror_nodes import TYPES, Code, MirrorTest, Wish, grpc, serialized
from integration.grpc.mirror_server import reflect, stock_server
from integration.lib import TIMEOUT, main, troupe, wait_until
from integration.zookeeper.servers import RegistryNodes

JAVA_NAME = "com.acme.mirror.Mirror"


def reflect_as_dubbo(requests: Iterator[Any], context: Any) -> Iterator[Any]:
    for x in requests:
        if x.file_containing_symbol in ("", "mirror.Mirror"):
            yield from reflect(iter([x]), context)
        else:
            yield TYPES["grpc.reflection.v1.ServerReflectionResponse"](
                error_response={"error_code": 5})


class DubboJavaTest(MirrorTest):
    key: tuple[str | Path, ...] = ()

    def registry(self, *flags: str, **options: Any) -> None:
        self.cluster = self.enterContext(
            RegistryNodes(self.folder / "nodes", 1, *self.key, *flags)).serve()
        self.tree = KazooClient(self.cluster.hosts, 30, **options)
        self.tree.start(TIMEOUT)
        self.addCleanup(self.tree.close)
        self.addCleanup(self.tree.stop)

    def server(self, reflection: Any, *interfaces: str) -> str:
        server = stock_server()
        if reflection:
            server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(
                "grpc.reflection.v1alpha.ServerReflection",
                {"ServerReflectionInfo": grpc.stream_stream_rpc_method_handler(
                    reflection, TYPES["grpc.reflection.v1.ServerReflectionRequest"].FromString,
                    serialized)})])
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, 0)
        for x in interfaces:
            url = quote_plus(f"tri://{address}/{x}")
            self.tree.create(f"/dubbo/{x.split('?')[0]}/providers/{url}", makepath=True)
        return address

    def await_states(self, states: dict[str, str]) -> None:
        wait_until(lambda: states == {x["service"]: x["state"]
                                      for x in self.cluster.shell("providers", *self.key)},
                   str(states))

    def await_line(self, text: str) -> None:
        wait_until(lambda: text in self.cluster.log(1), text)

    def test_a_java_name_is_adopted_beside_plain_interfaces(self) -> None:
        self.registry("--dubbo.adopt", "com.acme.*")
        address = self.server(reflect_as_dubbo, "com.acme.Audit?version=1", "com.acme.Prices",
                              JAVA_NAME, JAVA_NAME + "?version=2")
        self.await_states({"com.acme.Audit:1": "unadopted", "com.acme.Prices": "unadopted",
                           JAVA_NAME: "registered", JAVA_NAME + ":2": "registered",
                           "mirror.Mirror": "ready", "mirror.Mirror:2": "ready"})
        self.assertEqual({x["name"] for x in self.cluster.shell("providers")}, {address})
        show = self.client(self.cluster.http(1)).show
        for metadata in [], [("tri-service-version", "2")]:
            self.assertEqual(show(Wish(payload=b"x"), 50, metadata).payload, b"x")
        self.await_line("no service com.acme.Prices")

    def test_a_service_that_is_left_out_is_asked_for_again(self) -> None:
        asked: list[str] = []

        def count(requests: Iterator[Any], context: Any) -> Iterator[Any]:
            for x in requests:
                asked.append(x.file_containing_symbol)
                yield from reflect_as_dubbo(iter([x]), context)
        self.registry("--dubbo.adopt", "*", "--provider.check_interval", "250ms")
        self.server(count, "mirror.Mirror", "shop.Late")
        wait_until(lambda: asked.count("shop.Late") >= 3, "three attempts")
        self.await_states({"mirror.Mirror": "ready", "shop.Late": "unadopted"})

    def test_a_java_name_is_announced_and_called(self) -> None:
        self.registry("--dubbo.announce", "*")
        address = self.server(reflect_as_dubbo)
        self.cluster.shell(f"provider add {address}")
        path = f"/dubbo/{JAVA_NAME}/providers"
        wait_until(lambda: self.tree.exists(path) and self.tree.get_children(path), "the URL")
        show = self.client(self.cluster.http(1)).method(f"{JAVA_NAME}/Show")
        self.assertEqual(show(Wish(payload=b"x"), 50).payload, b"x")
        self.cluster.shell(f"provider remove {address}")
        wait_until(lambda: not self.tree.get_children(path), "the withdrawal")
        self.refused(Code.UNAVAILABLE, "mirror.Mirror", show, Wish())

    def test_a_broken_reflection_is_named_and_asked_ever_more_rarely(self) -> None:
        asked: list[float] = []

        def throw(_: Any, context: Any) -> None:
            asked.append(time.monotonic())
            context.abort(Code.INTERNAL, "an exception")
        self.registry("--dubbo.adopt", "*", "--provider.check_interval", "250ms")
        self.server(None, "shop.Cart")
        self.server(throw, "shop.Till")
        wait_until(lambda: len(asked) >= 6, "six attempts")
        self.assertGreater(asked[5] - asked[4], 3)
        self.await_line("dubbo.tri.builtin.service.init=true")
        self.await_line("Dubbo 3.3.1 to 3.3.3")
        self.await_states({"shop.Cart": "unadopted", "shop.Till": "unadopted"})

    def test_with_keys_a_server_cannot_choose_its_other_name(self) -> None:
        self.key = ("--key-file", self.folder / "key")
        self.succeeds(troupe("key", "init", "--out", self.key[1]))
        proof = troupe("key", "make", *self.key, "--name", "shop", "--role", "app").stdout.strip()
        self.registry("--dubbo.adopt", "*", auth_data=[("digest", "x:" + proof)])
        self.cluster.shell("rights set shop provide=com.acme.* read=* write=*", *self.key)

        def may_provide() -> bool:
            with contextlib.suppress(NoAuthError):
                return bool(self.tree.ensure_path(f"/dubbo/{JAVA_NAME}/providers/probe"))
            return False
        wait_until(may_provide, "the right")
        self.server(reflect_as_dubbo, JAVA_NAME)
        self.await_line(f"must name both mirror.Mirror and {JAVA_NAME}")
        self.await_states({JAVA_NAME: "unadopted"})
        self.cluster.kill(1)
        self.cluster.flags = (*self.key, "--dubbo.adopt", f"{JAVA_NAME},mirror.Mirror")
        self.cluster.serve()
        self.await_states({JAVA_NAME: "registered", "mirror.Mirror": "ready"})


if __name__ == "__main__":
    main()
