"""A node that is told to end while it starts, or that cannot start, ends by itself. One
with the settings of a release starts."""

import signal
import socket
import subprocess
import sys
import time

from integration.lib import (ROOT, TIMEOUT, TROUPE, Connection, LocalClusterTest, Process,
                             RespError, environment, main, wait_until)

RELEASED = ROOT / "tests/data/0c2b9207/troupe.toml.example"

FIRST_STEPS_MS = 600  # A start takes less on an idle machine.
STARTS = 24


class NodeStart(LocalClusterTest):
    def start(self):
        # Small segments are made sooner.
        return Process(TROUPE, "node", "--name", "n1", "--data-dir", self.folder / "data",
                       "--listen", f"127.0.0.1:{self.base + 1}",
                       "--resp", f"127.0.0.1:{self.base + 2}",
                       "--http", f"127.0.0.1:{self.base + 3}", stderr=subprocess.PIPE, text=True,
                       env=environment(TROUPE_STORAGE_SEGMENT_BYTES="4 MiB"))

    def test_a_signal_ends_it_at_every_step(self):
        for i in range(STARTS):
            with self.subTest(i=i), self.start() as node:
                time.sleep(i * FIRST_STEPS_MS / STARTS / 1000)
                node.send_signal(signal.SIGTERM)
                _, log = node.communicate(timeout=TIMEOUT)
                # Before it handles signals, the signal itself ends the process.
                self.assertIn(node.returncode, (0, -signal.SIGTERM), log)

    def test_a_port_in_use_is_named(self):
        for offset, key in ((1, "listen"), (2, "resp.listen"), (3, "http.listen")):
            with self.subTest(key=key), socket.socket() as other:
                other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                other.bind(("127.0.0.1", self.base + offset))
                other.listen(1)
                with self.start() as node:
                    _, log = node.communicate(timeout=TIMEOUT)
                self.assertEqual(node.returncode, 1, log)
                self.assertIn(f"127.0.0.1:{self.base + offset}", log)

    def test_it_serves_with_every_setting_of_a_release(self):
        log, resp = self.folder / "log", f"127.0.0.1:{self.base + 2}"
        node = self.spawn(TROUPE, "node", "--config", RELEASED, "--name", "n1",
                          "--listen", f"127.0.0.1:{self.base + 1}", "--resp", resp,
                          "--http", f"127.0.0.1:{self.base + 3}", cwd=self.folder, log=log)

        def stores():
            self.assertIsNone(node.poll(), log.read_text("utf-8"))
            try:
                with Connection(resp) as client:
                    return client.command("SET", "a", "b") == "OK"
            except (OSError, RespError):
                return False

        wait_until(stores, "a write")
        self.assertTrue((self.folder / "troupe-data" / "LOCK").exists())  # As the file says.


if __name__ == "__main__":
    sys.exit(main())
