"""Calls that are not idempotent, while the nodes of their cluster change."""

import collections
import contextlib
import subprocess

from integration.lib import PROGRAMS, LocalClusterTest, Process, environment, wait_until


class LoadUnderChange(LocalClusterTest):
    program = PROGRAMS / "counter_app"

    def setUp(self):
        super().setUp()
        self.executions_dir = self.folder / "executions"
        self.executions_dir.mkdir()
        # A call may take 3 s, and 1 s is the default.
        self.environment = environment(
            COUNTER_DIR=str(self.executions_dir), TROUPE_CALL_DEADLINE="20 s")

    @contextlib.contextmanager
    def load(self):
        """Calls the cluster, with 64 calls at a time, until the block ends. None may fail, and each
        must be executed once."""
        command = [str(self.program), "load", "--connect", self.nodes()[0]["link"],
                   "--method", "CountSlowly", "--calls", "0", "--in-flight", "64"]
        output = self.folder / "load"
        with (output.open("w", encoding="utf-8") as lines,
              Process(*command, stdin=subprocess.PIPE, stdout=lines) as load):
            wait_until(lambda: output.stat().st_size > 0, "first answered call")
            yield
            load.stdin.close()
            self.assertEqual(load.wait(60), 0)
        results = [line.split() for line in output.read_text("utf-8").splitlines()]
        self.assertGreater(len(results), 1000)
        self.assertEqual([line for line in results if line[1] != "ok"], [])
        executions = collections.Counter(
            line.split()[1] for file in self.executions_dir.iterdir()
            for line in file.read_text("utf-8").splitlines())
        self.assertEqual(executions, collections.Counter(line[0] for line in results))
