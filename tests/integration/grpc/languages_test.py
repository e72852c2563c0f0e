"""The providers and entities of examples/languages run as docs/services/entity-code.md says."""

import contextlib
import importlib
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

from integration.lib import (ROOT, TIMEOUT, TROUPE, LocalClusterTest, Process, environment,
                             http_reply, main, run_program, troupe, wait_until)
from integration.lib.node_packages import find, lack

HERE = Path(__file__).resolve().parent
EXAMPLES = ROOT / "examples/languages"
PYTHON = sys.executable
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-cp", "java/lib/*")
SERVERS = {
    "Python": {"greeter": (PYTHON, "python/greeter.py"), "counter": (PYTHON, "python/counter.py"),
               "ledger": (PYTHON, "python/ledger.py")},
    "JavaScript": {"greeter": ("node", "javascript/greeter.js"),
                   "counter": ("node", "javascript/counter.js")},
    "Java": {"greeter": (*JAVA, "GreeterServer"), "counter": (*JAVA, "CounterServer")},
}
LEDGER = """syntax = "proto3";
package books;
import "counter.proto";
import "troupe/options.proto";

service Ledger {
  option (troupe.options.entity) = "name";
  option (troupe.options.rows) = { name: "entry" type: "Entry" };
  rpc Book(Entry) returns (Entry);
  rpc Undo(Entry) returns (Entry);
  rpc Sum(Entry) returns (demo.Count);
  rpc Misspell(Entry) returns (Entry);
  rpc Throw(Entry) returns (Entry);
}

message Entry {
  string name = 1;
  int32 amount = 2;
  string id = 3;
}
"""
REPEATED = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.UNKNOWN,
            grpc.StatusCode.DEADLINE_EXCEEDED)


def children_of(process):
    return [int(pid) for file in Path(f"/proc/{process.pid}/task").glob("*/children")
            for pid in file.read_text().split()]


def kill_all(runner):
    if runner.poll() is None:
        for pid in children_of(runner):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        runner.end()


