"""`troupe run` restarts a server that hangs, and no other."""

import os
import signal
import time
from pathlib import Path

from integration.grpc.grpc_providers_test import SERVER
from integration.grpc.mirror_nodes import MirrorTest, Wish
from integration.lib import TIMEOUT, TROUPE, is_gone, is_listening, main, wait_until

SILENCE_SECONDS = 2
SERVER_THREADS = 32


class HungServersTest(MirrorTest):
    def begin(self, silence=f"{SILENCE_SECONDS}s"):
        """Returns the server's process, once it has answered."""
        self.first_up(1)
        self.log, self.port = self.folder / "log", self.base + 50
        self.runner = self.spawn(
            TROUPE, "run", "--connect", self.nodes()[0]["link"], "--port", self.port,
            "--silence-timeout", silence, "--", *SERVER, "reflection", "health", log=self.log)
        self.addCleanup(lambda: [self.end(x) for x in self.servers()])
        wait_until(lambda: "provides" in self.log.read_text(), "the provider")
        return self.servers()[0]

    def servers(self):
        children = Path(f"/proc/{self.runner.pid}/task/{self.runner.pid}/children")
        return [int(x) for x in children.read_text().split()]

    def outlives_the_silence(self, server):
        time.sleep(2 * SILENCE_SECONDS)
        self.assertEqual(self.servers(), [server], self.log.read_text())

    def test_a_silent_server_is_restarted(self):
        server = self.begin()
        os.kill(server, signal.SIGSTOP)
        wait_until(lambda: is_gone(server) and is_listening(self.port), "the restart")
        self.assertIn("restarting the program", self.log.read_text())
        self.client(self.nodes()[0]["http"]).await_service("mirror.Mirror")
        # The link to the node was open at the second start.
        sockets = [{x.readlink() for x in Path(f"/proc/{pid}/fd").iterdir()
                    if x.readlink().name.startswith("socket:")}
                   for pid in (self.runner.pid, *self.servers())]
        self.assertEqual(set.intersection(*sockets), set())

    def test_a_server_whose_threads_are_all_busy_is_left_alone(self):
        server = self.begin()
        show = self.client(f"127.0.0.1:{self.port}").show
        calls = [show.future(Wish(sleep_ms=10**6), TIMEOUT) for _ in range(SERVER_THREADS + 1)]
        self.outlives_the_silence(server)
        self.assertFalse(any(x.done() for x in calls))

    def test_a_pause_of_both_programs_does_not_count(self):
        server = self.begin("8s")
        os.kill(server, signal.SIGSTOP)
        time.sleep(2)  # A check is unanswered.
        self.runner.send_signal(signal.SIGSTOP)
        time.sleep(8)
        self.runner.send_signal(signal.SIGCONT)
        time.sleep(0.5)
        os.kill(server, signal.SIGCONT)
        self.outlives_the_silence(server)

    def test_restarts_can_be_switched_off(self):
        server = self.begin("0")
        os.kill(server, signal.SIGSTOP)
        wait_until(lambda: "gets no calls" in self.log.read_text(), "the withdrawal")
        time.sleep(10)  # The default.
        self.assertEqual(self.servers(), [server])
        self.assertNotIn("without TLS", self.log.read_text())


if __name__ == "__main__":
    main()
