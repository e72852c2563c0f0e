"""Three nodes for tests that kill the masters of Redis keys."""

import json
from typing import Any

from integration.lib import TIMEOUT, Connection, LocalClusterTest, troupe, wait_until


class RedisClusterTest(LocalClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.first_up(3)
        self.await_format(4)
        self.addresses = [node["resp"] for node in self.nodes()]

    def shell(self, command: str) -> Any:
        return json.loads(self.succeeds(troupe(
            "shell", "--connect", self.nodes()[0]["link"], "--json", "-c", command)).stdout)

    def master_of(self, slot: int) -> int:
        """Returns the index of the node."""
        def find() -> list[int] | None:
            for node, address in enumerate(self.addresses):
                with Connection(address, TIMEOUT) as connection:
                    own = connection.command("CLUSTER", "MYID")
                    if any(first <= slot <= last and master[2] == own
                           for first, last, master, *_ in connection.command("CLUSTER", "SLOTS")):
                        return [node]
            return None
        return wait_until(find, "a master")[0]

    def restart(self) -> None:
        self.succeeds(self.up())
