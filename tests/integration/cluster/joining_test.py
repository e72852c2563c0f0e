"""What keeps a node from joining, and what must not. Needs root, for network namespaces.

With LONG=1, 30 nodes also start at once."""

import signal
import sys
import time

from integration.lib import (LONG, TROUPE, LocalClusterTest, environment, main, run_program,
                             wait_until)
from integration.lib.own_mounts import continue_with_own_mounts

KEY = {"TROUPE_KEY": "troupe-cluster-key:" + "ab" * 32}  # Others could reach the nodes.
FOREIGN = "does not use the link protocol"


def run(*words):
    return run_program(*words, env=environment(**KEY))


class Joining(LocalClusterTest):
    def start(self, name, *flags, inside=(), key=True):
        return self.spawn(*inside, TROUPE, "node", "--name", name, "--data-dir", self.folder / name,
                          "--storage.segment_bytes", "4MiB", *flags,
                          log=self.folder / f"{name}.log",
                          env=environment(**KEY) if key else environment())

    def ports_of(self, number):
        return ("--listen", f"127.0.0.1:{self.base + number}",
                "--resp", f"127.0.0.1:{self.base + 100 + number}",
                "--http", f"127.0.0.1:{self.base + 200 + number}")

    def log(self, name):
        return (self.folder / f"{name}.log").read_text(encoding="utf-8")

    def two_machines(self):
        """Returns what runs a command on 10.78.0.1, and on 10.78.0.2."""
        result = []
        for space in "a", "b":
            self.succeeds(run("ip", "netns", "add", space))
            self.addCleanup(run, "ip", "netns", "del", space)
            result.append(("ip", "netns", "exec", space))
        self.succeeds(run(*result[0], "ip", "link", "add", "eth0", "type", "veth", "peer",
                          "name", "eth0", "netns", "b"))
        for i, inside in enumerate(result):
            self.succeeds(run(*inside, "ip", "address", "add", f"10.78.0.{i + 1}/24",
                              "dev", "eth0"))
            for device in "eth0", "lo":
                self.succeeds(run(*inside, "ip", "link", "set", device, "up"))
        return result

    def test_a_loopback_address_cannot_join_over_a_network(self):
        a, b = self.two_machines()
        seed = "10.78.0.1:7400"
        self.start("n1", "--listen", seed, "--shards", "1", inside=a)
        node = self.start("n2", "--join", seed, inside=b)
        wait_until(lambda: node.poll() is not None or "phase=ready" in self.log("n2"), "an end")
        self.assertTrue(node.poll(), self.log("n2"))
        self.assertIn("n2 advertises 127.0.0.1:7400", self.log("n2"))
        self.assertIn("--listen", self.log("n2"))
        members = self.succeeds(run(*b, TROUPE, "shell", "--connect", seed, "-c", "members"))
        self.assertNotIn("n2", members.stdout)
        self.start("n2", "--join", seed, "--listen", "10.78.0.2:7400", inside=b)
        wait_until(lambda: "phase=ready" in self.log("n2"), "n2 joins")

    def test_a_slow_node_does_not_take_its_peer_for_a_foreign_program(self):
        slow = self.start("n1", *self.ports_of(1), "--shards", "1", key=False)
        wait_until(lambda: "phase=ready" in self.log("n1"), "n1")
        slow.send_signal(signal.SIGSTOP)
        self.start("n2", *self.ports_of(2), "--join", f"127.0.0.1:{self.base + 1}", key=False)
        wait_until(lambda: "the handshake took too long" in self.log("n2"), "n2 gives up once")
        slow.send_signal(signal.SIGCONT)
        wait_until(lambda: "phase=ready" in self.log("n2"), "n2 joins")
        self.assertNotIn(FOREIGN, self.log("n1"))

    if LONG:
        def test_thirty_nodes_start_at_once(self):
            numbers = range(1, 31)
            founders = ",".join(f"n{x}=127.0.0.1:{self.base + x}" for x in (1, 2, 3))
            began = time.monotonic()
            for x in numbers:
                self.start(f"n{x}", *self.ports_of(x), "--founders", founders,
                           "--log-level", "debug")
            for x in numbers:
                where = f"127.0.0.1:{self.base + x}"
                wait_until(lambda at=where: run(TROUPE, "shell", "--connect", at, "-c", "members")
                           .stdout.count("alive") == 30, f"n{x} knows all")
            logs = "".join(self.log(f"n{x}") for x in numbers)
            print(f"all know all after {time.monotonic() - began:.1f} s; "
                  f"{logs.count('the handshake took too long')} handshakes took too long")
            self.assertEqual(logs.count(FOREIGN), 0)


if __name__ == "__main__":
    continue_with_own_mounts()
    # `ip` keeps the names of namespaces there.
    run_program("mount", "-t", "tmpfs", "tmpfs", "/run", check=True)
    sys.exit(main())
