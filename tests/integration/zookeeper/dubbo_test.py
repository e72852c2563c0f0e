"""What Dubbo applications register is listed and adopted, and their rules are imported."""

import contextlib
import socket
import sys
import threading
from urllib.parse import quote_plus, unquote_plus, urlsplit

from kazoo.client import KazooClient

from integration.grpc.mirror_nodes import MirrorTest, Wish, grpc
from integration.lib import (PROGRAMS, ROOT, TIMEOUT, TROUPE, Origin, environment, main, troupe,
                             wait_until)
from integration.zookeeper.servers import CLASS_PATH, SHORT_RUN, RegistryNodes

REQUESTS = {"create2": 15, "createContainer": 19, "delete": 2, "exists": 3, "getData": 4,
            "setData": 5, "getChildren2": 12, "addWatch": 106, "setWatches": 101,
            "setWatches2": 105, "ping": 11}
PROVIDERS = "/dubbo/mirror.Mirror/providers"


class Recorder(Origin):
    """Passes connections on to a ZooKeeper port, and notes the codes of their requests."""

    def __init__(self, port):
        super().__init__(None)
        self.port, self.codes, self.clients = port, set(), []

    def finish_request(self, request, _):
        def answer():
            with contextlib.suppress(OSError):
                while data := node.recv(65536):
                    request.sendall(data)
                request.shutdown(socket.SHUT_RDWR)
        self.clients.append(request)
        with socket.create_connection(("127.0.0.1", self.port)) as node, \
                request.makefile("rb") as frames, contextlib.suppress(OSError):
            threading.Thread(target=answer, daemon=True).start()
            is_first = True
            while size := frames.read(4):
                frame = frames.read(int.from_bytes(size))
                if not is_first:
                    self.codes.add(int.from_bytes(frame[4:8]))
                is_first = False
                node.sendall(size + frame)

    def cut(self):
        for x in list(self.clients):
            with contextlib.suppress(OSError):
                x.shutdown(socket.SHUT_RDWR)


def rows(nodes, command, *fields):
    return [tuple(x[field] for field in fields) for x in nodes.shell(command)]


