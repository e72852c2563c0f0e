"""The programs in examples/ are built with the installed package alone, and run."""

import json
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from build_commands import SYSTEM_GCC, gccs
from integration.apps.app_builds import cached_below
from integration.lib import LONG, ROOT, LocalClusterTest, Process, main, run_program, wait_until
from integration.releases.released_examples import RELEASES, files_of, unpack

EXAMPLES = ROOT / "examples"

VISITS = 1_000
ORDERS = 300

# A program that is not a node. It greets each name that it reads.
VISITOR = """
#include "hello.troupe.h"

#include <iostream>
#include <string>

#include <troupe/connection.hpp>

int main(int, char** argv) {
  auto cluster = troupe::connection{argv[1]};
  auto greeter = hello::Greeter::client{cluster};
  auto guest = hello::GreetRequest{};
  for (auto name = std::string{}; std::getline(std::cin, name);) {
    guest.set_name(name);
    const auto reply = cluster.wait(greeter.Greet(guest));
    std::cout << (reply ? reply->text() : reply.why().code) << std::endl;
  }
}
"""


class Examples(LocalClusterTest):
    def run_tool(self, *command):
        return self.succeeds(run_program(*command, timeout=1050, env=os.environ))

    def build(self, name, more_files=None, more_targets="", origin=EXAMPLES, options=()):
        """Builds an example, runs its own tests, and returns the folder of its programs."""
        package, source, built = (self.folder / x for x in ("package", name, f"{name}-build"))
        self.run_tool("cmake", "--install", Path.cwd(), "--prefix", package)
        for folder in source, built:  # Of another release.
            shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(origin / name, source)
        for file, text in (more_files or {}).items():
            (source / file).write_text(text, encoding="utf-8")
        with open(source / "CMakeLists.txt", "a", encoding="utf-8") as file:
            file.write(more_targets)
        # Apps are compiled with g++, whatever has compiled the package.
        self.run_tool("cmake", "-S", source, "-B", built, f"-DCMAKE_PREFIX_PATH={package}",
                      "-DCMAKE_CXX_COMPILER=g++", *cached_below(self.folder), *options)
        self.run_tool("cmake", "--build", built, "-j", 2)
        if any(source.glob("*_test.cpp")):
            self.run_tool("ctest", "--test-dir", built, "--no-tests=error", "--output-on-failure")
        return built

    def start(self, program):
        self.succeeds(run_program(program, "up", "--dir", self.directory, "--nodes", "3",
                                  "--base-port", self.base))

    def post(self, path, body, *options):
        """The status and the body of a response of node 1."""
        run = self.succeeds(
            run_program("curl", "-s", "-w", "\n%{http_code}", *options, "--data-binary", "@-",
                        f"http://127.0.0.1:{self.base + 201}{path}", input=body, timeout=60))
        answer, status = run.stdout.rsplit("\n", 1)
        return int(status), json.loads(answer)

    def redis(self, *words):
        return run_program("redis-cli", "-p", self.base + 102, *words, timeout=60).stdout.strip()

    def call(self, program, port, what):
        return run_program(program, "shell", "--connect", f"127.0.0.1:{port}", "--json",
                           "-c", f"call {what}", timeout=60)

    def test_hello(self):
        built = self.build(
            "hello", {"visitor.cpp": VISITOR},
            "troupe_app(visitor SOURCES visitor.cpp PROTOS hello.proto)\n")
        program = built / "hello"
        self.start(program)
        for node in 1, 2, 3:
            answer = self.succeeds(
                self.call(program, self.base + node, 'hello.Lobby Welcome {"name": "x"}'))
            self.assertEqual(json.loads(answer.stdout)["reply"]["text"], "Hello, x! Come in.")
        wrong = self.call(program, self.base + 1, 'hello.Greeter Greet {"nme": "x"}')
        self.assertNotEqual(wrong.returncode, 0)
        self.assertIn("nme", wrong.stderr)
        self.check_http()
        self.check_redis()
        self.check_visitor(built / "visitor")

    def check_http(self):
        greet = "/svc/hello.Greeter/Greet"
        self.assertEqual(self.post(greet, '{"name":"x"}'), (200, {"text": "Hello, x"}))
        key = ("-H", "Idempotency-Key: 1")
        self.assertEqual(self.post(greet, '{"name":"x"}', *key), (200, {"text": "Hello, x"}))
        self.assertEqual(self.post(greet, '{ "name": "x" }', *key), (200, {"text": "Hello, x"}))
        status, refusal = self.post(greet, '{"name":"y"}', *key)
        self.assertEqual((status, refusal["code"]), (422, "key_reused"))
        for path, body, status, code, why in (
                (greet, '{"nme":"x"}', 400, "invalid_argument", "no field 'nme'; it has: name"),
                (greet, "{name}", 400, "invalid_argument", "not valid JSON"),
                (greet, '"' + "x" * (2 << 20) + '"', 413, "too_large", "http.body_max"),
                ("/svc/hello.Greeter/Gret", "{}", 404, "not_found", "did you mean 'Greet'"),
                ("/svc/hello.Gretter/Greet", "{}", 503, "unreachable", "hello.Gretter"),
                ("/svc/hello.Greeter", "{}", 404, "not_found", "/svc/SERVICE/METHOD")):
            got, answer = self.post(path, body)
            self.assertEqual((got, answer["code"]), (status, code), answer)
            self.assertIn(why, answer["why"])
            self.assertIn("trace", answer)

    def check_redis(self):
        answer = self.redis("CALL", "hello.Lobby", "Welcome", '{"name":"x"}')
        self.assertEqual(json.loads(answer), {"text": "Hello, x! Come in."})
        wrong = self.redis("CALL", "hello.Greeter", "Greet", '{"nme":"x"}')
        self.assertRegex(wrong, r"^INVALID_ARGUMENT hello.GreetRequest has no field 'nme'")

    def check_visitor(self, program):
        """It is greeted, also when the node that it is connected to is killed."""
        with Process(program, f"127.0.0.1:{self.base + 1}", piped=True, stop=None) as visitor:
            def greeting(name):
                visitor.stdin.write(name + "\n")
                visitor.stdin.flush()
                return visitor.stdout.readline()
            self.assertEqual(greeting("x"), "Hello, x\n")
            self.end(self.pids()[0])
            self.assertEqual(greeting("y"), "Hello, y\n")
            visitor.stdin.close()

    def ask(self, program, node, *commands):
        """The last answer, as JSON."""
        run = self.succeeds(
            run_program(program, "shell", "--connect", f"127.0.0.1:{self.base + node}", "--json",
                        *(word for command in commands for word in ("-c", command)), timeout=60))
        return json.loads(run.stdout.splitlines()[-1])

    def call_while_killed(self, program, method, request, count):
        """16 clients call an entity, whose node is killed. Returns a node that lives."""
        service = method.split("/")[0]
        key = next(iter(request.values()))
        answers = []

        def call(number):
            node = others[number % 2] if others else 1
            self.succeeds(run_program("curl", "-sf", "--retry", "60", "--retry-delay", "1",
                                      "--retry-all-errors", "-H", f"Idempotency-Key: call-{number}",
                                      "-d", json.dumps(request),
                                      f"http://127.0.0.1:{self.base + 200 + node}/svc/{method}"))
            answers.append(number)
            if len(answers) == count * 3 // 10:
                self.end(self.pids()[victim - 1])
        others = []
        call(0)
        victim = int(self.ask(program, 1, f"entities {service} {key}")[0]["node"][1:])
        others = [x for x in (1, 2, 3) if x != victim]
        with ThreadPoolExecutor(16) as clients:
            list(clients.map(call, range(1, count)))
        return others[0]

    def test_visits(self):
        """Each visit counts once, although the node that counts is killed."""
        # Not every machine has mold.
        program = self.build("visits", options=["-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=bfd"]) / "visits"
        self.start(program)
        node = self.call_while_killed(program, "visits.Counter/Add", {"name": "x"}, VISITS)
        answer = self.ask(program, node, 'call visits.Counter Read {"name": "x"}')
        self.assertEqual(answer["reply"]["count"], str(VISITS))

    def test_orders(self):
        """Each sale is entered in the ledger once, although the node that sells is killed."""
        program = self.build("orders") / "orders"
        self.start(program)
        self.assertEqual(
            self.ask(program, 1, "subscriptions"),
            [{"event": "orders.Sold", "service": "orders.Ledger", "method": "Enter"}])
        node = self.call_while_killed(program, "orders.Item/Buy", {"item": "x"}, ORDERS)

        def entered():
            answer = self.ask(program, node, 'call orders.Ledger Read {"item": "x"}')
            return int(answer["reply"]["count"])
        wait_until(lambda: entered() >= ORDERS, "all sales are in the ledger")
        wait_until(lambda: self.ask(program, node, "outbox") == [], "no message waits")
        self.assertEqual(entered(), ORDERS)

    def test_checkout(self):
        """The example's own test has the flow. g++ compiles its coroutines."""
        for compiler in gccs():
            with self.subTest(compiler):
                self.build("checkout", options=[f"-DCMAKE_CXX_COMPILER={compiler}"])

    if LONG:  # g++ needs one and a half minutes for it.
        def test_shop(self):
            self.build("shop")

    def test_tickets_is_short(self):
        """The commands of the tutorial build and run it. Its subfolders have other languages."""
        files = [x for x in (EXAMPLES / "tickets").iterdir() if x.is_file()]
        lines = b"".join(x.read_bytes() for x in files).splitlines()
        self.assertLessEqual(len(lines), 200)

    def test_the_examples_of_each_release_still_build(self):
        """Builds each version once. Other cases and tests build those of today."""
        known = [files_of(x) for x in EXAMPLES.iterdir()]
        for release in RELEASES:
            origin = unpack(release, self.folder) / "examples"
            apps = sorted(x.parent.name for x in origin.glob("*/CMakeLists.txt"))
            self.assertIn("hello", apps)
            for name in apps:
                if (files := files_of(origin / name)) not in known and (LONG or name != "shop"):
                    known.append(files)
                    for compiler in gccs() if LONG else [SYSTEM_GCC]:
                        with self.subTest(f"{name} of {release} with {compiler}"):
                            print("building", name, "of", release, "with", compiler, flush=True)
                            self.build(name, origin=origin,
                                       options=[f"-DCMAKE_CXX_COMPILER={compiler}"])

    def test_services_that_cannot_be_generated(self):
        for method, why in (
                ("rpc Send(stream M) returns (M);", "two-way streams are not supported"),
                ("rpc Chat(stream M) returns (stream M);", "two-way streams are not supported"),
                ("rpc Shop(M) returns (M);", "rename the method"),
                ("rpc after(M) returns (M);", "rename the method"),
                ('option (troupe.options.entity) = "id"; rpc Buy(M) returns (M);',
                 "needs a field 'string id'")):
            (self.folder / "shop.proto").write_text(
                'syntax = "proto3"; import "troupe/options.proto"; '
                f'message M {{}} service Shop {{ {method} }}',
                encoding="utf-8")
            run = run_program("protoc", f"--plugin={Path.cwd() / 'bin' / 'protoc-gen-troupe'}",
                              "--troupe_out=.", "-I.", f"-I{EXAMPLES.parent / 'apps/kit/include'}",
                              "shop.proto", cwd=self.folder, timeout=60)
            self.fails(run, 1, "Shop.", why)


if __name__ == "__main__":
    sys.exit(main())
