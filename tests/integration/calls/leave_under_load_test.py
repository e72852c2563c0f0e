"""Nodes leave and come back, one after the other, and no call fails."""

import sys

from integration.calls.load_under_change import LoadUnderChange
from integration.lib import is_gone, main, troupe, wait_until

NODES = 5


class LeaveUnderLoad(LoadUnderChange):
    def leave(self, node):
        """As an operator does, and then starts the node again."""
        run = troupe("shell", "--connect", node["link"], "-c", "leave --yes", timeout=60)
        self.succeeds(run)
        wait_until(lambda: is_gone(node["pid"]), f"end of {node['name']}")
        log = (self.directory / node["name"] / "log").read_text("utf-8")
        self.assertNotIn("leaving before", log)
        self.assertNotIn("leaving while", log)
        self.assertIn("1 started now", self.succeeds(self.up(env=self.environment)).stdout)

    def test_no_call_fails_and_none_is_executed_twice(self):
        self.first_up(NODES, "--program", self.program, env=self.environment)
        with self.load():
            for node in self.nodes():  # The first is the client's own.
                self.leave(node)


if __name__ == "__main__":
    sys.exit(main())