class DubboTest(MirrorTest):
    def registry(self, count, *flags, **options):
        return self.enterContext(RegistryNodes(self.folder / "nodes", count, *flags, **options))

    def process(self, *command, **variables):
        result = self.spawn(*command, piped=True, bufsize=1, env=environment(**variables))
        limit = threading.Timer(3 * TIMEOUT, result.kill)
        limit.start()
        self.addCleanup(limit.cancel)
        return result

    def kazoo(self, nodes):
        result = KazooClient(f"127.0.0.1:{nodes.ports[0]}", 30,
                             command_retry={"max_tries": 100, "max_delay": 1})
        result.start(TIMEOUT)
        self.addCleanup(result.close)
        self.addCleanup(result.stop)
        return result

    def test_curator_makes_the_requests_of_dubbo_and_its_providers_are_listed(self):
        nodes = self.registry(2)
        nodes.start(TROUPE, 1)  # The shell asks this node, which has no ZooKeeper port.
        port = nodes.ports[0] = nodes.ports[1]
        nodes.serve()
        recorder = self.enterContext(Recorder(port))
        java = self.process("java", *SHORT_RUN, "-cp", CLASS_PATH,
                            ROOT / "tests/integration/zookeeper/DubboRequests.java",
                            f"127.0.0.1:{recorder.server_address[1]}")
        self.assertEqual(java.stdout.readline(), "providers: 2\n")
        cart = "eu/org.shop.Cart:1.0"
        wait_until(lambda: rows(nodes, "services", "service", "providers", "consumers")
                   == [(cart, 2, 1), ("org.shop.Wishes", 1, 0)], "the services")
        self.assertEqual(rows(nodes, "providers", "address", "protocol", "application"),
                         [(f"127.0.0.{x}:20880", "dubbo", "cart") for x in (2, 3, 2)])
        self.assertRegex(troupe("shell", "--connect", nodes.link(1), "-c", "consumers").stdout,
                         cart + r" +127.0.0.4 +web\n")
        wait_until(lambda: REQUESTS["ping"] in recorder.codes, "a ping")
        recorder.cut()
        print(file=java.stdin)
        self.assertEqual(java.stdout.readline(), "providers: 1\n")
        self.assertEqual([x for x, code in REQUESTS.items() if code not in recorder.codes], [])
        print(file=java.stdin)
        self.assertEqual(java.wait(TIMEOUT), 0)
        wait_until(lambda: nodes.shell("services") == [], "the end of the sessions")

    def import_example(self, nodes):
        example = (ROOT / "examples/rules/dubbo.yaml").read_text(encoding="utf-8")
        files = [self.folder / f"{x}.yaml" for x in range(3)]
        for file, text in zip(files, example.replace("shop.Cart", "mirror.Mirror").split("---")):
            file.write_text(text, encoding="utf-8")
        rules, settings = self.folder / "rules.toml", self.folder / "settings"
        done = troupe("rules", "import", *files, "--settings", settings)
        self.assertEqual(done.returncode, 0, done.stderr)
        rules.write_text(done.stdout, encoding="utf-8")
        for command in *settings.read_text(encoding="utf-8").splitlines(), f"rules set '{rules}'":
            nodes.shell(command)
        wait_until(lambda: all(x in str(nodes.shell("explain mirror.Mirror Show"))
                               for x in ("deadline 3 s", "round_robin", "cart 3")), "the rules")

    def test_triple_providers_are_adopted_and_follow_imported_rules(self):
        nodes = self.registry(1, "--dubbo.adopt", "mirror.*", "--dubbo.announce", "*").serve()
        tree, paths = self.kazoo(nodes), []
        for number, parameter in enumerate(("region=east", "region=west", "env=gray")):
            port = nodes.base + 60 + number
            self.process(sys.executable, ROOT / "tests/integration/grpc/mirror_server.py",
                         "reflection", PORT=str(port))
            url = f"tri://127.0.0.1:{port}/mirror.Mirror?application=cart&{parameter}"
            paths.append(tree.create(f"{PROVIDERS}/{quote_plus(url)}", makepath=True))
        wait_until(lambda: rows(nodes, "providers", "node", "protocol") == [("n1", "tri")] * 3,
                   "the adoption")
        self.import_example(nodes)
        show = self.client(nodes.http(1)).show

        def chosen(*metadata):
            calls = [show.with_call(Wish(), 50, metadata)[1] for _ in range(12)]
            return {int(dict(x.trailing_metadata())["port"]) - nodes.base - 60 for x in calls}
        self.assertEqual(chosen(), {0, 1})
        self.assertEqual(chosen(("tenant", "acme")), {1})
        self.assertEqual(chosen(("tenant", "acme"), ("dubbo.tag", "gray")), {2})
        self.assertRaisesRegex(grpc.RpcError, "rule", chosen, ("tri-consumer-appname", "batch"))
        tree.delete(paths[2])
        wait_until(lambda: chosen(("dubbo.tag", "gray")) == {0, 1}, "providers without a tag")
        self.assertEqual(len(tree.get_children(PROVIDERS)), 2, "an adopted service is announced")

    def test_own_services_are_announced_until_their_node_leaves(self):
        nodes = self.registry(3, "--dubbo.adopt", "*", "--dubbo.announce", "mirror.Mirror",
                              program=PROGRAMS / "mirror_app").serve()
        tree = self.kazoo(nodes)
        tree.retry(tree.ensure_path, PROVIDERS)

        def announced():
            tree.retry(tree.sync, PROVIDERS)
            return {urlsplit(unquote_plus(x))[:2] for x in tree.retry(tree.get_children, PROVIDERS)}
        wait_until(lambda: announced() == {("tri", nodes.http(x)) for x in (1, 2, 3)}, "3 URLs")
        for _, address in announced():
            self.assertEqual(self.client(address).show(Wish(payload=b"x"), 50).payload, b"x")
            in_java = self.client(address).method("com.acme.mirror.Mirror/Show")
            self.assertEqual(in_java(Wish(payload=b"x"), 50).payload, b"x")
        self.assertEqual(set(rows(nodes, "providers", "address")), {("",)})
        self.assertEqual(nodes.stop(3), 0)
        wait_until(lambda: len(announced()) == 2, "the withdrawal")

    def test_an_import_says_what_it_leaves_out(self):
        file = self.folder / "rule.yaml"
        for text, code, message in (
                ("key: a.B\nconditions:\n- arguments[0]=1 =>", 1, "rule.yaml:3: not translated"),
                ("key: a\nkey: b", 2, "rule.yaml:2: cannot read"), ("#" * 300_000, 2, "256 KiB")):
            file.write_text(text, encoding="utf-8")
            done = troupe("rules", "import", file)
            self.assertEqual(done.returncode, code)
            self.assertIn(message, done.stderr)
            self.assertNotIn("[[rule]]", done.stdout)


if __name__ == "__main__":
    main()
