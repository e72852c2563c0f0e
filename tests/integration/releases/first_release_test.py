"""What users wrote for the release 7d9aa6a still works: its settings, scripts and apps."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from integration.apps.app_builds import cached_below
from integration.lib import (MALL, ROOT, TIMEOUT, TROUPE, Connection, LocalClusterTest, Process,
                             environment, is_gone, main, run_program, troupe, wait_until)

RELEASED = ROOT / "tests/data/7d9aa6a"


class FirstRelease(LocalClusterTest):
    def shell(self, command, link=None):
        return troupe("shell", "--connect", link or self.nodes()[0]["link"], "--json",
                      "--timeout", "60s", "-c", command)

    def run_tool(self, *command):
        return self.succeeds(run_program(*command, timeout=600, env=os.environ))

    def test_a_node_starts_with_its_example_config(self):
        link, resp, http = (f"127.0.0.1:{self.base + i}" for i in (1, 2, 3))
        with Process(TROUPE, "node", "--config", RELEASED / "troupe.toml.example", "--threads", "4",
                     "--name", "n1", "--listen", link, "--resp", resp, "--http", http,
                     cwd=self.folder, stderr=subprocess.PIPE, text=True,
                     env=environment(TROUPE_DOOR_THREADS="2")) as node:
            wait_until(lambda: node.poll() is not None
                       or self.shell("set k v", link).returncode == 0, "a write")
            self.assertIsNone(node.poll(), node.poll() and node.stderr.read())
            self.assertEqual(self.ask("leave --yes", link)["left"], "n1")
            log = node.communicate(timeout=TIMEOUT)[1]
        ignored = [line for line in log.splitlines() if "a setting is ignored" in line]
        self.assertEqual(len(ignored), 4, log)
        for key in ("node.threads", "door.threads", "storage.sync_threads", "service.callers_max"):
            self.assertIn(key, "".join(ignored))

    def test_limit_metric_and_mall(self):
        self.first_up(3, "--program", MALL)
        keys = [f"{{a}}{i}" for i in range(131_071)]
        for node in self.nodes()[:2]:  # One of them forwards the command.
            redis = Connection(node["resp"])
            self.addCleanup(redis.close)
            self.assertEqual(redis.command("MSET", *(x for key in keys[:40_000] for x in (key, 1))),
                             "OK")
            self.assertEqual(redis.command("DEL", *keys), 40_000)
        self.assertGreater(self.ask("stats storage_log_syncs_total")[0]["value"], 0)
        self.ask('call mall.Inventory Stock {"item":"a","initial":5}')
        self.fails(
            self.shell('call mall.Inventory Reserve {"item":"a","order":"o","buyer":"b"}'),
            1, "invalid_argument", "the quantity is 0")

    def build_demo(self):
        package, source, built = (self.folder / x for x in ("package", "demo", "demo-build"))
        self.run_tool("cmake", "--install", Path.cwd(), "--prefix", package)
        source.mkdir()
        for file in (RELEASED / "demo").iterdir():
            shutil.copy(file, source / file.stem)
        self.run_tool("cmake", "-S", source, "-B", built, f"-DCMAKE_PREFIX_PATH={package}",
                      "-DCMAKE_CXX_COMPILER=g++", *cached_below(self.folder))
        self.run_tool("cmake", "--build", built)
        return built / "demo"

    def test_its_app_compiles_with_the_package_and_runs(self):
        demo = self.build_demo()
        self.assertEqual(self.run_tool(demo, "count", "--to", 7).stdout, "7\n")
        self.first_up(3, "--program", demo)

        def call(method, node=0):
            return self.ask(f'call demo.{method} {{"name":"you"}}',
                            self.nodes()[node]["link"])["reply"]["text"]

        for method in ("Greeter Greet", "Desk Relay", "Desk Gateway", "Desk Consume"):
            self.assertEqual(call(method), "hello you")
        wait_until(lambda: self.shell("set first 1").returncode == 0, "masters")
        self.assertEqual([call("Desk Claim", node) for node in range(3)],
                         ["yours", "taken", "taken"])
        self.assertEqual(call("Desk Look"), "*1\r\n$7\r\nclaimed\r\n")
        self.assertEqual(self.ask("get you"), "claimed")

        # A node ends with an actor of the app that has a bug, and the others leave in order.
        pids = self.pids()
        self.fails(self.shell("call demo.Desk Fail"), 1)
        wait_until(lambda: sum(map(is_gone, pids)) == 1, "the end of a node")
        self.succeeds(self.down())
        logs = [x.read_text("utf-8") for x in self.directory.glob("n*/log")]
        self.assertEqual(sum("gave up" in log for log in logs), 1)


if __name__ == "__main__":
    sys.exit(main())
