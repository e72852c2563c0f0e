"""A method of a service that computes for seconds disturbs neither masters nor Redis clients."""

import subprocess
import sys
from pathlib import Path

from integration.lib import (ONE_LOOP, PROGRAMS, TIMEOUT, Connection, LocalClusterTest, Process,
                             RespError, environment, main, run_program, wait_until)

COMMANDS_MIN = 100  # Far below what a busy machine serves in that time.


def value_at(node, key):
    """None while the shard of the key has no master."""
    with Connection(node["resp"], TIMEOUT) as client:
        try:
            return client.command("GET", key)
        except RespError:
            return None


class BusyService(LocalClusterTest):
    def start(self, **settings):
        self.first_up(3, "--program", PROGRAMS / "counter_app",
                      env=environment(TROUPE_CALL_DEADLINE="20 s", **settings))

    def masterships(self):
        return {node["name"]: Path(node["data_dir"], "masterships").read_text("utf-8")
                for node in self.nodes()}

    def logs(self):
        return "".join(file.read_text("utf-8") for file in self.directory.glob("*/log"))

    def compute_once(self):
        return [str(PROGRAMS / "counter_app"), "load", "--connect", self.nodes()[0]["link"],
                "--method", "Compute", "--calls", "1"]

    def test_the_node_goes_on_while_a_method_computes(self):
        self.start(**({"TROUPE_ENGINE_LOOPS": "2"} if ONE_LOOP else {}))
        clients = [Connection(node["resp"]) for node in self.nodes()]
        for client in clients:
            self.addCleanup(client.close)
        keys = [f"key{i}" for i in range(20)]  # Of all shards.
        for key in keys:
            clients[0].command("SET", key, 0)
        before = self.masterships()
        count = 0
        with Process(*self.compute_once(), stdout=subprocess.PIPE, text=True, stop=None) as run:
            while run.poll() is None:
                for key in keys:
                    client = clients[count % len(clients)]
                    self.assertEqual(client.command("SET", key, count), "OK")
                    self.assertEqual(client.command("GET", key), str(count))
                    count += 1
            _, result, took = run.stdout.read().split()
        self.assertEqual(result, "ok")
        self.assertGreaterEqual(int(took), 5000)
        self.assertGreater(count, COMMANDS_MIN)
        self.assertEqual(self.masterships(), before)
        self.assertIn("an actor holds its thread", self.logs())

    def test_a_node_with_one_loop_logs_the_delay_and_recovers(self):
        self.start(TROUPE_ENGINE_LOOPS="1")
        with Connection(self.nodes()[0]["resp"]) as client:
            self.assertEqual(client.command("SET", "key", "kept"), "OK")
        run_program(*self.compute_once())
        self.assertIn("an actor holds its thread", self.logs())
        for node in self.nodes():
            wait_until(lambda node=node: value_at(node, "key") == "kept", node["name"])


if __name__ == "__main__":
    sys.exit(main())
