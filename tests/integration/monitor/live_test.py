"""The seconds of the live charts are exact sums of all nodes, also of one that has died."""

import json
import os
import signal
import time

from integration.lib import Connection, LocalClusterTest, http_text, main, troupe, wait_until


class Live(LocalClusterTest):
    def live(self, node):
        url = f"http://{self.nodes()[node]['http']}/api/live?seconds=300"
        return json.loads(http_text(url, timeout=30))

    def commands(self, node=0):
        return sum(x["redis"]["requests"] for x in self.live(node)["seconds"])

    def write(self, node, count):
        with Connection(self.nodes()[node]["resp"]) as client:
            for i in range(count):
                client.command("SET", f"k{i}", "v")

    def shell(self, line):
        return troupe("shell", "--connect", self.nodes()[0]["link"], "-c", line)

    def test_the_sums_outlast_a_node(self):
        self.first_up(3)
        before = self.commands()
        for node, count in enumerate((1, 20, 300)):
            self.write(node, count)
        for node in range(3):
            wait_until(lambda node=node: self.commands(node) == before + 321, "all commands")
        seconds = wait_until(lambda: not (x := self.live(0))["problems"] and x["seconds"],
                             "an answer of all nodes")
        self.assertEqual([x["time"] - seconds[0]["time"] for x in seconds],
                         list(range(len(seconds))))
        self.assertTrue(any(x["redis"]["p99_seconds"] for x in seconds))
        self.assertFalse(any(x["sql"]["requests"] or x["sql"]["p99_seconds"] for x in seconds))

        # Nothing says when the copy has arrived, but a node that is paused cannot answer itself.
        def is_copied():
            time.sleep(1)  # Time for n3 to work, and to refute suspicions.
            self.pause(2)
            try:
                answer = self.live(0)
            finally:
                self.resume(2)
            return (any(x.startswith("n3 does not answer") for x in answer["problems"])
                    and sum(x["redis"]["requests"] for x in answer["seconds"]) == before + 321)
        wait_until(is_copied, "the copy of n3")
        self.end(self.pids()[2])
        wait_until(lambda: not self.live(0)["problems"], "the death of n3")
        self.succeeds(self.up())
        self.write(2, 40)
        wait_until(lambda: self.commands() == before + 361, "both runs of n3")

        self.assertIn("REDIS", self.succeeds(self.shell("live")).stdout)
        for wrong in ("0", "301", "x"):
            run = self.shell(f"live --seconds {wrong}")
            self.assertNotEqual(run.returncode, 0)
            self.assertIn("is not a number of seconds from 1 to 300", run.stderr)

    def test_a_list_in_json_that_lacks_a_node_has_a_warning(self):
        self.first_up(2)
        self.pause(1)
        try:
            run = self.succeeds(super().shell("outbox"))
        finally:
            self.resume(1)
        self.assertEqual(json.loads(run.stdout), [])
        self.assertIn("n2 does not answer", run.stderr)

    def pause(self, node):
        os.kill(self.pids()[node], signal.SIGSTOP)

    def resume(self, node):
        os.kill(self.pids()[node], signal.SIGCONT)


if __name__ == "__main__":
    main()
