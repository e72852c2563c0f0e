"""What the tests of `ticker_app` (tests/apps/kit/ticker_main.cpp) share."""

import json

from integration.lib import PROGRAMS, LocalClusterTest, http_reply, metric_values, wait_until

TICKER = PROGRAMS / "ticker_app"


class TickerTest(LocalClusterTest):
    def start(self, count, **options):
        self.first_up(count, "--program", TICKER, **options)
        self.addresses = [x["http"] for x in self.nodes()]
        for node in range(count):
            wait_until(lambda node=node: all(
                len(self.ask(f"providers ticker.{x}", node)) == count
                for x in ("Source", "Mill", "Score")), "all providers")

    def post(self, method, node=0, **request):
        status, text = http_reply(f"http://{self.addresses[node]}/svc/ticker.{method}",
                                  json.dumps(request).encode())
        return status, json.loads(text)

    def counted(self, name, nodes=None):
        """The sum of a counter over its labels, and over the nodes."""
        return sum(sum(metric_values(self.addresses[x], name + "{"))
                   for x in (range(len(self.addresses)) if nodes is None else nodes))
