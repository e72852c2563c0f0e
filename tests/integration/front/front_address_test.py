"""The public address of the load balancer moves when its holder fails. Three nodes run in
network namespaces of their own, joined by a bridge. Needs root.

LONG=1 limits how long a move takes, and how long two nodes have the address."""

import signal
import time

from integration.front.bridged_nodes import BridgedNodesTest, main_with_namespaces
from integration.lib import LONG, TIMEOUT

MOVES_WITHIN = 5


class PublicAddress(BridgedNodesTest):
    def wait_for_move(self, former):
        """How long it takes until another node has the address, and how long two have it."""
        begin = time.monotonic()
        both = 0.0
        last = begin
        while True:
            now = time.monotonic()
            holders = self.holders()
            both += now - last if len(holders) > 1 else 0
            last = now
            if holders and former not in holders:
                return now - begin, both
            self.assertLess(now - begin, TIMEOUT, "the address does not move")
            time.sleep(0.05)

    def test_the_address_moves_when_its_holder_fails(self):
        holder = self.holder()
        self.nodes_running[holder].end()
        self.check_move("killed", holder)
        self.nodes_running[holder] = self.start_node(holder)
        self.wait_until_whole()

        holder = self.holder()
        self.nodes_running[holder].send_signal(signal.SIGSTOP)
        self.check_move("stopped", holder)
        self.nodes_running[holder].send_signal(signal.SIGCONT)
        self.wait_until_whole()

        holder = self.holder()
        self.inside(self.hub, "ip", "link", "set", f"port{holder}", "down")
        self.check_move("cut off", holder)

    def check_move(self, how, holder):
        took, both = self.wait_for_move(holder)
        print(f"{how}: the address moved after {took:.1f} s; two nodes had it for {both:.1f} s")
        if LONG:
            self.assertLess(both, 2.5)
            self.assertLess(took, 2 * MOVES_WITHIN)


if __name__ == "__main__":
    main_with_namespaces()