class LanguagesTest(LocalClusterTest):
    @classmethod
    def setUpClass(cls):
        if not (modules := find(EXAMPLES / "javascript")):
            raise unittest.SkipTest(lack(EXAMPLES / "javascript"))
        cls.examples = Path(tempfile.mkdtemp(prefix="troupe languages "))
        cls.addClassCleanup(shutil.rmtree, cls.examples)
        shutil.copytree(EXAMPLES, cls.examples, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("node_modules"))
        (cls.examples / "javascript/node_modules").symlink_to(modules)  # Instead of `npm ci`.
        (cls.examples / "ledger.proto").write_text(LEDGER, encoding="utf-8")
        shutil.copy(HERE / "ledger_server.py", cls.examples / "python/ledger.py")
        for command in (["make", "-s", f"TROUPE='{TROUPE}'", "python", "java",
                         "ledger.pb", "JAVAC_FLAGS=-Xlint:all,-path -Werror"],
                        ["protoc", "--python_out=python", "ledger.proto"]):
            run_program(*command, cwd=cls.examples, check=True, timeout=3 * TIMEOUT,
                        env=environment(MAKEFLAGS=""))
        sys.path.append(str(cls.examples / "python"))
        cls.greeter = importlib.import_module("greeter_pb2")
        cls.counter = importlib.import_module("counter_pb2")

    def start(self, nodes):
        self.first_up(nodes)
        self.server_ports = iter(range(self.base + 50, self.base + 100))
        self.channels = [
            self.enterContext(grpc.insecure_channel(x["http"], [("grpc.enable_http_proxy", 0)]))
            for x in self.nodes()]

    def shell(self, command):
        return troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}", "--json", "-c", command)

    def json_of(self, command):
        return json.loads(self.succeeds(self.shell(command)).stdout)

    def serve(self, language, name, node=1):
        """Returns the process of `troupe run`, when its server is a provider."""
        port = next(self.server_ports)
        runner = Process(TROUPE, "run", "--connect", f"127.0.0.1:{self.base + node}",
                         "--port", port, "--descriptors", f"{name}.pb",
                         "--", *SERVERS[language][name], cwd=self.examples)
        self.addCleanup(kill_all, runner)
        service = "books.Ledger" if name == "ledger" else f"demo.{name.title()}"

        def is_ready():
            self.assertIsNone(runner.poll())
            found = self.shell(f"providers {service}")
            return found.returncode == 0 and any(
                f":{port}" in str(x) and x["state"] != "draining" for x in json.loads(found.stdout))
        wait_until(is_ready, f"{name} in {language}")
        return runner

    def post(self, method, **fields):
        return json.loads(
            http_reply(f"http://127.0.0.1:{self.base + 201}/svc/{method}",
                       json.dumps(fields).encode(), {"Connect-Timeout-Ms": "20000"})[1])

    def stream(self, path, request, reply):
        return self.channels[0].unary_stream(path, None, reply.FromString)(
            request.SerializeToString(), timeout=TIMEOUT)

    def count(self, name):
        return self.post("demo.Counter/Read", name=name).get("count")

    def test_each_language_provides_a_service_and_an_entity(self):
        self.start(1)
        for number, language in enumerate(SERVERS):
            runners = [self.serve(language, name) for name in ("greeter", "counter")]
            self.check_greeter(language)
            self.check_counter(left_before=2 * number)
            for runner in runners:
                runner.terminate()
            for runner in runners:
                runner.wait(TIMEOUT)

    def check_greeter(self, language):
        self.assertEqual(self.post("demo.Greeter/Greet", name="Zoë"),
                         {"text": f"Hello Zoë, from {language}"})
        self.assertIn("the name is missing", str(self.post("demo.Greeter/Greet")))
        letters = self.stream("/demo.Greeter/Spell", self.greeter.Person(name="Zoë"),
                              self.greeter.Greeting)
        self.assertEqual([x.text for x in letters], list("Zoë"))

    def check_counter(self, left_before):
        add = "demo.Counter/Add"
        self.assertEqual(self.post(add, name="a", amount=2), {"count": left_before + 2})
        self.assertIn("below_zero", str(self.post(add, name="a", amount=-99)))
        self.assertEqual(self.post(add, name="b", amount=5), {"count": 5})
        counts = self.stream("/demo.Counter/Watch", self.counter.Name(name="b"), self.counter.Count)
        self.assertEqual(next(counts).count, 5)
        self.post(add, name="b", reset_after_ms=50)
        self.assertEqual(next(counts).count, 0)
        counts.cancel()
        stored = self.json_of("stored demo.Counter")["items"]
        self.assertEqual([(x["key"], x["value"]) for x in stored],
                         [("a", {"count": left_before + 2})])

    def test_the_shell_shows_rows_messages_and_mistakes(self):
        self.start(1)
        self.serve("Python", "ledger")
        for name, amount in (("x", 3), ("y", -9), ("z", 4)):
            self.post("books.Ledger/Book", name="ann", id=name, amount=amount)
        self.assertIn("it is booked", str(self.post("books.Ledger/Book", name="ann", id="x")))
        self.assertEqual(self.post("books.Ledger/Sum", name="ann"), {"count": -2})
        wait_until(lambda: len(self.json_of("outbox")) == 3, "the waiting messages")

        self.serve("JavaScript", "counter")
        wait_until(lambda: self.count("ann") == 7, "the messages")
        wait_until(lambda: self.post("books.Ledger/Sum", name="ann") == {"count": 7}, "Undo")
        self.assertEqual(self.json_of("outbox failed"), [])

        self.assertIn("Exception calling", str(self.post("books.Ledger/Throw", name="ann")))
        mistake = 'wrong effects: messages[0]: books.Ledger has no unary method "Bok"'
        self.assertIn(mistake, str(self.post("books.Ledger/Misspell", name="ann")))
        [entity] = self.json_of("entities books.Ledger")
        self.assertIn(mistake, entity["last_error"])
        rows = self.json_of("rows books.Ledger ann")["items"]
        self.assertEqual([(x["key"], x["value"]["amount"]) for x in rows],
                         [("entry/x", 3), ("entry/z", 4)])

        changed = LEDGER.replace("int32 amount", "string amount")
        (self.examples / "changed.proto").write_text(changed, encoding="utf-8")
        run_program("protoc", "--include_imports", "-ochanged.pb", "changed.proto",
                    cwd=self.examples, check=True)
        log = self.folder / "run.log"
        self.addCleanup(kill_all,
                        Process(TROUPE, "run", "--connect", self.nodes()[0]["link"],
                                "--port", self.base + 99, "--descriptors", "changed.pb",
                                "--", *SERVERS["Python"]["ledger"], cwd=self.examples, log=log))
        wait_until(lambda: "would misread" in log.read_text(), "the reason")
        self.assertNotIn("provides", log.read_text())

    def add_with_retries(self, number, failures):
        request = self.counter.Change(name="c", amount=1).SerializeToString()
        deadline = time.monotonic() + TIMEOUT
        attempt = number
        while True:
            add = self.channels[attempt % 3].unary_unary(
                "/demo.Counter/Add", None, self.counter.Count.FromString)
            try:
                return add(request, timeout=3, metadata=[("idempotency-key", str(number))]).count
            except grpc.RpcError as why:
                if why.code() not in REPEATED or time.monotonic() > deadline:
                    raise
                failures.append(why.code())
            attempt += 1
            time.sleep(0.02)

    def test_a_counter_reads_1000_although_its_servers_and_a_node_are_killed(self):
        self.start(3)
        runners = {node: self.serve("JavaScript", "counter", node) for node in (1, 2, 3)}
        calls, failures = [], []
        clients = ThreadPoolExecutor(8)
        self.addCleanup(clients.shutdown, cancel_futures=True)

        def kill_during_calls(pids):
            begun = [clients.submit(self.add_with_retries, len(calls) + i, failures)
                     for i in range(200)]
            calls.extend(begun)
            begun[20].result()
            for pid in pids:
                os.kill(pid, signal.SIGKILL)

        for nodes in ([1], [2], [3], [1, 2, 3]):
            kill_during_calls([children_of(runners[node])[0] for node in nodes])
            runners |= {node: self.serve("JavaScript", "counter", node) for node in nodes}
        calls[-1].result()
        wait_until(lambda: self.count("c"), "an answer")
        busiest = max(self.json_of("entities demo.Counter c"), key=lambda x: int(x["version"] or 0))
        kill_during_calls([x["pid"] for x in self.nodes() if x["name"] == busiest["node"]])

        counts = [call.result() for call in calls]
        self.assertEqual(sorted(counts), list(range(1, 1001)))
        self.assertEqual(self.add_with_retries(7, failures), counts[7])
        self.succeeds(self.up())
        self.assertEqual(wait_until(lambda: self.count("c"), "an answer"), 1000)
        self.assertTrue(failures)
        print(f"the clients have repeated {len(failures)} calls", file=sys.stderr)


if __name__ == "__main__":
    main()
